"""Read from the nodes' metrics which clusters are connected to each other.

Metrics show how many peers a node has, but not which ones. A cluster has therefore only lost contact if there are
running nodes in other clusters, and its own nodes account for all the peers that they count. A high count proves no
connection, because it includes peers outside the preset. Nodes that have just started are not used as evidence.

A count shows that a connection is missing, but neither why nor which side fails to open it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import permutations, product
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.snapshot import LedgerMetrics


class NodeReport(NamedTuple):
    """A node and its metrics for one channel."""

    source: NodeState
    figures: LedgerMetrics

    @property
    def is_settled(self) -> bool:
        """Whether the node had enough time to discover its peers before it was queried."""
        return self.source.settled <= self.figures.asked


def list_reports(states: Sequence[NodeState], channel: str) -> list[NodeReport]:
    """Return a report for each node that has metrics for a channel."""
    pairs = ((state, state.find_figures(channel)) for state in states)
    return [NodeReport(state, figures) for state, figures in pairs if figures]


def list_peer_reports(states: Sequence[NodeState], channel: str) -> list[NodeReport]:
    """Return the reports that include a peer count.

    Voters in a leader-based consensus are omitted, because they only count each other.
    """
    reports = list_reports(states, channel)
    return [report for report in reports if report.figures.has_leader is None and report.figures.peers is not None]


def count_seen(reports: Sequence[NodeReport]) -> int:
    """Return the largest number of nodes that any of the reporting nodes sees, including itself.

    Peers whose keys show that they are outside the preset are not counted.
    """
    return max(((figures.peers or 0) - (source.outside_peers or 0) + 1 for source, figures in reports), default=0)


def is_connected_to_all(report: NodeReport, reports: Sequence[NodeReport], states: Sequence[NodeState]) -> bool:
    """Return whether a node is known to be connected to all other reporting nodes.

    The answer is False if a node that does not report could take the place of a missing one in the count.
    """
    has_unseen_nodes = not report.figures.channel and any(state.state == "unseen" for state in states)
    return not has_unseen_nodes and count_seen([report]) == len(reports)


def is_discovering(states: Sequence[NodeState], channel: str) -> bool:
    """Return whether a node lacks a leader, some of its peers or a first block, and has not had enough time yet."""
    peers = [report.source for report in list_peer_reports(states, channel)]
    for report in list_reports(states, channel):
        lacks_peers = report.source in peers and count_seen([report]) < _count_configured(report.source, peers)
        lacks_block = not channel and report.figures.height == 0
        if not report.is_settled and (lacks_peers or lacks_block or report.figures.has_leader is False):
            return True
    return False


def list_unconfirmed_partners(reports: Sequence[NodeReport]) -> set[str]:
    """Return the organizations that were to be queried through the reporting nodes, and that responded to none."""
    requests = [answer for report in reports for answer in report.source.relayed]
    return {one.partner for one in requests} - {one.partner for one in requests if one.state == "answers"}


def has_recent_block(shape: LedgerShape, report: NodeReport) -> bool:
    """Return False if a node's next block is overdue, on a chain that produces blocks continuously."""
    period = shape.pace.period if shape.pace else 0.0
    return not period or (report.figures.block_age or 0.0) <= 2 * period + LATENESS / 2


def group_by_cluster(reports: Iterable[NodeReport]) -> dict[str, list[NodeReport]]:
    """Group reports by their node's cluster."""
    groups: dict[str, list[NodeReport]] = {}
    for report in reports:
        groups.setdefault(report.source.cluster, []).append(report)
    return groups


def list_missed(group: Sequence[NodeReport], outsiders: Sequence[NodeState]) -> list[NodeState]:
    """If the nodes in `group` see only each other, return the `outsiders` that they should also see."""
    if not any(report.is_settled for report in group) or count_seen(group) > len(group):
        return []
    asked = min(report.figures.asked for report in group)
    return [outsider for outsider in outsiders if outsider.settled <= asked]


