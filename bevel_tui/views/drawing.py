"""Draw a network, with a box for each cluster (its organizations, nodes and gateway) and the links between clusters.

The wizard and the report each describe their network as a `Drawing` (see `network_drawings` and `run_drawing`) and
share this layout, which picks the most detailed form that fits the canvas. Every colour is paired with a symbol
that has the same meaning.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace
from enum import IntEnum
from typing import NamedTuple

from rich.cells import cell_len

from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT, Line, Span, draw_sign, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, draw_frame, measure
from bevel_tui.text.enumerations import join_names, sort_names

#: the state of a component that is not deployed yet, so nothing is known about it
PLANNED = "planned"
#: the state of a component that is affected by a fault elsewhere
AFFECTED = "affected"
#: the state of a link that the nodes use, but that has not passed a recent test
CONNECTED = "connected"
_HIGHLIGHTS = (CAUSE, SUSPECT)
_NODE_SIGNS = {
    "ok": "●", "unchanged": "●", "running": "◐", "waiting": "◐", "warning": "!", "unknown": "?", "failed": "✗", "timed-out": "✗",
    AFFECTED: "◌", CAUSE: "✗", SUSPECT: "!",
}  # fmt: skip
#: states from most to least urgent
_WORST_FIRST = (
    CAUSE,
    SUSPECT,
    "failed",
    "timed-out",
    "unknown",
    "warning",
    AFFECTED,
    "running",
    "waiting",
    "cancelled",
    PLANNED,
    "absent",
    "skipped",
    CONNECTED,
    "ok",
    "stopped",
)
#: the minimum and maximum width of a box, in cells
_NARROWEST = 18
_WIDEST = 48
#: the gap between two boxes in cells, and the pair of arrows that fits it
_LONG_ARROWS = 9
_ARROW_FORMS = (" ──{}───▶ ", " ◀───{}── ")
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
_EDGES = {
    CAUSE: "bold red",
    SUSPECT: "yellow",
    "failed": "bold red",
    "warning": "yellow",
    "unknown": "yellow",
    "running": "cyan",
}


class DrawnNode(NamedTuple):
    """A ledger node in the drawing. `role` is a word such as ``peer``."""

    role: str
    state: str = PLANNED


class DrawingPart(NamedTuple):
    """A selectable cluster or organization. `network` distinguishes organizations that have the same name."""

    cluster: str
    organization: str | None = None
    network: str = ""


@dataclass(frozen=True, slots=True)
class OrganizationBox:
    """An organization in the drawing. `note` is a short detail, such as its block height."""

    name: str
    nodes: tuple[DrawnNode, ...] = ()
    state: str = PLANNED
    note: str = ""
    network: str = ""


@dataclass(frozen=True, slots=True)
class ClusterBox:
    """A cluster in the drawing. `gateway` is the gateway's name or address, or empty if there is none.

    `if_lost` is the ledger's state without this cluster. If it is set, it takes the gateway's place in the border.
    """

    name: str
    organizations: tuple[OrganizationBox, ...] = ()
    state: str = PLANNED
    gateway: str = ""
    gateway_state: str = PLANNED
    domain: str = ""
    domain_state: str = PLANNED
    if_lost: str = ""

    @property
    def nodes(self) -> list[DrawnNode]:
        """The nodes of all organizations in the cluster."""
        return [node for organization in self.organizations for node in organization.nodes]


@dataclass(frozen=True, slots=True)
class Drawing:
    """A description of a network to draw.

    `links` maps (from, to) cluster names to the state of each tested connection.
    """

    clusters: tuple[ClusterBox, ...] = ()
    links: Mapping[tuple[str, str], str] = field(default_factory=dict)
    facts: tuple[str, ...] = ()
    fills_width: bool = False
    #: a sentence that sums up the clusters' `if_lost`, which the wizard shows below the boxes
    verdict: Line = ()

    @property
    def broken_links(self) -> list[str]:
        """The failed links, each formatted like ``east → west``."""
        return [f"{start} → {end}" for (start, end), state in self.links.items() if state in ("failed", *_HIGHLIGHTS)]


def dim_blocked_links(
    links: Mapping[tuple[str, str], str], clusters: Sequence[ClusterBox]
) -> dict[tuple[str, str], str]:
    """Return `links` with every link to a blocked cluster marked as `AFFECTED`, whatever its last test showed.

    A cluster is blocked if its gateway or DNS name has failed.
    """
    blocked = [box.name for box in clusters if "failed" in (box.gateway_state, box.domain_state)]
    return {**links, **{(box.name, end): AFFECTED for end in blocked for box in clusters if box.name != end}}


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


def find_worst(states: Iterable[str]) -> str:
    """Return the most urgent of the given states."""
    known_states = {"ok" if state == "unchanged" else state for state in states}
    return next((state for state in _WORST_FIRST if state in known_states), PLANNED)


def name_role(release: str, organization: str) -> str:
    """Derive a node's role from its release name, such as ``member`` from ``member-carrier-1`` or ``peer`` from
    ``peer0``.
    """
    if release.endswith("-p2p"):
        return "p2p"
    if organization:
        release = re.sub(rf"(^|-){re.escape(organization)}(?=-|$|console)", "", release)
    words = [word for word in re.split(r"[-0-9]+", release) if word]
    roles = [word for word in words if word != "node"] or words or ["service"]
    return "CA" if roles[-1] == "ca" else roles[-1]


def draw(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None = None) -> RenderedDrawing:
    """Render the drawing centred on the canvas.

    If even the smallest boxes do not fit, show the clusters by name only.
    """
    if not drawing.clusters:
        return RenderedDrawing([], {})
    # without arrows, only a caption can show a broken link
    reserved = bool(drawing.broken_links) and not _measure_arrows(drawing, canvas.width)
    for detail in _Detail:
        picture = _draw_boxes(drawing, canvas.width, detail, selected)
        if len(picture.lines) + reserved <= canvas.height:
            picture.lines.extend(_list_captions(drawing, canvas)[: canvas.height - len(picture.lines)])
            return picture
    faults = [*_list_entrance_causes(drawing, canvas), *_list_broken_links(drawing, canvas)][: canvas.height - 1]
    picture = _draw_names_only(drawing, replace(canvas, height=canvas.height - len(faults)), selected)
    picture.lines.extend(faults)
    return picture


def _list_entrance_causes(drawing: Drawing, canvas: Canvas) -> list[Line]:
    """Name the gateways and DNS names that are causes, for a drawing without the borders that would show them."""
    spans: list[Span] = []
    for box in drawing.clusters:
        for part, state in (("gateway", box.gateway_state), ("DNS", box.domain_state)):
            if state in _HIGHLIGHTS:
                spans += [*_draw_label(state, f"{box.name}'s {part}", ""), (" ", "")]
    return [canvas.fit(*spans)] if spans else []


def _list_broken_links(drawing: Drawing, canvas: Canvas) -> list[Line]:
    names = ", ".join(drawing.broken_links).replace(" → ", canvas.arrow)
    sign = glyph("failed", unicode=canvas.unicode)
    worst = find_worst(drawing.links.values())
    if worst in _HIGHLIGHTS:
        return [canvas.fit(*_draw_label(worst, _describe_isolation(drawing) or f"no connection: {names}", ""))]
    return [canvas.fit((f"{sign} no connection: {names}", "bold red"))] if names else []


def find_common_end(links: Collection[tuple[str, str]]) -> str:
    """Return the one cluster that all of the links have in common, or ""."""
    common = {end for link in links for end in link}.intersection(*links)
    return common.pop() if len(common) == 1 else ""


def _describe_isolation(drawing: Drawing) -> str:
    """Name the cluster that all broken links belong to, if they are broken in both directions."""
    links = {link for link, state in drawing.links.items() if state in ("failed", *_HIGHLIGHTS)}
    cluster = find_common_end(links)
    if not cluster or any((end, start) not in links for start, end in links):
        return ""
    others = sort_names((end for start, end in links if start == cluster), [each.name for each in drawing.clusters])
    return f"{cluster} is cut off from {join_names(others, most=3)}"


def _measure_arrows(drawing: Drawing, width: int) -> int:
    """Return the width of the arrows between two boxes, or 0 for none."""
    return _LONG_ARROWS if len(drawing.clusters) == 2 and width >= 2 * _NARROWEST + _LONG_ARROWS else 0


def _style_name(cluster: ClusterBox, selected: DrawingPart | None) -> str:
    return "match" if selected is not None and selected.cluster == cluster.name else "bold"


def _draw_boxes(drawing: Drawing, width: int, detail: _Detail, selected: DrawingPart | None) -> RenderedDrawing:
    columns = _place_boxes(drawing, width)
    picture = RenderedDrawing([], {})
    inner = Canvas(len(columns[0]) - 4)
    gap = columns[1].start - columns[0].stop if columns[1:] else 0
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
        between = _draw_arrows(drawing, Canvas(gap, height), _measure_arrows(drawing, width))
        picture.lines.extend(_join_boxes(boxes, between, columns[0].start))
    return picture


def _place_boxes(drawing: Drawing, width: int) -> list[range]:
    """Return the column range of each box in a full row."""
    gap = _measure_arrows(drawing, width) or 1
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


def _join_boxes(boxes: Sequence[Sequence[Line]], between: Sequence[Line], left: int) -> Iterator[Line]:
    for gap, first, *others in zip(between, *boxes, strict=True):
        spans = [(" " * left, ""), *first]
        for other in others:
            spans += [*gap, *other]
        yield tuple(span for span in spans if span[0])


def _frame_box(cluster: ClusterBox, content: Sequence[_Inner], canvas: Canvas, name_style: str) -> list[Line]:
    label = Canvas(canvas.width - 6)
    edge = _EDGES.get(cluster.state, "dim")
    title = label.fit(*_draw_label(cluster.state, cluster.name, name_style))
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
    name = "gateway" if cluster.gateway_state in _HIGHLIGHTS else cluster.gateway
    gateway = _draw_label(cluster.gateway_state, name, "") if name else ()
    is_at_fault = cluster.domain_state in ("failed", "warning", *_HIGHLIGHTS)
    if is_at_fault:
        domain = _draw_label(cluster.domain_state, f"DNS {cluster.domain}".rstrip(), style(cluster.domain_state))
    else:
        domain = (("", ""), (cluster.domain, "dim"))
    line = canvas.fit(*gateway, "  " if gateway and domain[1][0] else "", *domain)
    if measure(line) < canvas.width:
        return line
    return canvas.fit(*(domain if is_at_fault else gateway))  # a truncated domain is useless


def _list_content(cluster: ClusterBox, canvas: Canvas, detail: _Detail, selected: DrawingPart | None) -> list[_Inner]:
    if detail is _Detail.TOTALS:
        count = plural(len(cluster.organizations), "org")
        culprit = next((box for box in cluster.organizations if box.state in _HIGHLIGHTS), None)
        label: Line = _draw_label(culprit.state, culprit.name, "") if culprit else ((count, "dim"),)
        return [(_spread(canvas, label, _draw_nodes(cluster.nodes, canvas.width - measure(label) - 1)), None)]
    gap: list[_Inner] = [((), None)] if detail is _Detail.ROOMY else []
    content = list(gap)
    for organization in cluster.organizations:
        part = DrawingPart(cluster.name, organization.name, organization.network)
        content += [(line, part) for line in _draw_organization(organization, canvas, detail, part == selected)] + gap
    return content if cluster.organizations else [(canvas.fit(("no organization", "dim")), None)]


def _draw_organization(box: OrganizationBox, canvas: Canvas, detail: _Detail, is_selected: bool) -> list[Line]:
    state = box.state if box.state in ("failed", "warning", "unknown", *_HIGHLIGHTS) else PLANNED
    unselected_style = "dim" if box.state == AFFECTED else "bold"
    name = _draw_label(state, box.name, "match" if is_selected else unselected_style)
    if detail is _Detail.ORGANIZATIONS:
        return [_spread(canvas, name, _draw_nodes(box.nodes, canvas.width // 2))]
    has_room = max(_NOTES_FROM, cell_len(box.name) + len(box.note) + 3) <= canvas.width
    return [_spread(canvas, name, ((box.note, "dim"),) if has_room else ()), *_draw_roles(box.nodes, canvas, detail)]


def _draw_roles(nodes: Sequence[DrawnNode], canvas: Canvas, detail: _Detail) -> list[Line]:
    by_role: dict[str, list[DrawnNode]] = {}
    for node in nodes:
        by_role.setdefault(node.role, []).append(node)
    inner = Canvas(canvas.width - 2)
    words = []
    for role, same_nodes in by_role.items():
        label = role.ljust(10 if detail is _Detail.ROOMY and inner.width > 20 else 0) + " "
        words.append(inner.fit((label, "dim"), *_draw_nodes(same_nodes, inner.width - len(label))))
    return [(("  ", ""), *line) for line in (words if detail is _Detail.ROOMY else _wrap_items(words, inner.width))]


def _draw_nodes(nodes: Sequence[DrawnNode], width: int) -> Line:
    """Draw a symbol for each node, or a count if the symbols do not fit."""
    gap = " " if 2 * len(nodes) - 1 <= width else ""
    if gap or len(nodes) <= width:
        return tuple(_draw_node_signs(nodes, gap, has_spare_cell=2 * len(nodes) <= width))
    state = find_worst(node.state for node in nodes)
    ready = sum(node.state in ("ok", "unchanged") for node in nodes)
    return ((f"{_get_node_sign(state)} {f'{ready}/' if ready else ''}{len(nodes)}", style(state)),)


def _draw_node_signs(nodes: Sequence[DrawnNode], gap: str, *, has_spare_cell: bool) -> Iterator[Span]:
    """Yield the nodes' symbols. A cause's highlight extends over the gaps beside it."""
    previous = ""
    for node in nodes:
        lead = gap if previous else ""
        if previous in _HIGHLIGHTS:
            yield lead, style(previous)
            lead = ""
        yield lead + _get_node_sign(node.state), style(node.state)
        previous = node.state
    if previous in _HIGHLIGHTS and has_spare_cell:
        yield gap, style(previous)


def _draw_arrows(drawing: Drawing, canvas: Canvas, arrow_width: int) -> list[Line]:
    """Draw the gap between two boxes.

    Unless `arrow_width` is 0, include an arrow with the check result for each direction.
    """
    lines: list[Line] = [((" " * canvas.width, ""),)] * canvas.height
    if not arrow_width:
        return lines
    first, second = (cluster.name for cluster in drawing.clusters)
    states = (drawing.links.get((first, second)), drawing.links.get((second, first)))
    top = (canvas.height - 1) // 2
    if states == (None, None):
        lines[top] = ((" ◀┄┄┄┄┄▶ ", "dim"),)
        return lines
    for line, state, form in zip((top, top + 1), states, _ARROW_FORMS, strict=True):
        arrow = form.format("─" if state in (None, CONNECTED) else glyph(str(state)))
        arrow = arrow if state else arrow.replace("─", "┄")
        lines[line] = ((arrow.ljust(canvas.width), style(state or "") or "dim"),)
    return lines


def _list_captions(drawing: Drawing, canvas: Canvas) -> list[Line]:
    """Return the captions below the boxes.

    With more than two clusters, arrows would be cluttered, so links are described here.
    """
    has_many = len(drawing.clusters) > 2
    captions = [] if _measure_arrows(drawing, canvas.width) else _list_broken_links(drawing, canvas)
    if has_many and not captions:
        working = list(drawing.links.values()).count("ok")
        if working:
            count = len(drawing.clusters) * (len(drawing.clusters) - 1)
            text = f"{working} of {count} links between clusters work"
            untested = count - sum(state != CONNECTED for state in drawing.links.values())
            text += f", {untested} untested" if untested > 0 else ""
            captions.append(canvas.fit(("✓ " if working == count else "", "green"), (text, "dim")))
        elif CONNECTED in drawing.links.values():
            count = len(drawing.clusters) * (len(drawing.clusters) - 1)
            used = list(drawing.links.values()).count(CONNECTED)
            captions.append(
                canvas.fit((f"The nodes are connected over {used} of {count} links between clusters", "dim"))
            )
    if drawing.facts:
        captions.append(canvas.fit((" · ".join(drawing.facts), "dim")))
    return [((" " * ((canvas.width - measure(line)) // 2), ""), *line) for line in captions]


def _draw_names_only(drawing: Drawing, canvas: Canvas, selected: DrawingPart | None) -> RenderedDrawing:
    """Draw each cluster as just its name and node symbols, in columns, on as few lines as possible."""
    picture = RenderedDrawing([], {})
    clusters = drawing.clusters
    needed = max(cell_len(cluster.name) + 3 + min(len(cluster.nodes), 8) for cluster in clusters) + _GAP
    line_count = min(max(1, canvas.height), math.ceil(len(clusters) / max(1, (canvas.width + _GAP) // needed)))
    per_line = math.ceil(len(clusters) / line_count)
    pitch = max(2 + _GAP, min(needed + 4, (canvas.width + _GAP) // per_line))
    left = max(0, (canvas.width + _GAP - per_line * pitch) // 2)
    for line, start in enumerate(range(0, len(clusters), per_line)):
        spans: list[Span] = [(" " * left, "")]
        for cluster in clusters[start : start + per_line]:
            states = [cluster.state, *(organization.state for organization in cluster.organizations)]
            states += (node.state for node in cluster.nodes)
            state = next((one for one in states if one in _HIGHLIGHTS), cluster.state)
            word: Line = Canvas(pitch - _GAP).fit(*_draw_label(state, cluster.name, _style_name(cluster, selected)))
            signs = _draw_nodes(cluster.nodes, pitch - _GAP - measure(word) - 1)
            if measure(word) + measure(signs) < pitch - _GAP:
                word = (*word, (" ", ""), *signs)
            columns = range(measure(spans), measure(spans) + measure(word))
            picture.places[DrawingPart(cluster.name)] = (range(line, line + 1), columns)
            spans += [*word, (" " * (pitch - measure(word)), "")]
        picture.lines.append(canvas.fit(*spans[:-1]))
    return picture


def _draw_label(state: str, text: str, kind: str) -> tuple[Span, Span]:
    """Draw a state's symbol and a text in the style `kind`. For a cause, both are highlighted."""
    if state in _HIGHLIGHTS:
        return (f" {glyph(state)} ", style(state)), (f"{text} ", kind if kind == "match" else style(state))
    return ("", "") if state == PLANNED else draw_sign(state), (text, kind)


def _get_node_sign(state: str) -> str:
    return _NODE_SIGNS.get(state, "○")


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
