"""The one way to say that something is wrong.

`BevelError`, `Finding`, `CheckResult` and the events are released formats, so they keep their own fields. All other code
passes a `Problem`. `views/problems.py` converts the released types, and is the only place that lays a problem out.
This module imports nothing heavy, because each command loads it to print an error.
"""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass
from typing import Literal

Severity = Literal["error", "warning", "info"]


@dataclass(frozen=True, slots=True)
class Problem:
    """What is wrong (`cause`), and what the user can do about it (`remedy`). Programs decide by `code`."""

    cause: str
    remedy: str = ""
    _: KW_ONLY
    code: str = ""
    severity: Severity = "error"
    #: who has the problem, in the user's words, such as ``peer0 of carrier``
    places: tuple[str, ...] = ()
    #: the manual change that is the first suspect
    change: str = ""
    #: what fails as a consequence, such as ``3 pods``
    consequences: tuple[str, ...] = ()
    #: further facts that the reader needs, one each
    details: tuple[str, ...] = ()
    #: what was observed, such as log lines; short views leave it out
    evidence: tuple[str, ...] = ()
    #: the command that applies the remedy, ready to paste
    command: str = ""
    #: what the command does besides reading: ``restarts``, ``changes`` or ``destroys``
    effect: str = ""
    #: whether the problem stays until somebody acts, so that waiting is useless
    is_final: bool = False


class ProblemError(Exception):
    """Carries a problem to a caller that turns it into a result, a finding or a `BevelError`."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(problem.cause)
        self.problem = problem
