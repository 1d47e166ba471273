"""Detect broken links from failing requests: those of real clients, and bevel-tui's own query of each contract.

A node counts its requests at each step of a transaction, such as endorsement or ordering. As long as no request
succeeds at a step, its errors are evaluated as follows:

- Two errors confirm that the step is broken, provided that a single client is unlikely to have caused them.
- Overdue calls also confirm it for a chaincode whose calls have failed frequently.
- Three rejections confirm it if no client succeeds anywhere. Our own success only excuses those that it has tested.
- They also confirm it if other evidence puts the fault in the network. See `rejection_causes`.
- Otherwise, three errors mark the step as possibly broken.
- A single failure is enough to mark it as possibly broken if there is also a manual change, or if another organization
  has errors too.

A refusal of bevel-tui's own request as a client needs no traffic. See `client_trials`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.client_trials import find_refused_requests, has_accepted_plans, list_failed_calls
from bevel_tui.diagnosis.health.model import BrokenLink, Link
from bevel_tui.diagnosis.health.rejection_causes import has_disagreeing_endorsers, is_network_at_fault
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.naming import is_server_of
from bevel_tui.records.client_trials import ClientTrial
from bevel_tui.records.snapshot import ProcessQueryResult, RequestCounts, Snapshot
from bevel_tui.text.enumerations import join_names

CHECK_CHAINCODE = (
    "Check that the chaincode package is installed on the peer, and that the organization's approval and the chaincode server "
    "use its package ID. Read the logs of the peer and the server."
)
#: numbers of consecutive errors that are unlikely to be a coincidence, and that exceed a client's usual bad requests
_REPEATED = 2
SUSPECT_ERROR_COUNT = 3
_MANY = 10
#: for each step: what its requests are called in messages, and the roles of the other nodes that it depends on
_STEPS = {
    "chaincode": ("calls to {contract}", {"chaincode"}),
    "endorsement": ("endorsement requests", {"chaincode", "peer"}),
    "ordering": ("submissions to the orderers", {"orderer"}),
    "commit": ("commit status requests", {"orderer"}),
    "validation": ("transactions in blocks", set()),
    "pool": ("transactions", set()),
    "block": ("pending transactions", {"validator"}),
}
#: the steps at which a node also counts requests from other organizations' clients
_SHARED_STEPS = frozenset({"chaincode", "validation", "block"})
#: the steps at which other nodes must accept a request of the node's own clients
_SIGNED_STEPS = frozenset({"endorsement", "ordering"})
#: for each step at which nodes reject requests: the steps at which a success shows that some client gets past it
_LATER_STEPS = {
    "endorsement": {"endorsement", "validation"},
    "ordering": {"ordering", "validation"},
    "commit": {"commit"},
    "validation": {"validation"},
    "pool": {"pool", "block"},
}


class RequestEvaluator:
    """Evaluates the request counters of one network.

    Requests that have waited for `timeout` seconds count as errors.
    """

    def __init__(self, snapshot: Snapshot, states: Sequence[NodeState], timeout: float) -> None:
        self._snapshot = snapshot
        self._states = states
        self._timeout = timeout
        #: the steps with repeated errors at any node
        self.stalled_steps: set[str] = set()
        self._stalled_organizations: set[str] = set()
        failures: list[tuple[str, ProcessQueryResult | ClientTrial]] = [
            *((one.partner, one) for one in snapshot.answers if one.contract and one.state == "silent"),
            *((state.node.organization, trial) for state in states for trial in list_failed_calls(state)),
        ]
        #: our own calls to which each organization's contracts did not respond
        self._failed_queries = group_pairs(failures)
        succeeding_steps = {counts.step for state in states for counts in state.requests if counts.is_passing}
        for state in states:
            for counts in state.requests:
                if self._count_errors(counts) < _REPEATED:
                    continue
                self.stalled_steps.add(counts.step)
                # one client may send bad requests to several organizations while other clients' requests succeed
                is_excused = _has_only_rejections(counts) and counts.step in succeeding_steps
                if counts.step not in _SHARED_STEPS and not is_excused:
                    self._stalled_organizations.add(state.node.organization)

    def _count_errors(self, counts: RequestCounts) -> int:
        return SUSPECT_ERROR_COUNT if counts.waited >= self._timeout else counts.recent_failed + counts.recent_refused

    def find_link(self, state: NodeState) -> BrokenLink | None:
        """Return the broken link that a node's requests reveal, if any, preferring a confirmed fault to a suspected
        one.
        """
        links = [*find_refused_requests(state, self._states), *self._find_unresponsive_contracts(state)]
        links += self._find_bypassed_contracts(state)
        for counts in sorted(state.requests, key=lambda counts: list(_STEPS).index(counts.step)):
            link = self._evaluate_counts(state, counts)
            if link:
                links.append(link)
        return min(
            (link for link in links if not _is_explained(link)), key=lambda link: link.is_unconfirmed, default=None
        )

    def _evaluate_counts(self, state: NodeState, counts: RequestCounts) -> BrokenLink | None:
        # a peer does not count pending calls by chaincode
        waited = max(one.waited for one in state.requests if one.step == counts.step)
        is_stuck = bool(counts.contract) and waited >= self._timeout and is_frequent(counts.failed, counts)
        if is_stuck:
            counts = replace(counts, waited=waited)
        errors = self._count_errors(counts)
        others = self._list_far_ends(state, counts.step, counts.contract)
        is_changed = any(_is_changed(self._snapshot, end) for end in (state, *others))
        is_refusal = _has_only_rejections(counts)
        # a client alone can cause rejections, and on an unchanged link also waits and very short deadlines
        is_path_fault = is_stuck or counts.recent_failed - counts.recent_hasty >= _REPEATED
        is_confirmed = is_path_fault or (errors >= _REPEATED and is_changed and not is_refusal)
        is_confirmed = is_confirmed or is_rejecting_everyone(state, counts, self._states)
        is_confirmed = is_confirmed or (_has_never_accepted(counts) and _is_changed(self._snapshot, state))
        if not is_confirmed and counts.step in _SIGNED_STEPS and counts.recent_refused >= SUSPECT_ERROR_COUNT:
            is_confirmed = is_network_at_fault(self._snapshot, state, others)
        if not (is_confirmed or errors >= SUSPECT_ERROR_COUNT or self._is_suspect(state, counts, is_changed)):
            return None
        kind: Link = "chaincode" if counts.step == "chaincode" else "requests"
        channels = (counts.channel,) if counts.channel else ()
        totals = f"since startup: {counts.passed} succeeded, {counts.failed} failed, {counts.refused} rejected, {counts.waiting} waiting"
        link = BrokenLink(kind, state, self._describe_errors(state, counts), channels, counts.contract, others, totals)
        if counts.step == "endorsement" and is_refusal and has_disagreeing_endorsers(self._snapshot, state):
            link = replace(link, has_mismatch=True)
        return replace(link, is_unconfirmed=not is_confirmed, step=counts.step, is_refusal=is_refusal)

    def _is_suspect(self, state: NodeState, counts: RequestCounts, is_changed: bool) -> bool:
        if counts.recent_failed or counts.recent_refused >= _REPEATED:
            return is_changed or bool(self._stalled_organizations - {state.node.organization})
        return is_changed and is_frequent(counts.failed, counts) and not counts.is_passing

    def _describe_errors(self, state: NodeState, counts: RequestCounts) -> str:
        """Return a clause about a step's errors. It ends with the node, so that callers can append more nodes."""
        contract = f"chaincode {counts.contract}" if counts.contract else "a chaincode"
        requests = _STEPS[counts.step][0].format(contract=contract)
        has_timed_out = counts.waited >= self._timeout
        names = counts.errors
        if counts.recent_failed and counts.recent_hasty == counts.recent_failed:
            clause = f"{requests} are timing out immediately at {state.node}"
        elif counts.recent_failed:
            clause = f"{requests} are failing at {state.node}"
        elif has_timed_out and counts.step == "block":
            clause = f"{requests} are not being included in blocks at {state.node}"
            names = ()
        elif has_timed_out:
            clause = f"{requests} are getting no response at {state.node}"
            names = ()
        elif counts.recent_refused:  # if there were any failures, `errors` describes those instead
            clause = f"{requests} are being rejected at {state.node}"
            names = () if counts.failed else names
        else:
            clause = f"{requests} have failed frequently at {state.node}"
        return f"{clause} ({join_names(names, most=3)})" if names else clause

    def _find_unresponsive_contracts(self, state: NodeState) -> Iterator[BrokenLink]:
        """Yield a broken link for each chaincode that did not respond to bevel-tui's query.

        The query tries every peer of an organization, so a failure applies to all of them.
        """
        for failure in self._failed_queries.get(state.node.organization, ()) if state.node.role == "peer" else ():
            reason = f"chaincode {failure.contract} is not responding to {state.node}"
            servers = self._list_far_ends(state, "chaincode", failure.contract)
            yield BrokenLink("chaincode", state, reason, (failure.channel,), failure.contract, servers, failure.detail)

    def _find_bypassed_contracts(self, state: NodeState) -> Iterator[BrokenLink]:
        """Yield a broken link for each chaincode that a peer does not appear to run.

        A peer prefers its own organization's chaincode. If its clients' requests only reach the chaincode of other
        organizations, its own cannot be running.
        """
        newest = (one for one in state.requests if one.step == "endorsement" and one.failed_at == one.asked)
        if sum(one.recent_refused for one in newest) < _REPEATED or len(self._stalled_organizations) < 2:
            return
        own_called = _list_called_contracts(s for s in self._states if s.node.organization == state.node.organization)
        for channel, contract in sorted(_list_called_contracts(self._states) - own_called):
            servers = self._list_far_ends(state, "chaincode", contract)
            if servers:
                reason = f"chaincode {contract} is not running on {state.node}"
                evidence = (
                    "the peer rejects requests without calling the chaincode, while other organizations do call it"
                )
                yield BrokenLink("chaincode", state, reason, (channel,), contract, servers, evidence)

    def _list_far_ends(self, state: NodeState, step: str, contract: str) -> tuple[NodeState, ...]:
        others = [other for other in self._states if other.node.role in _STEPS[step][1] and other is not state]
        if step == "chaincode":
            others = [other for other in others if other.node.organization == state.node.organization]
        return tuple(other for other in others if not contract or is_server_of(other.node.release, contract))


