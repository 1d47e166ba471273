"""Describe the cluster or organization that is selected in the dashboard's map.

A small map shows only the names of clusters, so the details also list their organizations.
"""

from __future__ import annotations

from rich.cells import cell_len

from bevel_tui.text.display.state_labels import Line, plural, style, word
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.drawing import DrawingPart, RenderedDrawing
from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow, Overview

PlaceRow = ClusterRow | OrganizationRow
#: The name of the row for a cluster's gateway and other shared components. No organization can have it.
_SHARED = "(gateway)"
_LABEL_WIDTH = 12
#: Lines that are always reserved for the facts, so that the table keeps its height as the cursor moves
_FACT_LINES = 4


def index_places(overview: Overview) -> dict[DrawingPart, PlaceRow]:
    """Return everything that can be selected: each cluster, followed by its organizations and its gateway."""
    rows: dict[DrawingPart, PlaceRow] = {}
    for cluster in overview.clusters:
        rows[DrawingPart(cluster.cluster)] = cluster
        for row in cluster.organizations:
            rows[DrawingPart(cluster.cluster, row.place.organization or _SHARED, row.place.network)] = row
    return rows


def draw_place(rows: dict[DrawingPart, PlaceRow], selected: DrawingPart, canvas: Canvas) -> RenderedDrawing:
    """Draw the page of the table that has the selected row, and the facts about that row below it."""
    facts: list[Line] = []
    for label, text in _list_facts(rows[selected]).items():
        for index, line in enumerate(wrap(Canvas(canvas.width - _LABEL_WIDTH), text) if text else ()):
            facts.append(((("" if index else label).ljust(_LABEL_WIDTH), "dim"), *line))
    parts = list(rows)
    width = min(canvas.width // 3, max(cell_len(_format_name(part)) for part in parts))
    room = max(1, canvas.height - max(_FACT_LINES, len(facts)) - 2)
    top = max(0, min(parts.index(selected) // room * room, len(parts) - room))
    titles = f"  {'':<{width}}  {'State':<12}{'Pods':<8}{'Releases':<10}Ledger"
    picture = RenderedDrawing([canvas.fit((titles, "dim"))], {})
    for number, part in enumerate(parts[top : top + room], start=1):
        name = canvas.column(_format_name(part), width)
        lead = ("> ", (name, "match")) if part == selected else ("  ", (name, ""))
        picture.places[part] = (range(number, number + 1), range(canvas.width))
        picture.lines.append(canvas.fit(*lead, "  ", *_draw_figures(rows[part], canvas)))
    more = f" {len(parts) - room} more ──" if len(parts) > room else ""
    picture.lines.extend([((more.rjust(canvas.width, "─"), "dim"),), *facts])
    return picture


def _format_name(part: DrawingPart) -> str:
    return f"  {part.organization}" if part.organization else part.cluster


def _draw_figures(row: PlaceRow, canvas: Canvas) -> Line:
    organizations = row.organizations if isinstance(row, ClusterRow) else (row,)
    pods = _format_ratio(*(one.pods for one in organizations))
    releases = _format_ratio(*(one.releases for one in organizations))
    ledger = row.ledger_text if isinstance(row, OrganizationRow) else ""
    state = (f"{word(row.state):<10}", style(row.state))
    return canvas.fit(canvas.sign(row.state), state, f"{pods:<8}{releases:<10}{ledger}")


def _format_ratio(*pairs: tuple[int, int]) -> str:
    """Add up (ready, total) pairs and format the result as ``ready/total``, or ``-`` if the total is 0."""
    ready = sum(pair[0] for pair in pairs)
    total = sum(pair[1] for pair in pairs)
    return f"{ready}/{total}" if total else "-"


def _list_facts(row: PlaceRow) -> dict[str, str]:
    if isinstance(row, OrganizationRow):
        counts = ((row.errors, "error"), (row.warnings, "warning"))
        return {
            "Network": row.place.network,
            "Namespace": ", ".join(row.place.namespaces),
            "Findings": ", ".join(plural(count, name) for count, name in counts if count),
        }
    nodes = f"{_format_ratio(row.nodes)} Kubernetes nodes ready" if row.nodes[1] else ""
    return {
        "Problem": row.note,
        "Context": row.context,
        "Kubernetes": ", ".join(filter(None, (row.version, nodes))),
        "Gateway": ", ".join(row.addresses),
        "Checks": _summarize_checks(row),
    }


def _summarize_checks(row: ClusterRow) -> str:
    counts = {"DNS": row.dns, "connections": row.reach, "between clusters": row.matrix}
    failed = sum(tested - passed for passed, tested in counts.values())
    phrases = [f"{failed} failed"] if failed else []
    phrases += [f"{name} {_format_ratio(pair)}" for name, pair in counts.items() if pair[1]]
    if row.untested:
        phrases.append(f"{row.untested} not tested")
    return ", ".join(phrases)
