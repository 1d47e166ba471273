"""The output of `bevel-tui diagnose`: text or JSON.

The text is short enough to paste into a chat, with the overall result followed by four lines per cause. `-o wide` adds
the evidence and consequences.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace

from bevel_tui.cli.output.ledger_line import describe_ledgers
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.explanation.finding_subject import locate_subject, name_cause
from bevel_tui.diagnosis.explanation.groups import describe_locations, group_by_cause, list_consequences
from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.diagnosis.relations.open_work import find_open_work
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.checks import CheckResult, name_connection
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Span, few, plural
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.fix_lines import Fix, draw_fixes
from bevel_tui.views.board.fixes import find_shared_repair
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.findings.problems import list_paragraphs

#: Without `-o wide`, how many causes are shown with their fix, and how many more get a single line.
_MAX_EXPLAINED = 3
_MAX_LISTED = 5
_INDENT = 5


def to_json(
    explanation: CauseList,
    *,
    clusters: Sequence[Mapping[str, object]],
    ledgers: Sequence[CheckResult] = (),
    open_work: Sequence[Mapping[str, object]] = (),
) -> str:
    """Return a JSON document with the clusters that were read, the causes, and all findings with a short `summary`."""
    diagnosis = explanation.diagnosis
    findings = [
        {
            "id": finding.id,
            "doc": finding.anchor,
            "summary": get_short_cause(finding),
            **finding.model_dump(mode="json"),
        }
        for finding in diagnosis.findings
    ]
    roots = [finding.id for finding in diagnosis.roots]
    document = {"clusters": clusters, "ledgers": describe_ledgers(ledgers), "roots": roots, "findings": findings}
    document |= {"causes": describe_causes(explanation), "open_work": open_work}
    return json.dumps(document, indent=1, ensure_ascii=False)


def describe_causes(explanation: CauseList) -> list[dict[str, object]]:
    """Return the causes for a JSON document. `roots` has the IDs of their findings."""
    return [
        {
            "code": cause.finding.code,
            "role": cause.role,
            "place": cause.place,
            "summary": cause.sentence,
            "effect": cause.effect,
            "evidence": cause.evidence,
            "differences": [asdict(difference) for difference in cause.differences],
            "remedy": cause.finding.remedy,
            "command": describe_cause(explanation.diagnosis, cause.roots).command or None,
            "restores_quorum": cause.is_enough,
            "roots": [root.id for root in cause.roots],
        }
        for cause in explanation.causes
    ]


def print_outlook(printer: TextStream, explanation: CauseList, margin: str = "") -> None:
    """Print whether one repair is enough, if the ledger is down and has several faults."""
    if explanation.outlook and any(fault.is_enough for fault in explanation.faults):
        printer.line(margin, explanation.outlook, hang=len(margin))


def draw_number(printer: TextStream, number: int, cause: ExplainedCause) -> Span:
    """Return a cause's mark and number as they are on the board, such as ``✗ 1``, and the gap after them."""
    sign, kind = printer.sign({"cause": "error", "suspect": "warning"}.get(cause.role, cause.finding.severity))
    return f"{sign}{number:<2} ", kind


def describe_open_work(snapshot: Snapshot) -> list[dict[str, object]]:
    """Return a JSON object for each network whose last deployment has left something to do."""
    entries: list[dict[str, object]] = []
    for network in snapshot.networks:
        work = find_open_work(snapshot, network)
        if work.waits or work.unsent:
            entries.append({"network": network.name, **work.model_dump(mode="json")})
    return entries


def print_causes(printer: TextStream, explanation: CauseList, *, wide: bool = False) -> None:
    """Print the numbered causes.

    Without `wide`, a fix is shown only for the first cause with each code. If there are errors, warnings are listed
    without a fix.
    """
    causes = explanation.causes
    explained = causes if wide else _choose_explained(causes)
    hidden = [cause for cause in causes if cause not in explained][_MAX_LISTED:]
    for number, cause in enumerate(causes, start=1):
        if cause in hidden:
            continue
        if cause in explained or causes[number - 2] in explained:
            printer.line("")
        if cause in explained:
            print_cause(printer, explanation, cause, wide=wide)
        else:
            print_cause_title(printer, number, cause)
    if hidden:
        printer.line(f"     and {len(hidden)} more")
    print_shared_repair(printer, explanation)
    hint = _format_details_hint(explanation.diagnosis, wide=wide, has_others=len(explained) < len(causes))
    printer.start_section((hint, "dim"))


def print_fixes(printer: TextStream, fixes: Sequence[Fix], numbers: Sequence[int]) -> None:
    """Print a section with fixes. `numbers` are those of all causes above it."""
    if fixes:
        printer.line("")
    for line in draw_fixes(fixes, numbers, Canvas((printer.width or sys.maxsize) - 1)):
        printer.write_unwrapped(*line)


def print_shared_repair(printer: TextStream, explanation: CauseList) -> None:
    """Print the repair that `print_cause` leaves out, because it is the fix for several causes."""
    if shared := find_shared_repair(explanation):
        print_fixes(printer, [shared], range(1, len(explanation.causes) + 1))


def print_cause_title(printer: TextStream, number: int, cause: ExplainedCause) -> None:
    """Print a cause and its place on one line."""
    root = cause.finding
    title = f"{name_cause(root)}: {describe_locations(cause.roots)}"
    printer.line(draw_number(printer, number, cause), title, (f"  [{root.code}]", "dim"), hang=_INDENT)


def print_cause(printer: TextStream, explanation: CauseList, cause: ExplainedCause, *, wide: bool = False) -> None:
    """Print a cause with its number and its fix. The effect of the only fault is already in the ledger's summary."""
    diagnosis = explanation.diagnosis
    problem = describe_cause(diagnosis, cause.roots, is_brief=not wide)
    if cause.effect and explanation.outlook:
        problem = replace(problem, details=(*problem.details, cause.effect))
    position = explanation.causes.index(cause) + 1
    shared = find_shared_repair(explanation)
    if shared and position in shared.causes:
        problem = replace(problem, remedy="", command="", effect="")
    first, *rest = list_paragraphs(problem, unicode=printer.unicode, evidence=wide, indent=_INDENT)
    number = draw_number(printer, position, cause)
    printer.paragraphs([first._replace(spans=(number, *first.spans[1:])), *rest])
    if wide:
        _print_consequences(printer, [below for root in cause.roots for below in list_consequences(diagnosis, root)])


def _choose_explained(causes: Sequence[ExplainedCause]) -> list[ExplainedCause]:
    by_code: dict[str, ExplainedCause] = {}
    for cause in causes:
        root = cause.finding
        if root.severity == causes[0].finding.severity:
            by_code.setdefault(root.facts.symptom_code or root.code, cause)
    return list(by_code.values())[:_MAX_EXPLAINED]


def _print_consequences(printer: TextStream, consequences: Sequence[Finding]) -> None:
    arrow = "└" if printer.unicode else "-"
    for group in group_by_cause(consequences):
        subjects = few([name_connection(each.name) or locate_subject(each) for each in group])
        printer.line(f"     {arrow} {group[0].code} {subjects}: {get_short_cause(group[0])}", hang=_INDENT + 2)


def _format_details_hint(diagnosis: Diagnosis, *, wide: bool, has_others: bool) -> str:
    if wide:
        return f"To look up a code: bevel-tui help {diagnosis.roots[0].code}"
    count = len(diagnosis.findings) - len(diagnosis.roots)
    parts = ["the evidence", *([plural(count, "consequence")] if count else []), *(["all fixes"] if has_others else [])]
    return f"-o wide shows {join_names(parts)}."
