"""Which clusters of a ledger cannot reach each other, from what its nodes count and from the blocks that they lack.

Metrics say how many peers a node has, not which. So a cluster counts as cut off only if none of its nodes sees more nodes
than the cluster has, although others run elsewhere. Gossip uses a connection in both directions, whoever has opened it. A cut
in one direction therefore shows in the requests that peers pass on, or as peers that stay behind. A node that has just started
proves nothing.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import permutations, product
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import BrokenLink, Direction, Health, Partners
from bevel_tui.diagnosis.messages.failed_connections import find_stage
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.ledger_judge import LATENESS
from bevel_tui.records.snapshot import LedgerFigures, ProgramAnswer, Snapshot
from bevel_tui.records.text.enumerations import join_names


class NodeReport(NamedTuple):
    """A node, and what it says about one channel."""

    source: NodeState
    figures: LedgerFigures

    @property
    def is_settled(self) -> bool:
        """Whether the node had time to find the others before it was asked."""
        return self.source.settled <= self.figures.asked


def list_reports(states: Sequence[NodeState], channel: str) -> list[NodeReport]:
    """The nodes that report on a channel."""
    return [NodeReport(state, figures) for state in states if (figures := state.find_figures(channel))]


def list_peer_reports(states: Sequence[NodeState], channel: str) -> list[NodeReport]:
    """The nodes that count their peers. Voters with a leader only count each other, and are left out."""
    reports = list_reports(states, channel)
    return [report for report in reports if report.figures.has_leader is None and report.figures.peers is not None]


def count_seen(reports: Sequence[NodeReport]) -> int:
    """The most nodes that one of these sees, itself included."""
    return max(((report.figures.peers or 0) + 1 for report in reports), default=0)


def group_by_cluster(reports: Iterable[NodeReport]) -> dict[str, list[NodeReport]]:
    """The reports by the cluster of their node."""
    groups: dict[str, list[NodeReport]] = {}
    for report in reports:
        groups.setdefault(report.source.cluster, []).append(report)
    return groups


def list_missed(group: Sequence[NodeReport], outsiders: Sequence[NodeState]) -> list[NodeState]:
    """The `outsiders` that a group should see, if it sees only itself. Otherwise none."""
    if not any(report.is_settled for report in group) or count_seen(group) > len(group):
        return []
    asked = min(report.figures.asked for report in group)
    return [outsider for outsider in outsiders if outsider.settled <= asked]


def list_suspect_pools(states: Sequence[NodeState]) -> list[NodeState]:
    """The nodes at which transactions wait while connections between the nodes are missing, although all nodes run."""
    reports = list_peer_reports(states, "")
    if len(reports) < len(states) or not all(report.is_settled for report in reports):
        return []
    if all(count_seen([report]) >= len(reports) for report in reports):
        return []
    return [report.source for report in reports if report.figures.waiting]


def add_splits(health: Health, shape: LedgerShape, unreached: frozenset[Partners]) -> Health:
    """Add the clusters and the organizations that cannot connect.

    A link that is broken for this machine, too, is nearer to the ledger, and explains why its organization is `unreached`.
    """
    states = health.nodes
    links = health.broken_links
    unexplained = frozenset(partners for partners in unreached if partners[1] not in _list_obstructed(links))
    cuts = _find_unreached_clusters(states, unexplained)
    for service in shape.services:
        if service.kind == "consensus":
            pairs = (*_find_among_peers(shape, states, service.channel), *_find_among_voters(states, service))
            cuts.update((source, target) for pair in pairs for source, target in permutations(pair, 2))
            cuts.update(_find_one_way_cuts(states, links, service.channel))
    return replace(health, cuts=frozenset(cuts), unreached=unexplained)


def _list_obstructed(links: Sequence[BrokenLink]) -> set[str]:
    return {broken.state.node.organization for broken in links if broken.host}


def find_unreached(snapshot: Snapshot, states: Sequence[NodeState], links: Sequence[BrokenLink]) -> frozenset[Partners]:
    """The organizations of which no node gets an answer from another.

    A partner's node that is down or has just started explains that, unless checks have found the way to it obstructed.
    """
    obstructed = _list_obstructed(links)
    excused = {
        (state.node.organization, state.node.role)
        for state in states
        if state.state == "down" or (state.settled > snapshot.taken and state.node.organization not in obstructed)
    }
    outcomes: dict[Partners, set[str]] = {}
    for state in states:
        for answer in _list_telling_answers(snapshot, state):
            if (answer.partner, state.node.role) not in excused:
                outcomes.setdefault((answer.organization, answer.partner), set()).add(answer.state)
    return frozenset(partners for partners in outcomes if outcomes[partners] == {"silent"})


def _list_telling_answers(snapshot: Snapshot, state: NodeState) -> Sequence[ProgramAnswer]:
    """A node that has just started may not be connected yet. But no start explains a failed lookup or handshake."""
    if state.state != "ready":
        return ()
    if state.settled <= snapshot.taken:
        return state.relayed
    return [one for one in state.relayed if one.state == "answers" or find_stage(one.detail) in {"name", "TLS"}]


def _find_unreached_clusters(states: Sequence[NodeState], unreached: frozenset[Partners]) -> set[Direction]:
    """The directions between clusters in which a request was lost, and none has arrived."""
    clusters = {state.node.organization: state.cluster for state in states}
    lost = {(clusters[source], clusters[target]) for source, target in unreached if target in clusters}
    arrived = {(s.cluster, clusters.get(one.partner)) for s in states for one in s.relayed if one.state == "answers"}
    return {(source, target) for source, target in lost - arrived if source != target}


def describe_split(health: Health) -> str:
    """A clause about a network that `is_split`. Validators only count their peers, which does not show why one is missing."""
    clusters = sorted({cluster for cut in health.cuts for cluster in cut})
    if len(clusters) == 2 and any(state.node.role == "validator" for state in health.nodes):
        return f"the nodes in {join_names(clusters)} are not connected"
    return describe_cuts(health.cuts) if health.cuts else describe_unreached(health.unreached)


def describe_unreached(unreached: Iterable[Partners]) -> str:
    """``the peers of carrier cannot reach those of maker``."""
    sources, targets = (sorted(set(names)) for names in zip(*unreached, strict=True))
    if sources == targets:
        return f"the peers of {join_names(sources, most=3)} cannot reach each other"
    return f"the peers of {join_names(sources, most=3)} cannot reach those of {join_names(targets, most=3)}"


def describe_cuts(cuts: Iterable[Direction]) -> str:
    """``clusters east and west cannot reach each other``, or ``cluster west cannot reach east``."""
    cuts = set(cuts)
    pairs = [{source, target} for source, target in cuts if source < target and (target, source) in cuts]
    if not pairs:
        sources, targets = (sorted(set(names)) for names in zip(*cuts, strict=True))
        noun = "cluster" if len(sources) == 1 else "clusters"
        return f"{noun} {join_names(sources, most=3)} cannot reach {join_names(targets, most=3)}"
    clusters = set.union(*pairs)
    common = set.intersection(*pairs)
    if len(common) == 1:
        return f"cluster {join_names(common)} is cut off from {join_names(sorted(clusters - common))}"
    return f"clusters {join_names(sorted(clusters), most=3)} cannot reach each other"


def _find_one_way_cuts(states: Sequence[NodeState], links: Sequence[BrokenLink], channel: str) -> Iterator[Direction]:
    """A peer fetches its blocks from the orderers. If all peers of a cluster without orderers are stuck, it reaches none."""
    reports = list_reports(states, channel)
    ordering = {report.source.cluster for report in reports if report.figures.has_leader}
    stuck = {broken.state.node for broken in links if broken.link == "blocks"}
    for cluster, peers in group_by_cluster(one for one in reports if one.figures.has_leader is None).items():
        if cluster not in ordering and _collect_nodes(peers) <= stuck:
            yield from product([cluster], ordering)


def _collect_nodes(reports: Iterable[NodeReport]) -> set[LedgerNode]:
    return {report.source.node for report in reports}


def _find_among_peers(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> Iterator[Direction]:
    reports = list_peer_reports(states, channel)
    others = _list_members(shape, states, channel)
    period = shape.metrics.block_period if shape.metrics else 0.0
    for cluster, local in group_by_cluster(reports).items():
        # a node need not be connected to all others, so fresh blocks count more than few peers
        if period and any((report.figures.block_age or 0.0) <= 2 * period + LATENESS / 2 for report in local):
            continue
        for missed in list_missed(local, [other for other in others if other.cluster != cluster]):
            yield cluster, missed.cluster


def _list_members(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> list[NodeState]:
    """The nodes that a peer should see. Without a contract, the other operators may not have joined a channel yet."""
    if not channel:
        return [state for state in states if state.state == "unseen" or state.figures]
    contracts = (service for service in shape.services if service.contract and service.channel == channel)
    endorsers = {node for service in contracts for node in service.quorum.list_nodes() if node.role == "peer"}
    unseen = [state for state in states if state.state == "unseen" and state.node in endorsers]
    return [*(report.source for report in list_peer_reports(states, channel)), *unseen]


def _find_among_voters(states: Sequence[NodeState], consensus: Service) -> Iterator[Direction]:
    """A cluster whose voters have no leader, although the voters of all clusters together are enough."""
    voters = [report for report in list_reports(states, consensus.channel) if report.figures.has_leader is not None]
    if not all(report.is_settled for report in voters) or not consensus.quorum.is_met(_collect_nodes(voters)):
        return
    peers = list_peer_reports(states, consensus.channel)
    connected = {report.source.cluster for report in peers if count_seen([report]) >= len(peers)}
    for first, second in _pair_leaderless_clusters(voters, consensus):
        if first != second and not {first, second} <= connected:
            yield first, second


def _pair_leaderless_clusters(voters: Sequence[NodeReport], consensus: Service) -> Iterable[Direction]:
    """Each cluster without a leader, with each cluster whose voters it needs."""
    by_cluster = group_by_cluster(voters)
    led = {report.source.cluster for report in voters if report.figures.has_leader}
    if led:
        misses_voters = 1 < count_seen(voters) < len(voters)  # the followers of a new leader learn of it seconds later
        return product(by_cluster.keys() - led, led) if misses_voters else ()
    if any(consensus.quorum.is_met(_collect_nodes(local)) for local in by_cluster.values()):
        return ()  # these would need no other cluster
    return product(by_cluster, by_cluster)
