"""The checks for each cell of the table, and the choice of cells that are executed.

The default run has a few states, and `--all` has the others. Every cell of a state is decided. Cells with the same
decision would run much the same steps, so only one of them is executed (see `Cell.equivalence`).

`expected/PLATFORM.yaml` holds each cell's decision, or its exit codes if the command is always executed. After you
change a rule, run `tools/regenerate.py decisions` and review the diff.
"""

from __future__ import annotations

import functools
import os
from pathlib import Path
from typing import Any, NamedTuple

import pytest
import yaml

from tests.sequences import table
from tests.sequences.decisions import DELETES_DATA, NOT_APPLICABLE, REFUSED, decide_commands
from tests.sequences.operator_environment import Setup
from tests.sequences.saved_states import SavedStates
from tests.sequences.sequence_runner import check_sequence, list_transitions, mark_sequence

#: by platform, the states of the default run, each with the commands that are executed in it
_DEFAULT_CELLS = {
    "besu": {
        "changed-rules": (*table.ALWAYS_EXECUTED, "revert-preset", "purge-as-last", "export-as-last", "restart-pod"),
        "lost-records": ("purge", "purge-namesake", "copy-volumes-as-last", "exchange-bundle"),
        "restored": (),
    },
    "fabric": {"killed-run": ("exchange-bundle", "restore-oldest")},
}
#: by platform and state, further commands that `--all` executes, because the state changes their steps
_SAMPLE = {
    "besu": {
        "upgraded": ("rerun-job",),
        "killed-run": ("retry-release", "revert-preset"),
        "manual-change": ("repair", "deploy-as-first", "copy-volumes"),
        "shared-gateway": ("stop", "close"),
        "token": ("close-as-last",),
    },
    "fabric": {
        "changed-rules": ("renew-all",),
        "lost-records": ("renew-as-last",),
        "deleted-claim": ("renew-all",),
        "half-founded": ("drop-organization",),
    },
}
#: In the other states, all nodes run, the records and claims exist, and the last deployment has completed.
_UNSETTLED_STATES = {"lost-records", "stopped", "restored", "killed-run", "half-founded", "deleted-claim"}


class Cell(NamedTuple):
    """A command in a state."""

    platform: str
    state: str
    command: str

    @property
    def steps_to_state(self) -> table.Steps:
        return table.list_states(self.platform)[self.state]

    @property
    def expected(self) -> str:
        return _read_expected(self.platform).get(self.state, {}).get(self.command, "")

    @property
    def is_executed_by_default(self) -> bool:
        return self.command in _DEFAULT_CELLS[self.platform].get(self.state, ())

    @property
    def equivalence(self) -> tuple[object, ...]:
        """What equivalent cells have in common.

        An unsettled state makes a difference to a stop or a backup of the whole network.
        """
        is_state_relevant = self.state in _UNSETTLED_STATES and not self.expected.startswith(REFUSED)
        if is_state_relevant and self.command in ("stop", "copy-volumes"):
            return self.expected, self.command, self.state
        return (self.expected,)


def list_executed_cells(platform: str) -> list[Cell]:
    """The listed cells, a deployment and the cheap commands in every state, and one cell of each other decision."""
    cells = [Cell(platform, state, command) for state in table.list_states(platform) for command in table.COMMANDS]
    executed = [
        cell
        for cell in cells
        if cell.is_executed_by_default
        or cell.command in ("deploy-file", *table.ALWAYS_EXECUTED, *_SAMPLE[platform].get(cell.state, ()))
    ]
    covered = {cell.equivalence for cell in executed}
    for cell in cells:
        if cell.expected != NOT_APPLICABLE and cell.equivalence not in covered:
            covered.add(cell.equivalence)
            executed.append(cell)
    return executed


def list_checks(platform: str) -> list[Any]:
    """The pytest parameters (check, cell)."""
    checks = []
    for state, steps in table.list_states(platform).items():
        for command in table.DECIDED:
            cell = Cell(platform, state, command)
            marks = [mark_sequence(platform, 1, steps)]
            if state not in _DEFAULT_CELLS[platform]:
                marks.append(pytest.mark.repeated)
            checks.append(pytest.param(check_decision, cell, id=f"{state}:{command}:decide", marks=marks))
    for cell in list_executed_cells(platform):
        marks = [mark_sequence(platform, 1, (*cell.steps_to_state, cell.command))]
        if not cell.is_executed_by_default:
            marks.append(pytest.mark.repeated)
        checks.append(pytest.param(check_execution, cell, id=f"{cell.state}:{cell.command}:execute", marks=marks))
    return checks


def check_decision(states: SavedStates, cell: Cell) -> None:
    """The state is reached without breaking a rule, and the pure rules decide as expected."""
    for played in check_sequence(states, cell.platform, 1, cell.steps_to_state):
        assert played.is_applied, str(played)
    stages = [*list_transitions(cell.platform, cell.steps_to_state), decide_commands]
    *_, decisions = states.run(Setup(cell.platform, 1), stages)
    _compare_with_expected(cell, decisions[cell.command])


def check_execution(states: SavedStates, cell: Cell) -> None:
    """The command breaks none of the judge's rules, and its result agrees with the expected decision."""
    *_, played = check_sequence(states, cell.platform, 1, (*cell.steps_to_state, cell.command))
    if cell.command in table.ALWAYS_EXECUTED:
        codes = " ".join(map(str, played.exit_codes))
        _compare_with_expected(cell, f"exit {codes}" if played.is_applied else NOT_APPLICABLE)
    mismatch = f"The expected decision is: {cell.expected}\n{played}"
    assert played.is_applied == (cell.expected != NOT_APPLICABLE), mismatch
    if played.has_deleted_data:
        assert DELETES_DATA in cell.expected, mismatch
    if cell.expected.startswith(REFUSED):
        assert played.exit_codes[-1] != 0, mismatch
    elif DELETES_DATA in cell.expected:
        assert played.exit_codes[-1] == 0, mismatch


def _locate_expected(platform: str) -> Path:
    return Path(__file__).with_name("expected") / f"{platform}.yaml"


@functools.cache
def _read_expected(platform: str) -> dict[str, dict[str, str]]:
    return yaml.safe_load(_locate_expected(platform).read_text())


def _compare_with_expected(cell: Cell, outcome: str) -> None:
    if os.environ.get("BEVEL_TUI_RECORD") and outcome != cell.expected:
        expected = _read_expected(cell.platform)
        expected.setdefault(cell.state, {})[cell.command] = outcome
        _locate_expected(cell.platform).write_text(yaml.safe_dump(expected, sort_keys=False, width=1000))
    assert outcome == cell.expected, f"\nexpected: {cell.expected}\nactual:   {outcome}"