def list_suspect_pools(states: Sequence[NodeState]) -> list[NodeState]:
    """Return the nodes whose pending transactions a failing link may be keeping out of blocks.

    All nodes must be running, and some must be missing a connection that they are configured to have. Once transactions
    have been seen waiting in every cluster, an empty block must have arrived meanwhile. Otherwise, they have crossed
    the links, and the next block is only late.
    """
    reports = list_peer_reports(states, "")
    if len(reports) < len(states) or not all(report.is_settled for report in reports):
        return []
    if all(count_seen([report]) >= _count_configured(report.source, states) for report in reports):
        return []
    pending = [report for report in reports if report.figures.waiting and report.figures.peers]
    pending = [report for report in pending if not report.figures.includes_gapped]
    if group_by_cluster(pending).keys() == group_by_cluster(reports).keys():
        pending = [report for report in pending if not 0 < report.figures.waited < (report.figures.block_age or 0.0)]
    return [report.source for report in pending]


def _count_configured(state: NodeState, states: Sequence[NodeState]) -> int:
    """Return how many nodes a node should see, including itself. Members of different organizations need not connect."""
    if state.node.role != "member":
        return len(states)
    return sum(other.node.role != "member" or other.node.organization == state.node.organization for other in states)


def list_connected_clusters(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> Iterable[Direction]:
    """Return the pairs of clusters that each have an up-to-date node that is connected to all others."""
    reports = list_peer_reports(states, channel)
    current = (report for report in reports if has_recent_block(shape, report))
    return permutations({one.source.cluster for one in current if is_connected_to_all(one, reports, states)}, 2)


def list_lost_contacts(shape: LedgerShape, health: Health, states: Sequence[NodeState]) -> set[Direction]:
    """Return the pairs of clusters whose nodes among `states` are not connected, in both directions."""
    isolated = [broken.state for broken in health.broken_links if broken.link == "peers"]
    pairs: list[Direction] = []
    for channel in {service.channel for service in shape.services if service.kind == "consensus"}:
        pairs += _list_missing_peers(shape, states, isolated, channel)
        pairs += set(_list_missing_voters(states, channel)).difference(list_connected_clusters(shape, states, channel))
    return {*pairs, *((second, first) for first, second in pairs)}


def _list_missing_voters(states: Sequence[NodeState], channel: str) -> Iterable[Direction]:
    """Pair the clusters in which no voter hears from the leader with those that follow it."""
    voters = [report for report in list_reports(states, channel) if report.figures.has_leader is not None]
    led = {report.source.cluster for report in voters if report.figures.has_leader}
    # Followers take a few seconds to learn of a new leader, so the leader must miss them too.
    is_confirmed = 1 < count_seen(voters) < len(voters) and all(report.is_settled for report in voters)
    return product(group_by_cluster(voters).keys() - led, led) if is_confirmed else ()


def _list_missing_peers(
    shape: LedgerShape, states: Sequence[NodeState], isolated: Sequence[NodeState], channel: str
) -> Iterator[Direction]:
    reports = list_peer_reports(states, channel)
    others = _list_members(shape, states, channel)
    period = shape.pace.period if shape.pace else 0.0
    for cluster, local in group_by_cluster(reports).items():
        # a node does not have to be connected to all others, so recent blocks outweigh a low peer count
        if period and any(has_recent_block(shape, report) for report in local if report.source not in isolated):
            continue
        outsiders = [other for other in others if other.cluster != cluster]
        is_isolated = all(report.source in isolated for report in local)
        for missed in outsiders if is_isolated else list_missed(local, outsiders):
            yield cluster, missed.cluster


def _list_members(shape: LedgerShape, states: Sequence[NodeState], channel: str) -> list[NodeState]:
    """Return the nodes that a peer on a channel should see.

    Another operator's peer is included only if it endorses a contract on the channel. The remaining ones may not have
    joined the channel yet.
    """
    if not channel:
        return [state for state in states if state.state == "unseen" or state.figures]
    contracts = (service for service in shape.services if service.contract and service.channel == channel)
    endorsers = {node for service in contracts for node in service.quorum.list_nodes() if node.role == "peer"}
    unseen = [state for state in states if state.state == "unseen" and state.node in endorsers]
    return [*(report.source for report in list_peer_reports(states, channel)), *unseen]
