"""Can the ledger take a transaction now? One answer for `status`, `diagnose`, `check`, the dashboard and `mcp`. Pure.

Each quorum is counted twice: with the nodes that surely work, and with all that may work. If the first count is enough, the
answer is yes. If not even the second is, it is no. Everything between is unknown.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import permutations
from typing import Literal

from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_states, read_shape
from bevel_tui.diagnosis.relations.partitions import (
    LATENESS,
    Link,
    Report,
    count_seen,
    find_broken_links,
    list_missed,
    list_peer_reports,
    list_reports,
)
from bevel_tui.diagnosis.rules.not_yet_created import at_work, is_stopped
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

Answer = Literal["yes", "no", "unknown"]
#: ids of checks
WORKS, TRANSACTION = "ledger-works", "ledger-transaction"
_OTHER_LEDGER = ("ledger-other-genesis", "ledger-other-chain")
#: the most nodes that a sentence names
_NAMED = 3


@dataclass(frozen=True, slots=True)
class Verdict:
    """`reason` is a clause without a full stop, and empty for a plain yes.

    - `stopped`: the names of the services that do not work. Empty for a network that is not deployed.
    - `culprits`: the nodes that these lack.
    - `broken_links`: a ledger may take transactions on one side of them.
    """

    answer: Answer
    reason: str = ""
    stopped: tuple[str, ...] = ()
    culprits: tuple[NodeState, ...] = ()
    broken_links: frozenset[Link] = frozenset()
    nodes: tuple[NodeState, ...] = field(default=(), repr=False)

    @property
    def sentence(self) -> str:
        """The answer and its reason, to follow the word "Ledger"."""
        if self.answer == "yes":
            return f"takes transactions, but {self.reason}" if self.reason else "takes transactions"
        if self.answer == "unknown":
            return f"unknown whether it takes transactions: {self.reason}"
        return f"takes no transactions: {self.reason}"


def judge_ledger(snapshot: Snapshot, network: NetworkFacts) -> Verdict:
    """The verdict on one network. It is no as soon as one channel or contract does not work."""
    key = ("verdict", network.name)
    if key not in snapshot.memo:
        snapshot.memo[key] = _judge_network(snapshot, network)
    verdict: Verdict = snapshot.memo[key]
    return verdict


def list_ledger_lines(snapshot: Snapshot) -> list[CheckResult]:
    """The check ``ledger-works`` of each network, with its verdict. The fact ``answer`` is yes, no or unknown."""
    return [_write_line(snapshot, network) for network in snapshot.networks]


def judge_links(snapshot: Snapshot) -> dict[tuple[str, str], str]:
    """The state of the connections (from, to) between clusters: failed, or ok if their nodes all see each other."""
    working: set[tuple[str, str]] = set()
    broken: set[tuple[str, str]] = set()
    for network in snapshot.networks:
        verdict = judge_ledger(snapshot, network)
        broken.update(pair for link in verdict.broken_links for pair in permutations(link, 2))
        for channel in {figures.channel for state in verdict.nodes for figures in state.figures}:
            reports = list_peer_reports(verdict.nodes, channel)
            if count_seen(reports) == len(reports):  # more would be nodes in unknown clusters
                clusters = {report.source.cluster for report in reports if count_seen([report]) == len(reports)}
                working.update(permutations(clusters, 2))
    return dict.fromkeys(working, "ok") | dict.fromkeys(broken, "failed")


def describe_links(links: Iterable[Link]) -> str:
    """``clusters east and west cannot reach each other``."""
    pairs = sorted(map(sorted, links))
    clusters = sorted({cluster for pair in pairs for cluster in pair})
    common = [cluster for cluster in clusters if all(cluster in pair for pair in pairs)]
    if len(common) == 1:
        return f"cluster {common[0]} is cut off from {_join(name for name in clusters if name != common[0])}"
    return f"clusters {_join(clusters)} cannot reach each other"


def _judge_network(snapshot: Snapshot, network: NetworkFacts) -> Verdict:
    shape, states = read_shape(network.document), tuple(list_node_states(snapshot, network))
    if shape is None or not states:
        return Verdict("unknown", "the snapshot does not describe its nodes")
    if is_stopped(snapshot, network):
        return Verdict("no", "the network is stopped, and its data is kept", nodes=states)
    is_changing = at_work(snapshot, network.name)
    if not is_changing and {state.state for state in states if state.node.managed} == {"absent"}:
        return Verdict("no", "no node is installed", nodes=states)
    judge = _Judge(snapshot, shape, states)
    verdicts = list(judge.judge_services())
    refusals = [verdict for verdict in verdicts if verdict.answer == "no"]
    if is_changing and (judge.links or any(verdict.answer != "yes" for verdict in verdicts)):
        return Verdict("unknown", "a run of bevel-tui is changing the network", nodes=states)
    reasons = [describe_links(judge.links)] if judge.links else []
    if refusals:
        stopped = tuple(name for verdict in refusals for name in verdict.stopped)
        culprits = tuple({state.node: state for verdict in refusals for state in verdict.culprits}.values())
        reason = next(iter(reasons), refusals[0].reason)
        return Verdict("no", reason, stopped, culprits, judge.links, states)
    doubts = [verdict.reason for verdict in verdicts if verdict.answer == "unknown"]
    line = _find_line(snapshot, network)
    if shape.metrics is None and line is not None and line.status == "failed":
        doubts.append("enough nodes are ready, but a check of the ledger has failed")
    if any(check.id == TRANSACTION and check.status == "ok" for check in snapshot.checks):
        doubts = []
    return Verdict("unknown" if doubts else "yes", next(iter(reasons + doubts), ""), (), (), judge.links, states)


class _Judge:
    """Judges the services of one network."""

    def __init__(self, snapshot: Snapshot, shape: LedgerShape, states: Sequence[NodeState]) -> None:
        self._snapshot, self._shape, self._states = snapshot, shape, states
        self._by_node = {state.node: state for state in states}
        self._ready = {state.node for state in states if state.state == "ready"}
        self._possible = {state.node for state in states if state.state != "down"}
        # nodes of different ledgers refuse each other over a link that works
        has_two_ledgers = any(check.code in _OTHER_LEDGER for check in snapshot.checks)
        self.links = frozenset() if has_two_ledgers else find_broken_links(shape, states)

    def judge_services(self) -> Iterator[Verdict]:
        """One verdict for each consensus and each contract. The access of a single organization does not count."""
        consensus = {service.channel: service for service in self._shape.services if service.kind == "consensus"}
        for service in self._shape.services:
            servers = [state.state for state in self._list_states(service) if state.node.role == "chaincode"]
            if service.kind == "access" or ("absent" in servers and {*servers} <= {"absent", "unseen"}):
                continue
            if not service.quorum.is_met(self._possible):
                down = [state for state in self._list_states(service) if state.state == "down"]
                yield _refuse(
                    service, f"{_name_subject(service)} needs {_name_nodes(down)}, which", down, "not running"
                )
            elif service.kind == "consensus":
                yield self._judge_consensus(service)
            else:
                yield self._judge_endorsement(service, consensus.get(service.channel))

    def _list_states(self, service: Service) -> list[NodeState]:
        return [self._by_node[node] for node in dict.fromkeys(service.quorum.list_nodes())]

    def _list_reachable(self, cluster: str) -> set[LedgerNode]:
        """The nodes that may work, and that no broken link keeps from a cluster."""
        return {node for node in self._possible if frozenset({cluster, self._by_node[node].cluster}) not in self.links}

    def _doubt(self, service: Service, known: Iterable[LedgerNode], otherwise: str) -> Verdict:
        known = set(known)
        unknown = [state for state in self._list_states(service) if state.state != "down" and state.node not in known]
        # the ledger may not count on these yet, as after a failed join
        if absent := [state for state in unknown if state.state == "absent"]:
            return Verdict("unknown", f"{_name_nodes(absent)} {'is' if len(absent) == 1 else 'are'} not installed")
        return Verdict("unknown", f"{_name_nodes(unknown)} could not be examined" if unknown else otherwise)

    def _judge_consensus(self, service: Service) -> Verdict:
        metrics, voters = self._shape.metrics, self._list_states(service)
        if metrics is None:
            return Verdict("yes") if service.quorum.is_met(self._ready) else self._doubt(service, self._ready, "")
        if not any(service.quorum.is_met(self._list_reachable(voter.cluster)) for voter in voters):
            return Verdict("no", "", (service.name,))
        reports = list_reports(self._states if metrics.block_period else voters, service.channel)
        if any(report.figures.has_leader for report in reports):
            return Verdict("yes")
        ages = [self._read_age(report) for report in reports if report.figures.block_age is not None]
        if ages and min(ages) <= metrics.longest_pause + LATENESS:
            return Verdict("yes")
        stalled = {report.source.node for report in reports if report.is_settled}
        if ages and len(stalled) == len(reports):
            return Verdict("no", f"its newest block is {_format_age(min(ages))} old", (service.name,))
        if not ages and not service.quorum.is_met(self._possible - stalled):
            return Verdict("no", f"{service.name} has no leader", (service.name,))
        return self._doubt(service, (report.source.node for report in reports), "its nodes have just started")

    def _read_age(self, report: Report) -> float:
        """A block's time is that of a cluster. If the clock of this machine is ahead, the block is younger than it seems."""
        cluster = self._snapshot.cluster(report.source.cluster)
        skew = cluster.access.skew if cluster is not None else None
        return (report.figures.block_age or 0.0) + min(skew or 0.0, 0.0)

    def _judge_endorsement(self, service: Service, consensus: Service | None) -> Verdict:
        """A client asks a peer of its organization, which must reach enough endorsers and the voters."""
        reports = list_peer_reports(self._states, service.channel)
        peers = {report.source.node: report.source for report in reports}
        peers |= {s.node: s for s in self._list_states(service) if s.node.role == "peer" and s.state != "down"}
        is_possible, doubt = False, ""
        for organization, cluster in {node.organization: state.cluster for node, state in peers.items()}.items():
            own = [report for report in reports if report.source.node.organization == organization]
            reachable = self._list_reachable(cluster)
            if consensus is not None and not consensus.quorum.is_met(reachable):
                continue
            if list_missed(own, [report.source for report in reports if report not in own]):
                reachable = {node for node in reachable if node.organization == organization}
            is_possible = is_possible or service.quorum.is_met(reachable)
            sure = self._list_sure(own, reports, [peer for peer in peers if peer in self._list_reachable(cluster)])
            if own and service.quorum.is_met(reachable & sure):
                doubt = self._find_doubt(service, cluster, count_seen(own) >= len(peers))
                if not doubt:
                    return Verdict("yes")
        if not is_possible:
            return Verdict("no", f"{service.name} lacks endorsers: its peers do not see each other", (service.name,))
        if doubt:
            return Verdict("unknown", doubt)
        known = {report.source.node for report in reports} | (self._ready - peers.keys())
        return self._doubt(service, known, f"not all peers of channel {service.channel} see each other")

    def _list_sure(self, own: Sequence[Report], reports: Sequence[Report], peers: list[LedgerNode]) -> set[LedgerNode]:
        """The ready servers, and the peers of which an organization surely sees one for each of their organizations."""
        missed_count = len(peers) - count_seen(own)
        sure = {node for node in self._ready if node.role != "peer"} | {report.source.node for report in own}
        if missed_count <= 0:
            return sure | set(peers)
        for report in reports:
            siblings = [other for other in reports if other.figures.organization == report.figures.organization]
            if len(siblings) > missed_count:
                sure.add(report.source.node)
        return sure

    def _find_doubt(self, service: Service, cluster: str, sees_all_peers: bool) -> str:
        """What else could stop a transaction that peers in a cluster have endorsed. Empty if nothing."""
        if self._shape.metrics is not None and service.contract in self._shape.metrics.foreign_contracts:
            return f"the server of {service.name} is not part of the network"
        reports = list_reports(self._states, service.channel)
        leading = {report.source.cluster for report in reports if report.figures.has_leader}
        reached = {cluster}
        if sees_all_peers:
            reached |= {report.source.cluster for report in list_peer_reports(self._states, service.channel)}
        paths = (check for check in self._snapshot.checks if check.id == "cluster-path" and check.status == "ok")
        reached |= {check.cluster for check in paths if check.vantage == cluster}
        if not leading or leading & reached:
            return ""
        return f"only bevel-tui check can test whether the peers in {cluster} reach the orderers in {_join(sorted(leading))}"


