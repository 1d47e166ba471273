"""Lay out a problem as its cause, what it affects, the fix, the command and, optionally, the evidence.

Screens, terminal output and reports all build on `list_paragraphs`, so a problem reads the same everywhere. The
``from_...`` functions convert the public types to `Problem`.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import accumulate, starmap
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.explanation.explained_check import get_cause
from bevel_tui.diagnosis.explanation.finding_subject import name_subject
from bevel_tui.diagnosis.short_findings import list_new_evidence, split_cause
from bevel_tui.records.checks import name_connection
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, Span, draw_sign, strip_styles
from bevel_tui.text.display.text_width import Canvas, command, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import about
from bevel_tui.views.findings.difference_table import draw_differences
from bevel_tui.views.trace import describe_working_hops, draw_hops

if TYPE_CHECKING:
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.errors import BevelError
    from bevel_tui.records.events import RunFinished
    from bevel_tui.records.findings import Finding
    from bevel_tui.records.node_traits import NodeDifference

EFFECTS = {"restarts": "The command restarts pods.", "destroys": "The command deletes data."}
#: how many affected places to list, and their maximum total width; the rest are only counted
_NAMED_PLACES = 6
_PLACES_WIDTH = 90
_LABEL_WIDTH = 9
_DIFFERS = "Differs  "


class Paragraph(NamedTuple):
    """A line of text before wrapping. `hang` is the indent for its continuation lines."""

    spans: Line
    hang: int
    is_command: bool = False


def from_error(error: BevelError) -> Problem:
    """Convert an error to a problem."""
    return Problem(error.message, error.remedy, code=str(error.code), details=error.details)


def spell_advice(record: Finding | CheckResult) -> tuple[str, str]:
    """Return a record's remedy and command, with the options of the running command."""
    invocation = get_invocation()
    if not (invocation.subcommand or invocation.is_rehearsal):
        return record.remedy or "", record.command or ""
    remedy, shell_line = record.advice.complete(invocation).render()
    return remedy, shell_line or ""


def from_finding(finding: Finding, place: str | None = None) -> Problem:
    """Convert a finding to a problem. If `place` is given, it replaces the name of the Kubernetes object."""
    place = _describe_location(finding) if place is None else place
    cause, *details = split_cause(finding)
    remedy, shell_line = spell_advice(finding)
    return Problem(
        finding.facts.symptom or cause,
        remedy,
        code=finding.code,
        severity=finding.severity,
        places=(place,) if place else (),
        # if the cause was not split into parts, it already mentions the change
        change=finding.facts.change if finding.facts.problem else "",
        details=tuple(details),
        evidence=tuple(list_new_evidence(finding)),
        command=shell_line,
        effect=finding.effect or "",
        is_final=finding.terminal,
        trace=finding.trace,
        differences=finding.differences,
    )


def _describe_location(finding: Finding) -> str:
    if connection := name_connection(finding.name):
        return connection
    if finding.kind == "Clock":
        return "this machine"
    if finding.kind == "Setting":
        return "the ledger's configuration"
    if finding.kind == "Ledger" and finding.code in list_codes("network-wide"):
        return f"the ledger of {finding.name}"
    if finding.kind != "Ledger" and finding.name == finding.cluster:
        return f"cluster {finding.name}"
    subject = f"node {finding.name}" if finding.kind == "Ledger" else name_subject(finding)
    return f"{subject} in {'/'.join(filter(None, (finding.cluster, finding.namespace)))}"


def from_check(check: CheckResult) -> Problem:
    """Convert a failed check, or a check with a warning, to a problem. A diagnosed cause replaces the symptom."""
    command = check.advice.command
    diagnosed = get_cause(check)
    # These kinds of findings only summarize checks, so the check's own words are more exact.
    if diagnosed is not None and (diagnosed.finding.kind not in ("Host", "Domain", "Path") or diagnosed.differences):
        problem = replace(from_finding(diagnosed.finding), cause=diagnosed.sentence, differences=diagnosed.differences)
        return replace(
            problem,
            code=check.code or "",
            severity="error",
            places=() if check.category == "clusters" else (check.target,),
            evidence=(check.summary, *check.evidence),
            trace=check.trace,
        )
    traced_cause = check.trace.cause if check.trace else ""
    remedy, shell_line = spell_advice(check)
    is_named = about(check) == check.summary and not traced_cause
    return Problem(
        traced_cause or check.summary,
        remedy,
        code=check.code or "",
        severity="error" if check.status == "failed" else "warning",
        places=() if is_named or check.category == "clusters" else (check.target,),
        evidence=(check.summary, *check.evidence) if traced_cause else check.evidence,
        trace=check.trace,
        command=shell_line,
        effect="reads" if command and (command.program, command.effect) == ("kubectl", "reads") else "",
    )


