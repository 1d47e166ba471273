"""The Ledger line: `Health` as the check ``ledger-works``, so that events, screens and JSON carry it like any other check.

The summary always begins with the answer. The status decides exit codes: it is ``failed`` if anything needs a repair, even if
the ledger takes transactions. Views take the sign from the fact ``answer``.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.judge import WORKS, judge_health
from bevel_tui.diagnosis.health.requests import CHECK_CHAINCODE
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def list_ledger_lines(snapshot: Snapshot) -> list[CheckResult]:
    """One line for each network. Its facts are ``answer`` (yes, no or unknown) and, if only some cannot send, ``not-from``."""
    return [_write_line(snapshot, network) for network in snapshot.networks]


def _write_line(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    health = judge_health(snapshot, network)
    # what the checks of the single nodes add up to
    totals = (
        c for c in reversed(snapshot.checks) if (c.id, c.target) == (WORKS, network.name) and c.status != "skipped"
    )
    cluster = min(network.clusters, default="")
    line = next(totals, None) or CheckResult(id=WORKS, cluster=cluster, target=network.name, status="ok", summary="")
    summary, facts = health.sentence, {**line.facts, "answer": health.answer}
    if health.answer == "yes" and health.blocked:
        facts["not-from"] = " ".join(health.blocked)
    if health.answer == "yes" and not health.reason and line.status != "ok":
        summary += f", but {line.summary}"
    elif line.summary and not (
        health.reason and health.nodes
    ):  # some platforms describe no nodes, and only have checks
        summary += f"; {line.summary}"
    changes: dict[str, object] = {"summary": summary, "facts": facts}
    if health.needs_repair:
        remedy = line.remedy or "To find the cause, run bevel-tui diagnose."
        if any(broken.link == "chaincode" for broken in health.broken_links):  # `diagnose` does not ask chaincodes
            remedy = f"{CHECK_CHAINCODE} To list manual changes, run bevel-tui plan {network.name} --diff."
        evidence = (*dict.fromkeys(broken.error for broken in health.broken_links if broken.error), *line.evidence)
        changes |= {"status": "failed", "code": "ledger-not-everywhere", "remedy": remedy, "evidence": evidence}
    elif line.status == "ok" and health.answer != "yes":
        changes["status"] = "skipped"
    elif line.status == "ok" and health.reason:
        changes |= {"status": "warning", "code": "ledger-not-everywhere"}
    return line.model_copy(update=changes)
