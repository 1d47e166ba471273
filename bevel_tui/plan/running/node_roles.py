"""The containers and StatefulSets of a release that take part in consensus."""

from __future__ import annotations

import re
from functools import cache

from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.steps import (
    ObjectRef,
    ReleaseStep,
)


@cache
def _list_containers(chart: str) -> tuple[Behaviour, ...]:
    """The containers of a chart. Empty for a chart that no platform describes."""
    from bevel_tui.plan.chart_manifests import find_behaviour

    behaviour = find_behaviour(chart)
    return behaviour.pods if behaviour else ()


def find_consensus_container(chart: str) -> Behaviour | None:
    """The container of a chart that takes part in consensus."""
    return next((container for container in _list_containers(chart) if container.consensus is not None), None)


def find_endorser(chart: str) -> Behaviour | None:
    """The container of a chart that signs transactions for its organization."""
    return next((container for container in _list_containers(chart) if container.endorser_line), None)


def list_consensus_sets(step: ReleaseStep) -> list[ObjectRef]:
    """The StatefulSets of a release whose pods take part in consensus."""
    node = find_consensus_container(step.chart)
    if node is None:
        return []
    return [i.ref for i in step.expects if i.ref.kind == node.kind and re.fullmatch(node.workload, i.ref.name)]
