"""Build the Ledger line, which presents `Health` as the check ``ledger-works``.

Events, screens and JSON output can then treat it like any other check. The summary always starts with the answer. The
status determines the exit code, and is ``failed`` if anything needs repair, even if the ledger accepts transactions.
Views choose their symbol from the ``answer`` fact.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health import joined_chain
from bevel_tui.diagnosis.health.evaluate import WORKS, evaluate_health
from bevel_tui.diagnosis.health.lost_clusters import list_failing_clusters
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.health.request_errors import CHECK_CHAINCODE
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.checks import STATED_FACT, CheckResult
from bevel_tui.records.commands import DIAGNOSE, bevel_tui_command
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

_CODE = "ledger-not-everywhere"


def list_ledger_lines(snapshot: Snapshot) -> list[CheckResult]:
    """Return the Ledger line of each network.

    Each line has these facts:

    - ``answer``: yes, no or unknown.
    - ``not-from``: the organizations that cannot send transactions, if others can or might.
    - ``joined``: set if the answer is about following a partner's chain; ``syncing`` if nodes only have to catch up.
    - ``note``: `Health.note`, if there is one.
    - ``untested``: the parts of a client's path that could not be tested, and why.
    - ``sync``: ``untested`` if no check has compared the nodes. Their own responses may still show their heights.
    - ``impaired``: set if the answer is unknown but a fault is certain.
    - ``stated-code``: the code of the check whose problem the summary states.
    """
    return [_build_line(snapshot, network) for network in snapshot.networks]


def _build_line(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    health = evaluate_health(snapshot, network)
    total = _find_total(snapshot, network)
    facts = {**total.facts, "answer": health.answer}
    might_others_work = health.answer == "unknown" and len(health.blocked) < len(health.organizations)
    if health.blocked and (health.answer == "yes" or might_others_work):
        facts["not-from"] = " ".join(health.blocked)
    if health.is_joined:
        facts["joined"] = "syncing" if health.is_only_syncing else "yes"
    if health.note:
        facts["note"] = health.note
    if health.untested:
        facts["untested"] = "; ".join(health.untested)
    if health.answer == "unknown" and _has_certain_fault(snapshot, network, health):
        facts["impaired"] = "yes"
    if not _has_check_clause(health, total):
        facts.pop(STATED_FACT, None)
    summary = "; ".join(filter(None, (_build_summary(health, total), health.note)))
    line = total.model_copy(update={"summary": summary, "facts": facts})
    if health.needs_repair:
        return _mark_failed(line, health, network)
    has_evidence_against = any(broken.is_unconfirmed for broken in health.broken_links)
    if line.status == "ok" and health.answer != "yes" and not has_evidence_against:
        return line.model_copy(update={"status": "skipped"})
    if line.status == "ok" and health.reason:
        return line.model_copy(update={"status": "warning", "code": _CODE})
    return line


def _has_certain_fault(snapshot: Snapshot, network: NetworkFacts, health: Health) -> bool:
    shape = read_shape(network.document)
    return health.has_certain_fault or bool(shape and list_failing_clusters(snapshot, shape, health))


def _find_total(snapshot: Snapshot, network: NetworkFacts) -> CheckResult:
    """Return the combined result of the individual node checks, or an empty passing result if none have run."""
    for check in reversed(snapshot.checks):
        if (check.id, check.target) == (WORKS, network.name) and check.status != "skipped":
            return check
    cluster = min(network.clusters, default="")
    return CheckResult(id=WORKS, cluster=cluster, target=network.name, status="ok", summary="")


def _is_working_despite_checks(health: Health, total: CheckResult) -> bool:
    return health.answer == "yes" and not health.reason and total.status != "ok"


def _has_check_clause(health: Health, total: CheckResult) -> bool:
    is_explained = health.reason and health.nodes  # some platforms have only checks, and no node information
    return _is_working_despite_checks(health, total) or not (is_explained or health.is_joined or not total.summary)


def _build_summary(health: Health, total: CheckResult) -> str:
    if not _has_check_clause(health, total):
        return health.sentence
    if _is_working_despite_checks(health, total):
        return f"{health.sentence}, but {total.summary}"
    has_heights = any(figures.height is not None for state in health.nodes for figures in state.figures)
    if total.facts.get("sync") == "untested" and not has_heights:
        return f"{health.sentence}; {total.summary}; bevel-tui cannot test whether the nodes are in sync"
    return f"{health.sentence}; {total.summary}"


def _mark_failed(line: CheckResult, health: Health, network: NetworkFacts) -> CheckResult:
    remedy = line.advice or advise("To find the cause, run ", DIAGNOSE, ".")
    if any(broken.link == "chaincode" for broken in health.broken_links):
        remedy = advise(
            "To see whether the peer can connect to its chaincode server, run ",
            bevel_tui_command(network.name, "diagnose"),
            f". {CHECK_CHAINCODE} To list manual changes, run ",
            bevel_tui_command(network.name, "plan --diff"),
            ".",
        )
    if health.is_joined and any(broken.link == "blocks" for broken in health.broken_links):
        remedy = advise(joined_chain.REMEDY)
    evidence = (*dict.fromkeys(broken.error for broken in health.broken_links if broken.error), *line.evidence)
    failed = line.model_copy(update={"status": "failed", "code": _CODE, "evidence": evidence})
    return failed.with_advice(remedy, line.advice.command)
