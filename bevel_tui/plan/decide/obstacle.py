"""Describe the parts of a deployment that a cluster would reject because of its policies, quotas or volumes."""

from __future__ import annotations

from bevel_tui.records.problem import Problem


def make_problem(code: str, cause: str, remedy: str, *, is_certain: bool = True) -> Problem:
    """Return a problem with severity "error", or "warning" if the cluster may still accept the plan."""
    return Problem(cause, remedy, code=code, severity="error" if is_certain else "warning")


def format_obstacle(problem: Problem) -> str:
    """Return a problem's cause, code and remedy on one line."""
    return f"{problem.cause} [{problem.code}]. {problem.remedy}"
