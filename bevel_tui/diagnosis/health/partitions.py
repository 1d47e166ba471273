"""Which clusters of a ledger cannot reach each other, from what its nodes count and from the blocks that they lack.

Metrics say how many peers a node has, not which. So a cluster counts as cut off only if none of its nodes sees more nodes
than the cluster has, although others run elsewhere. Gossip uses a connection in both directions, whoever has opened it. A cut
in one direction therefore shows in the requests that peers pass on, or as peers that stay behind. A node that has just started
proves nothing.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import permutations, product
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import BrokenLink, Direction, Partners
from bevel_tui.diagnosis.messages.failed_connections import find_stage
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.block_lag import LATENESS, count_gap
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.snapshot import LedgerFigures, ProgramAnswer, Snapshot
from bevel_tui.records.text.enumerations import join_names

#: how far the pools of connected nodes may differ, because transactions are on their way: a factor, and a number on top of it
_POOL_RATIO, _POOL_MARGIN = 1.25, 5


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


def read_block_age(snapshot: Snapshot, report: NodeReport) -> float | None:
    """A block's time is that of a cluster. If the clock of this machine is ahead, the block is younger than it seems."""
    cluster, age = snapshot.cluster(report.source.cluster), report.figures.block_age
    skew = cluster.access.skew if cluster is not None else None
    return None if age is None else age + min(skew or 0.0, 0.0)


def count_missing_blocks(state: NodeState, states: Sequence[NodeState]) -> int:
    """The most blocks that a node lacks in one of its channels, whether or not it had time to get them."""
    return max((count_gap(own, one) for own in state.figures for other in states for one in other.figures), default=0)


def list_suspect_pools(states: Sequence[NodeState]) -> list[NodeState]:
    """The nodes at which transactions wait while connections between the nodes are missing, although all nodes run."""
    reports = list_peer_reports(states, "")
    if len(reports) < len(states) or not all(report.is_settled for report in reports):
        return []
    if all(count_seen([report]) >= len(reports) for report in reports):
        return []
    return [report.source for report in reports if report.figures.waiting]


def list_stuck_pools(shape: LedgerShape, states: Sequence[NodeState]) -> list[NodeState]:
    """Those of `list_suspect_pools` whose transactions get into no block. Empty blocks pass a link that loses large packets."""
    limit = shape.metrics.longest_wait if shape.metrics else None
    suspects = list_suspect_pools(states)
    return [state for state in suspects if limit is not None and any(one.waited >= limit for one in state.figures)]


def list_unshared_pools(states: Sequence[NodeState]) -> list[NodeState]:
    """The nodes whose pools have far more transactions than those of another cluster, although they are connected.

    Ask this about a chain that has stopped. Its nodes still pass their transactions on, unless the link loses their messages.
    """
    reports = [report for report in list_peer_reports(states, "") if report.figures.waiting is not None]
    if not all(report.is_settled and report.figures.peers for report in reports):
        return []
    sizes = [max(one.figures.waiting or 0 for one in local) for local in group_by_cluster(reports).values()]
    usual = _POOL_RATIO * min(sizes, default=0) + _POOL_MARGIN
    return [report.source for report in reports if (report.figures.waiting or 0) > usual]


def find_cuts(shape: LedgerShape, states: Sequence[NodeState], links: Sequence[BrokenLink]) -> frozenset[Direction]:
    """The directions in which clusters cannot connect."""
    cuts: set[Direction] = set()
    for service in shape.services:
        if service.kind == "consensus":
            pairs = (*_find_among_peers(shape, states, service.channel), *_find_among_voters(states, service))
            cuts.update((source, target) for pair in pairs for source, target in permutations(pair, 2))
            cuts.update(_find_one_way_cuts(states, links, service.channel))
    return frozenset(cuts)


def find_unreached(snapshot: Snapshot, states: Sequence[NodeState], obstructed: Container[str]) -> frozenset[Partners]:
    """The organizations of which no node gets an answer from another.

    A partner's node that is down or has just started explains that, unless checks have found the way to it `obstructed`.
    """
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


def find_unreached_clusters(states: Sequence[NodeState], unreached: frozenset[Partners]) -> frozenset[Direction]:
    """The directions between clusters in which a request was lost, and none has arrived."""
    clusters = {state.node.organization: state.cluster for state in states}
    lost = {(clusters[source], clusters[target]) for source, target in unreached if target in clusters}
    arrived = {
        (state.cluster, clusters.get(answer.partner))
        for state in states
        for answer in state.relayed
        if answer.state == "answers"
    }
    return frozenset((source, target) for source, target in lost - arrived if source != target)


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
    clusters, common = set.union(*pairs), set.intersection(*pairs)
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
    others = [*(report.source for report in reports), *_list_unseen_members(shape, states, channel)]
    period = shape.metrics.block_period if shape.metrics else 0.0
    for cluster, local in group_by_cluster(reports).items():
        # a node need not be connected to all others, so fresh blocks count more than few peers
        if period and any((report.figures.block_age or 0.0) <= 2 * period + LATENESS / 2 for report in local):
            continue
        for missed in list_missed(local, [other for other in others if other.cluster != cluster]):
            yield cluster, missed.cluster


def _list_unseen_members(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> list[NodeState]:
    """Without a contract, the other operators may not have joined a channel yet."""
    unseen = [state for state in states if state.state == "unseen"]
    if not channel:
        return unseen
    endorsers: set[LedgerNode] = set()
    for service in shape.services:
        if service.contract and service.channel == channel:
            endorsers.update(service.quorum.list_nodes())
    return [state for state in unseen if state.node in endorsers and state.node.role == "peer"]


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
