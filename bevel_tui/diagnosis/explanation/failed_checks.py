"""Give failed checks their diagnosed cause and its repair. A check sees one symptom, so its own advice is a guess."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.diagnosis.explanation.explained_check import attach_cause
from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.diagnosis.health.evaluate import WORKS
from bevel_tui.diagnosis.rules.reachability import choose_finding_code, locate_check_subject
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.link_faults import is_blocked_link
from bevel_tui.records.snapshot import Snapshot


def explain_checks(checks: Iterable[CheckResult], snapshot: Snapshot, explanation: CauseList) -> list[CheckResult]:
    """Return the checks. A failure with a known cause carries that cause and its repair."""
    explained = []
    for check in checks:
        cause = _find_cause(check, snapshot, explanation) if check.status == "failed" else None
        explained.append(attach_cause(check, cause) if cause and cause.is_fault else check)
    return explained


def explain_path(path: Finding, explanation: CauseList) -> Finding:
    """Give a step's broken path the cause and the repair of the node at which its trace stops, if these are known."""
    trace = path.trace
    cause = explanation.find_host_cause(trace.host) if trace and trace.stops_at in ("service", "pod") else None
    if cause is None or cause.role != "cause":
        return path
    update = {"cause": cause.sentence, "evidence": (*cause.evidence, path.cause), "differences": cause.differences}
    return path.model_copy(update=update).with_advice(cause.repair)


def _find_cause(check: CheckResult, snapshot: Snapshot, explanation: CauseList) -> ExplainedCause | None:
    findings = explanation.diagnosis.findings
    if check.id == WORKS:
        symptoms = (explanation.find_cause(finding) for finding in findings if finding.kind == "Ledger")
        candidates = [fault for fault in explanation.faults if fault.is_enough == "yes"]
        candidates += (cause for cause in symptoms if cause and cause.is_fault)
        candidates += (fault for fault in explanation.faults if fault.effect)
        return next(iter(candidates), None)
    if check.id == "cluster-api":
        return explanation.find_cluster_cause(check.cluster)
    if is_blocked_link(check):
        direction = (check.vantage, check.cluster)
        return next((one for one in explanation.causes if any(direction in at.links for at in one.locations)), None)
    if check.id == "lb-address":
        return _find_gateway_cause(check, explanation)
    code = choose_finding_code(check)
    if code is None:
        return None
    subject = locate_check_subject(snapshot, check, code)
    for finding in findings:
        if finding.code == code and (finding.cluster, finding.kind, finding.namespace or "", finding.name) == subject:
            return explanation.find_cause(finding)
    return None


def _find_gateway_cause(check: CheckResult, explanation: CauseList) -> ExplainedCause | None:
    """Return the cause of a gateway without an address, which the rules for Services and releases report."""
    for finding in explanation.diagnosis.findings:
        if (finding.cluster, finding.kind, f"{finding.namespace}/{finding.name}") == (
            check.cluster,
            "Service",
            check.target,
        ):
            return explanation.find_cause(finding)
    return None