def _refuse(service: Service, clause: str, culprits: Sequence[NodeState], state: str) -> Verdict:
    return Verdict("no", f"{clause} {'is' if len(culprits) == 1 else 'are'} {state}", (service.name,), tuple(culprits))


def _name_subject(service: Service) -> str:
    return service.name if service.channel else "its quorum"


def _name_nodes(states: Sequence[NodeState]) -> str:
    names = [str(state.node) for state in states]
    return _join(names if len(names) <= _NAMED else [*names[: _NAMED - 1], f"{len(names) - _NAMED + 1} more"])


def _join(names: Iterable[str]) -> str:
    *first, last = names
    return f"{', '.join(first)} and {last}" if first else last


def _format_age(seconds: float) -> str:
    if seconds < 120:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} minutes" if seconds < 7200 else f"{seconds / 3600:.0f} hours"


def _find_line(snapshot: Snapshot, network: NetworkFacts) -> CheckResult | None:
    """What the checks of the single nodes add up to."""
    lines = (check for check in reversed(snapshot.checks) if (check.id, check.target) == (WORKS, network.name))
    return next((line for line in lines if line.status != "skipped"), None)


def _write_line(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    verdict, line = judge_ledger(snapshot, network), _find_line(snapshot, network)
    cluster = min(network.clusters, default="")
    base = line or CheckResult(id=WORKS, cluster=cluster, target=network.name, status="ok", summary="")
    changes: dict[str, object] = {"summary": verdict.sentence, "facts": {**base.facts, "answer": verdict.answer}}
    if verdict.stopped or verdict.broken_links:
        remedy = "To find the cause, run bevel-tui diagnose."
        changes |= {"status": "failed", "code": "ledger-not-everywhere", "remedy": base.remedy or remedy}
    elif line is not None and (line.status == "failed" or (line.status, verdict.answer) == ("warning", "yes")):
        has_lost_node = any(state.state == "down" for state in verdict.nodes)
        was_refused = any(check.id == TRANSACTION and check.status == "failed" for check in snapshot.checks)
        survives = (line.status, verdict.answer) == ("failed", "yes") and has_lost_node and not was_refused
        changes["summary"] = f"{verdict.sentence}; {line.summary}" if survives else line.summary
    elif verdict.answer != "yes":
        changes["status"] = "skipped" if base.status == "ok" else base.status
    elif line is not None:
        has_sent = any(check.id == TRANSACTION and check.status == "ok" for check in snapshot.checks)
        changes["summary"] = line.summary if has_sent else f"{verdict.sentence}; {line.summary}"
    return base.model_copy(update=changes)