def from_run(finished: RunFinished) -> Problem:
    """Convert the error that ended a run to a problem."""
    cause, *details = (finished.error or "").splitlines() or [""]
    return Problem(cause, finished.remedy or "", code=finished.code or "", details=tuple(details))


def merge_equal(problems: Iterable[Problem]) -> list[Problem]:
    """Merge problems with the same cause and remedy, combining their places and keeping the first one's evidence and
    command.
    """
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
) -> list[Paragraph]:
    """Return the paragraphs of a problem in reading order.

    By default, the cause is preceded by a symbol and followed by the problem's code. If `heading` is given, it replaces
    the symbol, and the code is omitted.
    """
    margin = " " * indent
    hang = indent + _LABEL_WIDTH
    if heading is None:
        sign = draw_sign(problem.severity, unicode=unicode)
        code = (f"  [{problem.code}]" if problem.code else "", "dim")
        paragraphs = [Paragraph((sign, (problem.cause, "bold"), code), indent)]
    else:
        paragraphs = [Paragraph((heading, (problem.cause, "")), indent)]
    paragraphs += [Paragraph(((f"{margin}- ", "dim"), (detail, "")), indent + 2) for detail in problem.details]
    paragraphs += _list_trace_paragraphs(problem, margin + "Path     ", unicode=unicode)
    for name, text in (("Changed  ", problem.change), ("Affects  ", _describe_affected(problem))):
        paragraphs += [Paragraph(((margin + name, "dim"), (text, "")), hang)] if text else []
    paragraphs += list_difference_paragraphs(problem.differences, margin + _DIFFERS, is_brief=not evidence)
    label = margin + "Fix      "
    has_firewall_rules = problem.trace is not None and bool(problem.trace.facts.blocked_ports)
    for number, line in enumerate(problem.remedy.splitlines()):
        emphasis = "bold" if has_firewall_rules and number else ""  # the rules follow a long introduction
        paragraphs.append(Paragraph(((label, "dim"), (line.strip(), emphasis)), hang))
        label = " " * hang
    if problem.effect in EFFECTS:
        paragraphs.append(Paragraph(((label, "dim"), (EFFECTS[problem.effect], "yellow")), hang))
    if problem.command not in problem.remedy:
        prompt = margin + ("Inspect  " if problem.effect == "reads" else "Run      ")
        paragraphs.append(Paragraph(((prompt, "dim"), (problem.command, "cyan")), len(prompt), is_command=True))
    if evidence:
        paragraphs += [Paragraph(((f"{margin}| {fact}", "dim"),), indent + 2) for fact in _list_evidence(problem)]
    return paragraphs


def list_difference_paragraphs(
    differences: Sequence[NodeDifference], label: str = _DIFFERS, *, is_brief: bool
) -> list[Paragraph]:
    """Return the table of how nodes differ from their siblings."""
    if not differences:
        return []
    return list(starmap(Paragraph, draw_differences(differences, label, is_brief=is_brief)))


def _list_trace_paragraphs(problem: Problem, label: str, *, unicode: bool) -> list[Paragraph]:
    if problem.trace is None:
        return []
    hops = draw_hops(problem.trace, unicode=unicode)
    return [Paragraph(((label, "dim"), *hops), len(label))] if hops else []


def _list_evidence(problem: Problem) -> list[str]:
    if problem.trace is None:
        return list(problem.evidence)
    return [*problem.evidence, *describe_working_hops(problem.trace)]


def _describe_affected(problem: Problem) -> str:
    fitting = sum(length <= _PLACES_WIDTH for length in accumulate(map(len, problem.places[:_NAMED_PLACES])))
    places = join_names(problem.places, most=max(1, fitting))
    consequences = join_names(problem.consequences)
    return f"{places}, and therefore {consequences}" if places and consequences else places or consequences


def draw_problem(problem: Problem, canvas: Canvas, *, evidence: bool = True) -> list[Line]:
    """Draw a problem for a screen. Lines are wrapped rather than truncated, because a remedy must be shown in full."""
    return _wrap_paragraphs(list_paragraphs(problem, unicode=canvas.unicode, evidence=evidence), problem, canvas)


def draw_difference_table(problem: Problem, canvas: Canvas) -> list[Line]:
    """Draw only how a problem's nodes differ from their siblings."""
    return _wrap_paragraphs(list_difference_paragraphs(problem.differences, is_brief=False), problem, canvas)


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
    """Format an error with its details and remedy as plain text."""
    return format_problem(from_error(error))


def format_problem(problem: Problem, *, evidence: bool = False) -> str:
    """Format a problem as plain text without a symbol, for dialogs, notifications and files."""
    paragraphs = list_paragraphs(problem, evidence=evidence, heading=("", ""))
    return "\n".join(strip_styles(paragraph.spans) for paragraph in paragraphs)
