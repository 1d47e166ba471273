"""Decide whether the voters order transactions.

Counting can only show that they don't. That they do takes a leader, or a recent block on a chain that makes blocks even
when it is idle. A ledger that has neither needs a response from its voters, and connections between its clusters. Ready
pods are never enough. A leader or a block from before the voters fell silent proves nothing.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence, Set

from bevel_tui.diagnosis.health.judge.figures import describe_impossible_count, format_block_time
from bevel_tui.diagnosis.health.judge.members import ServiceMembers, describe_absent, describe_unqueried
from bevel_tui.diagnosis.health.model import YES, Availability, QuorumCount, join_node_names, join_reasons
from bevel_tui.diagnosis.health.peer_counts import count_seen, list_peer_reports, list_reports
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.text.enumerations import join_names

#: Seconds within which Raft elects a leader: a follower waits for up to twice 10 ticks of 500 ms before it stands
#: [hyperledger/fabric: sampleconfig/configtx.yaml; etcd: raft.go].
ELECTION_SECONDS = 10.0


class ConsensusJudge:
    """Judges one consensus service. `previous` is its count in the previous verdict."""

    def __init__(self, members: ServiceMembers, service: Service, previous: QuorumCount | None) -> None:
        self._members = members
        self._evidence = members.evidence
        self._service = service
        self._previous = previous
        self._voters = members.list_states(service)
        self._possible = members.list_possible(service)
        # On a chain with a block period, any node can tell whether it advances. Otherwise, only the voters can.
        witnesses = self._evidence.nodes if self._evidence.block_period else self._voters
        self._reports = list_reports(witnesses, service.channel)
        ages = [report.figures.block_age for report in self._reports if report.figures.block_age is not None]
        self._block_age = min(ages, default=None if self._evidence.metrics else self._evidence.block_age)
        times = [one.asked - one.block_age for _, one in self._reports if one.block_age is not None]
        self._block_time = max(times, default=None)
        heights = [report.figures.height or 0 for report in list_reports(self._evidence.nodes, service.channel)]
        self._height = max(heights, default=None if self._evidence.metrics else self._evidence.first_height)
        self._slow = self._list_slow_voters()
        self._silent = self._list_needed_silent_voters()

    def count_quorum(self) -> QuorumCount:
        """Return the answer with the nodes behind it. If the clusters are apart, those on the strongest side count."""
        quorum = self._service.quorum
        future = self._judge_future_block()
        verdict = self._judge()
        if future is not None and verdict.answer != "no":
            verdict = future
        elif verdict.answer == "yes":
            verdict = self._judge_counts() or self._judge_waits() or self._judge_silent_voters() or YES
            verdict = self._judge_links() if verdict.answer == "yes" else verdict
        sides = (self._members.list_reachable(self._possible, voter.cluster) for voter in self._voters)
        possible = max(sides, key=quorum.count_met, default=set())
        working = self._members.list_working(self._service) & possible
        if not quorum.is_met(self._possible) and verdict.answer == "yes":
            possible |= self._list_unready() | self._slow
        return QuorumCount(
            self._service,
            verdict.answer,
            frozenset(working),
            frozenset(possible),
            self._block_time,
            reason=verdict.reason,
            failed_nodes=verdict.failed_nodes,
            may_work_elsewhere=verdict.answer == "no" and self._may_work_elsewhere(),
            height=self._height or (self._previous.height if self._previous else None),
            stalled_since=self._find_stall_start(verdict),
            silent_since=self._find_silence_start() if self._silent else None,
            height_since=self._find_height_start(),
            advanced_at=self._find_block_arrival(),
            has_future_block=verdict is future and self._evidence.clock is not None,
        )

    def _judge(self) -> Availability:
        quorum = self._service.quorum
        if self._evidence.joins_chain:  # our nodes can show that the partners' chain works, but not that it has stopped
            is_followed = bool(self._height) and self._is_ordering()
            return YES if is_followed else Availability("unknown", "no node has reported a recent block")
        if not quorum.is_met(self._possible):
            # A pod that is not ready, or too busy to respond, may still be voting.
            may_vote = self._possible | self._list_unready() | self._slow
            if quorum.is_met(may_vote) and self._evidence.metrics and self._is_ordering():
                return YES
            return self._members.report_shortage(self._service, f"{self._service.name} has no quorum")
        suspected = self._members.list_suspected(self._service)
        if not quorum.is_met(self._possible - suspected.keys()):
            return Availability("unknown", join_reasons(suspected.values()))
        if not any(quorum.is_met(self._members.list_reachable(self._possible, one.cluster)) for one in self._voters):
            return Availability("no", self._evidence.describe_cuts())
        if self._evidence.metrics is None and not self._is_block_enough():
            return self._judge_responses()
        if self._is_ordering():
            return self._judge_latest_block() if self._evidence.block_period else self._judge_leader()
        return self._judge_leaderless() if self._block_age is None else self._judge_overdue_block(self._block_age)

    def _judge_future_block(self) -> Availability | None:
        """Judge a chain whose newest block is in the future, or return None if it is not.

        A block must be later than its parent, and validators reject one that is ahead of their clocks
        [besu: TimestampMoreRecentThanParent.java, TimestampBoundedByFutureParameter.java]. The chain therefore keeps
        working while their clocks stay ahead, and only those clocks or a missed block show that they were set back.
        """
        evidence = self._evidence
        if self._block_age is None or not evidence.is_in_future(self._block_age):
            reason = "the latest block was dated in the future, and no block has followed it yet"
            return Availability("no", reason) if self._is_awaiting_block() else None
        lead = _format_age(-self._block_age)
        if evidence.clock is None:
            reason = f"the latest block is {lead} ahead of this machine's clock, which may be wrong"
            return None if self._has_advanced() else Availability("unknown", reason)
        block_time = self._block_time or evidence.now - self._block_age
        symptom = f"the latest block is dated {format_block_time(block_time + evidence.clock.offset)}"
        set_back = {report.source.node for report in self._reports if report.figures.has_future_block}
        is_stopped = is_stopped_by(self._service.quorum, set_back) or self._is_awaiting_block()
        if evidence.joins_chain or not (is_stopped or self._has_missed_block()):
            return Availability("unknown", f"{symptom}, which is {lead} ahead of the clusters' clocks")
        return Availability("no", f"{symptom}, which is in the future, so writes can only resume in {lead}")

    def _is_awaiting_block(self) -> bool:
        """Return whether a future block stopped the chain. Only a new block ends that, not the clocks catching up."""
        previous = self._previous
        return bool(
            previous and previous.has_future_block and (previous.answer, previous.height) == ("no", self._height)
        )

    def _has_missed_block(self) -> bool:
        """Return whether a watch, a check or a transaction has waited in vain for the next block."""
        evidence = self._evidence
        if self._find_block_arrival() is not None:
            return not self._has_advanced()
        if evidence.is_overdue(evidence.now - self._find_height_start()):
            return True
        return evidence.has_halted_check or any(evidence.is_wait_overdue(wait.seconds) for wait in evidence.waits)

    def _find_height_start(self) -> float:
        previous = self._previous
        if previous and previous.height_since is not None and previous.height == self._height:
            return previous.height_since
        waits = (report.figures.since for report in self._reports if report.figures.height == self._height)
        return self._evidence.now - max(waits, default=0.0)

    def _has_advanced(self) -> bool:
        """Return whether a block was seen to arrive recently, which does not depend on the block's own time."""
        arrival = self._find_block_arrival()
        return arrival is not None and not self._evidence.is_overdue(self._evidence.now - arrival)

    def _find_block_arrival(self) -> float | None:
        previous = self._previous
        earlier = previous.height if previous and previous.height else self._evidence.first_height
        if earlier is not None and earlier < (self._height or 0):
            return self._evidence.now
        return previous.advanced_at if previous else None

    def _judge_counts(self) -> Availability | None:
        """Return "unknown" if every witness reports a count that cannot be true."""
        reasons = []
        for state, figures in self._reports:
            count = describe_impossible_count(figures)
            if not count:
                return None
            reasons.append(f"{state.node} reports {count}")
        return Availability("unknown", f"{join_reasons(reasons)}, which cannot be true") if reasons else None

    def _judge_waits(self) -> Availability | None:
        """Judge a chain on which executable transactions wait for an overdue block, or return None if none do."""
        age = self._block_age or 0.0
        overdue = [wait for wait in self._evidence.waits if self._evidence.is_wait_overdue(min(wait.seconds, age))]
        if not overdue:
            return None
        longest = min(max(wait.seconds for wait in overdue), age)
        is_settled = all(report.is_settled for report in self._reports) and not self._evidence.joins_chain
        is_halted = is_settled and any(wait.is_confirmed for wait in overdue)
        reason = f"pending transactions have waited {_format_age(longest)} for a block"
        return Availability("no" if is_halted else "unknown", reason)

    def _list_slow_voters(self) -> set[LedgerNode]:
        """Return the voters that did not respond in time, if the responding nodes still see enough of them.

        In Raft, only the leader's count is current.
        """
        witnesses = [report for report in self._reports if self._evidence.block_period or report.figures.is_leader]
        quorum = self._service.quorum
        missing_votes = quorum.needed - quorum.count_met({report.source.node for report in self._reports})
        if count_seen(witnesses) - len(self._reports) < max(missing_votes, 1):
            return set()
        return {voter.node for voter in self._voters if voter.node.role in voter.unresponsive_processes}

    def _list_needed_silent_voters(self) -> list[NodeState]:
        """Return the voters that have fallen silent, if there is no quorum without them.

        A voter that we may not see is not silent, unless the nodes that we do see are only connected to each other.
        """
        counted = [report for report in self._reports if report.figures.peers is not None]
        is_apart = bool(self._evidence.block_period and counted) and count_seen(counted) <= len(counted)
        silent = []
        for voter in self._voters:
            is_missed = is_apart and voter.state == "unseen" and not voter.figures and bool(voter.node.organization)
            if is_missed or voter.node in self._slow or voter.node in self._evidence.silent:
                silent.append(voter)
        remaining = (self._possible | self._list_unready()) - {voter.node for voter in silent}
        return [] if self._service.quorum.is_met(remaining) else silent

    def _find_silence_start(self) -> tuple[float, int]:
        if self._previous and self._previous.silent_since:
            return self._previous.silent_since
        return self._evidence.now, self._evidence.first_height or self._height or 0

    def _judge_silent_voters(self) -> Availability | None:
        """Return "unknown" until a new block, or a leader that outlasts an election, proves the silent voters' votes."""
        if not self._silent or self._evidence.joins_chain:
            return None
        since, height = self._find_silence_start()
        if 0 < height < (self._height or 0):
            return None
        if self._service.channel and self._find_reading_time() - since >= ELECTION_SECONDS:
            return None
        return _report_unproven(self._silent)

    def _list_unready(self) -> set[LedgerNode]:
        return {voter.node for voter in self._voters if voter.is_only_unready}

    def _is_ordering(self) -> bool:
        """Return whether the voters have a leader, or the chain has a recent block."""
        channel = self._evidence.channels.get(self._service.channel)
        has_recent_block = self._block_age is not None and not self._evidence.is_overdue(self._block_age)
        return has_recent_block or (channel is not None and channel.has_leader)

    def _is_block_enough(self) -> bool:
        """Return whether the newest block decides on a ledger without metrics.

        Indy has no blocks to count, and its latest signature is minutes old, so its voters must also respond now.
        """
        if self._block_age is None or not self._evidence.block_period:
            return False
        return bool(self._height) or not self._is_ordering() or self._has_responding_quorum()

    def _has_responding_quorum(self) -> bool:
        return self._service.quorum.is_met(self._members.list_working(self._service))

    def _judge_responses(self) -> Availability:
        """Judge a ledger by its voters' responses. They are only enough if it makes no blocks while it is idle."""
        if not self._has_responding_quorum():
            working = self._members.list_working(self._service)
            return self._members.report_unknown(self._service, working, self._describe_outsiders())
        if self._evidence.block_period:
            return Availability("unknown", f"no node has reported a {self._evidence.block_noun} yet")
        return YES

    def _judge_links(self) -> Availability:
        """Return "unknown" if a link is untested, or the quorum needs one on which new connections fail."""
        evidence = self._evidence
        if evidence.untested_links:
            return Availability("unknown", next(iter(evidence.untested_links.values())))
        for cluster in {voter.cluster for voter in self._voters} if evidence.failed_links else ():
            apart = {name for link in evidence.failed_links if cluster in link for name in link} - {cluster}
            near = {voter.node for voter in self._voters if voter.cluster not in apart}
            if self._service.quorum.is_met(near & self._possible):
                return YES
        return Availability("unknown", join_reasons(evidence.failed_links.values())) if evidence.failed_links else YES

    def _judge_leader(self) -> Availability:
        """Judge a channel whose voters report a leader. Followers keep reporting one for a while after it has gone."""
        if any(report.figures.is_leader or report.figures.voters is None for report in self._reports):
            return YES
        responding = {report.source.node for report in self._reports}
        others = [voter for voter in self._voters if voter.node not in responding]
        may_lead = [one for one in others if one.node in self._possible or one.is_only_unready]
        if not others or any(one.cluster not in self._evidence.lost_clusters for one in may_lead):
            return YES
        return Availability("unknown", f"{self._service.name} has lost its leader, and may be electing a new one")

    def _judge_latest_block(self) -> Availability:
        """Judge a chain with a recent block. One from before the quorum was lost does not show that it has resumed."""
        previous = self._previous
        if previous and previous.stalled_since is not None and previous.height and previous.height == self._height:
            return Availability("unknown", "it has no new block since the outage")
        block_time = self._block_time
        if block_time is None or self._evidence.now - block_time <= self._evidence.block_period + LATENESS:
            return YES
        working = self._members.list_working(self._service) | {report.source.node for report in self._reports}
        unseen = [voter for voter in self._voters if voter.node in self._possible - working and voter.node.organization]
        if not self._service.quorum.is_met(self._possible - {voter.node for voter in unseen}):
            return _report_unproven(unseen)
        restarted = [voter for voter in self._voters if voter.ready_since > block_time]
        if self._service.quorum.is_met(self._possible - {voter.node for voter in restarted}):
            return YES
        return Availability("unknown", f"there has been no block since {join_node_names(restarted)} started")

    def _judge_overdue_block(self, block_age: float) -> Availability:
        """Judge a chain that has missed its blocks. Only a node that has had time to find its peers confirms that."""
        settled = [report for report in self._reports if report.is_settled]
        # The genesis block's timestamp is arbitrary, so a node without blocks only counts if no node is starting.
        if len(settled) < len(self._reports) and not any(report.figures.height for report in settled):
            return self._report_unknown()
        if not self._reports and any(voter.settled > self._evidence.now for voter in self._voters):
            return Availability("unknown", "the nodes have only just started")
        symptom = f"the latest {self._evidence.block_noun} is {_format_age(block_age)} old"
        if self._evidence.metrics is None and {report.figures.height for report in settled} == {0}:
            symptom = f"there is no {self._evidence.block_noun} yet"
            started = max(report.source.ready_since for report in settled)
            if not self._evidence.is_overdue(self._evidence.now - started):
                return Availability("unknown", symptom)
        return Availability("no", _join_clauses(symptom, self._describe_outsiders() or self._explain_halt()))

    def _judge_leaderless(self) -> Availability:
        """Judge a channel in which no responding voter has a leader."""
        name = self._service.name
        leaderless = {report.source.node for report in self._reports if report.is_settled}
        if not leaderless:
            return self._report_unknown()
        if not self._service.quorum.is_met(self._possible - leaderless):
            return Availability("no", _join_clauses(f"{name} has no leader", self._describe_outsiders()))
        # The voters that are starting, or that we cannot see, could have a leader among themselves.
        if len(leaderless) < len(self._reports) or any(report.figures.has_leader for report in self._reports):
            return self._report_unknown()
        if self._are_peers_receiving_blocks():
            return YES
        if not self._has_outlasted_election():
            return Availability("unknown", f"{name} has no leader, and may be electing one")
        return Availability("no", f"{name} has no leader, and {self._describe_responding_voters()}")

    def _are_peers_receiving_blocks(self) -> bool:
        """Return whether the peers get blocks from voters that we cannot see."""
        peers = list_peer_reports(self._evidence.nodes, self._service.channel)
        commits = (counts for peer in peers for counts in peer.source.requests if counts.step == "commit")
        if len(self._evidence.channels) == 1 and any(counts.is_passing for counts in commits):
            return True
        previous = self._previous
        if previous is None or previous.stalled_since is None or previous.height is None:
            return False
        return (self._height or 0) > previous.height

    def _has_outlasted_election(self) -> bool:
        """Return whether the voters have been without a leader for longer than an election takes.

        Without an earlier verdict, the peers show this: they take longer than an election to miss another peer.
        """
        stalled_since = self._previous.stalled_since if self._previous else None
        if stalled_since is not None and self._find_reading_time() - stalled_since >= ELECTION_SECONDS:
            return True
        if any(report.figures.since >= ELECTION_SECONDS for report in self._reports):
            return True
        return any(source == report.source.cluster for source, _ in self._evidence.cuts for report in self._reports)

    def _find_reading_time(self) -> float:
        return max((report.figures.asked for report in self._reports), default=self._evidence.now)

    def _find_stall_start(self, verdict: Availability) -> float | None:
        """Return since when the service has been seen without a leader or a quorum. Only a "yes" ends that."""
        if verdict.answer != "yes" and self._previous and self._previous.stalled_since is not None:
            return self._previous.stalled_since
        is_leaderless = bool(self._reports) and not self._evidence.block_period and not self._is_ordering()
        return self._find_reading_time() if verdict.answer == "no" or is_leaderless else None

    def _may_work_elsewhere(self) -> bool:
        """Return whether the voters that we cannot see are enough for a quorum of their own."""
        unseen = {voter.node for voter in self._voters if voter.state == "unseen" and not voter.figures}
        return self._service.quorum.is_met(unseen & self._possible)

    def _report_unknown(self) -> Availability:
        responding = {report.source.node for report in self._reports}
        return self._members.report_unknown(self._service, responding, "the nodes have only just started")

    def _describe_responding_voters(self) -> str:
        count = len(self._reports)
        quorum = self._service.quorum
        verb = "responds" if count == 1 else "respond"
        return f"only {count} of {len(quorum.parts)} orderers {verb}, while {quorum.needed} are needed"

    def _describe_outsiders(self) -> str:
        outsiders = list_needed_outsiders(self._service, self._possible, self._evidence.nodes)
        if not outsiders:
            absent = _list_absent_validators(self._evidence.nodes)
            return describe_absent(absent) if absent else ""
        is_certain = not self._service.quorum.is_met({node for node in self._possible if node.organization})
        verb = "needs" if is_certain else "may need"
        return f"the quorum {verb} voters that are not in the preset ({join_names(outsiders, most=3)})"

    def _explain_halt(self) -> str:
        new_nodes = [report.source for report in self._reports if not report.is_settled]
        if new_nodes:
            return f"{join_node_names(new_nodes)} started less than a minute ago"
        counted = [report for report in self._reports if report.figures.peers is not None]
        is_apart = 0 < count_seen(counted) < self._service.quorum.needed
        return "the validators are not connected to each other" if is_apart else ""


