"""The wizard's preview of the network. On wide terminals it appears beside the questions, with the clusters stacked."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.help import Hint
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.review.drawing import Drawing, DrawingPart, RenderedDrawing, draw

#: The minimum terminal width for showing the preview beside the questions
MIN_WIDTH_FOR_SIDE_PREVIEW = 120
_HINT_LINES = 2
#: The lines that the drawing keeps, however long the notices are
_MIN_DRAWING_LINES = 6
DrawNotices = Callable[[Canvas], list[Line]]


def _draw_facts(drawing: Drawing, canvas: Canvas) -> list[Line]:
    facts = [*drawing.facts, *dict.fromkeys(cluster.gateway for cluster in drawing.clusters if cluster.gateway)]
    return [line for fact in facts for line in wrap(canvas, (fact, "title" if fact == facts[0] else "dim"))]


class NetworkPreview(Lines):
    """The network preview. On narrow terminals it appears below the questions, or is hidden if there is no room."""

    help_text = (
        "Select a cluster or an organization with the arrow keys, and press Enter to edit it.\n\n"
        "Each ○ is a node. A box's bottom border says whether the ledger still accepts transactions without that cluster."
    )
    DEFAULT_CSS = "NetworkPreview { height: 1; padding: 0 0 0 1; overflow-y: hidden; background: $background; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", show=False, id="map.up"),
        Binding("down", "move(1)", show=False, id="map.down"),
        Binding("left", "move_across(-1)", show=False, id="map.left"),
        Binding("right", "move_across(1)", show=False, id="map.right"),
        Binding("enter", "open", "Open", id="map.open", tooltip="Open the selected cluster or organization"),
    ]

    @dataclass
    class Opened(Message):
        """Posted when the user opens a cluster or an organization."""

        part: DrawingPart

    def __init__(self, title: str, min_width_beside: int) -> None:
        super().__init__(id="map")
        self._min_width_beside = min_width_beside
        self.border_title = title
        self._drawing = Drawing()
        self._draw_notices: DrawNotices = lambda _: []
        self._lines_below = 0
        self._picture = RenderedDrawing([], {})
        self._chosen: DrawingPart | None = None
        self._drawn: tuple[object, ...] = ()

    @property
    def _parts(self) -> list[DrawingPart]:
        return list(self._picture.places)

    @property
    def selected(self) -> DrawingPart | None:
        """The selected cluster or organization, which defaults to the first cluster."""
        if self._chosen is None or DrawingPart(self._chosen.cluster) not in self._parts:
            return next(iter(self._parts), None)
        return self._chosen

    @property
    def _is_beside(self) -> bool:
        return self.app.size.width >= self._min_width_beside

    def show_network(self, drawing: Drawing, spare_lines: int, draw_notices: DrawNotices) -> None:
        """Show the drawing beside or below the questions. A low terminal has only `spare_lines` for it.

        The notices only appear beside the questions, where they follow the drawing.
        """
        self._draw_notices = draw_notices
        self._lines_below = 8 if self.app.size.height >= 40 else spare_lines
        self.set_class(self._is_beside, "-beside")
        self.display = self._is_beside or bool(self._lines_below)
        self._drawing = drawing
        self._draw()

    def _draw(self, *, has_focus: bool | None = None) -> None:
        canvas = self._make_canvas()
        is_marked = self.has_focus if has_focus is None else has_focus
        first = DrawingPart(self._drawing.clusters[0].name) if self._drawing.clusters else None
        marked = (self.selected or first) if is_marked else None
        notices = (
            self._draw_notices(Canvas(canvas.width, canvas.height - _MIN_DRAWING_LINES)) if self._is_beside else []
        )
        if (self._drawing, canvas, marked, notices) == self._drawn:
            return
        self._drawn = (self._drawing, canvas, marked, notices)
        self._picture = self._lay_out(canvas, marked, notices)
        self.styles.height = "100%" if self._is_beside else len(self._picture.lines)
        self.show(self._picture.lines)

    def _make_canvas(self) -> Canvas:
        if not self._is_beside:
            return Canvas(max(20, (self.outer_size.width or self.app.size.width) - 2), max(1, self._lines_below))
        # Always leave room for the longest hint, so that the boxes keep their size when the focus moves.
        unused_by_hint = _HINT_LINES - sum(hint.region.height for hint in self.screen.query(Hint))
        return Canvas(max(20, self.content_region.width), max(1, self.content_region.height - unused_by_hint))

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None, notices: list[Line]) -> RenderedDrawing:
        if not self._drawing.clusters:
            return RenderedDrawing([canvas.fit(("Select a cluster.".center(canvas.width), "dim"))], {})
        verdict = wrap(canvas, *self._drawing.verdict) if self._is_beside else [canvas.fit(*self._drawing.verdict)]
        if notices:
            verdict = notices
        room = canvas.height - len(verdict)
        picture = self._draw_clusters(Canvas(canvas.width, room), marked) if room > 0 else RenderedDrawing([], {})
        if self._is_beside and verdict and len(picture.lines) < room:
            picture.lines.append(())
        picture.lines.extend(verdict)
        return picture

    def _draw_clusters(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        clusters = self._drawing.clusters
        caption = _draw_facts(self._drawing, canvas)
        share = (canvas.height - len(caption) - 1) // len(clusters)
        if not self._is_beside or share < 3:
            return draw(replace(self._drawing, fills_width=True), canvas, marked)
        has_links = share > 4
        picture = RenderedDrawing([*caption, ()] if caption else [], {})
        for index, cluster in enumerate(clusters):
            if index and has_links:
                picture.lines.append((("↕".center(canvas.width), "dim"),))
            alone = replace(self._drawing, clusters=(cluster,))
            box = draw(alone, Canvas(canvas.width, share - has_links), marked)
            top = len(picture.lines)
            for part, (lines, columns) in box.places.items():
                picture.places[part] = (range(top + lines.start, top + lines.stop), columns)
            picture.lines.extend(box.lines)
        return picture

    def on_resize(self) -> None:
        self._draw()

    def on_focus(self) -> None:
        self._draw(has_focus=True)

    def on_blur(self) -> None:
        self._draw(has_focus=False)

    def filter_by(self, pattern: str) -> str:
        """Select the first cluster or organization whose name matches `pattern`."""
        parts = [part for part in self._parts if is_match(part.organization or part.cluster, pattern)]
        if pattern and parts:
            self._select(parts[0])
            self._draw(has_focus=True)
        return f"{len(parts)} of {len(self._parts)}"

    def _select(self, part: DrawingPart) -> None:
        self._chosen = part
        self._draw()

    def action_move(self, by: int) -> None:
        self._step(self._parts, self.selected, by)

    def action_move_across(self, by: int) -> None:
        if self.selected is not None:
            clusters = [part for part in self._parts if part.organization is None]
            self._step(clusters, DrawingPart(self.selected.cluster), by)

    def _step(self, parts: list[DrawingPart], current: DrawingPart | None, by: int) -> None:
        if parts:
            index = parts.index(current) + by if current in parts else 0
            self._select(parts[max(0, min(index, len(parts) - 1))])

    def action_open(self) -> None:
        if self.selected is not None:
            self.post_message(self.Opened(self.selected))

    def on_click(self, event: events.Click) -> None:
        offset = event.get_content_offset(self)
        part = self._picture.find_part(offset.x, offset.y) if offset is not None else None
        if part is not None:
            self._select(part)
            self.action_open()
