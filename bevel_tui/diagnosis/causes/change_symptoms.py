"""Say what a manual change has broken. That an object differs from its release tells the reader nothing about the fault."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.catalogue import rank_as_cause
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.findings import Diagnosis, Finding


def add_symptoms(diagnosis: Diagnosis) -> Diagnosis:
    """Return the diagnosis with `Facts.symptom` set for each changed object that explains another finding."""
    return Diagnosis(findings=tuple(_add_symptom(diagnosis, finding) for finding in diagnosis.findings))


def _add_symptom(diagnosis: Diagnosis, change: Finding) -> Finding:
    if change.code != "CHANGED" or change.facts.also_changed:  # the same change to several objects is the news
        return change
    symptoms = list(filter(_is_telling, diagnosis.consequences(change)))
    if not symptoms:
        return change
    symptom = min(symptoms, key=_rank_symptom)
    return change.with_facts(replace(change.facts, symptom=get_short_cause(symptom), symptom_code=symptom.code))


def _is_telling(symptom: Finding) -> bool:
    """Return whether a consequence says more than the Ledger line, in words of our own instead of a raw error."""
    if symptom.kind == "Host":
        return symptom.trace is not None and bool(symptom.trace.cause)
    return symptom.kind != "Ledger" and symptom.code != "CHANGED"


def _rank_symptom(symptom: Finding) -> tuple[int, ...]:
    """Prefer what a pod shows, and then a traced request, to their effects on workloads and Services.

    A check without a trace comes last, because it only says that a request failed. Among equals, the one that would
    explain the others wins, such as a workload without replicas over its Service without endpoints.
    """
    is_from_check = bool(symptom.facts.check_code)
    depth = rank_as_cause(symptom.code)
    return symptom.severity == "info", symptom.kind != "Pod", symptom.trace is None, is_from_check, depth
