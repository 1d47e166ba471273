"""The dashboard's map, which becomes a table of organizations when its boxes would have no room for their labels."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.dashboard.organization_table import OrganizationLine, draw_organizations
from bevel_tui.views.drawing import DrawingPart, RenderedDrawing


class DashboardMap(NetworkMap):
    """Shows the rows from `use_rows` if they are preferred, or if the drawing would not name each organization."""

    _organizations: Sequence[OrganizationLine] = ()
    _prefers_rows = False

    def use_rows(self, rows: Sequence[OrganizationLine], *, is_preferred: bool) -> None:
        """Set the rows for the next call of `show_drawing`."""
        if (rows, is_preferred) != (self._organizations, self._prefers_rows):
            self._organizations = rows
            self._prefers_rows = is_preferred
            self._drawn = ()

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        if not self._prefers_rows:
            drawing = super()._lay_out(canvas, marked)
            if all(row.part in drawing.places for row in self._organizations):
                return drawing
        return draw_organizations(self._organizations, canvas, marked)
