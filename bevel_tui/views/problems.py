"""The one layout of a problem: the cause, what it affects, the fix, and the command. The evidence follows on demand.

Screens, terminals and reports all start from `list_paragraphs`, so a problem reads the same everywhere. The
``from_...`` functions convert the released types.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace
from itertools import accumulate
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.records.problem import Problem
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.state_labels import Line, Span, draw_sign, few, glyph, strip_styles, style, word
from bevel_tui.views.text_width import Canvas, command, draw_frame, wrap

if TYPE_CHECKING:
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.errors import BevelError
    from bevel_tui.records.events import RunFinished
    from bevel_tui.records.findings import Finding

_EFFECTS = {"restarts": "The command restarts pods.", "destroys": "The command destroys data."}
#: findings of the kind Ledger have the name of a node, except those with these codes
_ABOUT_NETWORK = frozenset({"NET-PARTITION", "LEDGER-ROUNDS", "LEDGER-OUTAGE"})
#: the most places that are named, and the most characters of their names; the others are counted
_NAMED_PLACES = 6
_PLACES_WIDTH = 90


class Labels(NamedTuple):
    """The words before the parts of a problem, with their padding. `reading` is for a command that repairs nothing."""

    change: str
    places: str
    remedy: str
    command: str
    reading: str


_ALIGNED = Labels("Changed  ", "Affects  ", "Fix      ", "Run      ", "Inspect  ")
#: scripts search errors and the output of `-o plain` for these words
PLAIN = Labels("change: ", "where:  ", "remedy: ", "  $ ", "inspect: ")


class Paragraph(NamedTuple):
    """A line before it is wrapped. `hang` indents its continuation."""

    spans: Line
    hang: int
    is_command: bool = False


def from_error(error: BevelError) -> Problem:
    """The problem that an error reports."""
    return Problem(error.message, error.remedy, code=str(error.code), details=error.details)


def from_finding(finding: Finding, place: str | None = None) -> Problem:
    """The problem that a finding reports. `place` replaces the name of its Kubernetes object."""
    from bevel_tui.diagnosis.short_findings import list_new_evidence, split_cause

    place = _name_place(finding) if place is None else place
    cause, *details = split_cause(finding)
    return Problem(
        cause,
        finding.remedy,
        code=finding.code,
        severity=finding.severity,
        places=(place,) if place else (),
        # a whole cause has the change already
        change=finding.facts.change if finding.facts.problem else "",
        details=tuple(details),
        evidence=tuple(list_new_evidence(finding)),
        command=finding.command or "",
        effect=finding.effect or "",
        is_final=finding.terminal,
    )


def _name_place(finding: Finding) -> str:
    from bevel_tui.views.finding_subject import name_subject

    if finding.kind == "Ledger" and finding.code in _ABOUT_NETWORK:
        return f"the ledger of {finding.name}"
    if finding.kind != "Ledger" and finding.name == finding.cluster:
        return f"cluster {finding.name}"
    subject = f"node {finding.name}" if finding.kind == "Ledger" else name_subject(finding)
    return f"{subject} in {'/'.join(filter(None, (finding.cluster, finding.namespace)))}"


def from_check(check: CheckResult) -> Problem:
    """The problem of a check that has failed or warns."""
    from bevel_tui.views.checks import about

    return Problem(
        check.summary,
        check.remedy or "",
        code=check.code or "",
        severity="error" if check.status == "failed" else "warning",
        places=() if about(check) == check.summary or check.category == "clusters" else (check.target,),
        evidence=check.evidence,
        command=check.command or "",
        effect="reads" if re.search(r"^kubectl .*\b(get|describe|logs) ", check.command or "") else "",
    )


def from_run(finished: RunFinished) -> Problem:
    """The error that has ended a run."""
    cause, *details = (finished.error or "").splitlines() or [""]
    return Problem(cause, finished.remedy or "", code=finished.code or "", details=tuple(details))


def merge_equal(problems: Iterable[Problem]) -> list[Problem]:
    """One problem for each cause and remedy, with the places of all. Evidence and command are those of the first."""
    merged: dict[tuple[str, ...], Problem] = {}
    for problem in problems:
        key = (problem.code, problem.cause, problem.change, problem.remedy)
        first = merged.get(key, problem)
        merged[key] = replace(first, places=tuple(dict.fromkeys((*first.places, *problem.places))))
    return list(merged.values())


def list_paragraphs(
    problem: Problem,
    *,
    unicode: bool = True,
    evidence: bool = True,
    heading: Span | None = None,
    indent: int = 2,
    labels: Labels = _ALIGNED,
) -> list[Paragraph]:
    """The parts of a problem, in the order of reading. `heading` replaces the sign before the cause and the code after it."""
    margin = " " * indent
    hang = indent + len(labels.remedy)
    if heading is None:
        sign = draw_sign(problem.severity, unicode=unicode)
        code = (f"  [{problem.code}]" if problem.code else "", "dim")
        paragraphs = [Paragraph((sign, (problem.cause, "bold"), code), indent)]
    else:
        paragraphs = [Paragraph((heading, (problem.cause, "")), indent)]
    paragraphs += [Paragraph(((f"{margin}- ", "dim"), (detail, "")), indent + 2) for detail in problem.details]
    for name, text in ((labels.change, problem.change), (labels.places, _name_affected(problem))):
        paragraphs += [Paragraph(((margin + name, "dim"), (text, "")), hang)] if text else []
    label = margin + labels.remedy
    for line in problem.remedy.splitlines():
        paragraphs.append(Paragraph(((label, "dim"), (line.strip(), "")), hang))
        label = " " * hang
    if problem.effect in _EFFECTS:
        paragraphs.append(Paragraph(((label, "dim"), (_EFFECTS[problem.effect], "yellow")), hang))
    if problem.command and problem.command not in problem.remedy:
        prompt = margin + (labels.reading if problem.effect == "reads" else labels.command)
        paragraphs.append(Paragraph(((prompt, "dim"), (problem.command, "cyan")), len(prompt), is_command=True))
    if evidence:
        paragraphs += [Paragraph(((f"{margin}| {fact}", "dim"),), indent + 2) for fact in problem.evidence]
    return paragraphs


def _name_affected(problem: Problem) -> str:
    fitting = sum(length <= _PLACES_WIDTH for length in accumulate(map(len, problem.places[:_NAMED_PLACES])))
    places = few(problem.places, max(1, fitting))
    consequences = join_names(problem.consequences)
    return f"{places}; as a result, {consequences}" if places and consequences else places or consequences


def draw_problem(problem: Problem, canvas: Canvas, *, evidence: bool = True) -> list[Line]:
    """The lines of a problem for a screen. They are wrapped and never cut, because a remedy must stay complete."""
    return _wrap_paragraphs(list_paragraphs(problem, unicode=canvas.unicode, evidence=evidence), problem, canvas)


def draw_problem_frame(problem: Problem, canvas: Canvas, *, evidence: bool = True, title: str = "") -> list[Line]:
    """A problem in a frame, with `title` or the title of its code above."""
    from bevel_tui.diagnosis.catalogue import BY_CODE

    if not title:
        title = BY_CODE[problem.code].title if problem.code in BY_CODE else word(problem.severity).capitalize()
    paragraphs = list_paragraphs(problem, unicode=canvas.unicode, evidence=evidence, heading=("", ""), indent=0)
    lines = _wrap_paragraphs(paragraphs, problem, Canvas(canvas.width - 4))
    heading = (f"{glyph(problem.severity, unicode=canvas.unicode)} {title}", style(problem.severity))
    return draw_frame(lines, canvas, [heading], edge=style(problem.severity), note=problem.code)


def _wrap_paragraphs(paragraphs: Iterable[Paragraph], problem: Problem, canvas: Canvas) -> list[Line]:
    lines: list[Line] = []
    for paragraph in paragraphs:
        if paragraph.is_command:
            first, *rest = command(canvas, problem.command, indent=paragraph.hang)
            lines += [(paragraph.spans[0], *first[1:]), *rest]
        else:
            lines += wrap(canvas, *paragraph.spans, hang=paragraph.hang)
    return lines


def format_error(error: BevelError) -> str:
    """An error with its details and its remedy, as plain text."""
    return format_problem(from_error(error))


def format_problem(problem: Problem, *, evidence: bool = False) -> str:
    """A problem as plain text without a sign, for dialogs, notifications and files."""
    paragraphs = list_paragraphs(problem, evidence=evidence, heading=("", ""), labels=PLAIN)
    return "\n".join(strip_styles(paragraph.spans) for paragraph in paragraphs)
