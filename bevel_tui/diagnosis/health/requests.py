"""The links that requests show as broken: those of real clients, and our reads of each contract.

One request that passes proves a step. Failures and refusals only count if none has passed since. What one client may have caused
raises a doubt at most, unless somebody has changed a node on that link, or the clients of another organization meet it, too.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.snapshot import RequestCounts, Snapshot
from bevel_tui.records.text.enumerations import join_names

CHECK_CHAINCODE = (
    "Check that the chaincode's package is installed on the peer, and that the organization's approval and the chaincode's server "
    "have its id. Read the logs of the peer and the server."
)
#: refusals in a row that raise a doubt. Two are common where clients also send some wrong requests
REFUSALS = 3
#: the weight of the evidence against a step. A hint raises a doubt, and a change on the link adds one
_TRACE, _HINT, _PROOF = range(3)
#: seconds after which Fabric has given up any call of a running chaincode [core.yaml: chaincode.executetimeout]
_LONGEST_CALL = 35.0
#: by step: what a node does, and the roles of the other nodes that it needs for that
_STEPS = {
    "chaincode": ("calls of {contract}", {"chaincode"}),
    "endorsement": ("requests for endorsement", {"chaincode", "peer"}),
    "ordering": ("transactions for the orderers", {"orderer"}),
    "commit": ("the commits of clients", {"orderer"}),
    "pool": ("transactions", set()),
    "block": ("transactions in the pool", {"validator"}),
}


def find_request_link(
    snapshot: Snapshot, state: NodeState, states: Sequence[NodeState], timeout: float
) -> BrokenLink | None:
    """The link with the best evidence against it. A node that leaves requests waiting for `timeout` seconds is in doubt."""
    all_counts = sorted(state.requests, key=lambda counts: list(_STEPS).index(counts.step))
    counted = (_judge_counts(snapshot, state, states, counts, timeout) for counts in all_counts)
    contracts = (*_find_silent_contracts(snapshot, state, states), *_find_bypassed_contracts(state, states))
    links = [*contracts, *filter(None, counted)]
    # a node that is down explains a silent chaincode, and any delay
    links = [one for one in links if (one.link, one.is_doubt) == ("requests", False) or not _has_down_end(one)]
    return min(links, key=lambda link: link.is_doubt, default=None)


def _judge_counts(
    snapshot: Snapshot, state: NodeState, states: Sequence[NodeState], counts: RequestCounts, timeout: float
) -> BrokenLink | None:
    subject, roles = _STEPS[counts.step]
    others = _list_far_ends(state, states, roles, counts.contract, is_local=counts.step == "chaincode")
    is_changed = any(_is_changed(snapshot, end) for end in (state, *others))
    failure = _weigh_failures(counts, states, timeout)
    if failure is not None:
        weight, outcome = failure
        if is_changed:
            weight += 1
    else:
        weight, outcome = _weigh_refusals(counts, states, is_changed=is_changed), "are refused"
    if weight < _HINT:
        return None
    subject = subject.format(contract=f"chaincode {counts.contract}" if counts.contract else "a chaincode")
    errors = f" ({join_names(counts.errors, most=3)})" if counts.errors else ""
    return BrokenLink(
        "chaincode" if counts.step == "chaincode" else "requests",
        state,
        f"{subject} {outcome} at {state.node}{errors}",
        channels=(counts.channel,) if counts.channel else (),
        contract=counts.contract,
        far_ends=others,
        error=f"since its start: {counts.passed} passed, {counts.failed} failed, {counts.refused} refused, {counts.waiting} waiting",
        is_doubt=weight < _PROOF,
        step=counts.step,
        is_refusal=failure is None,
    )


def _has_down_end(link: BrokenLink) -> bool:
    return any(end.state == "down" for end in link.far_ends)


def _weigh_failures(counts: RequestCounts, states: Sequence[NodeState], timeout: float) -> tuple[int, str] | None:
    if counts.recent_failed - counts.recent_hasty > 1:
        return _PROOF, "fail"
    if counts.recent_failed > 1:  # a tiny timeout looks the same in a client and in the node
        return _HINT, "time out at once"
    if counts.recent_failed and any(one.recent_failed > 1 for one in _list_counts(states, counts.step)):
        return _HINT, "fail"  # one failure is no accident while the same step fails at another node
    if counts.waited >= timeout and counts.step == "block":
        return _HINT, "get into no block"
    if counts.waited >= timeout:
        return _PROOF if counts.waited >= _LONGEST_CALL else _HINT, "get no answer"
    if is_frequent(counts.failed, counts) and not counts.is_passing and counts.recent_refused < REFUSALS:
        return _TRACE, "have often failed" if counts.passed else "have all failed"
    return None


def _list_counts(states: Iterable[NodeState], step: str) -> list[RequestCounts]:
    return [counts for state in states for counts in state.requests if counts.step == step]


def is_frequent(errors: int, counts: RequestCounts) -> bool:
    """Whether errors are over a quarter of a step's requests. Then a moment without requests does not show that they are over."""
    return errors > 1 and 4 * errors > counts.passed + counts.failed + counts.refused


