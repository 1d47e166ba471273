"""What the tests of the explorer assert. The table is spread over several files, because a worker runs a whole file."""

from __future__ import annotations

from tests.sequences import table
from tests.sequences.player import Played, play_sequences

#: the states of each file; together, they are all states of the table
PARTS = {
    "rules": ("changed-rules", "lost-records", "stopped", "restored"),
    "runs": ("upgraded", "killed-run", "manual-change", "half-founded"),
    "access": ("allowlist", "token", "shared-gateway"),
}


def assert_unbroken(results: list[Played]) -> None:
    """No step has broken a rule, except by a known fault."""
    broken = [played for played in results if played.new_findings]
    assert not broken, "\n\n".join(map(str, broken))


def assert_part_holds(platform: str, part: str) -> None:
    """Each state of a part is reached, and each command keeps the rules in it."""
    cases = table.list_cases(platform, PARTS[part])
    results = play_sequences(platform, 1, cases)
    assert_unbroken(results)
    assert {played.steps for played in results} == set(cases)
    ways = set(table.list_cases(platform, PARTS[part], commands=()))
    assert [str(played) for played in results if played.steps in ways and not played.is_applied] == []
