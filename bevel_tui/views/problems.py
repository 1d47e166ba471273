"""The one layout of a problem: the cause first, then who has it, the remedy, and the evidence.

Screens, terminals and reports all start from `list_paragraphs`, so a problem reads the same everywhere. The
``from_...`` functions convert the released types.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.records.problem import Problem
from bevel_tui.views.state_labels import Line, Span, few, glyph, style, word
from bevel_tui.views.text_width import Canvas, command, draw_frame, wrap

if TYPE_CHECKING:
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.errors import BevelError
    from bevel_tui.records.events import RunFinished
    from bevel_tui.records.findings import Finding

_EFFECTS = {"restarts": " (restarts pods)", "changes": " (changes objects)", "destroys": " (destroys data)"}
#: the most places that are named; the others are counted
_NAMED_PLACES = 6
#: cells from which a screen lists the sentences of a remedy one below the other
_LISTED_FROM = 96
_SENTENCE_END = re.compile(r"(?<=\w\w\.|.\)\.) (?=[A-Z][a-z ])")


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
    from bevel_tui.views.finding_subject import name_subject

    if place is None and finding.kind == "Ledger":  # it has no place in one cluster
        place = f"network {finding.name}"
    elif place is None:
        place = f"{'/'.join(filter(None, (finding.cluster, finding.namespace)))} {name_subject(finding)}"
    cause, *details = split_cause(finding)
    return Problem(
        cause,
        finding.remedy,
        code=finding.code,
        severity=finding.severity,
        places=(place,) if place else (),
        details=tuple(details),
        evidence=tuple(list_new_evidence(finding)),
        command=finding.command or "",
        effect=finding.effect or "",
        is_final=finding.terminal,
    )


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
    merged: dict[tuple[str, str, str], Problem] = {}
    for problem in problems:
        key = (problem.code, problem.cause, problem.remedy)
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
    is_listed: bool = False,
) -> list[Paragraph]:
    """The parts of a problem, in the order of reading. `heading` replaces the sign before the cause and the code after it.

    `is_listed` gives each sentence of a long remedy a bullet.
    """
    margin, hang = " " * indent, indent + 8
    if heading is None:
        sign = (f"{glyph(problem.severity, unicode=unicode)} ", style(problem.severity))
        code = (f"  [{problem.code}]" if problem.code else "", "dim")
        paragraphs = [Paragraph((sign, (problem.cause, "bold"), code), indent)]
    else:
        paragraphs = [Paragraph((heading, (problem.cause, "")), indent)]
    paragraphs += [Paragraph(((f"{margin}- ", "dim"), (detail, "")), indent + 2) for detail in problem.details]
    if problem.places:
        paragraphs.append(Paragraph(((f"{margin}where:  ", "dim"), (few(problem.places, _NAMED_PLACES), "")), hang))
    label = f"{margin}remedy{_EFFECTS.get(problem.effect, '')}: "
    remedy_lines = problem.remedy.splitlines()
    sentences = _SENTENCE_END.split(problem.remedy) if is_listed and len(remedy_lines) == 1 else []
    bullet = ("• " if unicode else "- ") if len(sentences) > 1 and len(problem.remedy) > _LISTED_FROM else ""
    for line in sentences if bullet else remedy_lines:
        paragraphs.append(
            Paragraph(((label + bullet, "dim"), (line.strip(), "")), len(label + bullet) if bullet else hang)
        )
        label = " " * (len(label) if bullet else hang)
    if problem.command and problem.command not in problem.remedy:
        # a command that only reads must not look like the repair
        prompt = f"{margin}inspect: " if problem.effect == "reads" else f"{margin}  $ "
        paragraphs.append(Paragraph(((prompt, "dim"), (problem.command, "cyan")), len(prompt), is_command=True))
    if evidence:
        paragraphs += [Paragraph(((f"{margin}| {fact}", "dim"),), indent + 2) for fact in problem.evidence]
    return paragraphs


def draw_problem(problem: Problem, canvas: Canvas, *, evidence: bool = True) -> list[Line]:
    """The lines of a problem for a screen. They are wrapped and never cut, because a remedy must stay complete."""
    is_listed = canvas.width >= _LISTED_FROM
    paragraphs = list_paragraphs(problem, unicode=canvas.unicode, evidence=evidence, is_listed=is_listed)
    return _wrap_paragraphs(paragraphs, problem, canvas)


def draw_problem_frame(
    problem: Problem, canvas: Canvas, *, evidence: bool = True, keys: Line = (), title: str = ""
) -> list[Line]:
    """A problem in a frame, with `title` or the title of its code above and the `keys` that help below."""
    from bevel_tui.diagnosis.catalogue import BY_CODE

    if not title:
        title = BY_CODE[problem.code].title if problem.code in BY_CODE else word(problem.severity).capitalize()
    paragraphs = list_paragraphs(
        problem,
        unicode=canvas.unicode,
        evidence=evidence,
        heading=("", ""),
        indent=0,
        is_listed=canvas.width >= _LISTED_FROM,
    )
    lines = _wrap_paragraphs(paragraphs, problem, Canvas(canvas.width - 4))
    heading = (f"{glyph(problem.severity, unicode=canvas.unicode)} {title}", style(problem.severity))
    return draw_frame(lines, canvas, [heading], edge=style(problem.severity), note=problem.code, foot=keys)


def _wrap_paragraphs(paragraphs: Iterable[Paragraph], problem: Problem, canvas: Canvas) -> list[Line]:
    lines: list[Line] = []
    for paragraph in paragraphs:
        if paragraph.is_command:
            first, *rest = command(canvas, problem.command, indent=paragraph.hang)
            lines += [(paragraph.spans[0], *first[1:]), *rest]
        else:
            lines += wrap(canvas, *paragraph.spans, hang=paragraph.hang)
    return lines


def format_problem(problem: Problem, *, evidence: bool = False) -> str:
    """A problem as plain text without a sign, for dialogs, notifications and files."""
    paragraphs = list_paragraphs(problem, evidence=evidence, heading=("", ""))
    return "\n".join("".join(text for text, _ in paragraph.spans) for paragraph in paragraphs)