def _weigh_refusals(counts: RequestCounts, states: Sequence[NodeState], *, is_changed: bool) -> int:
    """A node refuses wrong requests, but also right ones that the ledger cannot serve."""
    if counts.recent_refused > 1 and _is_refused_everywhere(counts.step, states):
        return _PROOF
    is_suspect = counts.recent_failed or counts.recent_refused > 1
    has_other_evidence = is_changed or any(one.recent_failed > 1 for state in states for one in state.requests)
    return _HINT if counts.recent_refused >= REFUSALS or (is_suspect and has_other_evidence) else _TRACE


def _is_refused_everywhere(step: str, states: Sequence[NodeState]) -> bool:
    """Whether the clients of several organizations are refused at a step, and no request passes it anywhere."""
    readings = [(state.node, counts) for state in states for counts in state.requests if counts.step == step]
    refused = {node.organization for node, counts in readings if counts.recent_refused > 1}
    return len(refused) > 1 and not any(counts.is_passing for _, counts in readings)


def _find_silent_contracts(snapshot: Snapshot, state: NodeState, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """A read tries each peer of an organization, so its failure counts for all of them."""
    for answer in snapshot.answers if state.node.role == "peer" else ():
        if answer.contract and (answer.partner, answer.state) == (state.node.organization, "silent"):
            reason = f"{state.node} gets no answer from chaincode {answer.contract}"
            servers = _list_far_ends(state, states, {"chaincode"}, answer.contract, is_local=True)
            yield BrokenLink("chaincode", state, reason, (answer.channel,), answer.contract, servers, answer.detail)


def _find_bypassed_contracts(state: NodeState, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """A peer first calls its own chaincode. If it sends the requests of its clients to another organization's, it has none."""
    is_refusing = any(one.step == "endorsement" and one.failed_at == one.asked for one in state.requests)
    if not is_refusing or not _is_refused_everywhere("endorsement", states):
        return
    own_called = _list_called_contracts(one for one in states if one.node.organization == state.node.organization)
    for channel, contract in sorted(_list_called_contracts(states) - own_called):
        if servers := _list_far_ends(state, states, {"chaincode"}, contract, is_local=True):
            reason = f"{state.node} does not run chaincode {contract}"
            evidence = "it refuses its clients without calling the chaincode, which other organizations do call"
            yield BrokenLink("chaincode", state, reason, (channel,), contract, servers, evidence)


def _list_called_contracts(states: Iterable[NodeState]) -> set[tuple[str, str]]:
    all_counts = (counts for state in states for counts in state.requests if counts.contract)
    return {(one.channel, one.contract) for one in all_counts if one.is_passing or one.recent_failed}


def _list_far_ends(
    state: NodeState, states: Sequence[NodeState], roles: set[str], contract: str, *, is_local: bool
) -> tuple[NodeState, ...]:
    others = [other for other in states if other.node.role in roles and other is not state]
    if is_local:
        others = [other for other in others if other.node.organization == state.node.organization]
    return tuple(other for other in others if not contract or other.node.release == f"cc-{contract}")


def _is_changed(snapshot: Snapshot, state: NodeState) -> bool:
    cluster, place = snapshot.cluster(state.cluster), (state.node.namespace, state.node.release)
    return cluster is not None and any((change.namespace, change.release) == place for change in cluster.changed)
