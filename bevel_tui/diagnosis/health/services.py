"""The last links of the path: whether a ledger has its quorum, and whether an organization reaches enough endorsers.

Each quorum is counted twice: with the nodes that surely work, and with all that may work. If the first count is enough, the
answer is yes. If not even the second is, it is no. Everything between is unknown.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Mapping, Sequence

from bevel_tui.diagnosis.health.model import (
    DISABLING,
    Health,
    Partners,
    Verdict,
    describe_failures,
    name_nodes,
    rank_verdict,
)
from bevel_tui.diagnosis.health.partitions import (
    NodeReport,
    count_seen,
    describe_cuts,
    describe_unreached,
    group_by_cluster,
    list_missed,
    list_peer_reports,
    list_reports,
    list_suspect_pools,
)
from bevel_tui.diagnosis.health.paths import list_other_ledgers
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.ledger_judge import LATENESS
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text.enumerations import join_names

YES = Verdict("yes")
#: how far the pools of connected nodes may differ, because transactions are on their way: a factor, and a number on top of it
_POOL_RATIO = 1.25
_POOL_MARGIN = 5


class ServiceJudge:
    """Judges the services of one network, from a `health` that has its nodes, channels, links and cuts."""

    def __init__(self, snapshot: Snapshot, shape: LedgerShape, health: Health, unreached: frozenset[Partners]) -> None:
        self._snapshot = snapshot
        self._shape = shape
        self._unreached = unreached
        states = health.nodes
        self._states = states
        self._channels = health.channels
        self._cuts = health.cuts
        self._links = [link for link in health.broken_links if link.link in DISABLING]
        self.stuck_pools = tuple(filter(self._has_stuck_pool, list_suspect_pools(states)))
        self._by_node = {state.node: state for state in states}
        self._ready = {state.node for state in states if state.state == "ready"}
        self._possible = {state.node for state in states if state.state != "down"}
        self._consensus = {service.channel: service for service in shape.services if service.kind == "consensus"}

    def _has_stuck_pool(self, state: NodeState) -> bool:
        """Empty blocks pass a link that loses large packets."""
        limit = self._shape.metrics.longest_wait if self._shape.metrics else None
        return limit is not None and any(figures.waited >= limit for figures in state.figures)

    def list_services(self) -> list[Service]:
        """The services that a transaction needs. A contract whose servers are not installed does not exist yet."""
        services = []
        for service in self._shape.services:
            servers = {state.state for state in self.list_states(service) if state.node.role == "chaincode"}
            if service.kind != "access" and not ("absent" in servers and servers <= {"absent", "unseen"}):
                services.append(service)
        return services

    def list_states(self, service: Service) -> list[NodeState]:
        """The nodes that count for a service."""
        return [self._by_node[node] for node in dict.fromkeys(service.quorum.list_nodes())]

    def judge_service(self, service: Service) -> Verdict:
        """Whether the service works for any organization."""
        disabled = self._list_disabled(service)
        doubted = self._list_disabled(service, is_doubt=True)
        if not service.quorum.is_met(self._possible - disabled.keys()):
            return YES if self._has_unready_quorum(service) else self._name_culprits(service, disabled)
        if not service.quorum.is_met(self._possible - disabled.keys() - doubted.keys()):
            return Verdict("unknown", next(iter(doubted.values())))
        if service.kind == "consensus":
            return self._judge_consensus(service)
        senders = {state.node.organization: state.cluster for state in self._list_peers(service)}
        verdicts = [self.judge_sender(service, *sender) for sender in senders.items()]
        without_peers = Verdict("unknown", f"channel {service.channel} has no peer")
        return max(verdicts, key=rank_verdict, default=without_peers)

    def _has_unready_quorum(self, service: Service) -> bool:
        """Whether voters that are not ready still take part in a consensus. Readiness is only a hint, and blocks are a proof."""
        unready = {state.node for state in self._states if state.is_only_unready}
        voters = (self._possible | unready) - self._list_disabled(service).keys()
        return service.kind == "consensus" and service.quorum.is_met(voters) and self._is_ordering(service)

    def _list_witnesses(self, service: Service) -> list[NodeReport]:
        """Every node of a chain with steady blocks can tell whether they come. Elsewhere, only the voters know their leader."""
        has_steady_blocks = self._shape.metrics is not None and self._shape.metrics.block_period
        return list_reports(self._states if has_steady_blocks else self.list_states(service), service.channel)

    def _find_block_age(self, reports: Sequence[NodeReport]) -> float | None:
        """A block's time is that of a cluster. If the clock of this machine is ahead, the block is younger than it seems."""
        leads = {cluster.cluster: min(cluster.access.skew or 0.0, 0.0) for cluster in self._snapshot.clusters}
        ages = [one.block_age + leads.get(state.cluster, 0.0) for state, one in reports if one.block_age is not None]
        return min(ages, default=None)

    def _is_ordering(self, service: Service) -> bool:
        """Whether the voters have a leader, or the chain has a recent block."""
        channel = self._channels.get(service.channel)
        age = self._find_block_age(self._list_witnesses(service))
        return (channel is not None and channel.has_leader) or (age is not None and not self._shape.is_overdue(age))

    def _name_culprits(self, service: Service, disabled: Mapping[LedgerNode, str]) -> Verdict:
        down = [state for state in self.list_states(service) if state.state == "down"]
        lack = "endorsers" if service.kind == "endorsement" else "its quorum"
        cause = next(iter(disabled.values()), "voters that it still lists were removed")
        if down:
            cause = describe_failures(down)
        culprits = (*down, *(self._by_node[node] for node in disabled))
        return Verdict("no", f"{cause}, so {service.name} lacks {lack}", culprits)

    def judge_sender(self, service: Service, organization: str, cluster: str) -> Verdict:
        """Whether a service that works also does so for one organization. Yes if the organization does not use it."""
        if not self._is_used_by(service, organization):
            return YES
        reachable = self._list_reachable(cluster) - self._list_disabled(service).keys()
        own_cuts = [cut for cut in self._cuts if cluster in cut]
        consensus = service if service.kind == "consensus" else self._consensus.get(service.channel, service)
        if own_cuts and not (service.quorum.is_met(reachable) and consensus.quorum.is_met(reachable)):
            return Verdict("no", describe_cuts(own_cuts))
        return YES if service.kind == "consensus" else self._judge_partners(service, organization, cluster, reachable)

    def _is_used_by(self, service: Service, organization: str) -> bool:
        """The consensus of a channel is judged with its contracts, because clients reach it through their peers."""
        if service.kind == "consensus":
            return not service.channel
        return any(peer.node.organization == organization for peer in self._list_peers(service))

    def _judge_partners(self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]) -> Verdict:
        unreached = [partners for partners in self._unreached if partners[0] == organization]
        reachable = {node for node in reachable if (organization, node.organization) not in unreached}
        if unreached and not service.quorum.is_met(reachable):
            return Verdict("no", describe_unreached(unreached))
        return self._judge_gossip(service, organization, cluster, reachable)

    def _judge_gossip(self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]) -> Verdict:
        """Whether the peers of an organization know enough of the `reachable` endorsers. They only ask those that they know."""
        peers = [state.node for state in self._list_peers(service)]
        reports = list_peer_reports(self._states, service.channel)
        own = [report for report in reports if report.source.node.organization == organization]
        if list_missed(own, [report.source for report in reports if report not in own]):
            reachable = {node for node in reachable if node.organization == organization}
            if not service.quorum.is_met(reachable):
                return Verdict("no", f"{service.name} lacks endorsers: its peers do not see each other")
        sure = self._list_sure(own, reports, self._list_reachable(cluster).intersection(peers))
        if own and service.quorum.is_met(reachable & sure):
            doubt = self._find_doubt(service, cluster, sees_all_peers=count_seen(own) >= len(peers))
            return Verdict("unknown", doubt) if doubt else YES
        known = {report.source.node for report in reports} | (self._ready - set(peers))
        return self._doubt(service, known, f"not all peers of channel {service.channel} see each other")

    def has_connected_quorum(self, service: Service) -> bool:
        """Whether a quorum of voters answers, sees each other and has the same blocks. Ask this about a chain that has stopped."""
        voters = [report for report in list_reports(self.list_states(service), "") if report.source.is_working]
        needed = service.quorum.needed + len(service.strangers)
        if not self._shape.has_round_timers or self._cuts or list_other_ledgers(self._snapshot):
            return False
        heights = [report.figures.height for report in voters if report.is_settled and count_seen([report]) >= needed]
        # a chain without any block has never had a quorum
        return len(heights) >= needed and len(set(heights)) == 1 and all(heights)

    def has_regained_quorum(self, service: Service) -> bool:
        """Whether too few voters were ready for a while after the last block. Ask this if `has_connected_quorum`.

        Those that stayed have doubled their timeouts since. Voters that all started together are in the same round.
        """
        starts = sorted(state.ready_since for state in self.list_states(service) if state.is_working)
        readings = (report.figures for report in self._list_witnesses(service))
        block_times = [one.asked - one.block_age for one in readings if one.block_age is not None]
        if not block_times or len(starts) < service.quorum.needed:
            return False
        lost_at = max(*block_times, starts[0])
        return starts[max(service.quorum.needed, 1) - 1] - lost_at > LATENESS

    def list_unshared_pools(self) -> tuple[NodeState, ...]:
        """The nodes whose pools have far more transactions than those of another cluster, although they are connected.

        Ask this about a chain that has stopped. Its nodes still pass their transactions on, unless the link loses their messages.
        """
        reports = [report for report in list_peer_reports(self._states, "") if report.figures.waiting is not None]
        if not all(report.is_settled and report.figures.peers for report in reports):
            return ()
        sizes = [max(one.figures.waiting or 0 for one in local) for local in group_by_cluster(reports).values()]
        usual = _POOL_RATIO * min(sizes, default=0) + _POOL_MARGIN
        return tuple(report.source for report in reports if (report.figures.waiting or 0) > usual)

    def _list_peers(self, service: Service) -> list[NodeState]:
        """The peers of a contract's channel that may work."""
        peers = {report.source.node: report.source for report in list_peer_reports(self._states, service.channel)}
        possible = self._possible - self._list_disabled(service).keys()
        peers |= {s.node: s for s in self.list_states(service) if s.node.role == "peer" and s.node in possible}
        return list(peers.values())

    def _list_disabled(self, service: Service, *, is_doubt: bool = False) -> dict[LedgerNode, str]:
        """The running nodes that do not count for a service, or perhaps do not, each with the reason."""
        nodes = set(service.quorum.list_nodes())
        return {
            link.state.node: link.reason
            for link in self._links
            if link.state.node in nodes and link.is_doubt == is_doubt
            if service.channel in (link.channels or [service.channel]) and link.contract in {"", service.contract}
        }

    def _list_reachable(self, cluster: str) -> set[LedgerNode]:
        """The nodes that may work, and to which the pods of a cluster can connect."""
        return {node for node in self._possible if (cluster, self._by_node[node].cluster) not in self._cuts}

    def _doubt(self, service: Service, known: Container[LedgerNode], otherwise: str) -> Verdict:
        states = [state for state in self.list_states(service) if state.state != "down"]
        unknown = [state for state in states if state.node not in known or state.unasked]
        return Verdict("unknown", _describe_unknown(unknown, service.channel) if unknown else otherwise)

    def _judge_consensus(self, service: Service) -> Verdict:
        if self._shape.metrics is None:
            return YES if service.quorum.is_met(self._ready) else self._doubt(service, self._ready, "")
        if not any(service.quorum.is_met(self._list_reachable(voter.cluster)) for voter in self.list_states(service)):
            return Verdict("no", describe_cuts(self._cuts))
        if not self._is_ordering(service):
            return self._judge_standstill(service)
        return Verdict("unknown", describe_stuck_pools(self.stuck_pools)) if self.stuck_pools else YES

    def _judge_standstill(self, service: Service) -> Verdict:
        """The verdict without a leader and without a recent block. Only nodes that had time to find the others can prove it."""
        reports = self._list_witnesses(service)
        block_age = self._find_block_age(reports)
        stalled = {report.source.node for report in reports if report.is_settled}
        strangers = self._describe_strangers(service)
        # the time of the genesis block says nothing
        has_witness = len(stalled) == len(reports) or any(one.is_settled and one.figures.height for one in reports)
        if block_age is not None and has_witness:
            explanation = strangers or _explain_halt(service, reports)
            return Verdict("no", f"its newest block is {_format_age(block_age)} old{explanation}")
        if block_age is None and not service.quorum.is_met(self._possible - stalled):
            return Verdict("no", f"{service.name} has no leader{strangers}")
        return self._doubt(service, {report.source.node for report in reports}, "its nodes have just started")

    def list_needed_strangers(self, service: Service) -> tuple[str, ...]:
        """The voters outside the preset, unless the network's own voters could spare one of theirs.

        A block lists the voters before its own vote, so the next one may need one more.
        """
        has_spare_voter = service.quorum.count_met(self._possible) > service.quorum.needed + len(service.strangers)
        return () if has_spare_voter else service.strangers

    def _describe_strangers(self, service: Service) -> str:
        strangers = self.list_needed_strangers(service)
        if not strangers:
            return ""
        is_certain = service.quorum.count_met(self._possible) < service.quorum.needed + len(strangers)
        verb = "needs" if is_certain else "may need"
        return f", and its quorum {verb} voters that are not in the preset ({join_names(strangers, most=3)})"

    def _list_sure(
        self, own: Sequence[NodeReport], reports: Sequence[NodeReport], peers: set[LedgerNode]
    ) -> set[LedgerNode]:
        """The servers that answer, and the peers of which an organization surely sees one for each of their organizations."""
        missed_count = len(peers) - count_seen(own)
        sure = {node for node in self._ready if node.role != "peer"} | {report.source.node for report in own}
        if missed_count <= 0:
            sure |= peers
        sizes = Counter(report.figures.organization for report in reports)
        sure |= {report.source.node for report in reports if sizes[report.figures.organization] > missed_count}
        return {node for node in sure if not self._by_node[node].unasked}

    def _find_doubt(self, service: Service, cluster: str, *, sees_all_peers: bool) -> str:
        """What else could stop a transaction that peers in a cluster have endorsed. Empty if nothing."""
        if self._shape.metrics is not None and service.contract in self._shape.metrics.foreign_contracts:
            return f"the server of {service.name} is not part of the network"
        reports = list_reports(self._states, service.channel)
        leading = {report.source.cluster for report in reports if report.figures.has_leader}
        # gossip also uses connections that the other side has opened, so a pod's own test counts more
        failed = sorted(self._list_tested_clusters(cluster, "failed") & (leading - {cluster}))
        if failed:
            return f"a pod in {cluster} has failed to reach {join_names(failed, most=3)}"
        reached = {cluster} | self._list_tested_clusters(cluster, "ok")
        if sees_all_peers:
            reached |= {report.source.cluster for report in list_peer_reports(self._states, service.channel)}
        if not leading or leading & reached:
            return ""
        return f"only bevel-tui check can test whether the peers in {cluster} reach the orderers in {join_names(sorted(leading), most=3)}"

    def _list_tested_clusters(self, vantage: str, status: str) -> set[str]:
        wanted = ("cluster-path", vantage, status)
        return {check.cluster for check in self._snapshot.checks if (check.id, check.vantage, check.status) == wanted}


