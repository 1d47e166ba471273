"""The links that requests show as broken: those of real clients, and our reads of each contract.

One request that passes proves a step. Failures only count if none has passed since. What one client may have caused raises a
doubt at most, unless somebody has changed a node on that link.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.snapshot import RequestCounts, Snapshot
from bevel_tui.records.text.enumerations import join_names

CHECK_CHAINCODE = "Check that the chaincode's server has the id of the installed package, and read the logs of both."
#: the weight of the evidence against a step. A hint raises a doubt, and a change on the link adds one
_TRACE, _HINT, _PROOF = range(3)
#: seconds after which Fabric has given up any call of a running chaincode [core.yaml: chaincode.executetimeout]
_LONGEST_CALL = 35.0
#: by step: what a node does, and the roles of the other nodes that it needs for that
_STEPS = {
    "chaincode": ("calls of {contract}", {"chaincode"}),
    "endorsement": ("requests for endorsement", {"chaincode", "peer"}),
    "ordering": ("transactions for the orderers", {"orderer"}),
    "commit": ("waits for a commit", {"orderer"}),
    "pool": ("transactions", set()),
    "block": ("transactions in the pool", {"validator"}),
}


def find_request_link(
    snapshot: Snapshot, state: NodeState, states: Sequence[NodeState], timeout: float
) -> BrokenLink | None:
    """The link with the best evidence against it. A node that leaves requests waiting for `timeout` seconds is in doubt."""
    all_counts = sorted(state.requests, key=lambda counts: list(_STEPS).index(counts.step))
    counted = (_judge_counts(snapshot, state, states, counts, timeout) for counts in all_counts)
    links = [*_find_silent_contracts(snapshot, state, states), *filter(None, counted)]
    # a node that is down explains a silent chaincode, and any delay
    links = [one for one in links if (one.link, one.is_doubt) == ("requests", False) or not _has_down_end(one)]
    return min(links, key=lambda link: link.is_doubt, default=None)


def _judge_counts(
    snapshot: Snapshot, state: NodeState, states: Sequence[NodeState], counts: RequestCounts, timeout: float
) -> BrokenLink | None:
    if (evidence := _weigh_counts(counts, timeout)) is None:
        return None
    (weight, outcome), (subject, roles) = evidence, _STEPS[counts.step]
    others = _list_far_ends(state, states, roles, counts.contract, is_local=counts.step == "chaincode")
    if any(_is_changed(snapshot, one) for one in (state, *others)):
        weight += 1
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
    )


def _has_down_end(link: BrokenLink) -> bool:
    return any(end.state == "down" for end in link.far_ends)


def _weigh_counts(counts: RequestCounts, timeout: float) -> tuple[int, str] | None:
    if counts.recent_failed > 1:
        return _PROOF, "fail"
    if counts.waited >= timeout and counts.step == "block":
        return _HINT, "get into no block"
    if counts.waited >= timeout:
        return _PROOF if counts.waited >= _LONGEST_CALL else _HINT, "get no answer"
    if counts.failed > 1 and not counts.passed:
        return _TRACE, "have all failed"
    if counts.recent_failed or counts.recent_refused > 1:
        return _TRACE, "are refused"
    return None


def _find_silent_contracts(snapshot: Snapshot, state: NodeState, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """A read tries each peer of an organization, so its failure counts for all of them."""
    for answer in snapshot.answers if state.node.role == "peer" else ():
        if answer.contract and (answer.partner, answer.state) == (state.node.organization, "silent"):
            reason = f"{state.node} gets no answer from chaincode {answer.contract}"
            servers = _list_far_ends(state, states, {"chaincode"}, answer.contract, is_local=True)
            yield BrokenLink("chaincode", state, reason, (answer.channel,), answer.contract, servers, answer.detail)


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
