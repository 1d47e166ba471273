"""Describe the parts of a deployment that a cluster would reject because of its policies, quotas or volumes."""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.records.problem import Problem


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A reason why a cluster would reject part of the plan. `step` is the first affected step."""

    cluster: str
    step: str
    problem: Problem

    @property
    def code(self) -> str:
        """The diagnosis code for the same problem."""
        return self.problem.code

    @property
    def is_certain(self) -> bool:
        """Whether the obstacle blocks the deployment rather than just causing a warning."""
        return self.problem.severity == "error"

    def __str__(self) -> str:
        return f"{self.problem.cause} [{self.code}]. {self.problem.remedy}"


def make_problem(code: str, cause: str, remedy: str, *, is_certain: bool = True) -> Problem:
    """Return a problem with severity "error", or "warning" if the cluster may still accept the plan."""
    return Problem(cause, remedy, code=code, severity="error" if is_certain else "warning")