def _explain_halt(service: Service, reports: Sequence[NodeReport]) -> str:
    new_nodes = [report.source for report in reports if not report.is_settled]
    if new_nodes:
        return f", and {name_nodes(new_nodes)} started less than a minute ago"
    counted = [report for report in reports if report.figures.peers is not None]
    return ", and its validators are not connected" if 0 < count_seen(counted) < service.quorum.needed else ""


def _describe_unknown(states: Sequence[NodeState], channel: str) -> str:
    # the ledger may not count on these yet, as after a failed join
    absent = [state for state in states if state.state == "absent"]
    if absent:
        return f"{name_nodes(absent)} {'is' if len(absent) == 1 else 'are'} not installed"
    if channel and all(state.has_answered for state in states):
        return f"{name_nodes(states)} reported nothing about channel {channel}"
    return describe_unasked(states)


def describe_unasked(states: Sequence[NodeState]) -> str:
    """A clause about nodes that could not be asked, with the first reason."""
    reason = next((one.detail for state in states for one in state.answers if one.state == "unasked"), "")
    return f"{name_nodes(states)} could not be asked{f' ({reason})' if reason else ''}"


def describe_stuck_pools(states: Sequence[NodeState]) -> str:
    """A clause about `Health.stuck_pools`."""
    return f"transactions wait at {name_nodes(states)} and get into no block, and the nodes lose their connections"


def _format_age(seconds: float) -> str:
    if seconds < 120:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} minutes" if seconds < 7200 else f"{seconds / 3600:.0f} hours"
