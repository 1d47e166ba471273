"""Every state meets every command, and every field is edited. `witness` and `judge` say what must hold."""

from __future__ import annotations

import pytest

from tests.sequences import table
from tests.sequences.player import Played, play_sequences

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(3600)]

#: the states that are reached without a gateway, which costs as much as the ledger
PLAIN = ("changed-rules", "lost-records", "stopped", "restored", "upgraded", "killed-run", "manual-change")


def assert_unbroken(results: list[Played]) -> None:
    broken = [played for played in results if played.new_findings]
    assert not broken, "\n\n".join(map(str, broken))


@pytest.mark.parametrize("platform", table.CHANGES)
@pytest.mark.parametrize("part", ["plain", "further"])
def test_each_command_keeps_the_rules_in_each_state(platform: str, part: str) -> None:
    states = {
        name: steps for name, steps in table.list_states(platform).items() if (name in PLAIN) == (part == "plain")
    }
    cases = table.list_cases(platform, tuple(states))
    results = play_sequences(platform, 1, cases)
    assert_unbroken(results)
    assert {played.steps for played in results} == set(cases)
    ways = {steps[:count] for steps in states.values() for count in range(1, len(steps) + 1)}
    assert [str(played) for played in results if played.steps in ways and not played.is_applied] == []
    if part == "plain":  # the dashboard offers a rollback only after a failed revision, and a chaincode is an edit
        applied = {played.steps[-1] for played in results if played.is_applied}
        assert set(table.COMMANDS) - applied <= {"rollback", "deploy-contract"}


@pytest.mark.parametrize("platform", table.CHANGES)
def test_an_edit_of_each_field_keeps_the_rules(platform: str) -> None:
    assert_unbroken(play_sequences(platform, 1, table.list_edits(platform)))
