"""Say whether an organization's applications were tested on their own route. Only then may a screen say "can write".

A test that could not be made is no fault. The ledger's answer then rests on the requests through forwarded ports.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.diagnosis.health.client_trials import list_write_trials
from bevel_tui.diagnosis.health.judge.clients import choose_entry_node
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.common.node_questions import WriteTest
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import split_target
from bevel_tui.records.snapshot import Snapshot


def find_write_test(shape: LedgerShape) -> WriteTest | None:
    """Return the platform's test, if it has one."""
    questions = shape.metrics.questions if shape.metrics else platform(shape.network.platform.type).checks().questions
    return next((question.write_test for question in questions if question.write_test), None)


def list_untested_clients(
    snapshot: Snapshot, shape: LedgerShape, entries: Mapping[str, Sequence[NodeState]]
) -> Iterator[tuple[str, str]]:
    """Yield each of our organizations that has not passed the test, with a clause that says why."""
    if find_write_test(shape) is None:
        return
    passed = (
        check for check in snapshot.checks if (check.id, check.status, check.vantage) == ("protocol", "ok", "here")
    )
    responding = {split_target(check.target)[0] for check in passed}
    for organization, states in entries.items():
        state = choose_entry_node(states)
        trials = list_write_trials(state)
        reason = next((trial.detail for trial in trials if trial.outcome != "accepted"), "")
        # Older snapshots have no such trial, so the check of the same address stands in for it.
        if not trials and responding.isdisjoint(_list_client_hosts(state)):
            reason = f"no request was sent to the address of {state.node}"
        if reason and state.node.managed:
            yield organization, reason


def _list_client_hosts(state: NodeState) -> list[str]:
    return [endpoint.host for endpoint in state.endpoints if endpoint.id.endswith(("/grpc", "/rpc"))]
