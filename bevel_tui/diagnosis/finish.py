"""Turn a draft into the public `Finding`. This is the only place where a diagnosis becomes text."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.refused_deployments import account_for_refusals
from bevel_tui.diagnosis.remedies.keep_evidence import store_evidence_first
from bevel_tui.diagnosis.remedies.record_remedies import advise_on_written_record
from bevel_tui.diagnosis.repair_limits import account_for_limits
from bevel_tui.masking.redaction import mask_text, may_contain_secret
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.findings import Finding, FindingDraft
from bevel_tui.records.snapshot import Snapshot


def finish_finding(
    draft: FindingDraft, access: CommandAccess | None = None, snapshot: Snapshot | None = None
) -> Finding:
    """Choose the best remedy, account for the refusals in `snapshot`, render the commands and mask secrets."""
    if snapshot:
        draft = advise_on_written_record(snapshot, account_for_limits(snapshot, draft))
    remedy = account_for_refusals(snapshot, draft, access.shared_kubeconfig) if snapshot and access else draft.advice
    if snapshot and remedy.command:
        remedy = replace(remedy, command=store_evidence_first(snapshot, draft.cluster, remedy.command))
    remedy = remedy.bind(access)
    facts = draft.facts
    has_secret = may_contain_secret(" ".join((draft.cause, remedy.text, facts.quotation, *draft.evidence)))
    mask = mask_text if has_secret else str
    if mask(remedy.text) != remedy.text:
        remedy = replace(remedy, words=mask(remedy.text))
    first, *added = draft.sentences
    details = tuple(map(mask, (*facts.details, *added)))
    problem = facts.problem or (first if added else "")
    finding = Finding(
        code=draft.code,
        severity=draft.severity,
        cluster=draft.cluster,
        namespace=draft.namespace,
        kind=draft.kind,
        name=draft.name,
        cause=mask(draft.cause),
        evidence=tuple(map(mask, draft.evidence)),
        remedy="",
        terminal=draft.terminal,
        blames=draft.blames,
        caused_by=draft.caused_by,
        trace=draft.trace,
        differences=draft.differences,
    )
    facts = replace(facts, quotation=mask(facts.quotation), problem=mask(problem), details=details)
    facts = replace(facts, log_meaning=mask(facts.log_meaning), change=mask(facts.change))
    return finding.with_advice(remedy).with_facts(facts)
