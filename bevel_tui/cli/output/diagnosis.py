"""The output of `bevel-tui diagnose`: text or JSON.

The text is short enough to paste into a chat, with the overall result followed by four lines per cause. `-o wide` adds
the evidence and consequences.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence

from bevel_tui.cli.output.ledger_line import describe_ledgers
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.checks import CheckResult, name_connection
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.text.display.state_labels import few, plural
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.findings.finding_groups import (
    describe_cause,
    describe_locations,
    group_by_cause,
    list_consequences,
)
from bevel_tui.views.findings.finding_subject import locate_subject, name_cause
from bevel_tui.views.findings.problems import list_paragraphs

#: Without `-o wide`, how many causes are shown with their fix, and how many more get a single line.
_MAX_EXPLAINED = 3
_MAX_LISTED = 5


def to_json(
    diagnosis: Diagnosis, *, clusters: Sequence[Mapping[str, object]], ledgers: Sequence[CheckResult] = ()
) -> str:
    """Return a JSON document with the clusters that were read and all findings, each with a one-sentence `summary`."""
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
    return json.dumps(document, indent=1, ensure_ascii=False)


def print_causes(printer: TextStream, diagnosis: Diagnosis, *, wide: bool = False) -> None:
    """Print the root causes.

    Without `wide`, a fix is shown only for the first cause with each code. If there are errors, warnings are listed
    without a fix.
    """
    groups = group_by_cause(diagnosis.roots)
    explained = groups if wide else _choose_explained(groups)
    others = [group for group in groups if group not in explained]
    for number, group in enumerate(explained, start=1):
        printer.line("")
        problem = describe_cause(diagnosis, group, is_brief=not wide)
        first, *rest = list_paragraphs(problem, unicode=printer.unicode, evidence=wide, indent=3)
        printer.paragraphs([first._replace(spans=((f"{number}. ", ""), *first.spans)), *rest])
        if wide:
            _print_consequences(printer, [below for root in group for below in list_consequences(diagnosis, root)])
    if others:
        printer.line("")
    for number, group in enumerate(others[:_MAX_LISTED], start=len(explained) + 1):
        root = group[0]
        sign = printer.sign(root.severity)
        printer.line(
            f"{number}. ", sign, f"{name_cause(root)}: {describe_locations(group)}", (f"  [{root.code}]", "dim")
        )
    if len(others) > _MAX_LISTED:
        printer.line(f"   and {len(others) - _MAX_LISTED} more")
    printer.start_section((_format_details_hint(diagnosis, wide=wide, has_others=bool(others)), "dim"))


def _choose_explained(groups: Sequence[list[Finding]]) -> list[list[Finding]]:
    by_code: dict[str, list[Finding]] = {}
    for group in groups:
        if group[0].severity == groups[0][0].severity:
            by_code.setdefault(group[0].facts.symptom_code or group[0].code, group)
    return list(by_code.values())[:_MAX_EXPLAINED]


def _print_consequences(printer: TextStream, consequences: Sequence[Finding]) -> None:
    arrow = "└" if printer.unicode else "-"
    for group in group_by_cause(consequences):
        subjects = few([name_connection(each.name) or locate_subject(each) for each in group])
        printer.line(f"   {arrow} {group[0].code} {subjects}: {get_short_cause(group[0])}", hang=5)


def _format_details_hint(diagnosis: Diagnosis, *, wide: bool, has_others: bool) -> str:
    if wide:
        return f"To look up a code: bevel-tui help {diagnosis.roots[0].code}"
    count = len(diagnosis.findings) - len(diagnosis.roots)
    parts = ["the evidence", *([plural(count, "consequence")] if count else []), *(["all fixes"] if has_others else [])]
    return f"-o wide shows {join_names(parts)}."
