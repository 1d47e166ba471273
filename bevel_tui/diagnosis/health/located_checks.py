"""Apply the result of elimination to failed checks, so that `check`, `diagnose` and the screens name the same cause."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.failed_checks import infer_trace
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import Snapshot


def locate_check(snapshot: Snapshot, result: CheckResult) -> CheckResult:
    """Return a check with the suspects, the cause and the remedy that fit all of a snapshot's observations."""
    faults = (fault for network in snapshot.networks for fault in evaluate_health(snapshot, network).faults)
    suspects = next((fault.suspects for fault in faults if fault.failure.check == result), ())
    return infer_trace(snapshot, result, suspects)


def list_revised_checks(snapshot: Snapshot) -> list[CheckResult]:
    """Return the new version of each traced check whose suspects the other observations have changed."""
    pairs = ((result, locate_check(snapshot, result)) for result in snapshot.checks if result.trace)
    return [located for result, located in pairs if located.trace != result.trace]
