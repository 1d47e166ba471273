"""The reachability table, with a tab for each origin of the checks and details of the selected row.

The column titles and the details stay fixed while the rows scroll, so the widget tracks its own scroll position and
renders only the lines that fit.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from rich.cells import cell_len
from textual import events, on
from textual.binding import Binding, BindingType
from textual.strip import Strip

from bevel_tui.records.checks import CheckResult
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views import host_table
from bevel_tui.views.host_rows import GATEWAY_ONLY, HERE, HostRow, fold_rows, is_bad, list_rows_by_origin
from bevel_tui.views.state_labels import Line, Span
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas, measure

#: The minimum width for showing the details beside the table, which is then `_TABLE_WIDTH` cells wide
_MIN_SIDE_BY_SIDE_WIDTH = 126
_TABLE_WIDTH = 84
#: The minimum height at which the details below the table list every hop on the path to a host
_MIN_TALL_HEIGHT = 22


def _count_hidden(**sides: Sequence[host_table.TableLine]) -> str:
    counts = {side: sum(entry.row is not None for entry in entries) for side, entries in sides.items()}
    return ", ".join(f"{count} more {side}" for side, count in counts.items() if count)


class ReachabilityPanel(Lines):
    """Shows check results with one row per hostname. The first failure is selected until the user picks a row."""

    help_text = (
        "\n\nUse Left and Right to switch where the checks ran from. Press Enter to see all checks for a hostname.\n\n"
        "Each row shows the stages of a connection: DNS, TCP, TLS and the node's response. ✓ passed, ✗ failed, ! warning, "
        "· not tested because an earlier stage failed. Route is the path from the gateway to the node's pods."
    )
    DEFAULT_CSS = "ReachabilityPanel { height: 1fr; overflow-y: hidden; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "open", "Details", id="hosts.open", tooltip="Show all checks for this hostname"),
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
        #: The clusters whose collapsed rows the user has expanded
        self._unfolded: set[str] = set()
        #: The origin and row that the user selected, or None if they have not selected one yet
        self._origin: str | None = None
        self._key: tuple[str, ...] | None = None
        #: the first visible line of the table
        self._top = 0
        self._table_width = 0
        self._usable_keys: tuple[object, ...] = ()
        self._shown_key: tuple[str, ...] | None = None
        #: The lines to the right of the table, starting level with its column titles
        self._beside: list[Line] = []
        #: For mouse clicks: the row on each visible line, and the columns that each origin tab covers
        self._row_at: dict[int, HostRow] = {}
        self._origin_at: dict[str, range] = {}

    def show_checks(
        self, checks: Sequence[CheckResult], *, is_running: bool = False, planned: Sequence[tuple[str, str]] = ()
    ) -> None:
        """Show check results.

        `is_running` means that more results will arrive for the (cluster, host) pairs in `planned`.
        """
        if (tuple(checks), is_running) != self._source:
            self._source = (tuple(checks), is_running)
            self.rows_by_origin = list_rows_by_origin(checks, is_running=is_running, planned=planned)
            self._draw()

    def show_clusters(self) -> None:
        """Switch to the results from a cluster, preferring one that has a failure."""
        clusters = [origin for origin in self.rows_by_origin if origin != HERE]
        if clusters:
            self._show_origin(min(clusters, key=lambda origin: not self._has_failure(origin)))

    def toggle_problems(self) -> None:
        """Toggle between showing all rows and only rows with problems."""
        self._only_problems = not self._only_problems
        if self._only_problems and not self.rows:  # another origin may have problems
            self._origin = None
        self._draw()

    def filter_by(self, pattern: str) -> str:
        """Show only the rows that match `pattern`, and return a summary of how many matched."""
        self.pattern = pattern
        self._draw()
        return f"{len(self.rows)} of {len(self.rows_by_origin.get(self.origin, ()))}"

    @property
    def origin(self) -> str:
        """The origin of the displayed checks, which is either this machine or a cluster."""
        if self._origin is not None and self._origin in self.rows_by_origin:
            return self._origin
        return min(self.rows_by_origin, key=lambda origin: not self._has_failure(origin), default=HERE)

    @property
    def rows(self) -> list[HostRow]:
        """The rows that pass the filters. If any row has failed, similar rows are collapsed into one."""
        rows = [
            row
            for row in self.rows_by_origin.get(self.origin, ())
            if (is_bad(row.state) or not self._only_problems) and is_match(f"{row.host} {row.answer}", self.pattern)
        ]
        if not self.pattern and any(row.state == "failed" for row in rows):
            return fold_rows(rows, keep=self._unfolded)
        return rows

    @property
    def selected(self) -> HostRow | None:
        """The selected row."""
        return min(self.rows, key=lambda row: row.key != self._key, default=None)

    @property
    def _has_details_beside(self) -> bool:
        """Whether the details are shown beside the table rather than below it.

        If a check has failed, they always go below, because the fix needs the full width.
        """
        return self.room >= _MIN_SIDE_BY_SIDE_WIDTH and not (self.rows_by_origin and self._has_failure(self.origin))

    @property
    def _is_tall(self) -> bool:
        return self.content_region.height >= _MIN_TALL_HEIGHT

    def _has_failure(self, origin: str) -> bool:
        return host_table.evaluate_origin(self.rows_by_origin[origin]) == "failed"

    # ------------------------------------------------------------ drawing

    @on(events.Resize)
    def _draw(self) -> None:
        canvas = Canvas(self.room, self.content_region.height)
        selected = self.selected
        self._row_at = {}
        self._beside = []
        self._shown_key = selected.key if selected else None
        usable_keys = (self.check_action("open", ()), self.check_action("switch", ()), self._shown_key)
        if usable_keys != self._usable_keys:
            self._usable_keys = usable_keys
            self.refresh_bindings()
        if not canvas.height:
            return
        if selected is None:
            origins = [self._draw_origins(canvas), ()] if self.rows_by_origin else []
            self.show([*origins, canvas.fit((f" {self._explain_no_rows()}", "dim"))])
            return
        if self._has_details_beside:
            self._table_width = _TABLE_WIDTH
            table = self._draw_table(selected, canvas, canvas.height)
            details = host_table.explain_path(selected, self.origin, Canvas(canvas.width - _TABLE_WIDTH - 4))
            self._beside = [((" │ ", "dim"), *line) for line in [*details, *[()] * canvas.height][: canvas.height - 2]]
            self.show(table)
        else:
            self._table_width = canvas.width
            explain = host_table.explain_path if self._is_tall else host_table.explain_row
            details = explain(selected, self.origin, Canvas(canvas.width - 1))
            # A minimum height stops the rows from jumping when the selection moves.
            details_height = min(max(len(details), 4), max(1, canvas.height // 2 - 1))
            table = self._draw_table(selected, canvas, canvas.height - details_height)
            self.show([*table, *(((" ", ""), *line) for line in details[: canvas.height - len(table)])])
        self.refresh()

    def _draw_table(self, selected: HostRow, canvas: Canvas, height: int) -> list[Line]:
        """Render the origin tabs, the column titles, the rows around the selection, and a count of the hidden rows."""
        titles, *table = host_table.draw_table(self.rows, Canvas(self._table_width))
        lines = [self._draw_origins(canvas), *([()] if self._table_width < canvas.width else []), titles.line]
        room = max(1, min(len(table), height - len(lines) - 1))
        cursor = [entry.row for entry in table].index(selected)
        self._top = max(0, min(self._top, cursor - 1, len(table) - room), cursor - room + 1)
        for line, row in table[self._top : self._top + room]:
            if row is not None:
                self._row_at[len(lines)] = row
            (sign, kind), *rest = line
            lines.append(((">" + sign[1:], kind), *rest) if row == selected else line)
        more = _count_hidden(above=table[: self._top], below=table[self._top + room :])
        if more or self._table_width == canvas.width:
            lines.append(((" " + (f" {more} ──" if more else "").rjust(self._table_width - 1, "─"), "dim"),))
        return lines

    def _explain_no_rows(self) -> str:
        if self.pattern:
            return "No hostnames match the filter."
        if self._only_problems and self.rows_by_origin:
            return f"No problems from {host_table.name_origin(self.origin)}."
        is_running = self._source is not None and self._source[1]
        return "Hostnames appear here once their nodes have started." if is_running else "No hostnames were checked."

    def _draw_origins(self, canvas: Canvas) -> Line:
        """Render the origins as tabs. If they do not all fit, drop leading tabs so that the selected one is visible."""
        is_brief = 30 * len(self.rows_by_origin) > canvas.width
        tabs = {
            name: host_table.draw_origin(name, rows, canvas, is_brief=is_brief)
            for name, rows in self.rows_by_origin.items()
        }
        names = list(tabs)
        current = self.origin
        spans: list[Span] = [(" Checked from ", "dim")]
        first = 0
        last = names.index(current)
        while first < last and sum(cell_len(tabs[name][0]) + 2 for name in names[first : last + 1]) > canvas.width - 17:
            first += 1
        spans += [("…", "dim")] if first else []
        self._origin_at = {}
        for name in names[first:]:
            text, kind = tabs[name]
            start = measure(spans)
            spans.append((f" {text} ", "match" if name == current else kind))
            self._origin_at[name] = range(start, start + cell_len(text) + 2)
        is_partial = any(row.answer == GATEWAY_ONLY for rows in self.rows_by_origin.values() for row in rows)
        note = "  pods only test the gateways"
        has_room = measure(spans) + len(note) <= canvas.width
        return canvas.fit(*spans, (note if is_brief and is_partial and has_room else "", "dim"))

    def render_line(self, y: int) -> Strip:
        """Render one line, highlighting it if it is the selected row."""
        row = self._row_at.get(y)
        strip = super().render_line(y)
        if row is not None and row.key == self._shown_key:
            strip = self.strip(self._shown[y], self.choose_cursor_style(has_failed=row.state == "failed"))
        if not 0 <= y - 2 < len(self._beside):
            return strip
        left = strip.crop(0, self._table_width + 1)
        return Strip.join([left, self.strip(self._beside[y - 2])]).crop(0, strip.cell_length)

    # ------------------------------------------------------------ keys and mouse

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide keys that would have no effect.

        "Next match" is always hidden, because the filter removes the rows that do not match.
        """
        if action == "open":
            row = self.selected
            return row is not None and bool(row.checks)
        if action == "switch":
            return len(self.rows_by_origin) > 1
        return action != "match" and super().check_action(action, parameters)

    def action_move(self, by: int) -> None:
        rows = self.rows
        selected = self.selected
        if selected is not None:
            self._origin = self.origin
            self._key = rows[max(0, min(rows.index(selected) + by, len(rows) - 1))].key
            self._draw()

    def action_switch(self, by: int) -> None:
        """Show the checks from the next or the previous origin."""
        names = list(self.rows_by_origin)
        if names:
            self._show_origin(names[(names.index(self.origin) + by) % len(names)])

    def _show_origin(self, origin: str) -> None:
        self._origin = origin
        self._key = None
        self._top = 0
        self._draw()

    def action_open(self) -> None:
        """Show all checks for the selected row, or expand the row if it is a collapsed group."""
        row = self.selected
        if row is not None and row.size > 1:
            self._unfolded.add(row.cluster)
            self._key = next(each.key for each in self.rows if (each.cluster, each.state) == (row.cluster, row.state))
            self._draw()
        elif row is not None and row.checks:
            self.app.push_screen(CheckScreen(*row.checks, title=row.host))

    def on_click(self, event: events.Click) -> None:
        """Select the clicked origin or row. Clicking a row that is already selected opens it."""
        offset = event.get_content_offset(self)
        if offset is None:
            return
        if offset.y == 0:
            for origin, columns in self._origin_at.items():
                if offset.x in columns:
                    self._show_origin(origin)
            return
        row = self._row_at.get(offset.y)
        if row is not None and offset.x <= self._table_width:
            if row.key == self._shown_key:
                self.action_open()
            self._origin = self.origin
            self._key = row.key
            self._draw()

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)
