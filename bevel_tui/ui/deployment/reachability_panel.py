"""The reachability matrix, with a column for each origin of the checks and details of the selected cell.

The column titles and the details stay fixed while the rows scroll, so the widget tracks its own scroll position and
renders only the lines that fit.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import ClassVar

from textual import events, on
from textual.binding import Binding, BindingType
from textual.strip import Strip

from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.widgets.tabs import TabbedLines
from bevel_tui.views.checks import rank_clusters
from bevel_tui.views.hosts import host_matrix
from bevel_tui.views.hosts.host_matrix import MatrixColumns, MatrixRow
from bevel_tui.views.hosts.host_rows import HERE, HostRow, is_bad, list_rows_by_origin

#: The minimum height at which the details below the table list every hop on the path to a host
_MIN_TALL_HEIGHT = 22


class ReachabilityPanel(TabbedLines):
    """Shows check results by hostname and origin. The first failure is selected until the user picks a cell."""

    help_text = (
        "\n\nEach column is a place that the checks ran from. Use Left and Right to see its details. Hostnames with the same "
        "results share a row. Press Enter to list them, or to see all checks for a hostname.\n\n"
        "✓ passed, ✗ failed, ! warning, ? not tested, · pending, - only reachable inside its cluster. "
        "Pods in other clusters only test the gateways. Route is the path from the gateway to the node's pods."
    )
    DEFAULT_CSS = "ReachabilityPanel { height: 1fr; overflow-y: hidden; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "open", "Details", id="hosts.open", tooltip="List the hostnames, or the checks for one"),
        Binding("left", "switch(-1)", "Previous origin", show=False, id="hosts.left"),
        Binding(
            "right",
            "switch(1)",
            "From",
            id="hosts.right",
            key_display="←→",
            tooltip="Show the checks from the next cluster",
        ),
        Binding("up", "move(-1)", show=False, id="hosts.up"),
        Binding("down", "move(1)", show=False, id="hosts.down"),
        Binding("pageup", "move(-10)", show=False, id="hosts.page-up"),
        Binding("pagedown", "move(10)", show=False, id="hosts.page-down"),
        Binding("home", "move(-1000000)", show=False, id="hosts.first"),
        Binding("end", "move(1000000)", show=False, id="hosts.last"),
    ]

    def __init__(self, *, id: str, title: str = "") -> None:
        super().__init__(id=id, title=title)
        self.rows_by_origin: dict[str, list[HostRow]] = {}
        self._source: tuple[tuple[CheckResult, ...], bool] | None = None
        self._only_problems = False
        #: One row for each hostname, and the rows that remain after filtering and grouping
        self._hosts: list[MatrixRow] = []
        self.rows: list[MatrixRow] = []
        self._origins: list[str] = []
        #: The keys of the groups that the user has expanded
        self._opened: set[tuple[str, ...]] = set()
        #: The origin and row that the user selected, or None if they have not selected one yet
        self._origin: str | None = None
        self._key: tuple[str, ...] | None = None
        #: the first visible line of the table
        self._top = 0
        self._usable_keys: tuple[object, ...] = ()
        self._shown_key: tuple[str, ...] | None = None
        #: For mouse clicks: the row on each visible line, and the positions of the columns
        self._row_at: dict[int, MatrixRow] = {}
        self._columns: MatrixColumns | None = None

    def show_checks(
        self, checks: Sequence[CheckResult], *, is_running: bool = False, planned: Sequence[tuple[str, str]] = ()
    ) -> None:
        """Show check results.

        `is_running` means that more results will arrive for the (cluster, host) pairs in `planned`.
        """
        if (tuple(checks), is_running) != self._source:
            self._source = (tuple(checks), is_running)
            self.rows_by_origin = list_rows_by_origin(checks, is_running=is_running, planned=planned)
            awaited = [cluster for cluster, _ in planned if is_running]
            order = rank_clusters(checks, first=(HERE, *awaited))
            self._hosts = host_matrix.join_origins(self.rows_by_origin, order)
            self._origins = sorted({*self.rows_by_origin, *awaited}, key=order.__getitem__)
            self._update_rows()

    def toggle_problems(self) -> None:
        """Toggle between showing all rows and only rows with problems."""
        self._only_problems = not self._only_problems
        self._origin = None
        self._update_rows()

    def filter_by(self, pattern: str) -> str:
        """Show only the rows that match `pattern`, and return a summary of how many matched."""
        self.pattern = pattern
        self._update_rows()
        return f"{sum(len(row.hosts) for row in self.rows if not row.is_open)} of {len(self._hosts)}"

    def _update_rows(self) -> None:
        rows = [row for row in self._hosts if is_bad(row.worst.state) or not self._only_problems]
        if self.pattern:
            self.rows = host_matrix.filter_rows(rows, self.pattern)
        else:
            self.rows = host_matrix.group_rows(rows, self._opened)
        self._draw()

    @property
    def _row(self) -> MatrixRow | None:
        return min(self.rows, key=lambda row: row.key != self._key, default=None)

    @property
    def origin(self) -> str:
        """The selected column. Until the user picks one, it follows the selected row's problem."""
        if self._origin is not None and self._origin in self._origins:
            return self._origin
        return self._row.worst_origin if self._row is not None else HERE

    @property
    def selected(self) -> HostRow | None:
        """The selected result. A group with a problem is represented by its first hostname."""
        row = self._row
        if row is None:
            return None
        cell = row.cells.get(self.origin, row.worst)
        return cell if row.is_open is None or is_bad(cell.state) else replace(cell, host=row.label)

    @property
    def _is_running(self) -> bool:
        return self._source is not None and self._source[1]

    # ------------------------------------------------------------ drawing

    @on(events.Resize)
    def _draw(self) -> None:
        canvas = Canvas(self.room, self.content_region.height)
        selected = self._row
        self._row_at = {}
        self._shown_key = selected.key if selected else None
        usable_keys = (self.check_action("open", ()), self.check_action("switch", ()), self._shown_key)
        if usable_keys != self._usable_keys:
            self._usable_keys = usable_keys
            self.refresh_bindings()
        if not canvas.height:
            return
        if selected is None:
            self.show([canvas.fit((f" {self._explain_no_rows()}", "dim"))])
            return
        # A fix needs more room than a result that has passed.
        reserved = min(len(self._explain(selected, canvas.height)), canvas.height // 2)
        if not is_bad(selected.worst.state):
            reserved = canvas.height // 3
        table = self._draw_table(selected, canvas, canvas.height - reserved)
        self.show([*table, *self._explain(selected, canvas.height - len(table))])
        self.refresh()

    def _explain(self, row: MatrixRow, height: int) -> list[Line]:
        is_tall = self.content_region.height >= _MIN_TALL_HEIGHT
        lines = host_matrix.explain_cell(row, self.origin, Canvas(self.room - 1, height), is_detailed=is_tall)
        return [((" ", ""), *line) for line in lines[: max(0, height)]]

    def _draw_table(self, selected: MatrixRow, canvas: Canvas, height: int) -> list[Line]:
        """Render the column titles, the rows around the selection, and a count of the hidden rows."""
        rows = self.rows
        self._columns = MatrixColumns(rows, self._origins, self.origin, canvas, is_running=self._is_running)
        lines = self._columns.draw_titles()
        room = max(1, min(len(rows), height - len(lines) - 1))
        cursor = [row.key for row in rows].index(selected.key)
        self._top = max(0, min(self._top, cursor - 1, len(rows) - room), cursor - room + 1)
        for row in rows[self._top : self._top + room]:
            self._row_at[len(lines)] = row
            lines.append(self._columns.draw_row(row, is_selected=row is selected))
        hidden = {"above": self._top, "below": len(rows) - self._top - room}
        more = ", ".join(f"{count} more {side}" for side, count in hidden.items() if count)
        return [*lines, ((" " + (f" {more} ──" if more else "").rjust(canvas.width - 1, "─"), "dim"),)]

    def _explain_no_rows(self) -> str:
        if self.pattern:
            return "No hostnames match the filter."
        if self._only_problems and self._hosts:
            return "No check has found a problem."
        return (
            "Hostnames appear here once their nodes have started." if self._is_running else "No hostnames were checked."
        )

    def render_line(self, y: int) -> Strip:
        """Render one line, highlighting it if it is the selected row."""
        row = self._row_at.get(y)
        if row is not None and row.key == self._shown_key:
            return self.strip(self._shown[y], self.choose_cursor_style(has_failed=row.worst.state == "failed"))
        return super().render_line(y)

    # ------------------------------------------------------------ keys and mouse

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide keys that would have no effect.

        "Next match" is always hidden, because the filter removes the rows that do not match.
        """
        if action == "open":
            row = self._row
            return row is not None and (row.is_open is not None or bool(row.worst.checks))
        if action == "switch":
            return len(self._origins) > 1
        return action != "match" and super().check_action(action, parameters)

    def action_move(self, by: int) -> None:
        keys = [row.key for row in self.rows]
        if self._row is not None:
            self._key = keys[max(0, min(keys.index(self._row.key) + by, len(keys) - 1))]
            self._draw()

    def action_switch(self, by: int) -> None:
        """Select the next or the previous origin."""
        if self.origin in self._origins:
            self._origin = self._origins[(self._origins.index(self.origin) + by) % len(self._origins)]
            self._draw()

    def action_open(self) -> None:
        """Expand or collapse the selected group, or show all checks for the selected hostname."""
        row = self._row
        result = self.selected
        if row is not None and row.is_open is not None:
            self._opened ^= {row.key}
            self._update_rows()
        elif result is not None and result.checks:
            self.app.push_screen(CheckScreen(*result.checks, title=result.host))

    def on_click(self, event: events.Click) -> None:
        """Select the clicked column, row or cell. Clicking what is already selected opens it."""
        offset = event.get_content_offset(self)
        if offset is None or self._columns is None or offset.y > max(self._row_at, default=-1):
            return
        origin = self._columns.find_origin(offset.x)
        row = self._row_at.get(offset.y)
        if row is not None:
            if row.key == self._shown_key and origin in (None, self.origin):
                self.action_open()
            self._key = row.key
        self._origin = origin or self._origin
        self._draw()

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)
