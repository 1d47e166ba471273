"""A finding as text: cause, remedy and command first, then evidence, root cause and consequences."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.views.finding_subject import name_subject
from bevel_tui.views.problems import draw_problem, from_finding
from bevel_tui.views.state_labels import Line, glyph, style
from bevel_tui.views.text_width import Canvas, wrap
from bevel_tui.views.verdict import name_cause


def finding_lines(finding: Finding, diagnosis: Diagnosis, canvas: Canvas, *, resolved: bool = False) -> list[Line]:
    """The lines of a finding, wrapped to the canvas. `resolved`: the newest snapshot does not contain it any more."""
    problem = from_finding(finding)
    lines: list[Line] = []
    if resolved:
        answer = (f"{glyph('ok')} resolved", style("ok"))
        lines = [*wrap(canvas, answer, f" {name_subject(finding)} no longer has this problem."), ()]
        problem = replace(problem, severity="info", remedy="", command="")
    lines += draw_problem(replace(problem, code=""), canvas)
    chain = diagnosis.chain(finding)[1:]
    if chain:
        lines += _titled_lines(canvas, "Caused by", *map(short, chain))
    below = diagnosis.consequences(finding)
    if below:
        lines += _titled_lines(canvas, "Consequences", *(f"{name_subject(each)}: {name_cause(each)}" for each in below))
    entry = BY_CODE.get(finding.code)
    if entry is not None:
        lines += _titled_lines(canvas, f"About {finding.code}", entry.text, kind="dim")
    return lines


def _titled_lines(canvas: Canvas, title: str, *paragraphs: str, kind: str = "") -> list[Line]:
    lines: list[Line] = [(), ((title, "bold"),)]
    for paragraph in paragraphs:
        lines += wrap(canvas, "  " if kind else "  - ", (paragraph, kind), hang=2 if kind else 4)
    return lines


def short(finding: Finding) -> str:
    """A finding in one sentence."""
    return f"{name_subject(finding)} in {finding.namespace or finding.cluster}: {get_short_cause(finding)}"
