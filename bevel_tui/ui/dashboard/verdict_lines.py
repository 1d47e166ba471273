"""The first lines of the dashboard: a badge for each network, its answer, and a few figures."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content

from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.finding_tree import group_by_cause
from bevel_tui.views.checks import is_closable, list_exposures
from bevel_tui.views.node_rows import NodeRow
from bevel_tui.views.one_network import select_network
from bevel_tui.views.overview import Overview
from bevel_tui.views.state_labels import clean, glyph, plural
from bevel_tui.views.verdict import Headline, make_headline

_COLOURS = {"ok": "$success", "failed": "$error", "stopped": "$foreground"}


def draw_verdicts(
    snapshot: Snapshot,
    overview: Overview,
    diagnosis: Diagnosis,
    nodes: Sequence[NodeRow],
    *,
    width: int,
    can_close: bool,
) -> list[Content]:
    """One line for each network, and one if a network is open to strangers."""
    lines = []
    for network, line in zip(snapshot.networks, list_ledger_lines(snapshot), strict=True):
        is_alone = len(snapshot.networks) == 1
        roots = (diagnosis if is_alone else select_network(snapshot, diagnosis, line.target)[1]).roots
        has_errors = any(root.severity == "error" for root in roots)
        health = judge_health(snapshot, network)
        headline = make_headline(line, health, has_errors=has_errors, is_stopped=line.target in overview.stopped)
        own_nodes = [node for node in nodes if node.organization.place.network == line.target]
        heights = [node.height for node in own_nodes if node.height is not None]
        figures = (
            plural(len(group_by_cause(roots)), "problem") if roots else "No problems",
            f"{sum(node.condition.state == 'ok' for node in own_nodes)}/{len(own_nodes)} nodes" if own_nodes else "",
            f"block {max(heights):,}" if heights else "",
        )
        name = "Ledger" if is_alone else f"Ledger of {clean(line.target)}"
        lines.append(_draw_verdict(headline, name, list(filter(None, figures)), width, is_explained=bool(roots)))
    if exposures := list_exposures(snapshot.checks):
        keys = "2 lists them" + (", C closes the network" if can_close and is_closable(exposures) else "")
        warning = f"! Insecure settings: {plural(len(exposures), 'warning')}"
        lines.append(Content.assemble((warning, "$warning"), (f" ({keys})", "$text-muted")))
    return lines


def _draw_verdict(headline: Headline, name: str, figures: list[str], width: int, *, is_explained: bool) -> Content:
    """The figures give way to the answer. A reason that does not fit is left to the findings, if there are any."""
    colour = _COLOURS.get(headline.state, "$warning")
    badge = (f" {glyph(headline.state)} {headline.word.upper()} ", f"bold $background on {colour}")
    line = Content.assemble(badge, (f"  {name} {clean(headline.answer)}", "bold"))
    if headline.state == "stopped":
        return Content.assemble(badge, f"  {name}: {headline.answer}")
    if headline.reason and (not is_explained or line.cell_length + len(headline.reason) + 2 <= width):
        line += Content(f": {clean(headline.reason)}")
    while figures and line.cell_length + len(" · ".join(figures)) + 3 > width:
        figures.pop()
    right = " · ".join(figures)
    return Content.assemble(line, (right.rjust(width - line.cell_length) if right else "", "$text-muted"))
