"""The common type for reporting that something is wrong.

`BevelError`, `Finding`, `CheckResult` and the events are public formats, so they keep their own fields. All other code
passes a `Problem`. `views/problems.py` converts the public types, and is the only module that formats problems for
display.

Every command loads this module to print errors, so it must not have heavy imports.
"""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass, replace
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from bevel_tui.records.trace import PathTrace

Severity = Literal["error", "warning", "info"]


@dataclass(frozen=True, slots=True)
class Problem:
    """What is wrong (`cause`), and what the user can do about it (`remedy`).

    `code` identifies the problem for scripts.
    """

    cause: str
    remedy: str = ""
    _: KW_ONLY
    code: str = ""
    severity: Severity = "error"
    #: what is affected, as shown to the user, such as ``carrier/peer0``
    places: tuple[str, ...] = ()
    #: the manual change that is the most likely cause
    change: str = ""
    #: what fails as a consequence, such as ``3 pods``
    consequences: tuple[str, ...] = ()
    #: additional facts that the reader needs, one per entry
    details: tuple[str, ...] = ()
    #: what was observed, such as log lines; omitted from short views
    evidence: tuple[str, ...] = ()
    #: the command that applies the remedy, ready to paste
    command: str = ""
    #: the command's side effect: ``restarts``, ``changes`` or ``destroys``
    effect: str = ""
    #: whether the problem persists until someone intervenes, so that there is no point in waiting
    is_final: bool = False
    #: if a cluster would reject part of a plan: that cluster, and the ID of the first affected step
    cluster: str = ""
    step: str = ""
    #: the hops of a failed request
    trace: PathTrace | None = None

    @property
    def is_certain(self) -> bool:
        """Whether the problem blocks a deployment rather than just causing a warning."""
        return self.severity == "error"

    def at_step(self, cluster: str, step: str) -> Problem:
        """Return a copy of the problem that is attributed to a step of the plan."""
        return replace(self, cluster=cluster, step=step)


class ProblemError(Exception):
    """Raised to pass a `Problem` to a caller, which converts it to a result, a finding or a `BevelError`."""

    def __init__(self, problem: Problem) -> None:
        super().__init__(problem.cause)
        self.problem = problem
