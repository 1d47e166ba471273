"""Detect which of a ledger's clusters cannot reach each other, from the nodes' peer counts and missing blocks.

Metrics show how many peers a node has, but not which ones. A cluster therefore counts as cut off only if two conditions
hold: there are running nodes in other clusters, and the peer counts in this cluster are low enough to be explained by
local nodes alone. A high count proves no connection, because it includes peers outside the preset. A forwarded request
does, because it is addressed to one organization, and so does a list of the peers' keys.

Gossip uses a connection in both directions regardless of which side opened it, so peer counts do not reveal a cut in
only one direction. Such a cut shows up in the requests that peers forward to other organizations, or as peers that fall
behind. Nodes that have just started are not used as evidence.

These signs are only observations. They become a partition if `eliminate` leaves the link as a suspect.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import permutations, product
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import BrokenLink, Direction, Health, Partners
from bevel_tui.diagnosis.messages.failed_connections import classify_connection_error
from bevel_tui.diagnosis.object_fields import list_stopped_name_servers
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.reachability.trace.elimination import ConnectionFault, Observation
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.trace import LOOKUP_FAILURES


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


def list_unconfirmed_partners(reports: Sequence[NodeReport]) -> set[str]:
    """Return the organizations that were to be queried through the reporting nodes, and that responded to none."""
    requests = [answer for report in reports for answer in report.source.relayed]
    return {one.partner for one in requests} - {one.partner for one in requests if one.state == "answers"}


def has_recent_block(shape: LedgerShape, report: NodeReport) -> bool:
    """Return False if a node's next block is overdue, on a chain that produces blocks continuously."""
    period = shape.metrics.block_period if shape.metrics else 0.0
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
    """Return the nodes with pending transactions if all nodes are running but some are not connected to each other."""
    reports = list_peer_reports(states, "")
    if len(reports) < len(states) or not all(report.is_settled for report in reports):
        return []
    if all(count_seen([report]) >= len(reports) for report in reports):
        return []
    return [report.source for report in reports if report.figures.waiting and report.figures.peers]


def observe_peers(snapshot: Snapshot, health: Health, shape: LedgerShape) -> Iterator[Observation]:
    """Yield the open and the lost connections between clusters that the nodes' metrics show."""
    # A node whose certificate is rejected has no peers, however well the link works.
    rejected = [broken.state for broken in health.broken_links if broken.link == "certificate"]
    states = [state for state in health.nodes if state not in rejected]
    isolated = [broken.state for broken in health.broken_links if broken.link == "peers"]
    witnesses = [state for state in states if state not in isolated or _may_be_cut_off(snapshot, state)]
    for service in (service for service in shape.services if service.kind == "consensus"):
        pairs = (
            *_find_cuts_between_peers(shape, witnesses, isolated, service.channel),
            *_find_cuts_between_voters(states, service),
        )
        lost = {(source, target) for pair in pairs for source, target in permutations(pair, 2)}
        lost.update(_find_one_way_cuts(states, health.broken_links, service.channel))
        yield from (Observation("peers", *direction, "closed", narrowed_to=("link",)) for direction in sorted(lost))
        reports = list_peer_reports(states, service.channel)
        connected = {
            one.source.cluster
            for one in reports
            if is_connected_to_all(one, reports, states) and has_recent_block(shape, one)
        }
        yield from (
            Observation("peers", source, target, "ok", is_new=False) for source, target in permutations(connected, 2)
        )


def add_splits(snapshot: Snapshot, health: Health, unreached: frozenset[Partners]) -> Health:
    """Return a copy of `health` that records which clusters and organizations cannot connect to each other.

    A relayed query only counts if it was lost on the way, and no broken link of its target explains that.
    """
    states = health.nodes
    cuts = {
        (one.failure.origin, one.failure.cluster)
        for one in health.faults
        if one.failure.source == "peers" and one.suspects
    }
    clusters = {state.node.organization: state.cluster for state in states}
    arrived = {(s.cluster, clusters.get(one.partner)) for s in states for one in s.relayed if one.state == "answers"}
    unexplained = set()
    for fault in list_unexplained_relays(health):
        failure = fault.failure
        sender, partner = failure.organizations
        if (
            (sender, partner) not in unreached
            or "program" in fault.suspects
            or failure.outcome in ("certificate", "not-tls")
        ):
            continue
        unexplained.add((sender, partner))
        if {"dns", "link"}.intersection(fault.suspects) and failure.cluster not in ("", failure.origin):
            cuts |= {(failure.origin, failure.cluster)} - arrived
    sources = {source for source, _ in (*cuts, *unexplained)}
    senders = [state for state in states if {state.cluster, state.node.organization} & sources]
    senders += (broken.state for broken in health.broken_links if broken.link == "peers")
    dns_failures = {state.cluster for state in senders if _has_dns_failure(snapshot, state)}
    return replace(
        health, cuts=frozenset(cuts), unreached=frozenset(unexplained), dns_failures=tuple(sorted(dns_failures))
    )


def _may_be_cut_off(snapshot: Snapshot, isolated: NodeState) -> bool:
    """Return whether a node without peers is evidence of a partition.

    One that has not been connected since it started may be at fault itself, unless a probe pod cannot connect either.
    """
    failures = (check for check in snapshot.checks if (check.id, check.status) == ("cluster-path", "failed"))
    return isolated.has_received_block or any(one.vantage == isolated.cluster != one.cluster for one in failures)


