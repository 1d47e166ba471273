"""The details of the map's selection, which cover the dashboard's tabs while the map has the focus."""

from __future__ import annotations

from textual import events, on

from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.dashboard.place_details import draw_place, index_places
from bevel_tui.views.drawing import RenderedDrawing


class PlacePanel(Lines):
    """Follows the map's cursor. It has its own layer, so Tab still moves the focus to the tab below it."""

    DEFAULT_CSS = """
    PlacePanel { display: none; layer: place; height: 100%; padding: 0 1; overflow-y: hidden; background: $background; }
    """

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="place", can_focus=False)
        self._source = source
        self._picture = RenderedDrawing([], {})

    @on(events.Resize)
    def draw(self) -> None:
        if not self.display or not self.content_region.height:
            return
        rows = index_places(self._source.overview)
        selected = self.screen.query_one(NetworkMap).selected
        if selected is not None and selected in rows:
            self._picture = draw_place(rows, selected, Canvas(self.room, self.content_region.height))
        else:
            self._picture = RenderedDrawing([(("No cluster has been read yet.", "dim"),)], {})
        self.show(self._picture.lines)

    def on_click(self, event: events.Click) -> None:
        event.stop()
        offset = event.get_content_offset(self)
        part = self._picture.find_part(offset.x, offset.y) if offset is not None else None
        if part is not None:
            self.screen.query_one(NetworkMap).select_or_open(part)

    def on_mouse_scroll_down(self) -> None:
        self.screen.query_one(NetworkMap).action_move(1)

    def on_mouse_scroll_up(self) -> None:
        self.screen.query_one(NetworkMap).action_move(-1)
