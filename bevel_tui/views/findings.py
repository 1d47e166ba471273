"""A finding as text: cause, remedy and command first, then evidence, root cause and consequences."""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.short_findings import get_short_cause, list_new_evidence, split_cause
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.views.finding_subject import name_subject
from bevel_tui.views.run_panels import command, wrap
from bevel_tui.views.state_labels import Line, Span, glyph, style, word
from bevel_tui.views.text_width import Canvas


def finding_lines(finding: Finding, diagnosis: Diagnosis, canvas: Canvas, *, resolved: bool = False) -> list[Line]:
    """The lines of a finding, wrapped to the canvas. `resolved`: the newest snapshot does not contain it any more."""
    place = "/".join(part for part in (finding.cluster, finding.namespace) if part)
    severity = finding.severity
    sign: Span = ("✓ resolved ", style("ok")) if resolved else (f"{glyph(severity)} {word(severity)} ", style(severity))
    lines = wrap(canvas, sign, (name_subject(finding), "bold"), (f"  {place}  [{finding.code}]", "dim"))
    lines += _titled_lines(canvas, "Cause", *split_cause(finding))
    lines += _titled_lines(canvas, "Remedy", finding.remedy)
    if finding.command:
        lines += command(canvas, finding.command)
    if evidence := list_new_evidence(finding):
        lines += _titled_lines(canvas, "Evidence", *evidence, kind="dim")
    chain = diagnosis.chain(finding)[1:]
    if chain:
        lines += _titled_lines(canvas, "Caused by", *map(short, chain))
    below = diagnosis.consequences(finding)
    if below:
        lines += _titled_lines(canvas, "Consequences", *map(short, below))
    entry = BY_CODE.get(finding.code)
    if entry is not None:
        lines += _titled_lines(canvas, f"About {finding.code}", f"{entry.title}. {entry.text}", kind="dim")
    return lines


def _titled_lines(canvas: Canvas, title: str, *paragraphs: str, kind: str = "") -> list[Line]:
    lines: list[Line] = [(), ((title, "bold"),)]
    for paragraph in paragraphs:
        lines += wrap(canvas, "  ", (paragraph, kind), hang=2)
    return lines


def short(finding: Finding) -> str:
    """A finding in one sentence."""
    return (
        f"{finding.code} {name_subject(finding)} in {finding.namespace or finding.cluster}: {get_short_cause(finding)}"
    )
