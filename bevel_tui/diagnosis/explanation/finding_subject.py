"""Build the headings for findings, so that they are the same in every screen and in `diagnose`."""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.records.checks import name_connection
from bevel_tui.records.findings import Finding
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import clean

TRACED_TITLE = "A hostname cannot be reached"


def is_lost_organization(finding: Finding) -> bool:
    """Return whether the finding means that a whole organization must be restored, although it names only one release."""
    command = finding.advice.command
    return finding.code == "HELM-MISSING" and command is not None and command.subcommand == "restore"


def name_subject(finding: Finding) -> str:
    """Return what a finding is about, such as ``Pod peer0-0``."""
    if connection := name_connection(finding.name):
        return connection[0].upper() + connection[1:]
    return "Lost organization" if is_lost_organization(finding) else f"{finding.kind} {finding.name}"


def locate_subject(finding: Finding) -> str:
    """Return what a finding is about, with its cluster if it has one."""
    return f"{name_subject(finding)} in {finding.cluster}" if finding.cluster else name_subject(finding)


def name_cause(finding: Finding) -> str:
    """Return a title for a finding's cause, short enough for a list row."""
    if finding.code == "HELM-GONE":  # this code's own title is generic, because it covers every kind
        return clean(f"{'An' if finding.kind[:1] in 'AEIOU' else 'A'} {finding.kind} is missing")
    code = finding.facts.symptom_code or finding.code
    if code == "WL-ZERO" and finding.facts.node:
        return "Scaled to 0"
    if is_traced_cause(finding):
        return TRACED_TITLE
    entry = BY_CODE.get(code)
    return clean(entry.title if entry is not None else finding.cause)


def is_traced_cause(problem: Problem | Finding) -> bool:
    """Return whether the cause comes from a trace. The code then only names the check that failed."""
    return problem.trace is not None and bool(problem.trace.cause)
