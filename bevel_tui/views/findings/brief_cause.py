"""Shorten a cause to what `status` says about it. `diagnose` and `-o wide` have the rest."""

from __future__ import annotations

import math

from bevel_tui.diagnosis.explanation.finding_subject import locate_subject, name_cause, name_subject
from bevel_tui.diagnosis.explanation.model import ExplainedCause
from bevel_tui.diagnosis.rules.manual_changes import describe_provenance
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas, measure, wrap_for_terminal
from bevel_tui.views.findings.finding_groups import find_scaling

_MAX_LINES = 3
#: what 80 columns leave beside a cause's mark and number
_WIDTH = 74


def shorten_cause(snapshot: Snapshot, cause: ExplainedCause, *, unicode: bool = True) -> list[str]:
    """Return what is wrong, and then the manual change behind it. Only the first is ever cut, to three lines at most."""
    finding = cause.finding
    facts = finding.facts
    headline = cause.sentence
    if facts.quotation and facts.quotation in headline:
        headline = f"{name_cause(finding)}: {cause.place}"
    scaling = find_scaling(snapshot, finding)
    cluster = snapshot.cluster(finding.cluster)
    if scaling and cluster:
        headline = f"{headline.removesuffix('.')} {describe_provenance(scaling, cluster.now)}".rstrip() + "."
    if not facts.change:
        return [_cut(headline, _MAX_LINES, unicode=unicode)]
    subject = name_subject(finding) if facts.symptom else locate_subject(finding)  # a symptom names its place
    named_change = f"{subject} was changed: {facts.change}"
    if not facts.symptom and _count_lines(headline) + _count_lines(facts.change) > _MAX_LINES:
        return [named_change]
    return [_cut(headline, _MAX_LINES, unicode=unicode), named_change if facts.symptom else facts.change]


def _count_lines(text: str) -> int:
    """Count the lines in a terminal, which itself folds a word that is too long."""
    return sum(math.ceil(measure(line) / _WIDTH) for line in wrap_for_terminal(_WIDTH, text, hang=0))


def _cut(text: str, most_lines: int, *, unicode: bool) -> str:
    shown = text
    length = _WIDTH * most_lines
    while _count_lines(shown) > most_lines:
        shown = strip_styles(Canvas(length, unicode=unicode).fit(text))
        length -= 1
    return shown
