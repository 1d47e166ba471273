"""The dashboard's map, which becomes a table of organizations when its boxes would have no room for their labels."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.dashboard.organization_table import OrganizationLine, draw_organizations
from bevel_tui.views.drawing import DrawingPart, RenderedDrawing


class DashboardMap(NetworkMap):
    """Shows the rows from `use_rows`, or the drawing if there are none."""

    _organizations: Sequence[OrganizationLine] = ()

    def use_rows(self, rows: Sequence[OrganizationLine]) -> None:
        """Set the rows for the next call of `show_drawing`."""
        if rows != self._organizations:
            self._organizations = rows
            self._drawn = ()

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        if self._organizations:
            return draw_organizations(self._organizations, canvas, marked)
        return super()._lay_out(canvas, marked)
