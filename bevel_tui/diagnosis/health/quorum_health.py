"""Evaluate the last links of the path: whether a ledger has a quorum, and whether each organization can reach enough
endorsers.

Each quorum is counted twice: once with the nodes that are known to work, and once with all nodes that might work. The
answer is "yes" if the first count is enough, "no" if even the second is not, and "unknown" otherwise.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.failed_relays import describe_failed_relays
from bevel_tui.diagnosis.health.joined_chain import evaluate_following
from bevel_tui.diagnosis.health.lost_clusters import list_expected_peers
from bevel_tui.diagnosis.health.model import (
    DISABLING,
    Availability,
    Health,
    Partners,
    QuorumCount,
    describe_failures,
    join_node_names,
    rank_availability,
)
from bevel_tui.diagnosis.health.partitions import describe_dns_failures, describe_split
from bevel_tui.diagnosis.health.paths import list_other_ledgers
from bevel_tui.diagnosis.health.peer_counts import (
    NodeReport,
    count_seen,
    group_by_cluster,
    list_missed,
    list_peer_reports,
    list_reports,
    list_suspect_pools,
    list_unconfirmed_partners,
)
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text.enumerations import join_names

YES = Availability("yes")
#: how much the pool sizes of connected nodes may differ because of transactions in flight: a factor plus a margin
_POOL_RATIO = 1.25
_POOL_MARGIN = 5


class ServiceEvaluator:
    """Evaluates the services of one network. `health` must already contain the nodes, channels, links and cuts."""

    def __init__(self, snapshot: Snapshot, shape: LedgerShape, health: Health, unreached: frozenset[Partners]) -> None:
        self._snapshot = snapshot
        self._shape = shape
        self._health = health
        self._unreached = unreached
        states = health.nodes
        self._states = states
        self._channels = health.channels
        self._cuts = health.cuts
        self._dns_failure = describe_dns_failures(health)
        self._obstacles = [link for link in health.broken_links if link.host]
        self._links = [link for link in health.broken_links if link.link in DISABLING]
        self.stuck_pools = tuple(filter(self._has_stuck_pool, list_suspect_pools(states)))
        self._by_node = {state.node: state for state in states}
        self._ready = {state.node for state in states if state.state == "ready"}
        self._possible = {state.node for state in states if state.state != "down"}
        self._consensus = {service.channel: service for service in shape.services if service.kind == "consensus"}

    def _has_stuck_pool(self, state: NodeState) -> bool:
        """Return whether transactions have been waiting too long in a node's pool.

        New blocks do not rule this out, because empty blocks still get through a link that drops large packets.
        """
        limit = self._shape.metrics.longest_wait if self._shape.metrics else None
        return limit is not None and any(figures.waited >= limit for figures in state.figures)

    def list_services(self) -> list[Service]:
        """Return the services that transactions depend on, skipping contracts whose servers are not installed yet."""
        services = []
        for service in self._shape.services:
            servers = {state.state for state in self.list_states(service) if state.node.role == "chaincode"}
            if service.kind != "access" and not ("absent" in servers and servers <= {"absent", "unseen"}):
                services.append(service)
        return services

    def list_states(self, service: Service) -> list[NodeState]:
        """Return the states of the nodes that count towards a service's quorum."""
        return [self._by_node[node] for node in dict.fromkeys(service.quorum.list_nodes())]

    def evaluate_service(self, service: Service) -> Availability:
        """Evaluate whether a service works for at least one organization."""
        if self._shape.network.platform.joins_chain:
            return evaluate_following(self._snapshot, self._shape, self._states)
        verdict = self._evaluate_own_nodes(service)
        possible = self._list_possible(service)
        if service.with_partners is None or not service.with_partners.is_met(possible):
            return verdict
        if not service.quorum.is_met(possible) or (service.needs_partners and verdict.answer != "no"):
            partners = join_names(service.partners, most=3)
            return Availability("unknown", f"{service.name} depends on {partners}, whose peers bevel-tui cannot check")
        return verdict

    def count_quorum(self, service: Service, verdict: Availability) -> QuorumCount:
        """Count the nodes behind a service's `verdict`. If the clusters are apart, count on the strongest side."""
        states = self.list_states(service)
        sides = (self._list_reachable(state.cluster) & self._list_possible(service) for state in states)
        possible = max(sides, key=service.quorum.count_met, default=set())
        working = {state.node for state in states if state.is_working and state.node in possible}
        working -= self._list_disabled(service, is_unconfirmed=True).keys()
        if self._has_unready_quorum(service):
            possible |= {state.node for state in states if state.is_only_unready}
        block_time = self._find_block_time(service) if service.kind == "consensus" else None
        return QuorumCount(service, verdict.answer, frozenset(working), frozenset(possible), block_time)

    def _list_possible(self, service: Service) -> set[LedgerNode]:
        return self._possible - self._list_disabled(service).keys()

    def _evaluate_own_nodes(self, service: Service) -> Availability:
        disabled = self._list_disabled(service)
        suspected = self._list_disabled(service, is_unconfirmed=True)
        if not service.quorum.is_met(self._possible - disabled.keys()):
            return YES if self._has_unready_quorum(service) else self._report_failed_nodes(service, disabled)
        if not service.quorum.is_met(self._possible - disabled.keys() - suspected.keys()):
            return Availability("unknown", next(iter(suspected.values())))
        if service.kind == "consensus":
            return self._evaluate_consensus(service)
        senders = {state.node.organization: state.cluster for state in self._list_peers(service)}
        verdicts = [self.evaluate_sender(service, *sender) for sender in senders.items()]
        without_peers = Availability("unknown", f"channel {service.channel} has no peers")
        return max(verdicts, key=rank_availability, default=without_peers)

    def _has_unready_quorum(self, service: Service) -> bool:
        """Return whether consensus is still working with the help of voters that are not ready.

        A pod that is not ready may still be voting, so a leader or a recent block outweighs its readiness status.
        """
        unready = {state.node for state in self._states if state.is_only_unready}
        voters = (self._possible | unready) - self._list_disabled(service).keys()
        return service.kind == "consensus" and service.quorum.is_met(voters) and self._is_ordering(service)

    def _list_consensus_reports(self, service: Service) -> list[NodeReport]:
        """Return the reports that can show whether a consensus service is working.

        On a chain with a fixed block period, any node can tell. Otherwise, only the voters know whether they have a
        leader.
        """
        has_steady_blocks = self._shape.metrics is not None and self._shape.metrics.block_period
        return list_reports(self._states if has_steady_blocks else self.list_states(service), service.channel)

    def _find_block_age(self, reports: Sequence[NodeReport]) -> float | None:
        """Return the age of the latest block in seconds, or None if it is unknown.

        Block timestamps come from a cluster's clock, so the age is corrected if this machine's clock is ahead.
        """
        leads = {cluster.cluster: min(cluster.access.skew or 0.0, 0.0) for cluster in self._snapshot.clusters}
        ages = [one.block_age + leads.get(state.cluster, 0.0) for state, one in reports if one.block_age is not None]
        return min(ages, default=None)

    def _find_block_time(self, service: Service) -> float | None:
        """Return when the latest known block was made, on this machine's clock, or None if no node reports that."""
        times = []
        for report in self._list_consensus_reports(service):
            age = self._find_block_age([report])
            if age is not None:
                times.append(report.figures.asked - age)
        return max(times, default=None)

    def _is_ordering(self, service: Service) -> bool:
        """Return whether the voters have a leader or the chain has a recent block."""
        channel = self._channels.get(service.channel)
        age = self._find_block_age(self._list_consensus_reports(service))
        return (channel is not None and channel.has_leader) or (age is not None and not self._shape.is_overdue(age))

    def _report_failed_nodes(self, service: Service, disabled: Mapping[LedgerNode, str]) -> Availability:
        down = [state for state in self.list_states(service) if state.state == "down"]
        # The quorum may tolerate the nodes that are down, and be lost only through those that are disabled.
        if service.quorum.is_met(self._possible) and not service.quorum.is_met(self._by_node.keys() - disabled.keys()):
            down = []
        if down:
            cause = describe_failures(down)
        else:
            cause = next(iter(disabled.values()), "nodes that are still listed as voters were removed")
        if service.kind == "endorsement":
            reason = f"{cause}, so {_describe_endorser_shortage(service)}"
        else:
            reason = f"{cause}, so {service.name} has no quorum"
        failed_nodes = (*down, *(self._by_node[node] for node in disabled))
        return Availability("no", reason, failed_nodes)

    def evaluate_sender(self, service: Service, organization: str, cluster: str) -> Availability:
        """Evaluate whether one organization can use a working service.

        The answer is "yes" if it does not need the service.
        """
        if service.with_partners is not None and not service.quorum.is_met(self._list_possible(service)):
            service = replace(service, quorum=service.with_partners)
        if not self._is_used_by(service, organization):
            return YES
        reachable = self._list_reachable(cluster) - self._list_disabled(service).keys()
        own_cuts = [cut for cut in self._cuts if cluster in cut]
        consensus = service if service.kind == "consensus" else self._consensus.get(service.channel, service)
        if own_cuts and not (service.quorum.is_met(reachable) and consensus.quorum.is_met(reachable)):
            return Availability("no", describe_split(self._health, cluster))
        return (
            YES if service.kind == "consensus" else self._evaluate_partners(service, organization, cluster, reachable)
        )

    def _is_used_by(self, service: Service, organization: str) -> bool:
        """Return whether an organization uses a service directly.

        This is False for a channel's consensus service. Clients only reach that service through their peers, so it is
        evaluated as part of the channel's contracts.
        """
        if service.kind == "consensus":
            return not service.channel
        return any(peer.node.organization == organization for peer in self._list_peers(service))

    def _evaluate_partners(
        self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]
    ) -> Availability:
        unreached = [partners for partners in self._unreached if partners[0] == organization]
        reachable = {node for node in reachable if (organization, node.organization) not in unreached}
        if unreached and not service.quorum.is_met(reachable):
            return Availability("no", self._dns_failure or describe_failed_relays(self._health, unreached))
        verdict = self._evaluate_gossip(service, organization, cluster, reachable)
        if verdict.answer == "yes" and not service.quorum.is_met(reachable - self._list_obstructed(organization)):
            return Availability("unknown", f"{organization} may be unable to connect to enough endorsers")
        return verdict

    def _list_obstructed(self, sender: str) -> set[LedgerNode]:
        """Return the nodes of other organizations to which the `sender` may be unable to open a connection.

        A forwarded read may have used an old connection, so it only outweighs a failure that could be this machine's.
        """
        reads = [read for state in self._states if state.node.organization == sender for read in state.relayed]
        reached = {read.partner for read in reads if read.state == "answers"}
        obstructed = set()
        for link in self._obstacles:
            owner = link.state.node.organization
            if owner != sender and not (link.may_be_local and owner in reached):
                obstructed.add(link.state.node)
        return obstructed

    def _evaluate_gossip(
        self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]
    ) -> Availability:
        """Evaluate whether an organization's peers have discovered enough of the `reachable` endorsers.

        Peers only send requests to endorsers that they know about.
        """
        peers = list_expected_peers(self._list_peers(service), organization)
        reports = list_peer_reports(self._states, service.channel)
        own = [report for report in reports if report.source.node.organization == organization]
        if list_missed(own, [report.source for report in reports if report not in own]):
            reachable = {node for node in reachable if node.organization == organization}
            if not service.quorum.is_met(reachable):
                return Availability("no", f"the peers cannot see each other, so {_describe_endorser_shortage(service)}")
        confirmed = self._list_confirmed_endorsers(own, reports, self._list_reachable(cluster).intersection(peers))
        if own and service.quorum.is_met(reachable & confirmed):
            unconfirmed = list_unconfirmed_partners(own)
            if not service.quorum.is_met(
                {node for node in reachable & confirmed if node.organization not in unconfirmed}
            ):
                return Availability("unknown", _describe_unconfirmed_partners(organization, own))
            seen = reports if count_seen(own) >= len(peers) else []
            connected = {report.source.cluster for report in seen if report.figures.organization not in unconfirmed}
            uncertainty = self._describe_uncertainty(service, cluster, connected)
            return Availability("unknown", uncertainty) if uncertainty else YES
        known = {report.source.node for report in reports} | (self._ready - set(peers))
        return self._report_unknown(service, known, f"some peers on channel {service.channel} cannot see each other")

    def has_connected_quorum(self, service: Service) -> bool:
        """Return whether a quorum of voters is responding, connected and at the same height.

        Call this only for a chain that has stopped.
        """
        voters = [report for report in list_reports(self.list_states(service), "") if report.source.is_working]
        needed = service.quorum.needed + len(service.unknown_voters)
        if not self._shape.has_round_timers or self._cuts or list_other_ledgers(self._snapshot):
            return False
        heights = [report.figures.height for report in voters if report.is_settled and count_seen([report]) >= needed]
        # a chain without any blocks has never had a quorum
        return len(heights) >= needed and len(set(heights)) == 1 and all(heights)

    def has_regained_quorum(self, service: Service) -> bool:
        """Return whether the quorum was lost for a while after the last block, and has since been regained.

        In that case, the voters are in different rounds, because those that stayed up kept doubling their round
        timeouts. Voters that all started together are in the same round. Call this only if `has_connected_quorum` is
        true.
        """
        starts = sorted(state.ready_since for state in self.list_states(service) if state.is_working)
        block_time = self._find_block_time(service)
        if block_time is None or len(starts) < service.quorum.needed:
            return False
        lost_at = max(block_time, starts[0])
        return starts[max(service.quorum.needed, 1) - 1] - lost_at > LATENESS

    def list_unshared_pools(self) -> tuple[NodeState, ...]:
        """Return the connected nodes that have far more pending transactions than the nodes of another cluster.

        Call this only for a chain that has stopped. Nodes keep sharing pending transactions even then, so a large
        difference means that a link is dropping their messages.
        """
        reports = [report for report in list_peer_reports(self._states, "") if report.figures.waiting is not None]
        if not all(report.is_settled and report.figures.peers for report in reports):
            return ()
        sizes = [max(one.figures.waiting or 0 for one in local) for local in group_by_cluster(reports).values()]
        usual = _POOL_RATIO * min(sizes, default=0) + _POOL_MARGIN
        return tuple(report.source for report in reports if (report.figures.waiting or 0) > usual)

    def _list_peers(self, service: Service) -> list[NodeState]:
        """Return the peers on a contract's channel that might be working."""
        peers = {report.source.node: report.source for report in list_peer_reports(self._states, service.channel)}
        possible = self._list_possible(service)
        peers |= {s.node: s for s in self.list_states(service) if s.node.role == "peer" and s.node in possible}
        return list(peers.values())

    def _list_disabled(self, service: Service, *, is_unconfirmed: bool = False) -> dict[LedgerNode, str]:
        """Return the running nodes that do not count towards a service, each with the reason.

        With `is_unconfirmed`, return the nodes with a suspected fault instead of those with a confirmed one.
        """
        nodes = set(service.quorum.list_nodes())
        return {
            link.state.node: link.reason
            for link in self._links
            if link.state.node in nodes and link.is_unconfirmed == is_unconfirmed
            if service.channel in (link.channels or [service.channel]) and link.contract in {"", service.contract}
        }

    def _list_reachable(self, cluster: str) -> set[LedgerNode]:
        """Return the nodes that might be working and that a cluster's pods can connect to."""
        return {node for node in self._possible if (cluster, self._by_node[node].cluster) not in self._cuts}

    def _report_unknown(self, service: Service, known: Container[LedgerNode], otherwise: str) -> Availability:
        states = [state for state in self.list_states(service) if state.state != "down"]
        unknown = [state for state in states if state.node not in known or state.unasked]
        return Availability("unknown", _describe_unknown(unknown, service.channel) if unknown else otherwise)

    def _evaluate_consensus(self, service: Service) -> Availability:
        if self._shape.metrics is None:
            if service.quorum.count_met(self._ready) >= service.quorum.needed + len(service.unknown_voters):
                return YES
            return self._report_unknown(service, self._ready, self._describe_unknown_voters(service))
        if not any(service.quorum.is_met(self._list_reachable(voter.cluster)) for voter in self.list_states(service)):
            return Availability("no", describe_split(self._health))
        if not self._is_ordering(service):
            return self._evaluate_stalled_consensus(service)
        restarted = self._list_unproven_voters(service)
        if restarted:
            return Availability("unknown", f"there has been no block since {join_node_names(restarted)} started")
        return Availability("unknown", describe_stuck_pools(self.stuck_pools)) if self.stuck_pools else YES

    def _list_unproven_voters(self, service: Service) -> list[NodeState]:
        """Return the voters that started after the latest block, if the next one is late and the quorum needs them.

        A block from before the quorum was lost does not show that the chain has resumed.
        """
        block_time = self._find_block_time(service)
        period = self._shape.metrics.block_period if self._shape.metrics else 0.0
        if block_time is None or self._snapshot.taken - block_time <= period + LATENESS:
            return []
        restarted = [state for state in self.list_states(service) if state.ready_since > block_time]
        others = self._list_possible(service) - {state.node for state in restarted}
        return [] if service.quorum.is_met(others) else restarted

    def _evaluate_stalled_consensus(self, service: Service) -> Availability:
        """Evaluate a consensus service that has neither a leader nor a recent block.

        Only nodes that have had time to discover their peers can confirm an outage.
        """
        reports = self._list_consensus_reports(service)
        block_age = self._find_block_age(reports)
        stalled = {report.source.node for report in reports if report.is_settled}
        unknown_voters = self._describe_unknown_voters(service)
        # the genesis block's timestamp is meaningless here
        has_witness = len(stalled) == len(reports) or any(one.is_settled and one.figures.height for one in reports)
        if block_age is not None and has_witness:
            symptom = f"the latest block is {_format_age(block_age)} old"
            return Availability("no", _join_clauses(symptom, unknown_voters or _explain_halt(service, reports)))
        if block_age is None and not service.quorum.is_met(self._possible - stalled):
            return Availability("no", _join_clauses(f"{service.name} has no leader", unknown_voters))
        return self._report_unknown(
            service, {report.source.node for report in reports}, "the nodes have only just started"
        )

    def list_needed_unknown_voters(self, service: Service) -> tuple[str, ...]:
        """Return the voters outside the preset that the quorum may need, or none if the preset has a voter to spare.

        A block lists the voters as they were before the vote that it contains. The next block may therefore need one
        more voter than the list suggests, which is why a spare voter is required.
        """
        has_spare_voter = service.quorum.count_met(self._possible) > service.quorum.needed + len(service.unknown_voters)
        return () if has_spare_voter else service.unknown_voters

    def _describe_unknown_voters(self, service: Service) -> str:
        unknown_voters = self.list_needed_unknown_voters(service)
        if not unknown_voters:
            return ""
        is_certain = service.quorum.count_met(self._possible) < service.quorum.needed + len(unknown_voters)
        names = join_names(unknown_voters, most=3)
        if is_certain:
            return f"the quorum needs voters that are not in the preset ({names})"
        return f"the quorum may need voters that are not in the preset ({names})"

    def _list_confirmed_endorsers(
        self, own: Sequence[NodeReport], reports: Sequence[NodeReport], peers: set[LedgerNode]
    ) -> set[LedgerNode]:
        """Return the endorsing nodes that an organization can certainly use.

        These are the chaincode servers that respond, the organization's own peers, and the peers of other organizations
        that it must have discovered. Peer counts do not show which peers are missing, so another organization only
        qualifies if it has more peers than are missing in total.
        """
        missed_count = len(peers) - count_seen(own)
        confirmed = {node for node in self._ready if node.role != "peer"} | {report.source.node for report in own}
        if missed_count <= 0:
            confirmed |= {peer for peer in peers if self._has_responded(peer, own)}
        sizes = Counter(report.figures.organization for report in reports)
        confirmed |= {report.source.node for report in reports if sizes[report.figures.organization] > missed_count}
        return {node for node in confirmed if not self._by_node[node].unasked}

    def _has_responded(self, peer: LedgerNode, own: Sequence[NodeReport]) -> bool:
        """Return whether there is more evidence for a peer than a peer count, which includes peers outside the preset."""
        state = self._by_node[peer]
        partners = {answer.partner for report in own for answer in report.source.relayed if answer.state == "answers"}
        return state.state == "ready" or bool(state.figures) or peer.organization in partners

    def _describe_uncertainty(self, service: Service, cluster: str, connected: set[str]) -> str:
        """Return a clause about what could still stop a transaction that a cluster's peers have endorsed, or "" if
        nothing. `connected` names the clusters whose peers they are known to reach.
        """
        if self._shape.metrics is not None and service.contract in self._shape.metrics.foreign_contracts:
            return f"the server for {service.name} is not part of the network"
        reports = list_reports(self._states, service.channel)
        leading = {report.source.cluster for report in reports if report.figures.has_leader}
        # gossip also uses connections opened by the other side, so a test from a pod is better evidence
        failed = sorted(self._list_tested_clusters(cluster, "failed") & (leading - {cluster}))
        if failed:
            return f"a pod in {cluster} could not reach {join_names(failed, most=3)}"
        reached = {cluster} | connected | self._list_tested_clusters(cluster, "ok")
        if not leading or leading & reached:
            return ""
        return f"run `bevel-tui check` to test whether the peers in {cluster} can reach the orderers in {join_names(sorted(leading), most=3)}"

    def _list_tested_clusters(self, vantage: str, status: str) -> set[str]:
        wanted = ("cluster-path", vantage, status)
        return {check.cluster for check in self._snapshot.checks if (check.id, check.vantage, check.status) == wanted}