def is_rejecting_everyone(state: NodeState, counts: RequestCounts, states: Iterable[NodeState]) -> bool:
    """Return whether a node keeps rejecting requests at a step, while no client is known to get past it anywhere.

    If the node makes plans for us, then the requests for which it makes none are the clients' own mistakes.
    """
    excused = counts.recent_unplanned if has_accepted_plans(state) else 0
    if counts.recent_refused - excused < SUSPECT_ERROR_COUNT or counts.step not in _LATER_STEPS:
        return False
    return not has_recent_success(counts.step, (one for other in states for one in other.requests))


def has_recent_success(step: str, all_counts: Iterable[RequestCounts]) -> bool:
    """Return whether any client has recently got past a step."""
    steps = _LATER_STEPS.get(step, {step})
    return any(counts.step in steps and (counts.is_passing or counts.passed_at) for counts in all_counts)


def is_frequent(errors: int, counts: RequestCounts) -> bool:
    """Return whether more than a quarter of a step's requests are errors.

    At that rate, a pause in requests is not evidence that the problem has gone away.
    """
    return errors >= _REPEATED and 4 * errors > counts.passed + counts.failed + counts.refused


def _has_never_accepted(counts: RequestCounts) -> bool:
    """Return whether a node has rejected every one of many requests since it started, and still does."""
    return not counts.passed and counts.refused >= _MANY and counts.recent_refused >= _REPEATED


def _has_only_rejections(counts: RequestCounts) -> bool:
    return counts.recent_refused > 0 and not (counts.recent_failed or counts.waited)


def _is_explained(link: BrokenLink) -> bool:
    """Return whether an unresponsive chaincode or an unconfirmed fault is explained by a node that is down."""
    return (link.link == "chaincode" or link.is_unconfirmed) and any(end.state == "down" for end in link.far_ends)


def _list_called_contracts(states: Iterable[NodeState]) -> set[tuple[str, str]]:
    all_counts = (counts for state in states for counts in state.requests if counts.contract)
    return {(one.channel, one.contract) for one in all_counts if one.is_passing or one.recent_failed}


def _is_changed(snapshot: Snapshot, state: NodeState) -> bool:
    cluster = snapshot.cluster(state.cluster)
    place = (state.node.namespace, state.node.release)
    return cluster is not None and any((change.namespace, change.release) == place for change in cluster.changed)
