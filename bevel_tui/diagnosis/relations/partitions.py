"""Which clusters of a ledger cannot reach each other, from what its nodes count.

Metrics say how many peers a node has, not which. So a cluster counts as cut off only if none of its nodes sees more nodes
than the cluster has, although others run elsewhere. A node that has just started proves nothing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import Service
from bevel_tui.records.snapshot import LedgerFigures

#: two clusters
Link = frozenset[str]
#: seconds that a block may be late, for slow nodes and clocks that differ
LATENESS = 10.0


class Report(NamedTuple):
    """A node, and what it says about one channel."""

    source: NodeState
    figures: LedgerFigures

    @property
    def is_settled(self) -> bool:
        """Whether the node had time to find the others before it was asked."""
        return self.source.settled <= self.figures.asked


def list_reports(states: Sequence[NodeState], channel: str) -> list[Report]:
    """The nodes that report on a channel."""
    return [Report(state, figures) for state in states if (figures := state.find_figures(channel))]


def list_peer_reports(states: Sequence[NodeState], channel: str) -> list[Report]:
    """The nodes that count their peers. Voters with a leader only count each other, and are left out."""
    reports = list_reports(states, channel)
    return [report for report in reports if report.figures.has_leader is None and report.figures.peers is not None]


def count_seen(reports: Sequence[Report]) -> int:
    """The most nodes that one of these sees, itself included."""
    return max(((report.figures.peers or 0) + 1 for report in reports), default=0)


def list_missed(group: Sequence[Report], outsiders: Sequence[NodeState]) -> list[NodeState]:
    """The `outsiders` that a group should see, if it sees only itself. Otherwise none."""
    if not any(report.is_settled for report in group) or count_seen(group) > len(group):
        return []
    asked = min(report.figures.asked for report in group)
    return [outsider for outsider in outsiders if outsider.settled <= asked]


def find_broken_links(shape: LedgerShape, states: Sequence[NodeState]) -> frozenset[Link]:
    """The pairs of clusters without a connection."""
    links: set[Link] = set()
    for service in shape.services:
        if service.kind == "consensus":
            links.update(_find_among_peers(shape, states, service.channel))
            links.update(_find_among_voters(states, service))
    return frozenset(links)


def _find_among_peers(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> Iterator[Link]:
    reports = list_peer_reports(states, channel)
    # without a contract, the other operators may not have joined the channel yet
    endorsers = {n for s in shape.services if s.contract and s.channel == channel for n in s.quorum.list_nodes()}
    unseen = [
        state
        for state in states
        if state.state == "unseen" and (not channel or (state.node in endorsers and state.node.role == "peer"))
    ]
    others = [*(report.source for report in reports), *unseen]
    period = shape.metrics.block_period if shape.metrics else 0.0
    for cluster in {report.source.cluster for report in reports}:
        local = [report for report in reports if report.source.cluster == cluster]
        # a node need not be connected to all others, so fresh blocks count more than few peers
        if period and any((report.figures.block_age or 0.0) <= 2 * period + LATENESS / 2 for report in local):
            continue
        for missed in list_missed(local, [other for other in others if other.cluster != cluster]):
            yield frozenset({cluster, missed.cluster})


def _find_among_voters(states: Sequence[NodeState], consensus: Service) -> Iterator[Link]:
    """A cluster whose voters have no leader, although the voters of all clusters together are enough."""
    voters = [report for report in list_reports(states, consensus.channel) if report.figures.has_leader is not None]
    if not all(report.is_settled for report in voters) or not consensus.quorum.is_met({r.source.node for r in voters}):
        return
    by_cluster: dict[str, list[Report]] = {}
    for report in voters:
        by_cluster.setdefault(report.source.cluster, []).append(report)
    led = {name for name, local in by_cluster.items() if any(report.figures.has_leader for report in local)}
    if led and not 1 < count_seen(voters) < len(voters):
        return  # the followers of a new leader learn of it seconds later
    if not led and any(consensus.quorum.is_met({r.source.node for r in local}) for local in by_cluster.values()):
        return  # these would need no other cluster
    peers = list_peer_reports(states, consensus.channel)
    connected = {report.source.cluster for report in peers if count_seen([report]) >= len(peers)}
    for first, second in product(by_cluster.keys() - led, led or by_cluster):
        if first != second and not {first, second} <= connected:
            yield frozenset({first, second})
