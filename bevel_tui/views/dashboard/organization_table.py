"""Draw one labelled row for each organization. During an incident, it replaces the map on a small terminal.

A number beside a mark is that of the cause in the Incident tab. If the rows don't fit, those with a cause come first.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from enum import IntEnum
from typing import NamedTuple

from bevel_tui.diagnosis.explanation.model import Part
from bevel_tui.records.findings import Finding
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT, Line, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, measure
from bevel_tui.views.drawing import AFFECTED, DrawingPart, RenderedDrawing, find_worst
from bevel_tui.views.situation.model import MapPlace, MarkedNode, Situation

_CLIENTS: dict[str | None, Line] = {
    "yes": (("✓ can write", style("ok")),),
    "no": (("✗ cannot write", style("failed")),),
    "unknown": (("? unknown", style("unknown")),),
}
_NOTHING: Line = (("-", "dim"),)
#: more nodes in one role are only counted
_MAX_SIGNS = 4
_MIN_NAME_WIDTH = 7
_GAP = 2
#: the width of a cursor, with the space after it
_MARGIN = 2


class RowUrgency(IntEnum):
    """Which organizations keep their rows when there is no room for all."""

    WORKING = 0
    UNCONFIRMED = 1
    FAILING = 2
    HAS_CAUSE = 3


class OrganizationLine(NamedTuple):
    """An organization's cells by column title."""

    part: DrawingPart
    cells: dict[str, Line]
    urgency: RowUrgency


def list_organization_lines(situations: Iterable[Situation]) -> list[OrganizationLine]:
    """Return a row for each organization that has nodes, in the order of the plan."""
    rows: list[OrganizationLine] = []
    for situation in situations:
        nodes_by_part: dict[DrawingPart, list[MarkedNode]] = {}
        for node in situation.nodes:
            part = DrawingPart(node.step.cluster, node.step.organization, situation.network)
            nodes_by_part.setdefault(part, []).append(node)
        rows += (_describe_organization(situation, part, nodes) for part, nodes in nodes_by_part.items())
    return rows


def _describe_organization(situation: Situation, part: DrawingPart, nodes: Sequence[MarkedNode]) -> OrganizationLine:
    name = part.organization or ""
    cells = {
        "Cluster": _draw_name(part.cluster, _draw_place(situation, "cluster", part.cluster)),
        "Organization": _draw_name(name, _draw_place(situation, "organization", part.cluster, name)),
        "DNS": _draw_place(situation, "name", part.cluster),
        "Gateway": _draw_place(situation, "gateway", part.cluster),
        "Links": _draw_links(situation, part.cluster),
    }
    for role in dict.fromkeys(node.role for node in nodes):
        cells[role[:1].upper() + role[1:]] = _draw_nodes(situation, [node for node in nodes if node.role == role])
    cells["Clients"] = _CLIENTS.get(situation.clients.get(name), ())
    styles = {kind for cell in cells.values() for _, kind in cell}
    has_cause = not styles.isdisjoint((style(CAUSE), style(SUSPECT)))
    return OrganizationLine(part, cells, RowUrgency.HAS_CAUSE if has_cause else _rate_nodes(nodes))


def _rate_nodes(nodes: Sequence[MarkedNode]) -> RowUrgency:
    marks = {node.mark for node in nodes}
    if marks & {"failed", "warning", AFFECTED}:
        return RowUrgency.FAILING
    return RowUrgency.WORKING if marks == {"ok"} else RowUrgency.UNCONFIRMED


def _draw_name(name: str, mark: Line) -> Line:
    return (*mark, (f" {name}" if mark else name, ""))


def _draw_numbers(situation: Situation, roots: Sequence[Finding | None]) -> Line:
    faults = situation.explanation.faults
    numbers = [str(number) for number, fault in enumerate(faults, 1) if any(root in roots for root in fault.roots)]
    return ((f" {','.join(numbers)}", "bold"),) if numbers and len(faults) > 1 else ()


