"""What a finding is about, so that its heading is the same in every screen and in `diagnose`."""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.records.findings import Finding
from bevel_tui.views.own_preset import read_verb
from bevel_tui.views.state_labels import clean


def is_lost_organization(finding: Finding) -> bool:
    """Whether the finding's object is only the first release of an organization that needs its backup."""
    return finding.code == "HELM-MISSING" and read_verb(finding.command) == "restore"


def name_subject(finding: Finding) -> str:
    """Such as ``Pod peer0-0``."""
    return "Lost organization" if is_lost_organization(finding) else f"{finding.kind} {finding.name}"


def name_cause(finding: Finding) -> str:
    """The kind of a finding's cause, short enough for a row of a list."""
    if finding.code == "HELM-GONE":  # the title of this code covers every kind of object
        return clean(f"{'An' if finding.kind[:1] in 'AEIOU' else 'A'} {finding.kind} is missing")
    if finding.code == "WL-ZERO" and finding.facts.node:
        return "Scaled to 0"
    entry = BY_CODE.get(finding.code)
    return clean(entry.title if entry is not None else finding.cause)
