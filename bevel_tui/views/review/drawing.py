"""Draw the network that the wizard's answers describe, with a box for each cluster. A deployed network has a board instead.

The layout picks the most detailed form that fits the canvas. Every colour is paired with a symbol.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import NamedTuple

from rich.cells import cell_len

from bevel_tui.text.display.state_labels import Line, Span, draw_sign, plural, style
from bevel_tui.text.display.text_width import Canvas, draw_frame, measure

_NODE = "○"
#: the minimum and maximum width of a box, in cells
_NARROWEST = 18
_WIDEST = 48
#: what stands between the boxes of two clusters
_ARROW = " ◀┄┄┄┄┄▶ "
#: the minimum inner width of a box for showing the organizations' notes
_NOTES_FROM = 24
#: the gap between clusters that are drawn as plain names
_GAP = 2
#: what the loss of a cluster does, from the longest wording to the shortest
_LOSS_OUTCOMES = {
    "ok": ("✓ keeps running", "✓ runs", "✓"),
    "warning": ("! stops", "!"),
    "unknown": ("? unknown", "?"),
}


class DrawingPart(NamedTuple):
    """A selectable cluster or organization."""

    cluster: str
    organization: str | None = None


@dataclass(frozen=True, slots=True)
class OrganizationBox:
    """An organization in the drawing. `nodes` has the role of each node, such as ``peer``."""

    name: str
    nodes: tuple[str, ...] = ()
    has_error: bool = False
    note: str = ""


@dataclass(frozen=True, slots=True)
class ClusterBox:
    """A cluster in the drawing. `gateway` is the gateway's name, or empty if there is none.

    `if_lost` is the ledger's state without this cluster. If it is set, it takes the gateway's place in the border.
    """

    name: str
    organizations: tuple[OrganizationBox, ...] = ()
    has_error: bool = False
    gateway: str = ""
    domain: str = ""
    if_lost: str = ""

    @property
    def node_count(self) -> int:
        """How many nodes the cluster's organizations have."""
        return sum(len(organization.nodes) for organization in self.organizations)


@dataclass(frozen=True, slots=True)
class Drawing:
    """A network to draw. The wizard shows the `facts` beside the boxes, and the `verdict` on their `if_lost` below them."""

    clusters: tuple[ClusterBox, ...] = ()
    facts: tuple[str, ...] = ()
    fills_width: bool = False
    verdict: Line = ()


class RenderedDrawing(NamedTuple):
    """The lines of a rendered drawing, and each part's (lines, columns) area. Clusters precede their organizations."""

    lines: list[Line]
    places: dict[DrawingPart, tuple[range, range]]

    def find_part(self, column: int, line: int) -> DrawingPart | None:
        """Return the innermost part at a position, or None."""
        for part, (lines, columns) in reversed(self.places.items()):
            if line in lines and column in columns:
                return part
        return None


class _Detail(IntEnum):
    """A box's level of detail: one line per role, roles side by side, one line per organization, or only totals."""

    ROOMY = 0
    ROLES = 1
    ORGANIZATIONS = 2
    TOTALS = 3


#: a line inside a box, and the part that it belongs to
_Inner = tuple[Line, DrawingPart | None]


def draw(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None = None) -> RenderedDrawing:
    """Render the drawing centred on the canvas. If even the smallest boxes do not fit, show the clusters by name only."""
    for detail in _Detail:
        picture = _draw_boxes(drawing, canvas.width, detail, selected)
        if len(picture.lines) <= canvas.height:
            return picture
    return _draw_names_only(drawing, canvas, selected)


def _choose_gap(drawing: Drawing, width: int) -> str:
    return _ARROW if len(drawing.clusters) == 2 and width >= 2 * _NARROWEST + len(_ARROW) else " "


def _style_name(cluster: ClusterBox, selected: DrawingPart | None) -> str:
    return "match" if selected is not None and selected.cluster == cluster.name else "bold"


