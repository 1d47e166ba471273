"""The network map widget. Arrow keys select a cluster or an organization, and Enter or a click opens it."""

from __future__ import annotations

from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.drawing import Drawing, DrawingPart, RenderedDrawing, draw


class NetworkMap(Lines):
    """Shows a `Drawing` of a network within a maximum number of lines."""

    help_text = (
        "Select a cluster or an organization with the arrow keys, and press Enter to open it.\n\n"
        "Each symbol is a node: ○ planned, ◐ starting, ● ready. A box's bottom border shows the cluster's gateway and domain. "
        "A highlighted ✗ is the cause of a fault, a plain ✗ has failed, and ◌ is affected. A ✓ on a link or gateway means that it passed a recent test."
    )
    DEFAULT_CSS = "NetworkMap { height: 1; padding: 0 0 0 1; overflow-y: hidden; background: $background; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", show=False, id="map.up"),
        Binding("down", "move(1)", show=False, id="map.down"),
        Binding("left", "move_across(-1)", show=False, id="map.left"),
        Binding("right", "move_across(1)", show=False, id="map.right"),
        Binding("enter", "open", "Open", id="map.open", tooltip="Open the selected cluster or organization"),
    ]

    class Selected(Message):
        """Posted when the user selects a different cluster or organization."""

    @dataclass
    class Opened(Message):
        """Posted when the user opens a cluster or an organization."""

        part: DrawingPart

    def __init__(self) -> None:
        super().__init__(id="map")
        self._drawing = Drawing()
        self._most_lines = 1
        self._picture = RenderedDrawing([], {})
        self._chosen: DrawingPart | None = None
        self._drawn: tuple[object, ...] = ()
        #: What the arrow keys can select, if that includes parts that the drawing has no room for
        self.selectable: list[DrawingPart] = []

    @property
    def _parts(self) -> list[DrawingPart]:
        return self.selectable or list(self._picture.places)

    @property
    def selected(self) -> DrawingPart | None:
        """The selected cluster or organization, which defaults to the first cluster."""
        if self._chosen is None or DrawingPart(self._chosen.cluster) not in self._parts:
            return next(iter(self._parts), None)
        is_removed = self.selectable and self._chosen not in self.selectable
        return DrawingPart(self._chosen.cluster) if is_removed else self._chosen

    def show_drawing(self, drawing: Drawing, most_lines: int) -> None:
        """Show a drawing in at most `most_lines` lines, skipping the layout if nothing has changed."""
        self._drawing = drawing
        self._most_lines = max(1, most_lines)
        self._draw()

    def _draw(self, *, has_focus: bool | None = None) -> None:
        canvas = self._make_canvas()
        is_marked = self.has_focus if has_focus is None else has_focus
        first = DrawingPart(self._drawing.clusters[0].name) if self._drawing.clusters else None
        marked = (self.selected or first) if is_marked else None
        if (self._drawing, canvas, marked) == self._drawn:
            return
        self._drawn = (self._drawing, canvas, marked)
        self._picture = self._lay_out(canvas, marked)
        self._take_height(len(self._picture.lines))
        self.show(self._picture.lines)

    def _make_canvas(self) -> Canvas:
        return Canvas(max(20, (self.outer_size.width or self.app.size.width) - 2), self._most_lines)

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        return draw(self._drawing, canvas, marked)

    def _take_height(self, lines: int) -> None:
        self.styles.height = lines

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
        self.post_message(self.Selected())

    def select_or_open(self, part: DrawingPart) -> None:
        """Select a part that the user clicked, or open it if they had already selected it."""
        if part == self._chosen:
            self.action_open()
        else:
            self._select(part)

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
        if part is None:
            return
        self._select(part)
        if part.organization or not self.selectable or event.chain > 1:  # a cluster shows its details first
            self.action_open()
