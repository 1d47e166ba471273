"""Lookup of a container's behaviour in the tables of all charts, by the names in a cluster."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cache

from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import Behaviour, ChartBehaviour
from bevel_tui.sandbox.workloads.api_writes import controlled_by
from bevel_tui.sandbox.workloads.watch_cache import WatchCache


@dataclass(frozen=True, slots=True)
class ContainerBehaviourMatch:
    """A container's behaviour, and the groups from its workload's name (``release``)."""

    behaviour: Behaviour
    groups: Mapping[str, str]

    def fill(self, text: str) -> str:
        """Replace the groups in a name from the table (``{release}-tls``)."""
        return text.format(**self.groups)


class Catalogue:
    """All behaviours. The first chart that matches workload and container applies."""

    def __init__(self, charts: Iterable[ChartBehaviour]) -> None:
        self._table = [(b, re.compile(b.workload), re.compile(b.container)) for chart in charts for b in chart.pods]
        self.find = cache(self._search)

    def _search(self, kind: str, workload: str, container: str) -> ContainerBehaviourMatch | None:
        """The behaviour of `container` in the workload of that kind and name. None for an unknown chart."""
        for behaviour, name, inner in self._table:
            if behaviour.kind == kind and inner.fullmatch(container) and (match := name.fullmatch(workload)):
                return ContainerBehaviourMatch(behaviour, match.groupdict())
        return None


def workload_of(view: WatchCache, pod: Object) -> tuple[str, str]:
    """Kind and name of a pod's workload (for a ReplicaSet, those of its Deployment)."""
    owner = controlled_by(pod)
    if owner is None:
        return "Pod", pod["metadata"]["name"]
    if owner["kind"] == "ReplicaSet":
        replica_set = view.get("ReplicaSet", pod["metadata"]["namespace"], owner["name"])
        above = controlled_by(replica_set) if replica_set else None
        if above:
            return above["kind"], above["name"]
    return owner["kind"], owner["name"]
