"""The drawing of a network: clusters as boxes with their organizations, nodes and gateway, and the links between them.

The wizard, a run, the dashboard and the report describe their network as a `Drawing` (`network_drawings`), and all use this
one layout. It takes the most detailed form that fits the canvas. Signs repeat the meaning of every colour.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import NamedTuple

from rich.cells import cell_len

from bevel_tui.views.state_labels import Line, Span, glyph, plural, style
from bevel_tui.views.text_width import Canvas, measure

#: the state of a part of a network that is not deployed yet, and about which nothing is known
PLANNED = "planned"
_NODE_SIGNS = {
    "ok": "●", "unchanged": "●", "running": "◐", "waiting": "◐", "warning": "!", "unknown": "?", "failed": "✗", "timed-out": "✗",
}  # fmt: skip
#: states by urgency
_WORST_FIRST = ("failed", "timed-out", "unknown", "warning", "running", "waiting", "cancelled", PLANNED, "absent", "skipped", "ok", "stopped")  # fmt: skip
#: cells of the narrowest and the widest box
_NARROWEST, _WIDEST = 18, 48
#: cells between two boxes, and the forms of the two arrows that fit there
_LONG_ARROWS, _SHORT_ARROWS = 9, 4
_ARROW_FORMS = {_LONG_ARROWS: (" ──{}───▶ ", " ◀───{}── "), _SHORT_ARROWS: ("─{}─▶", "◀─{}─")}
#: cells inside a box from which organizations have their notes
_NOTES_FROM = 24
#: cells that a box needs for a topic and its note, such as a domain
_TOPIC_BOX = 36
#: cells between clusters that are drawn as words
_GAP = 2


class DrawnNode(NamedTuple):
    """A node of the ledger. `role` is a word such as ``peer``."""

    role: str
    state: str = PLANNED


class Phase(NamedTuple):
    """A part of a deployment as a user knows it, such as ``DNS``. `short_note` replaces the `note` in a table."""

    title: str
    state: str
    note: str = ""
    nodes: tuple[DrawnNode, ...] = ()
    short_note: str = ""


class DrawingPart(NamedTuple):
    """What a user can select: a cluster, or an organization in it. `network` tells organizations of the same name apart."""

    cluster: str
    organization: str | None = None
    network: str = ""


@dataclass(frozen=True, slots=True)
class OrganizationBox:
    """An organization. `note` is a short fact, such as its height."""

    name: str
    nodes: tuple[DrawnNode, ...] = ()
    state: str = PLANNED
    note: str = ""
    network: str = ""


@dataclass(frozen=True, slots=True)
class ClusterBox:
    """A cluster. `gateway` is a name or an address; empty if there is none."""

    name: str
    organizations: tuple[OrganizationBox, ...] = ()
    state: str = PLANNED
    gateway: str = ""
    gateway_state: str = PLANNED
    domain: str = ""
    phases: tuple[Phase, ...] = ()


@dataclass(frozen=True, slots=True)
class Drawing:
    """`links` has the state of each tested connection, by the names of the clusters (from, to).

    `topics` are the titles of all phases, in order. A drawing with topics becomes a table if its boxes do not fit.
    """

    clusters: tuple[ClusterBox, ...] = ()
    links: Mapping[tuple[str, str], str] = field(default_factory=dict)
    facts: tuple[str, ...] = ()
    topics: tuple[str, ...] = ()
    fills_width: bool = False

    @property
    def broken_links(self) -> list[str]:
        """Such as ``east → west``."""
        return [f"{start} → {end}" for (start, end), state in self.links.items() if state == "failed"]


class RenderedDrawing(NamedTuple):
    """The lines of a drawing, and the place of each part as (lines, columns). A cluster comes before its organizations."""

    lines: list[Line]
    places: dict[DrawingPart, tuple[range, range]]

    def find_part(self, column: int, line: int) -> DrawingPart | None:
        """The innermost part at a cell."""
        for part, (lines, columns) in reversed(self.places.items()):
            if line in lines and column in columns:
                return part
        return None


class _Detail(IntEnum):
    """How much a box shows: a line for each role, the roles side by side, a line for each organization, or one for all."""

    ROOMY = 0
    ROLES = 1
    ORGANIZATIONS = 2
    TOTALS = 3


#: a line inside a box, and the part that it belongs to. None in place of the line is a rule across the box
_Inner = tuple[Line | None, DrawingPart | None]


def find_worst(states: Iterable[str], default: str = PLANNED) -> str:
    """The most urgent of these states."""
    known_states = {"ok" if state == "unchanged" else state for state in states}
    return next((state for state in _WORST_FIRST if state in known_states), default)


def name_role(release: str, organization: str) -> str:
    """The role of a node, from the name of its release: ``member`` for ``member-carrier-1``, ``peer`` for ``peer0``."""
    without_organization = (
        re.sub(rf"(^|-){re.escape(organization)}(?=-|$|console)", "", release) if organization else release
    )
    words = [word for word in re.split(r"[-0-9]+", without_organization) if word]
    roles = [word for word in words if word != "node"] or words or ["service"]
    return "CA" if roles[-1] == "ca" else roles[-1]


def draw(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None = None) -> RenderedDrawing:
    """Lay out the drawing in the middle of the canvas. If even the smallest boxes do not fit, each cluster is one word."""
    if not drawing.clusters:
        return RenderedDrawing([], {})
    if drawing.topics:
        return _draw_topics(drawing, canvas, selected)
    for detail in _Detail:
        picture = _draw_boxes(drawing, canvas.width, detail, selected)
        if len(picture.lines) <= canvas.height:
            picture.lines.extend(_list_captions(drawing, canvas)[: canvas.height - len(picture.lines)])
            return picture
    return _draw_words(drawing, canvas, selected)


def _draw_topics(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None) -> RenderedDrawing:
    """Boxes if they fit side by side, else a table. Where no arrow marks a broken link, a line names it."""
    if canvas.unicode and len(drawing.clusters) * (_TOPIC_BOX + 1) <= canvas.width:
        picture = _draw_boxes(drawing, canvas.width, _Detail.TOTALS, selected)
        picture.lines.extend(_name_broken_links(drawing, canvas) if len(drawing.clusters) > 2 else ())
        if len(picture.lines) <= canvas.height:
            return picture
    return _draw_table(drawing, canvas, selected)


def _name_broken_links(drawing: Drawing, canvas: Canvas) -> list[Line]:
    names = ", ".join(drawing.broken_links).replace(" → ", canvas.arrow)
    sign = glyph("failed", unicode=canvas.unicode)
    return [canvas.fit((f"{sign} no connection: {names}", "bold red"))] if names else []


def _measure_arrows(drawing: Drawing, width: int) -> int:
    """The cells of the arrows between two boxes; 0 without arrows. Boxes with topics yield room only to a broken link."""
    if len(drawing.clusters) != 2 or width < 2 * _NARROWEST + _LONG_ARROWS:
        return 0
    if drawing.topics and not drawing.broken_links:
        return 0
    return _SHORT_ARROWS if drawing.topics and width < 3 * _TOPIC_BOX else _LONG_ARROWS


def _draw_table(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None) -> RenderedDrawing:
    """A row for each cluster and a column for each topic. If rows are left out, the most urgent ones stay."""

    def sign(state: str) -> str:
        return glyph(state, unicode=canvas.unicode)

    clusters = list(drawing.clusters)
    if len(clusters) >= canvas.height:
        clusters.sort(key=lambda cluster: _WORST_FIRST.index(find_worst([cluster.state])))
        clusters = clusters[: max(1, canvas.height - 2)]
    cells = [
        {p.title: (f"{sign(p.state)} {p.short_note}".rstrip(), style(p.state)) for p in c.phases} for c in clusters
    ]
    widths = {title: max(len(title), *(len(row.get(title, ("",))[0]) for row in cells)) for title in drawing.topics}
    name_width = min(20, max(cell_len(cluster.name) for cluster in clusters))
    gap = " " * max(1, min(4, (canvas.width - name_width - 2 - sum(widths.values())) // len(widths)))
    titles = "".join(gap + title.ljust(width) for title, width in widths.items())
    has_names = canvas.width - name_width - 2 - len(titles) >= 18
    picture = RenderedDrawing(
        [canvas.fit((" " * (name_width + 2) + titles + (f"{gap}Organizations" if has_names else ""), "dim"))], {}
    )
    for cluster, row in zip(clusters, cells, strict=True):
        is_selected = selected is not None and selected.cluster == cluster.name
        spans = [(f"{sign(cluster.state)} ", style(cluster.state))]
        spans.append((canvas.column(cluster.name, name_width), "match" if is_selected else "bold"))
        for title, width in widths.items():
            text, kind = row.get(title, ("n/a", "dim"))
            spans.append((gap + text.ljust(width), kind))
        spans += [(gap + ", ".join(box.name for box in cluster.organizations), "dim")] if has_names else []
        picture.places[DrawingPart(cluster.name)] = (
            range(len(picture.lines), len(picture.lines) + 1),
            range(canvas.width),
        )
        picture.lines.append(canvas.fit(*spans))
    if hidden := len(drawing.clusters) - len(clusters):
        picture.lines.append(canvas.fit((f"  and {plural(hidden, 'more cluster')}", "dim")))
    picture.lines.extend(_name_broken_links(drawing, canvas) or [()])
    del picture.lines[canvas.height :]
    return picture


def _draw_boxes(drawing: Drawing, width: int, detail: _Detail, selected: DrawingPart | None) -> RenderedDrawing:
    clusters = drawing.clusters
    arrows = _measure_arrows(drawing, width)
    gap = arrows or 1
    row_count = -(-len(clusters) // max(1, (width + gap) // (_NARROWEST + gap)))
    per_row = -(-len(clusters) // row_count)
    box_width = min(width if drawing.fills_width else _WIDEST, (width - gap * (per_row - 1)) // per_row)
    if drawing.topics and per_row > 1:  # the last box ends where the frames below it end
        gap = (width - per_row * box_width) // (per_row - 1)
    left = max(0, (width - per_row * box_width - gap * (per_row - 1)) // 2)
    rows = [clusters[start : start + per_row] for start in range(0, len(clusters), per_row)]

    picture = RenderedDrawing([], {})
    for row in rows:
        inner = Canvas(box_width - 4)
        contents = [
            _list_phases(cluster, drawing.topics, inner)
            if drawing.topics
            else _list_content(cluster, inner, detail, selected)
            for cluster in row
        ]
        height, top = max(map(len, contents)) + 2, len(picture.lines)
        boxes = []
        for index, (cluster, content) in enumerate(zip(row, contents, strict=True)):
            start = left + index * (box_width + gap)
            columns = range(start, start + box_width)
            picture.places[DrawingPart(cluster.name)] = (range(top, top + height), columns)
            for line, (_, part) in enumerate(content, start=top + 1):
                if part is not None:
                    first_line = picture.places[part][0].start if part in picture.places else line
                    picture.places[part] = (range(first_line, line + 1), columns)
            is_selected = selected is not None and selected.cluster == cluster.name and selected not in picture.places
            is_marked = is_selected or selected == DrawingPart(cluster.name)
            boxes.append(_frame_box(cluster, content, Canvas(box_width, height), is_marked))
        between = (
            _draw_arrows(drawing, Canvas(gap, height), *_ARROW_FORMS[arrows])
            if arrows
            else [((" " * gap, ""),)] * height
        )
        for line in range(height):
            spans: list[Span] = [(" " * left, "")]
            for index, box in enumerate(boxes):
                spans += [*(between[line] if index else ()), *box[line]]
            picture.lines.append(tuple(span for span in spans if span[0]))
    return picture


def _frame_box(cluster: ClusterBox, content: Sequence[_Inner], canvas: Canvas, is_selected: bool) -> list[Line]:
    edge = {"failed": "bold red", "warning": "yellow", "unknown": "yellow", "running": "cyan"}.get(cluster.state, "dim")
    title = Canvas(canvas.width - 6).fit(_sign_state(cluster.state), (cluster.name, "match" if is_selected else "bold"))
    if cluster.phases:  # the lines tell the state, so a bright frame would only look like the focus
        edge = "cyan" if is_selected else "dim"
        owners = ", ".join(organization.name for organization in cluster.organizations)
        title = Canvas(canvas.width - 6).fit(*title, (f"  {owners}" if owners else "", "dim"))
    gateway_sign = _sign_state(cluster.gateway_state) if cluster.gateway else ""
    foot = Canvas(canvas.width - 6).fit(
        gateway_sign, cluster.gateway, (f"  {cluster.domain}" if cluster.domain else "", "dim")
    )
    if cluster.domain and measure(foot) >= canvas.width - 6:  # half a domain says nothing
        foot = Canvas(canvas.width - 6).fit(gateway_sign, cluster.gateway)

    def draw_border(start: str, label: Line, end: str) -> Line:
        spaced = ((" ", ""), *label, (" ", "")) if label else ()
        return ((start, edge), *spaced, ("─" * (canvas.width - 3 - measure(spaced)) + end, edge))

    lines = [draw_border("╭─", title, "╮")]
    for inner, _ in [*content, *[((), None)] * (canvas.height - 2 - len(content))]:
        if inner is None:
            lines.append(draw_border("├─", (), "┤"))
        else:
            lines.append((("│ ", edge), *inner, (" " * (canvas.width - 4 - measure(inner)), ""), (" │", edge)))
    return [*lines, draw_border("╰─", foot, "╯")]


def _list_content(cluster: ClusterBox, canvas: Canvas, detail: _Detail, selected: DrawingPart | None) -> list[_Inner]:
    content: list[_Inner] = []
    if detail is _Detail.TOTALS:
        nodes = [node for organization in cluster.organizations for node in organization.nodes]
        count = plural(len(cluster.organizations), "org")
        return [(_spread(canvas, [(count, "dim")], _draw_nodes(nodes, canvas.width - len(count) - 1)), None)]
    gap: list[_Inner] = [((), None)] if detail is _Detail.ROOMY else []
    for organization in cluster.organizations:
        content += gap
        part = DrawingPart(cluster.name, organization.name, organization.network)
        sign = _sign_state(organization.state) if organization.state in ("failed", "warning", "unknown") else ""
        name = (sign, (organization.name, "match" if part == selected else "bold"))
        if detail is _Detail.ORGANIZATIONS:
            content.append((_spread(canvas, name, _draw_nodes(organization.nodes, canvas.width // 2)), part))
            continue
        has_room = max(_NOTES_FROM, cell_len(organization.name) + len(organization.note) + 3) <= canvas.width
        content.append((_spread(canvas, name, ((organization.note, "dim"),) if has_room else ()), part))
        content += [(line, part) for line in _draw_roles(organization.nodes, canvas, detail)]
    return [*content, *gap] if content else [(canvas.fit(("no organization", "dim")), None)]


def _list_phases(cluster: ClusterBox, topics: Sequence[str], canvas: Canvas) -> list[_Inner]:
    """A line for each topic, also if the cluster lacks it, so that the lines of all boxes match."""
    phases = {phase.title: phase for phase in cluster.phases}
    width = max(9, *map(len, topics)) + 2
    lines = []
    for title in topics:
        if (phase := phases.get(title)) is None:
            lines.append(canvas.fit((f"  {title:<{width}}none here", "dim")))
            continue
        emphasis = style(phase.state) if phase.state in ("failed", "warning", PLANNED) else ""
        words = (_sign_state(phase.state, always=True), (title.ljust(width), emphasis), (phase.note, emphasis or "dim"))
        room = canvas.width - measure(words) - 2
        nodes = _draw_nodes(phase.nodes, room) if len(phase.nodes) <= room else ()
        lines.append(canvas.fit(*words, "  " if nodes else "", *nodes))
    return [(line, None) for line in lines]


def _draw_roles(nodes: Sequence[DrawnNode], canvas: Canvas, detail: _Detail) -> list[Line]:
    by_role: dict[str, list[DrawnNode]] = {}
    for node in nodes:
        by_role.setdefault(node.role, []).append(node)
    inner, words = Canvas(canvas.width - 2), []
    for role, same_nodes in by_role.items():
        label = role.ljust(10 if detail is _Detail.ROOMY and inner.width > 20 else 0) + " "
        words.append(inner.fit((label, "dim"), *_draw_nodes(same_nodes, inner.width - len(label))))
    return [(("  ", ""), *line) for line in (words if detail is _Detail.ROOMY else _flow(words, inner.width))]


def _draw_nodes(nodes: Sequence[DrawnNode], width: int) -> Line:
    """A sign for each node; their number if the signs do not fit."""
    if 2 * len(nodes) - 1 <= width:
        return tuple(
            ((" " if index else "") + _sign_node(node.state), style(node.state)) for index, node in enumerate(nodes)
        )
    if len(nodes) <= width:
        return tuple((_sign_node(node.state), style(node.state)) for node in nodes)
    state = find_worst(node.state for node in nodes)
    ready = sum(node.state in ("ok", "unchanged") for node in nodes)
    return ((f"{_sign_node(state)} {f'{ready}/' if ready else ''}{len(nodes)}", style(state)),)


def _draw_arrows(drawing: Drawing, canvas: Canvas, there_form: str, back_form: str) -> list[Line]:
    """The gap between two boxes: an arrow for each direction, with the result of its check."""
    first, second = (cluster.name for cluster in drawing.clusters)
    lines: list[Line] = [((" " * canvas.width, ""),)] * canvas.height
    there, back = drawing.links.get((first, second)), drawing.links.get((second, first))
    top = (canvas.height - 1) // 2
    if there is None and back is None:
        lines[top] = ((" ◀┄┄┄┄┄▶ ", "dim"),)
        return lines
    for line, state, form in ((top, there, there_form), (top + 1, back, back_form)):
        arrow = form.format(glyph(state)) if state else form.format("─").replace("─", "┄")
        lines[line] = ((arrow.ljust(canvas.width), style(state) if state else "dim"),)
    return lines


def _list_captions(drawing: Drawing, canvas: Canvas) -> list[Line]:
    """Two clusters have arrows. Lines between more of them would be a tangle, so a caption tells their links."""
    has_many = len(drawing.clusters) > 2
    captions = _name_broken_links(drawing, canvas) if has_many else []
    if has_many and not captions and (working := list(drawing.links.values()).count("ok")):
        count = len(drawing.clusters) * (len(drawing.clusters) - 1)
        captions.append(canvas.fit(("✓ ", "green"), (f"{working} of {count} links between the clusters work", "dim")))
    if drawing.facts:
        captions.append(canvas.fit((" · ".join(drawing.facts), "dim")))
    return [((" " * ((canvas.width - measure(line)) // 2), ""), *line) for line in captions]


def _draw_words(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None) -> RenderedDrawing:
    """Each cluster as its name and nodes, in columns, on as few lines as hold them."""
    picture, clusters = RenderedDrawing([], {}), drawing.clusters
    nodes_of = [[node for box in cluster.organizations for node in box.nodes] for cluster in clusters]
    needed = max(cell_len(c.name) + 3 + min(len(nodes), 8) for c, nodes in zip(clusters, nodes_of, strict=True)) + _GAP
    line_count = min(max(1, canvas.height), -(-len(clusters) // max(1, (canvas.width + _GAP) // needed)))
    per_line = -(-len(clusters) // line_count)
    pitch = max(2 + _GAP, min(needed + 4, (canvas.width + _GAP) // per_line))
    left = max(0, (canvas.width + _GAP - per_line * pitch) // 2)
    for start in range(0, len(clusters), per_line):
        spans: list[Span] = [(" " * left, "")]
        line = len(picture.lines)
        for cluster, nodes in zip(clusters[start : start + per_line], nodes_of[start:], strict=False):
            is_selected = selected is not None and selected.cluster == cluster.name
            word = Canvas(pitch - _GAP).fit(
                _sign_state(cluster.state), (cluster.name, "match" if is_selected else "bold")
            )
            signs = _draw_nodes(nodes, pitch - _GAP - measure(word) - 1)
            word = (*word, (" ", ""), *signs) if measure(word) + measure(signs) < pitch - _GAP else word
            picture.places[DrawingPart(cluster.name)] = (
                range(line, line + 1),
                range(measure(spans), measure(spans) + measure(word)),
            )
            spans += [*word, (" " * (pitch - measure(word)), "")]
        picture.lines.append(canvas.fit(*spans[:-1]))
    return picture


def _sign_state(state: str, *, always: bool = False) -> Span:
    return ("", "") if state == PLANNED and not always else (f"{glyph(state)} ", style(state))


def _sign_node(state: str) -> str:
    return _NODE_SIGNS.get(state, "○")


def _spread(canvas: Canvas, left: Sequence[Span | str], right: Line) -> Line:
    """One line with `right` at its end. `left` is cut if both do not fit."""
    start = Canvas(max(1, canvas.width - measure(right) - 1)).fit(*left)
    return canvas.fit(*start, " " * (canvas.width - measure(start) - measure(right)), *right)


def _flow(words: Iterable[Line], width: int) -> list[Line]:
    """The words side by side, on as many lines as they need."""
    lines: list[Line] = []
    for word in words:
        if lines and measure(lines[-1]) + 2 + measure(word) <= width:
            lines[-1] = (*lines[-1], ("  ", ""), *word)
        else:
            lines.append(word)
    return lines
