"""Choose what `status` and the dashboard tell the user to do about the causes on a board."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.findings.finding_groups import describe_cause


class Fix(NamedTuple):
    """What repairs the `causes`, which are numbered as on the board. Either `advice` or `command` may be empty."""

    causes: tuple[int, ...]
    advice: str
    #: ready to paste
    command: str = ""
    #: the command's side effect: ``restarts``, ``changes`` or ``destroys``
    effect: str = ""


def list_fixes(snapshot: Snapshot, explanation: CauseList) -> list[Fix]:
    """Return the fixes for the causes of the snapshot's one network, in the order of their first causes."""
    fixes = []
    for number, cause in enumerate(explanation.causes, start=1):
        problem = describe_cause(explanation.diagnosis, cause.roots, is_brief=True)
        fixes.append(Fix((number,), problem.remedy, problem.command, problem.effect))
    return fixes