def _draw_boxes(drawing: Drawing, width: int, detail: _Detail, selected: DrawingPart | None) -> RenderedDrawing:
    columns = _place_boxes(drawing, width)
    picture = RenderedDrawing([], {})
    inner = Canvas(len(columns[0]) - 4)
    for start in range(0, len(drawing.clusters), len(columns)):
        row = drawing.clusters[start : start + len(columns)]
        contents = [_list_content(cluster, inner, detail, selected) for cluster in row]
        height = max(map(len, contents)) + 2
        boxes = []
        lines = range(len(picture.lines), len(picture.lines) + height)
        for cluster, content, place in zip(row, contents, columns, strict=False):
            _locate_parts(picture, cluster, content, lines, place)
            # highlight the box if the selected organization is not shown in it
            is_marked = selected == DrawingPart(cluster.name) or selected not in picture.places
            name_style = _style_name(cluster, selected if is_marked else None)
            boxes.append(_frame_box(cluster, content, Canvas(len(place), height), name_style))
        picture.lines.extend(_join_boxes(boxes, _choose_gap(drawing, width), columns[0].start))
    return picture


def _place_boxes(drawing: Drawing, width: int) -> list[range]:
    """Return the column range of each box in a full row."""
    gap = len(_choose_gap(drawing, width))
    count = len(drawing.clusters)
    row_count = math.ceil(count / max(1, (width + gap) // (_NARROWEST + gap)))
    per_row = math.ceil(count / row_count)
    box_width = min(width if drawing.fills_width else _WIDEST, (width - gap * (per_row - 1)) // per_row)
    left = max(0, (width - per_row * box_width - gap * (per_row - 1)) // 2)
    starts = (left + index * (box_width + gap) for index in range(per_row))
    return [range(start, start + box_width) for start in starts]


def _locate_parts(
    picture: RenderedDrawing, cluster: ClusterBox, content: Sequence[_Inner], lines: range, columns: range
) -> None:
    picture.places[DrawingPart(cluster.name)] = (lines, columns)
    for line, (_, part) in enumerate(content, start=lines.start + 1):
        if part is not None:
            first_line = picture.places[part][0].start if part in picture.places else line
            picture.places[part] = (range(first_line, line + 1), columns)


def _join_boxes(boxes: Sequence[Sequence[Line]], gap: str, left: int) -> Iterator[Line]:
    middle = (len(boxes[0]) - 1) // 2
    for index, (first, *others) in enumerate(zip(*boxes, strict=True)):
        spans = [(" " * left, ""), *first]
        for other in others:
            spans += [(gap, "dim") if index == middle else (" " * len(gap), ""), *other]
        yield tuple(span for span in spans if span[0])


def _frame_box(cluster: ClusterBox, content: Sequence[_Inner], canvas: Canvas, name_style: str) -> list[Line]:
    label = Canvas(canvas.width - 6)
    edge = style("failed") if cluster.has_error else "dim"
    title = label.fit(*_draw_name(cluster, name_style))
    lines = [line for line, _ in content] + [()] * (canvas.height - 2 - len(content))
    if cluster.if_lost:
        return draw_frame(lines, canvas, title, edge=edge, note=cluster.domain, foot=_draw_loss(cluster.if_lost, label))
    return draw_frame(lines, canvas, title, edge=edge, foot=_draw_gateway(cluster, label))


def _draw_loss(state: str, canvas: Canvas) -> Line:
    lead = "if lost: "
    outcomes = _LOSS_OUTCOMES[state]
    outcome = next((text for text in outcomes if len(lead + text) <= canvas.width), outcomes[-1])
    return ((lead, "dim"), (outcome, style(state)))


def _draw_gateway(cluster: ClusterBox, canvas: Canvas) -> Line:
    line = canvas.fit(cluster.gateway, ("  " + cluster.domain if cluster.domain else "", "dim"))
    return line if measure(line) < canvas.width else canvas.fit(cluster.gateway)  # a truncated domain is useless


def _list_content(cluster: ClusterBox, canvas: Canvas, detail: _Detail, selected: DrawingPart | None) -> list[_Inner]:
    if detail is _Detail.TOTALS:
        count = plural(len(cluster.organizations), "org")
        nodes = _draw_nodes(cluster.node_count, canvas.width - len(count) - 1)
        return [(_spread(canvas, ((count, "dim"),), nodes), None)]
    gap: list[_Inner] = [((), None)] if detail is _Detail.ROOMY else []
    content = list(gap)
    for organization in cluster.organizations:
        part = DrawingPart(cluster.name, organization.name)
        content += [(line, part) for line in _draw_organization(organization, canvas, detail, part == selected)] + gap
    return content if cluster.organizations else [(canvas.fit(("no organization", "dim")), None)]


def _draw_organization(box: OrganizationBox, canvas: Canvas, detail: _Detail, is_selected: bool) -> list[Line]:
    name = _draw_name(box, "match" if is_selected else "bold")
    if detail is _Detail.ORGANIZATIONS:
        return [_spread(canvas, name, _draw_nodes(len(box.nodes), canvas.width // 2))]
    has_room = max(_NOTES_FROM, cell_len(box.name) + len(box.note) + 3) <= canvas.width
    return [_spread(canvas, name, ((box.note, "dim"),) if has_room else ()), *_draw_roles(box.nodes, canvas, detail)]


def _draw_roles(nodes: Sequence[str], canvas: Canvas, detail: _Detail) -> list[Line]:
    inner = Canvas(canvas.width - 2)
    words = []
    for role, count in Counter(nodes).items():
        label = role.ljust(10 if detail is _Detail.ROOMY and inner.width > 20 else 0) + " "
        words.append(inner.fit((label, "dim"), *_draw_nodes(count, inner.width - len(label))))
    return [(("  ", ""), *line) for line in (words if detail is _Detail.ROOMY else _wrap_items(words, inner.width))]


def _draw_nodes(count: int, width: int) -> Line:
    """Draw a symbol for each node, or a count if the symbols do not fit."""
    forms = (" ".join(_NODE * count), _NODE * count)
    return ((next((form for form in forms if len(form) <= width), f"{_NODE} {count}"), style("planned")),)


def _draw_names_only(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None) -> RenderedDrawing:
    """Draw each cluster as just its name and node symbols, in columns, on as few lines as possible."""
    picture = RenderedDrawing([], {})
    clusters = drawing.clusters
    needed = max(cell_len(cluster.name) + 3 + min(cluster.node_count, 8) for cluster in clusters) + _GAP
    line_count = min(max(1, canvas.height), math.ceil(len(clusters) / max(1, (canvas.width + _GAP) // needed)))
    per_line = math.ceil(len(clusters) / line_count)
    pitch = max(2 + _GAP, min(needed + 4, (canvas.width + _GAP) // per_line))
    left = max(0, (canvas.width + _GAP - per_line * pitch) // 2)
    for line, start in enumerate(range(0, len(clusters), per_line)):
        spans: list[Span] = [(" " * left, "")]
        for cluster in clusters[start : start + per_line]:
            word: Line = Canvas(pitch - _GAP).fit(*_draw_name(cluster, _style_name(cluster, selected)))
            signs = _draw_nodes(cluster.node_count, pitch - _GAP - measure(word) - 1)
            if measure(word) + measure(signs) < pitch - _GAP:
                word = (*word, (" ", ""), *signs)
            columns = range(measure(spans), measure(spans) + measure(word))
            picture.places[DrawingPart(cluster.name)] = (range(line, line + 1), columns)
            spans += [*word, (" " * (pitch - measure(word)), "")]
        picture.lines.append(canvas.fit(*spans[:-1]))
    return picture


def _draw_name(box: ClusterBox | OrganizationBox, kind: str) -> tuple[Span, Span]:
    return draw_sign("failed") if box.has_error else ("", ""), (box.name, kind)


def _spread(canvas: Canvas, left: Sequence[Span | str], right: Line) -> Line:
    """Return a line with `left` at the start and `right` at the end, truncating `left` if both do not fit."""
    start = Canvas(max(1, canvas.width - measure(right) - 1)).fit(*left)
    return canvas.fit(*start, " " * (canvas.width - measure(start) - measure(right)), *right)


def _wrap_items(words: Iterable[Line], width: int) -> list[Line]:
    """Lay out the words side by side, wrapping onto new lines as needed."""
    lines: list[Line] = []
    for word in words:
        if lines and measure(lines[-1]) + 2 + measure(word) <= width:
            lines[-1] = (*lines[-1], ("  ", ""), *word)
        else:
            lines.append(word)
    return lines
