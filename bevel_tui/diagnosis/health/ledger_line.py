"""The Ledger line: `Health` as the check ``ledger-works``, so that events, screens and JSON carry it like any other check.

The summary always begins with the answer. The status decides exit codes: it is ``failed`` if anything needs a repair, even if
the ledger takes transactions. Views take the sign from the fact ``answer``.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.judge import WORKS, judge_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.requests import CHECK_CHAINCODE
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

_CODE = "ledger-not-everywhere"


def list_ledger_lines(snapshot: Snapshot) -> list[CheckResult]:
    """One line for each network. Its facts are ``answer`` (yes, no or unknown) and, if only some cannot send, ``not-from``.

    ``note`` is `Health.note`. ``impaired`` is set if the answer is unknown, although a fault is certain.
    """
    return [_write_line(snapshot, network) for network in snapshot.networks]


def _write_line(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    health = judge_health(snapshot, network)
    total = _find_total(snapshot, network)
    facts = {**total.facts, "answer": health.answer}
    if health.answer == "yes" and health.blocked:
        facts["not-from"] = " ".join(health.blocked)
    if health.note:
        facts["note"] = health.note
    if health.answer == "unknown" and health.has_certain_fault:
        facts["impaired"] = "yes"
    summary = "; ".join(filter(None, (_write_summary(health, total), health.note)))
    line = total.model_copy(update={"summary": summary, "facts": facts})
    if health.needs_repair:
        return _mark_failed(line, health, network)
    has_evidence_against = any(broken.is_doubt for broken in health.broken_links)
    if line.status == "ok" and health.answer != "yes" and not has_evidence_against:
        return line.model_copy(update={"status": "skipped"})
    if line.status == "ok" and health.reason:
        return line.model_copy(update={"status": "warning", "code": _CODE})
    return line


def _find_total(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    """What the checks of the single nodes add up to. Without checks, an empty result that has passed."""
    for check in reversed(snapshot.checks):
        if (check.id, check.target) == (WORKS, network.name) and check.status != "skipped":
            return check
    cluster = min(network.clusters, default="")
    return CheckResult(id=WORKS, cluster=cluster, target=network.name, status="ok", summary="")


def _write_summary(health: Health, total: CheckResult) -> str:
    if health.answer == "yes" and not health.reason and total.status != "ok":
        return f"{health.sentence}, but {total.summary}"
    is_explained = health.reason and health.nodes  # some platforms describe no nodes, and only have checks
    if is_explained or not total.summary:
        return health.sentence
    return f"{health.sentence}; {total.summary}"


def _mark_failed(line: CheckResult, health: Health, network: NetworkFacts) -> CheckResult:
    remedy = line.remedy or "To find the cause, run bevel-tui diagnose."
    if any(broken.link == "chaincode" for broken in health.broken_links):  # `diagnose` does not ask chaincodes
        remedy = f"{CHECK_CHAINCODE} To list manual changes, run bevel-tui plan {network.name} --diff."
    evidence = (*dict.fromkeys(broken.error for broken in health.broken_links if broken.error), *line.evidence)
    return line.model_copy(update={"status": "failed", "code": _CODE, "remedy": remedy, "evidence": evidence})
