"""Findings as a tree: root causes at the top, their consequences folded below them."""

from __future__ import annotations

from rich.text import Text

from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.ui.widgets.outline import Branch, Outline
from bevel_tui.views.finding_subject import is_lost_organization, name_subject
from bevel_tui.views.state_labels import clean, glyph, style, word


class Findings(Outline[Finding]):
    """The tree of findings. An update keeps the cursor and the open rows."""

    def __init__(self, *, id: str) -> None:
        super().__init__("findings", id=id)
        self._shown: tuple[Finding, ...] | None = None

    def show(self, diagnosis: Diagnosis, among: frozenset[str] | None = None) -> None:
        """Show a diagnosis. `among` limits the tree to root causes with these ids."""
        roots = tuple(f for f in diagnosis.roots if among is None or f.id in among)
        shown_findings = tuple(f for f in diagnosis.findings if among is None or diagnosis.chain(f)[-1].id in among)
        if shown_findings != self._shown:
            self._shown = shown_findings
            self.fill([_finding_branch(diagnosis, finding) for finding in roots])


def _finding_branch(diagnosis: Diagnosis, finding: Finding) -> Branch[Finding]:
    below = tuple(_finding_branch(diagnosis, consequence) for consequence in diagnosis.consequences(finding))
    return Branch(finding.id, finding_label(finding, _count_consequences(diagnosis, finding)), finding, below)


def finding_label(finding: Finding, below: int = 0) -> Text:
    """One line: severity, code, place and cause. The line may be cut, and findings of one code differ in their places."""
    place = f"{finding.namespace}/{finding.name}" if finding.namespace else finding.cluster
    if is_lost_organization(finding):
        place = finding.namespace or finding.cluster
    more = f"  (+{below})" if below else ""
    return Text.assemble(
        (f"{glyph(finding.severity)} {word(finding.severity)} ", style(finding.severity)),
        (f"{finding.code} ", "bold"),
        (more.strip() + " " if more else "", "dim"),
        (clean(f"{place}  "), "dim"),
        clean(get_short_cause(finding)),
        (clean(f"  {name_subject(finding)} in {finding.cluster}"), "dim"),
        no_wrap=True,
        overflow="ellipsis",
    )


def _count_consequences(diagnosis: Diagnosis, finding: Finding) -> int:
    below = diagnosis.consequences(finding)
    return len(below) + sum(_count_consequences(diagnosis, consequence) for consequence in below)
