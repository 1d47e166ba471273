"""Which observed cluster is which cluster of a network. Pure.

A cluster is known by the uid of its namespace ``kube-system``. A context is only a way to it: each person names contexts
as they like, several may lead to one cluster, and different kubeconfigs may use one name for different clusters.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol, TypeVar

from bevel_tui.clusters.kube.contexts import ContextChoice
from bevel_tui.plan.decide.placement_rules import explain_outsiders
from bevel_tui.plan.running.placement import NetworkSite, Standing, resolve_placement, select_named_sites, select_sites
from bevel_tui.plan.running.stored_records import StoredHistory
from bevel_tui.records.errors import BevelError
from bevel_tui.records.snapshot import Access


class WatchedCluster(Protocol):
    """A way to a cluster, and what is known about the cluster.

    `roles` are its names in the networks that it is a member of. `limits` is the number of kinds that may not be
    read.
    """

    way: ContextChoice
    access: Access
    roles: dict[str, str]
    limits: int


Seen = TypeVar("Seen", bound=WatchedCluster)


@dataclass(frozen=True, slots=True)
class WatchedNetwork:
    """The clusters whose records describe a network, and the `conflict` if the user has named one that is no member."""

    sites: Mapping[ContextChoice, NetworkSite]
    conflict: BevelError | None = None

    def choose_history(self) -> StoredHistory:
        """Return the records to show: the last ones that a deployment has changed. `sites` must not be empty."""
        newest_first = reversed(list(self.sites.values()))
        return max(newest_first, key=lambda site: (site.is_deployed, bool(site.history.inventory))).history


def place_preset(sites: Mapping[ContextChoice, NetworkSite], ways: Mapping[str, ContextChoice]) -> WatchedNetwork:
    """Return the sites that count for a preset whose clusters have these `ways`."""
    placement = resolve_placement({name: sites[way] for name, way in ways.items() if way in sites})
    counted = {way for name, way in ways.items() if name not in placement.ignored}
    # a cluster that is being added looks dropped until the others have been read again
    former = placement.select(Standing.RETIRED, Standing.DISPUTED)
    conflict = explain_outsiders((placement.standings[name] for name in former), sites.values())
    return WatchedNetwork({way: site for way, site in sites.items() if way in counted}, conflict)


def place_found_network(
    sites: Mapping[ContextChoice, NetworkSite], named_ways: Collection[ContextChoice]
) -> WatchedNetwork:
    """Return the sites that count for a network that was found in the clusters. `named_ways` are those of ``--context``.

    A watch has room for one network of each name, so of several it takes the one with the first context.
    """
    ordered = sorted(sites, key=lambda way: way.context)
    named = [sites[way] for way in ordered if way in named_ways]
    others = [sites[way] for way in ordered if way not in named_ways]
    group = (select_named_sites(named, others, ()) if named else select_sites(others))[0]
    if named and group.outsiders:
        return WatchedNetwork({}, explain_outsiders(group.outsiders, sites.values()))
    return WatchedNetwork({way: site for way, site in sites.items() if site in group.sites})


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
        same = [cluster for cluster in clusters if cluster.roles.get(network) == name]
        if same:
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
            context = cluster.way.context
            used_names = set(names.values())
            numbered = (f"{context}-{number}" for number in range(2, len(clusters) + 2))
            names[cluster.way] = next(name for name in (context, *numbered) if name not in used_names)
    return names
