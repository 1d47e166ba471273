"""The output of `bevel-tui diagnose`: text or JSON. Consequences are below their root cause."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.cli.output.checks import describe_ledgers, ledger_line
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.problem import Problem
from bevel_tui.views.finding_subject import name_subject
from bevel_tui.views.problems import from_finding, merge_equal
from bevel_tui.views.state_labels import few

_STYLE = {"error": "bold red", "warning": "yellow", "info": "dim"}
_GLYPH = {"error": "✗", "warning": "!", "info": "·"}
#: the most consequences that are shown for a finding; the others are counted
_SHOWN = 8


def to_json(diagnosis: Diagnosis, *, clusters: list[dict[str, Any]], ledgers: Sequence[CheckResult] = ()) -> str:
    """A document with the clusters that were read and all findings. `summary` is the cause in one short sentence."""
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


def text(
    printer: TextStream,
    diagnosis: Diagnosis,
    *,
    coverage: str,
    is_deployed: bool = True,
    ledgers: Sequence[CheckResult] = (),
) -> None:
    """Print each root cause with remedy and evidence, a line for each consequence, and the Ledger line of each network."""
    if not diagnosis.findings:
        is_certain = all(line.facts.get("answer") == "yes" for line in ledgers)
        headline = ("No problem found.", "green" if is_certain else "") if is_deployed else "Nothing is deployed."
        printer.line(headline, f" {coverage}")
    groups = _group_equal(diagnosis.roots)
    for number, (problem, roots) in enumerate(groups, start=1):
        _print_cause(printer, number, problem)
        for root in roots:
            _print_consequences(printer, diagnosis, root, 1)
        printer.line("")
    for line in ledgers if is_deployed else ():
        ledger_line(printer, [line])
    if not diagnosis.findings:
        return
    errors = sum(problem.severity == "error" for problem, _ in groups)
    warnings = len(groups) - errors
    folded = len(diagnosis.findings) - len(diagnosis.roots)
    printer.line(
        f"{errors} {_plural_word('root problem', errors)}, {warnings} {_plural_word('warning', warnings)}, "
        f"{folded} {_plural_word('consequence', folded)}. {coverage}"
    )


def _plural_word(word: str, count: int) -> str:
    return word if count == 1 else f"{word}s"


def _print_cause(printer: TextStream, number: int, problem: Problem) -> None:
    glyph = _GLYPH[problem.severity] if printer.unicode else "x"
    sign = (f"{glyph} {problem.severity}", _STYLE[problem.severity])
    printer.line(f"{number}. ", sign, " ", (problem.code, "bold"), f"  {few(problem.places, 3)}")
    printer.problem(
        replace(problem, places=problem.places if len(problem.places) > 3 else ()), heading=("  ", ""), indent=1
    )
    printer.line((f"   more: bevel-tui help {problem.code}", "dim"))


def _group_equal(roots: Sequence[Finding]) -> list[tuple[Problem, list[Finding]]]:
    """Each problem with the root causes that are its places."""
    problems = [from_finding(root) for root in roots]
    return [
        (merged, [root for root, one in zip(roots, problems, strict=True) if len(merge_equal([merged, one])) == 1])
        for merged in merge_equal(problems)
    ]


def _print_consequences(printer: TextStream, diagnosis: Diagnosis, finding: Finding, depth: int) -> None:
    following = diagnosis.consequences(finding)
    arrow = "└" if printer.unicode else "-"
    for consequence in following[:_SHOWN]:
        printer.line(
            f"   {'  ' * (depth - 1)}{arrow} {consequence.code} {place(consequence)}: {get_short_cause(consequence)}"
        )
        _print_consequences(printer, diagnosis, consequence, depth + 1)
    if len(following) > _SHOWN:
        printer.line(f"   {'  ' * (depth - 1)}{arrow} and {len(following) - _SHOWN} more")


def place(finding: Finding) -> str:
    """The place of a finding: cluster, namespace, object."""
    cluster_and_namespace = f"{finding.cluster}/{finding.namespace}" if finding.namespace else finding.cluster
    return f"{cluster_and_namespace} {name_subject(finding)}"
