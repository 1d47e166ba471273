"""Which observed cluster is which cluster of a network. Pure.

A cluster is known by the uid of its namespace ``kube-system``. A context is only a way to it: each person names contexts
as they like, several may lead to one cluster, and different kubeconfigs may use one name for different clusters.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Protocol, TypeVar

from bevel_tui.clusters.kube.contexts import ContextChoice
from bevel_tui.records.snapshot import Access


class WatchedCluster(Protocol):
    """A way to a cluster, and what is known about the cluster.

    `roles` are its names in the networks that have an inventory there. `limits` is the number of kinds that may not be
    read.
    """

    way: ContextChoice
    access: Access
    roles: dict[str, str]
    limits: int


Seen = TypeVar("Seen", bound=WatchedCluster)


def match_clusters(
    network: str, ways: Mapping[str, ContextChoice], clusters: Sequence[Seen], *, certain: bool
) -> dict[str, Seen]:
    """Return the observed clusters of a network by their names in it.

    `ways` are the contexts that the network's preset or inventory names. They are `certain` if the user wrote them. The
    contexts of an inventory are those of the person who deployed it. Therefore, a cluster's own inventory decides, and
    such a context counts only for a cluster without one.
    """
    by_way = {cluster.way: cluster for cluster in clusters}
    if certain:
        return {name: by_way[way] for name, way in ways.items() if way in by_way}
    matches = _match_by_inventory(network, ways, clusters)
    identities = {cluster.access.uid for cluster in matches.values()} - {""}
    for name, way in ways.items():
        recorded = by_way.get(way)
        if recorded is not None and network not in recorded.roles and recorded.access.uid not in identities:
            matches.setdefault(name, recorded)
    return matches


def _match_by_inventory(network: str, ways: Mapping[str, ContextChoice], clusters: Sequence[Seen]) -> dict[str, Seen]:
    """Of several ways to one cluster, take the one that works and has the most rights."""
    matches = {}
    for name, way in ways.items():
        if same := [cluster for cluster in clusters if cluster.roles.get(network) == name]:
            matches[name] = min(same, key=lambda one: (one.access.state != "ok", one.limits, one.way != way))
    return matches


def snapshot_names(networks: Iterable[Mapping[str, Seen]], clusters: Sequence[Seen]) -> dict[ContextChoice, str]:
    """Return a unique name for each way: the name in the first network that uses it, else its context."""
    names: dict[ContextChoice, str] = {}
    for roles in networks:
        for name, cluster in roles.items():
            if cluster.way not in names and name not in names.values():
                names[cluster.way] = name
    for cluster in clusters:
        if cluster.way not in names:
            context, used_names = cluster.way.context, set(names.values())
            numbered = (f"{context}-{number}" for number in range(2, len(clusters) + 2))
            names[cluster.way] = next(name for name in (context, *numbered) if name not in used_names)
    return names
