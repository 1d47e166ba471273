"""The links that requests show as broken: those of real clients, and our reads of each contract.

One rule judges the counters: while no request passes a step, two errors prove it broken if a single client is not their likely
cause, and otherwise three raise a doubt. Beside a change or the errors of another organization, any failure raises that doubt.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.model import BrokenLink, Link
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.snapshot import RequestCounts, Snapshot
from bevel_tui.records.text.enumerations import join_names

CHECK_CHAINCODE = (
    "Check that the chaincode's package is installed on the peer, and that the organization's approval and the chaincode's server "
    "have its id. Read the logs of the peer and the server."
)
#: errors in a row that are no accident, and that are more than the usual wrong requests of a client
_REPEATED = 2
DOUBTFUL = 3
#: by step: what a node does, and the roles of the other nodes that it needs for that
_STEPS = {
    "chaincode": ("calls of {contract}", {"chaincode"}),
    "endorsement": ("requests for endorsement", {"chaincode", "peer"}),
    "ordering": ("transactions for the orderers", {"orderer"}),
    "commit": ("the commits of clients", {"orderer"}),
    "pool": ("transactions", set()),
    "block": ("transactions in the pool", {"validator"}),
}
#: the steps at which a node also counts the requests of other organizations' clients
_SHARED_STEPS = frozenset({"chaincode", "block"})


class RequestJudge:
    """Judges the requests of one network. Those that have waited for `timeout` seconds count as errors."""

    def __init__(self, snapshot: Snapshot, states: Sequence[NodeState], timeout: float) -> None:
        self._snapshot = snapshot
        self._states = states
        self._timeout = timeout
        #: the steps with repeated errors at any node
        self.stalled_steps: set[str] = set()
        self._stalled_organizations: set[str] = set()
        passing_steps = {counts.step for state in states for counts in state.requests if counts.is_passing}
        for state in states:
            for counts in state.requests:
                if self._count_errors(counts) < _REPEATED:
                    continue
                self.stalled_steps.add(counts.step)
                # one client can send its wrong requests to several organizations, while those of other clients pass
                is_excused = _is_refusal(counts) and counts.step in passing_steps
                if counts.step not in _SHARED_STEPS and not is_excused:
                    self._stalled_organizations.add(state.node.organization)

    def _count_errors(self, counts: RequestCounts) -> int:
        return DOUBTFUL if counts.waited >= self._timeout else counts.recent_failed + counts.recent_refused

    def find_link(self, state: NodeState) -> BrokenLink | None:
        """The link of a node with the best evidence against it."""
        links = [*self._find_silent_contracts(state), *self._find_bypassed_contracts(state)]
        for counts in sorted(state.requests, key=lambda counts: list(_STEPS).index(counts.step)):
            link = self._judge_counts(state, counts)
            if link:
                links.append(link)
        return min((link for link in links if not _is_explained(link)), key=lambda link: link.is_doubt, default=None)

    def _judge_counts(self, state: NodeState, counts: RequestCounts) -> BrokenLink | None:
        errors = self._count_errors(counts)
        others = self._list_far_ends(state, counts.step, counts.contract)
        is_changed = any(_is_changed(self._snapshot, end) for end in (state, *others))
        is_refusal = _is_refusal(counts)
        # a client can cause refusals anywhere, and waits and tiny deadlines on a link that nobody has changed
        is_fault_of_way = counts.recent_failed - counts.recent_hasty >= _REPEATED
        is_proved = is_fault_of_way or (errors >= _REPEATED and is_changed and not is_refusal)
        if not (is_proved or errors >= DOUBTFUL or self._is_suspect(state, counts, is_changed)):
            return None
        kind: Link = "chaincode" if counts.step == "chaincode" else "requests"
        channels = (counts.channel,) if counts.channel else ()
        totals = f"since its start: {counts.passed} passed, {counts.failed} failed, {counts.refused} refused, {counts.waiting} waiting"
        link = BrokenLink(kind, state, self._describe_errors(state, counts), channels, counts.contract, others, totals)
        return replace(link, is_doubt=not is_proved, step=counts.step, is_refusal=is_refusal)

    def _is_suspect(self, state: NodeState, counts: RequestCounts, is_changed: bool) -> bool:
        if counts.recent_failed or counts.recent_refused >= _REPEATED:
            return is_changed or bool(self._stalled_organizations - {state.node.organization})
        return is_changed and is_frequent(counts.failed, counts) and not counts.is_passing

    def _describe_errors(self, state: NodeState, counts: RequestCounts) -> str:
        outcome = "have often failed"
        names = counts.errors
        if counts.recent_failed:
            outcome = "time out at once" if counts.recent_hasty == counts.recent_failed else "fail"
        elif counts.waited >= self._timeout:
            outcome = "get into no block" if counts.step == "block" else "get no answer"
            names = ()
        elif counts.recent_refused:  # the names are those of failures, if there were any
            outcome = "are refused"
            names = () if counts.failed else names
        contract = f"chaincode {counts.contract}" if counts.contract else "a chaincode"
        clause = f"{_STEPS[counts.step][0].format(contract=contract)} {outcome} at {state.node}"
        return f"{clause} ({join_names(names, most=3)})" if names else clause

    def _find_silent_contracts(self, state: NodeState) -> Iterator[BrokenLink]:
        """A read tries each peer of an organization, so its failure counts for all of them."""
        for answer in self._snapshot.answers if state.node.role == "peer" else ():
            if answer.contract and (answer.partner, answer.state) == (state.node.organization, "silent"):
                reason = f"{state.node} gets no answer from chaincode {answer.contract}"
                servers = self._list_far_ends(state, "chaincode", answer.contract)
                yield BrokenLink("chaincode", state, reason, (answer.channel,), answer.contract, servers, answer.detail)

    def _find_bypassed_contracts(self, state: NodeState) -> Iterator[BrokenLink]:
        """A peer first calls its own chaincode. If it sends the requests of its clients to another organization's, it has none."""
        newest = (one for one in state.requests if one.step == "endorsement" and one.failed_at == one.asked)
        if sum(one.recent_refused for one in newest) < _REPEATED or len(self._stalled_organizations) < 2:
            return
        own_called = _list_called_contracts(s for s in self._states if s.node.organization == state.node.organization)
        for channel, contract in sorted(_list_called_contracts(self._states) - own_called):
            servers = self._list_far_ends(state, "chaincode", contract)
            if servers:
                reason = f"{state.node} does not run chaincode {contract}"
                evidence = "it refuses its clients without calling the chaincode, which other organizations do call"
                yield BrokenLink("chaincode", state, reason, (channel,), contract, servers, evidence)

    def _list_far_ends(self, state: NodeState, step: str, contract: str) -> tuple[NodeState, ...]:
        others = [other for other in self._states if other.node.role in _STEPS[step][1] and other is not state]
        if step == "chaincode":
            others = [other for other in others if other.node.organization == state.node.organization]
        return tuple(other for other in others if not contract or other.node.release == f"cc-{contract}")


def is_frequent(errors: int, counts: RequestCounts) -> bool:
    """Whether errors are over a quarter of a step's requests. Then a moment without requests does not show that they are over."""
    return errors >= _REPEATED and 4 * errors > counts.passed + counts.failed + counts.refused


def _is_refusal(counts: RequestCounts) -> bool:
    return counts.recent_refused > 0 and not (counts.recent_failed or counts.waited)


def _is_explained(link: BrokenLink) -> bool:
    """A node that is down explains a silent chaincode, and any doubt."""
    return (link.link == "chaincode" or link.is_doubt) and any(end.state == "down" for end in link.far_ends)


def _list_called_contracts(states: Iterable[NodeState]) -> set[tuple[str, str]]:
    all_counts = (counts for state in states for counts in state.requests if counts.contract)
    return {(one.channel, one.contract) for one in all_counts if one.is_passing or one.recent_failed}


def _is_changed(snapshot: Snapshot, state: NodeState) -> bool:
    cluster = snapshot.cluster(state.cluster)
    place = (state.node.namespace, state.node.release)
    return cluster is not None and any((change.namespace, change.release) == place for change in cluster.changed)
