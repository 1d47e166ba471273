"""The containers and StatefulSets of a release that take part in consensus, and the nodes that therefore take turns."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cache

from bevel_tui.network.stop_rule import plan_lanes
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.steps import ObjectRef, ReleaseStep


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
    return [ref for ref in list_rendered(step, node.kind) if re.fullmatch(node.workload, ref.name)]


def plan_stop_lanes(
    services: Iterable[Service], nodes: Sequence[LedgerNode], releases: Mapping[str, ReleaseStep]
) -> list[list[LedgerNode]]:
    """Divide nodes into lanes, as `stop_rule.plan_lanes` does. `releases` has the step of each node, by its id.

    All nodes with the voters' program share one lane, so that a bad change reaches only one of them.
    """
    alike = [node for node in nodes if find_consensus_container(releases[node.id].chart)]
    lanes = (alike, *(lane for lane in plan_lanes(services, nodes) if lane[0] not in alike))
    return [lane for lane in lanes if lane]