def _describe_unconfirmed_partners(organization: str, own: Sequence[NodeReport]) -> str:
    partners = list_unconfirmed_partners(own)
    detail = next(answer.detail for report in own for answer in report.source.relayed if answer.partner in partners)
    return f"cannot confirm that {organization}'s peers reach {join_names(sorted(partners), most=3)} ({detail})"


def _describe_endorser_shortage(service: Service) -> str:
    subject = service.name if service.contract else f"channel {service.channel}"
    return f"{subject} has too few endorsers"


def _join_clauses(symptom: str, explanation: str) -> str:
    return f"{symptom}, and {explanation}" if explanation else symptom


def _explain_halt(service: Service, reports: Sequence[NodeReport]) -> str:
    new_nodes = [report.source for report in reports if not report.is_settled]
    if new_nodes:
        return f"{join_node_names(new_nodes)} started less than a minute ago"
    counted = [report for report in reports if report.figures.peers is not None]
    return "the validators are not connected to each other" if 0 < count_seen(counted) < service.quorum.needed else ""


def _describe_unknown(states: Sequence[NodeState], channel: str) -> str:
    # the ledger may not be relying on these nodes yet, for example after a failed join
    absent = [state for state in states if state.state == "absent"]
    if absent:
        return f"{join_node_names(absent)} {'is' if len(absent) == 1 else 'are'} not installed"
    if channel and all(state.has_answered for state in states):
        return f"{join_node_names(states)} reported no data for channel {channel}"
    return describe_unqueried(states)


def describe_unqueried(states: Sequence[NodeState]) -> str:
    """Return a clause about nodes that could not be queried, including the first reason."""
    reason = next((one.detail for state in states for one in state.answers if one.state == "unasked"), "")
    if all(state.has_silent_kubelet for state in states):
        reason = "the kubelet is not reporting"
    clause = f"{join_node_names(states)} could not be queried"
    return f"{clause} ({reason})" if reason else clause


def describe_stuck_pools(states: Sequence[NodeState]) -> str:
    """Return a clause that describes `Health.stuck_pools`."""
    return f"pending transactions at {join_node_names(states)} are not being included in blocks, and the nodes are losing connections"


def _format_age(seconds: float) -> str:
    if seconds < 120:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} minutes" if seconds < 7200 else f"{seconds / 3600:.0f} hours"
