"""The output of `bevel-tui diagnose`: text or JSON. Consequences are below their root cause."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from bevel_tui.diagnosis.short_findings import get_short_cause, list_new_evidence, split_cause
from bevel_tui.output.checks import describe_ledgers, ledger_line
from bevel_tui.output.text_stream import Paper
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.views.finding_subject import name_subject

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


#: effects of a remedy's command, if it does more than read
_DOES = {"restarts": " (restarts pods)", "changes": " (changes objects)", "destroys": " (destroys data)"}


def text(
    paper: Paper, diagnosis: Diagnosis, *, looked_at: str, is_deployed: bool = True, ledgers: Sequence[CheckResult] = ()
) -> None:
    """Print each root cause with remedy and evidence, a line for each consequence, and the verdicts that are not yes."""
    doubtful = [line for line in ledgers if is_deployed and line.facts.get("answer") != "yes"]
    if not diagnosis.findings:
        headline = ("No problem found.", "" if doubtful else "green") if is_deployed else "Nothing is deployed."
        paper.line(headline, f" {looked_at}")
        for line in doubtful:
            ledger_line(paper, [line])
        return
    for number, root in enumerate(diagnosis.roots, start=1):
        _print_cause(paper, number, root)
        _print_consequences(paper, diagnosis, root, 1)
        paper.line("")
    for line in doubtful:
        ledger_line(paper, [line])
    errors = sum(1 for finding in diagnosis.roots if finding.severity == "error")
    warnings = len(diagnosis.roots) - errors
    folded = len(diagnosis.findings) - len(diagnosis.roots)
    paper.line(
        f"{errors} {_plural_word('root problem', errors)}, {warnings} {_plural_word('warning', warnings)}, "
        f"{folded} {_plural_word('consequence', folded)}. {looked_at}"
    )


def _plural_word(word: str, count: int) -> str:
    return word if count == 1 else f"{word}s"


def _print_cause(paper: Paper, number: int, finding: Finding) -> None:
    glyph = _GLYPH[finding.severity] if paper.unicode else "x"
    paper.line(
        f"{number}. ",
        (f"{glyph} {finding.severity}", _STYLE[finding.severity]),
        " ",
        (finding.code, "bold"),
        f"  {place(finding)}",
    )
    for sentence in split_cause(finding):
        paper.line(f"   {sentence}")
    does = _DOES.get(finding.effect or "reads", "")
    paper.line(f"   remedy{does}: {finding.remedy}")
    if finding.command:
        paper.line((f"     $ {finding.command}", "cyan"))
    for line in list_new_evidence(finding):
        paper.line((f"   | {line}", "dim"))
    paper.line((f"   more: bevel-tui help {finding.code}", "dim"))


def _print_consequences(paper: Paper, diagnosis: Diagnosis, finding: Finding, depth: int) -> None:
    following = diagnosis.consequences(finding)
    arrow = "└" if paper.unicode else "-"
    for consequence in following[:_SHOWN]:
        paper.line(
            f"   {'  ' * (depth - 1)}{arrow} {consequence.code} {place(consequence)}: {get_short_cause(consequence)}"
        )
        _print_consequences(paper, diagnosis, consequence, depth + 1)
    if len(following) > _SHOWN:
        paper.line(f"   {'  ' * (depth - 1)}{arrow} and {len(following) - _SHOWN} more")


def place(finding: Finding) -> str:
    """The place of a finding: cluster, namespace, object."""
    cluster_and_namespace = f"{finding.cluster}/{finding.namespace}" if finding.namespace else finding.cluster
    return f"{cluster_and_namespace} {name_subject(finding)}"
