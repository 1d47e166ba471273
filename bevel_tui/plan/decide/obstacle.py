"""A cluster's own opinion about a deployment: what its policies, quotas and volumes would refuse."""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.records.problem import Problem


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A reason why a cluster would refuse a part of the plan. `step` is the first step that it affects."""

    cluster: str
    step: str
    problem: Problem

    @property
    def code(self) -> str:
        """The code of the diagnosis for the same problem."""
        return self.problem.code

    @property
    def is_certain(self) -> bool:
        """Whether the deployment is refused. Otherwise, it gets a warning."""
        return self.problem.severity == "error"

    def __str__(self) -> str:
        return f"{self.problem.cause} [{self.code}]. {self.problem.remedy}"


def make_problem(code: str, cause: str, remedy: str, *, is_certain: bool = True) -> Problem:
    """Return an error, or a warning if the cluster may still accept the plan."""
    return Problem(cause, remedy, code=code, severity="error" if is_certain else "warning")
