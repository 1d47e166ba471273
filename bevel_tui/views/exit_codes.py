"""Choose the exit codes of `diagnose` and `status`. Monitoring reads nothing else, so `status` gives 0 only on evidence."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import EARLIER_STATUS_FACT, evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.network_state import evaluate_networks, explain_networks


def choose_diagnose_exit_code(snapshot: Snapshot, diagnosis: Diagnosis) -> ExitCode:
    """Return 3 if no cluster was usable, 7 if any finding is an error, and 0 otherwise."""
    if snapshot.clusters and all(cluster.access.state != "ok" for cluster in snapshot.clusters):
        return ExitCode.CLUSTER
    has_errors = any(finding.severity == "error" for finding in diagnosis.findings)
    return ExitCode.FINDINGS if has_errors else ExitCode.OK


def choose_status_exit_code(snapshot: Snapshot, diagnosis: Diagnosis) -> ExitCode:
    """Return the code of `diagnose`, but 7 for any outage, and 9 for a ledger that was not seen to work and has no fault.

    What an unfinished deployment has yet to install is no fault.
    """
    code = choose_diagnose_exit_code(snapshot, diagnosis)
    if code == ExitCode.CLUSTER:
        return code
    states = evaluate_networks(snapshot, diagnosis)
    healths = [(states[network.name], evaluate_health(snapshot, network)) for network in snapshot.networks]
    if any(state.is_about_ledger and health.has_outage for state, health in healths):
        return ExitCode.FINDINGS
    if healths and all(state.has_nodes and _is_seen_to_work(snapshot, health) for state, health in healths):
        return code
    causes = explain_networks(snapshot, diagnosis).causes
    has_fault = any(cause.role != "waiting" and cause.finding.severity == "error" for cause in causes)
    return ExitCode.FINDINGS if has_fault else ExitCode.UNKNOWN


def _is_seen_to_work(snapshot: Snapshot, health: Health) -> bool:
    """During a run, failed checks are set aside. They may be the reason why an organization's clients were not tested."""
    has_failed_check = any(check.facts.get(EARLIER_STATUS_FACT) == "failed" for check in snapshot.checks)
    return health.is_proven and not (has_failed_check and health.untested_clients)