def _draw_place(situation: Situation, part: Part, cluster: str, organization: str = "") -> Line:
    place = MapPlace(part, cluster, organization)
    mark = situation.places.get(place)
    locations = (location for location, _ in situation.explanation.list_places())
    roots = [one.finding for one in locations if (one.part, one.cluster, one.organization) == place]
    return ((glyph(mark), style(mark)), *_draw_numbers(situation, roots)) if mark else ()


def _draw_links(situation: Situation, cluster: str) -> Line:
    """Draw the broken connections from a cluster's pods."""
    outgoing = {target: mark for (source, target), mark in situation.links.items() if source == cluster}
    broken = {target: mark for target, mark in outgoing.items() if mark in (CAUSE, SUSPECT, "failed")}
    if not broken:
        return ()
    mark = find_worst(broken.values())
    targets = next(iter(broken)) if len(broken) == 1 else plural(len(broken), "cluster")
    return (glyph(mark), style(mark)), (f" to {targets}", "")


def _draw_nodes(situation: Situation, nodes: Sequence[MarkedNode]) -> Line:
    marks = [node.mark for node in nodes]
    numbers = _draw_numbers(situation, [node.cause for node in nodes if node.is_cause])
    if len(marks) > _MAX_SIGNS:
        worst = find_worst(marks)
        return (glyph(worst), style(worst)), *numbers, (f" ({marks.count(worst)} of {len(marks)})", "dim")
    signs = [span for mark in marks for span in ((" ", ""), (glyph(mark), style(mark)))]
    return *signs[1:], *numbers


def draw_organizations(
    rows: Sequence[OrganizationLine], canvas: Canvas, selected: DrawingPart | None = None
) -> RenderedDrawing:
    """Draw the titles and as many rows as fit, which always include the `selected` organization's."""
    shown = list(rows)
    if len(rows) >= canvas.height:
        by_urgency = sorted(rows, key=lambda row: (row.part != selected, -row.urgency))
        shown = [row for row in rows if row in by_urgency[: max(1, canvas.height - 2)]]
    widths = _measure_columns(shown, canvas)
    lines = [_draw_row({title: ((title, "dim"),) for title in widths}, widths, canvas, is_selected=False)]
    places: dict[DrawingPart, tuple[range, range]] = {}
    for row in shown:
        own_line = range(len(lines), len(lines) + 1)
        cluster = DrawingPart(row.part.cluster)
        places.setdefault(cluster, (own_line, range(canvas.width)))
        places[row.part] = (own_line, range(_MARGIN + widths["Cluster"], canvas.width))
        lines.append(_draw_row(row.cells, widths, canvas, is_selected=selected in (row.part, cluster)))
    hidden = [row for row in rows if row not in shown]
    if hidden:
        troubled = sum(row.urgency >= RowUrgency.FAILING for row in hidden)
        note = f", {troubled} with problems" if troubled else ""
        lines.append(canvas.fit((f"  and {plural(len(hidden), 'more organization')}", "dim"), (note, style("warning"))))
    return RenderedDrawing(lines, places)


def _measure_columns(rows: Sequence[OrganizationLine], canvas: Canvas) -> dict[str, int]:
    """Return the widths of the columns that have content. If they don't fit, the widest ones are cut."""
    titles = dict.fromkeys(title for row in rows for title in row.cells)
    widths = {}
    for title in sorted(titles, key=lambda title: title == "Clients"):
        if longest := max(measure(row.cells.get(title, ())) for row in rows):
            widths[title] = max(longest, len(title))
    room = canvas.width - _MARGIN - _GAP * (len(widths) - 1)
    while sum(widths.values()) > room and max(widths.values()) > _MIN_NAME_WIDTH:
        widths[max(widths, key=widths.__getitem__)] -= 1
    return widths


def _draw_row(cells: dict[str, Line], widths: dict[str, int], canvas: Canvas, *, is_selected: bool) -> Line:
    spans = [("▌ " if is_selected else "  ", "cyan")]
    for title, width in widths.items():
        cell = Canvas(width).fit(*(cells.get(title) or _NOTHING))
        spans += (*cell, (" " * (width + _GAP - measure(cell)), ""))
    return canvas.fit(*spans[:-1])
