"""The refusal of a shipped preset that source ranges can close advises them, and no open copy."""

from __future__ import annotations

from tests.cli.conftest import Run

LEAD = "To deploy a copy with that line: "


def test_a_preset_that_ranges_can_close_gets_no_open_copy(bevel: Run) -> None:
    planned = bevel("plan", "indy-two-clusters", "-o", "json")
    assert "--source-ranges" in planned.stdout and LEAD not in planned.stdout
