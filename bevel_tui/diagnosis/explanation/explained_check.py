"""A failed check together with its diagnosed cause. Views can import this without loading the diagnosis."""

from __future__ import annotations

from typing import TYPE_CHECKING

from bevel_tui.records.checks import CheckResult

if TYPE_CHECKING:
    from bevel_tui.diagnosis.explanation.model import ExplainedCause


class _ExplainedCheck(CheckResult):
    """The cause is a private attribute, so the check is serialized like any other."""

    _cause: ExplainedCause | None = None


def attach_cause(check: CheckResult, cause: ExplainedCause) -> CheckResult:
    """Return the check with a cause and its repair. The fact ``cause`` has the ID of the root finding."""
    explained = _ExplainedCheck(**{**dict(check), "facts": {**check.facts, "cause": cause.finding.id}})
    explained._cause = cause
    return explained.with_advice(cause.repair)


def get_cause(check: CheckResult | None) -> ExplainedCause | None:
    """Return the cause that was attached to a check."""
    return check._cause if isinstance(check, _ExplainedCheck) else None
