"""Find the numbers of orderers or validators with which a running network would survive the loss of any one cluster.

Candidates are tried against `find_critical_clusters` and the change rules, so an offer always agrees with the warnings,
and a deployment does not refuse it. All functions are pure.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import cast

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters
from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS
from bevel_tui.platforms.registry import platform
from bevel_tui.text.enumerations import join_names

_MAX_PER_CLUSTER = 3

#: organization name -> its number of voters
VoterLayout = Mapping[str, int]


class _Search:
    """A cache key that holds a network, which is not hashable. The dashboard asks again whenever it redraws."""

    def __init__(self, network: Network) -> None:
        self.network = network

    def __hash__(self) -> int:
        return hash(self.network.name)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Search) and self.network == other.network


def find_surviving_layout(network: Network) -> VoterLayout:
    """Return the layout with the fewest voters, or an empty one if none exists or the network needs none."""
    return _search_layouts(_Search(network))


def describe_layout(network: Network, layout: VoterLayout) -> str:
    """Return a phrase such as "1, 1 and 1 orderers", in the order of the organizations."""
    voters = platform(network.platform.type).voter_counts
    return f"{join_names(layout.values())} {voters.field if voters else 'voters'}"


@lru_cache(maxsize=8)
def _search_layouts(search: _Search) -> VoterLayout:
    network = search.network
    voters = platform(network.platform.type).voter_counts
    if voters is None or not find_critical_clusters(network):
        return {}
    facts = predict_facts(PermanentFacts(network, network), network)
    for layout in _list_candidates(network):
        candidate = _apply_layout(network, voters.field, layout)
        if find_critical_clusters(candidate):
            continue
        if not any(effect.is_guarded for effect in list_effects(facts, candidate)):
            return layout
    return {}


def list_even_counts(platform_name: str, cluster_count: int) -> Iterator[tuple[int, ...]]:
    """Yield growing numbers of voters per cluster, starting with the total that a new network would have."""
    record = platform(platform_name)
    voters = record.voter_counts
    if voters is None or cluster_count < MIN_CLUSTERS:
        return
    proposals = (record.proposed_nodes(index, cluster_count) for index in range(cluster_count))
    fewest = sum(cast("int", nodes[voters.field]) for nodes in proposals)
    for total in range(fewest, _MAX_PER_CLUSTER * cluster_count + 1, voters.step):
        each, extra = divmod(total, cluster_count)
        yield (each + 1,) * extra + (each,) * (cluster_count - extra)


def _list_candidates(network: Network) -> Iterator[VoterLayout]:
    """Yield growing layouts that are even across the clusters. An organization that has voters keeps at least one."""
    consensus = [service for service in list_services(network) if service.kind == "consensus"]
    holders = {node.organization for service in consensus for node in service.quorum.list_nodes()}
    clusters = list(dict.fromkeys(organization.cluster for organization in network.organizations))
    for counts in list_even_counts(network.platform.type, len(clusters)):
        layout = {organization.name: int(organization.name in holders) for organization in network.organizations}
        for cluster, count in zip(clusters, counts, strict=True):
            residents = [one.name for one in network.organizations if one.cluster == cluster]
            missing = count - sum(layout[name] for name in residents)
            layout[max(residents, key=layout.__getitem__)] += max(missing, 0)
        if sum(layout.values()) == sum(counts):
            yield layout


def _apply_layout(network: Network, field: str, layout: VoterLayout) -> Network:
    record = platform(network.platform.type)
    organizations = []
    for organization in network.organizations:
        roles = organization.nodes(record.roles_field, record.roles)
        changed = roles.model_copy(update={field: layout[organization.name]})
        organizations.append(organization.model_copy(update={record.roles_field: changed}))
    return network.model_copy(update={"organizations": tuple(organizations)})