def _has_dns_failure(snapshot: Snapshot, state: NodeState) -> bool:
    cluster = snapshot.cluster(state.cluster)
    if cluster is not None and list_stopped_name_servers(cluster):
        return True
    return any(
        read.state == "silent" and classify_connection_error(read.detail) in LOOKUP_FAILURES for read in state.relayed
    )


def describe_dns_failures(health: Health) -> str:
    """Return a clause about the failing DNS lookups that keep nodes from connecting, or "" if there are none."""
    return f"DNS lookups are failing in {join_names(health.dns_failures, most=3)}" if health.dns_failures else ""


def list_unexplained_relays(health: Health) -> list[ConnectionFault]:
    """Return the faults of the relayed queries whose target has no broken link that would explain them."""
    obstructed = {one.state.node.organization for one in health.broken_links if one.host or one.link == "certificate"}
    relays = (fault for fault in health.faults if fault.failure.source == "relay")
    return [fault for fault in relays if fault.failure.organizations[1] not in obstructed]


def find_unreached(observations: Sequence[Observation]) -> frozenset[Partners]:
    """Return the (from, to) pairs of organizations for which no relayed query got a response."""
    relays = [one for one in observations if one.source == "relay"]
    lost = {one.organizations for one in relays} - {one.organizations for one in relays if one.outcome == "ok"}
    return frozenset((sender, partner) for sender, partner in lost)


def describe_split(health: Health) -> str:
    """Return a clause that describes the partition of a network for which `is_split` is true.

    For validators, the clause only states that they are not connected, because a peer count does not show why.
    """
    if health.dns_failures:
        return describe_dns_failures(health)
    clusters = sorted({cluster for cut in health.cuts for cluster in cut})
    if len(clusters) == 2 and any(state.node.role == "validator" for state in health.nodes):
        return f"the nodes in {join_names(clusters)} are not connected to each other"
    return describe_cuts(health.cuts) if health.cuts else describe_unreached(health.unreached)


def describe_unreached(unreached: Iterable[Partners]) -> str:
    """Return a clause such as ``the peers of carrier cannot reach those of maker``."""
    sources, targets = (sorted(set(names)) for names in zip(*unreached, strict=True))
    if sources == targets:
        return f"the peers of {join_names(sources, most=3)} cannot reach each other"
    return f"the peers of {join_names(sources, most=3)} cannot reach those of {join_names(targets, most=3)}"


def describe_failed_relays(health: Health, unreached: Sequence[Partners]) -> str:
    """Return a clause about one organization's failed queries. It says "cannot reach" only if they were lost."""
    for fault in list_unexplained_relays(health):
        sender, partner = fault.failure.organizations
        if (sender, partner) in unreached and (sender, partner) not in health.unreached:
            if fault.failure.outcome == "silent":
                return f"requests from the peers of {sender} to those of {partner} are timing out"
            return f"TLS handshakes between the peers of {sender} and {partner} are failing"
    return describe_unreached(unreached)


def describe_cuts(cuts: Iterable[Direction]) -> str:
    """Return a clause such as ``clusters east and west cannot reach each other`` or ``cluster west cannot reach east``."""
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
    """Yield the directions in which a cluster's peers cannot reach the orderers.

    Peers fetch their blocks from the orderers. If a cluster has no orderers of its own and all of its peers have
    stopped receiving blocks, it must be unable to reach the clusters that have orderers.
    """
    reports = list_reports(states, channel)
    ordering = {report.source.cluster for report in reports if report.figures.has_leader}
    stuck = {broken.state.node for broken in links if broken.link == "blocks"}
    for cluster, peers in group_by_cluster(one for one in reports if one.figures.has_leader is None).items():
        if cluster not in ordering and _collect_nodes(peers) <= stuck:
            yield from product([cluster], ordering)


def _collect_nodes(reports: Iterable[NodeReport]) -> set[LedgerNode]:
    return {report.source.node for report in reports}


def _find_cuts_between_peers(
    shape: LedgerShape, states: Sequence[NodeState], isolated: Sequence[NodeState], channel: str
) -> Iterator[Direction]:
    reports = list_peer_reports(states, channel)
    others = _list_members(shape, states, channel)
    period = shape.metrics.block_period if shape.metrics else 0.0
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


def _find_cuts_between_voters(states: Sequence[NodeState], consensus: Service) -> Iterator[Direction]:
    """Yield the cuts that leave a cluster's voters without a leader, even though all clusters together have a quorum."""
    voters = [report for report in list_reports(states, consensus.channel) if report.figures.has_leader is not None]
    if not all(report.is_settled for report in voters) or not consensus.quorum.is_met(_collect_nodes(voters)):
        return
    peers = list_peer_reports(states, consensus.channel)
    connected = {report.source.cluster for report in peers if count_seen([report]) >= len(peers)}
    for first, second in _pair_leaderless_clusters(voters, consensus):
        if first != second and not {first, second} <= connected:
            yield first, second


def _pair_leaderless_clusters(voters: Sequence[NodeReport], consensus: Service) -> Iterable[Direction]:
    """Pair each cluster that has no leader with each cluster whose voters it needs."""
    by_cluster = group_by_cluster(voters)
    led = {report.source.cluster for report in voters if report.figures.has_leader}
    if led:
        misses_voters = 1 < count_seen(voters) < len(voters)  # followers take a few seconds to learn of a new leader
        return product(by_cluster.keys() - led, led) if misses_voters else ()
    if any(consensus.quorum.is_met(_collect_nodes(local)) for local in by_cluster.values()):
        return ()  # one cluster has a quorum on its own
    return product(by_cluster, by_cluster)