def is_stopped_by(quorum: NodeQuorum, nodes: Set[LedgerNode]) -> bool:
    """Return whether the quorum cannot be met without `nodes`, even if all other voters take part."""
    return bool(nodes) and not quorum.is_met(set(quorum.list_nodes()) - nodes)


def list_needed_outsiders(
    service: Service, possible: Iterable[LedgerNode], states: Sequence[NodeState]
) -> tuple[str, ...]:
    """Return the names of the voters outside the preset, unless the preset's `possible` voters have one to spare.

    A block lists the voters as they were before the vote that it contains. The next block may therefore need one more
    voter than the list suggests, which is why a spare voter is required. A validator that is not installed cannot
    report its address, so an unknown address may be its own.
    """
    if service.quorum.count_met({node for node in possible if node.organization}) > service.quorum.needed:
        return ()
    outsiders = tuple(node.release for node in service.quorum.list_nodes() if not node.organization)
    return outsiders if len(outsiders) > len(_list_absent_validators(states)) else ()


def _list_absent_validators(states: Sequence[NodeState]) -> list[NodeState]:
    return [state for state in states if (state.node.role, state.state) == ("validator", "absent")]


def describe_failed_checks(states: Sequence[NodeState]) -> str:
    """Return a clause about nodes whose pods are ready, but whose endpoints have failed a check."""
    return f"{join_node_names(states)} failed a connection check"


def _report_unproven(unseen: Sequence[NodeState]) -> Availability:
    return Availability("unknown", f"{describe_unqueried(unseen)}, and no new block proves a quorum")


def _join_clauses(symptom: str, explanation: str) -> str:
    return f"{symptom}, and {explanation}" if explanation else symptom


def _format_age(seconds: float) -> str:
    if seconds < 120:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} minutes" if seconds < 7200 else f"{seconds / 3600:.0f} hours"
