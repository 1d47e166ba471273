"""The grid of links with the selected link in words and its hostnames, and the list of hostnames that Enter opens.

The details stay fixed while the hostnames scroll, so the widget tracks its own scroll position and renders only the
lines that fit.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import ClassVar, NamedTuple

from textual import events, on
from textual.binding import Binding, BindingType
from textual.strip import Strip

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, measure
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.hosts import host_table, link_details
from bevel_tui.views.hosts.host_rows import HostRow, find_domain, is_bad, name_origin
from bevel_tui.views.hosts.link_grid import (
    ClusterLink,
    LinkEnds,
    LinkGrid,
    RenderedGrid,
    draw_link_grid,
    render_link_grid,
)

#: The minimum height at which the details below the hostnames list every hop on the path to a host
_MIN_TALL_HEIGHT = 22
#: The lines that the grid or the list keeps, however long the details are
_MIN_TABLE_HEIGHT = 2
#: The width that a link's cause and fix need if the hostnames are beside them
_MIN_GRID_WIDTH = 42
#: The width that the hostnames and their results need to be beside the grid
_MIN_HOSTNAMES_WIDTH = 48
_DIVIDER = " │"


class _ListedHost(NamedTuple):
    """A row in the list of hostnames, and the origin that it was checked from."""

    origin: str
    row: HostRow

    @property
    def key(self) -> tuple[str, ...]:
        return (self.origin, *self.row.key)


class ReachabilityPanel(Lines):
    """Shows the grid of links, or hostnames. The first problem is selected until the user picks a link."""

    help_text = (
        "\n\nEach row is a place that connects, and each column is a cluster's gateway. Select a link with the arrow "
        "keys. Press Enter to list its hostnames, and again to see all checks for one. Esc returns to the grid.\n\n"
        "✓ passed, ✗ blocked, ? unproven, · pending, - only reachable inside its cluster, ! warning. "
        "Pods in other clusters only test the gateways. Route is the path from the gateway to the node's pods."
    )
    DEFAULT_CSS = "ReachabilityPanel { height: 1fr; overflow-y: hidden; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "open", "Details", id="hosts.open", tooltip="List the hostnames, or the checks for one"),
        Binding("escape", "close", "Grid", id="back", tooltip="Return to the grid of links"),
        Binding("left", "switch(-1)", "Previous cluster", show=False, id="hosts.left"),
        Binding("right", "switch(1)", "Cluster", id="hosts.right", key_display="←→", tooltip="Select the next cluster"),
        Binding("up", "move(-1)", show=False, id="hosts.up"),
        Binding("down", "move(1)", show=False, id="hosts.down"),
        Binding("pageup", "move(-10)", show=False, id="hosts.page-up"),
        Binding("pagedown", "move(10)", show=False, id="hosts.page-down"),
        Binding("home", "move(-1000000)", show=False, id="hosts.first"),
        Binding("end", "move(1000000)", show=False, id="hosts.last"),
    ]

    def __init__(self, *, id: str, title: str = "") -> None:
        super().__init__(id=id, title=title)
        self.grid = LinkGrid()
        #: Whether the list shows the selected link's hostnames, or the problems of all links
        self._is_open = False
        self._only_problems = False
        #: The link and the hostname that the user selected, or None if they have not selected one yet
        self._ends: LinkEnds | None = None
        self._key: tuple[str, ...] | None = None
        #: The links whose rows are listed, and those rows
        self._listed_links: list[ClusterLink] = []
        self.hosts: list[_ListedHost] = []
        #: the first visible line of the list
        self._top = 0
        self._usable_keys: tuple[object, ...] = ()
        #: For mouse clicks: what was drawn where
        self._host_at: dict[int, _ListedHost] = {}
        self._rendered = RenderedGrid([], {}, {})
        self._grid_width = 0

    def show_grid(self, grid: LinkGrid) -> None:
        """Show new results, and keep the selection."""
        if grid != self.grid:
            self.grid = grid
            self._update_hosts()

    def toggle_problems(self) -> None:
        """Toggle between the grid and a list of all problems."""
        self._only_problems = not self._only_problems
        self._is_open = False
        self._key = None
        self._update_hosts()

    def filter_by(self, pattern: str) -> str:
        """List the hostnames that match `pattern`, and return a summary of how many matched."""
        self.pattern = pattern
        self._update_hosts()
        total = {row.key for link in self.grid.links.values() for row in link.rows}
        return f"{len({host.row.key for host in self.hosts})} of {len(total)}"

    def _update_hosts(self) -> None:
        links = list(self.grid.links.values()) if self._is_listing else []
        if self._is_open and self.link is not None:
            links = [self.link]
        self._listed_links = link_details.filter_links(links, self.pattern, only_problems=self._only_problems)
        self.hosts = [_ListedHost(link.origin, row) for link in self._listed_links for row in link.rows]
        self._draw()

    @property
    def _is_listing(self) -> bool:
        return self._is_open or self._only_problems or bool(self.pattern)

    @property
    def link(self) -> ClusterLink | None:
        """The selected link."""
        chosen = self.grid.links.get(self._ends) if self._ends else None
        return chosen or self.grid.find_most_urgent()

    @property
    def _host(self) -> _ListedHost | None:
        return min(self.hosts, key=lambda host: (host.key != self._key, host.row.state != "failed"), default=None)

    @property
    def selected(self) -> HostRow | None:
        """The selected hostname. In the grid, it is the link's first problem, or else the wildcard for its domain."""
        if self._is_listing:
            return self._host.row if self._host else None
        rows = self.link.rows if self.link else ()
        if len(rows) < 2 or is_bad(rows[0].state):
            return rows[0] if rows else None
        domain = find_domain(rows[0].cluster, rows)
        return replace(rows[0], host=f"*.{domain}" if domain else rows[0].cluster)

    # ------------------------------------------------------------ drawing

    @on(events.Resize)
    def _draw(self) -> None:
        canvas = Canvas(self.room, self.content_region.height)
        self._host_at = {}
        self._rendered = RenderedGrid([], {}, {})
        selected = self.selected
        usable_keys = (
            *(self.check_action(name, ()) for name in ("open", "close", "switch")),
            selected and selected.key,
        )
        if usable_keys != self._usable_keys:
            self._usable_keys = usable_keys
            self.refresh_bindings()
        if not canvas.height:
            return
        if self._host is not None:
            self.show(self._draw_list(self._host, canvas))
        elif self.link is not None and not self._is_listing:
            self.show(self._draw_overview(self.link, canvas))
        else:
            self.show([canvas.fit((f" {self._explain_no_rows()}", "dim"))])
        self.refresh()

    def _draw_overview(self, link: ClusterLink, canvas: Canvas) -> list[Line]:
        """Render the grid, with the hostnames beside it if both fit, and otherwise in the lines that it leaves free."""
        # A row's reason may give way to the hostnames, because selecting its link shows it too.
        titles, *_ = draw_link_grid(self.grid, Canvas(canvas.width))
        needed = max(_MIN_GRID_WIDTH, measure(titles) + len(_DIVIDER))
        side = Canvas(max(1, canvas.width - needed - len(_DIVIDER)), canvas.height)
        beside = link_details.preview_hostnames(self.grid, link, side) if side.width >= _MIN_HOSTNAMES_WIDTH else []
        # This machine's table is the widest. Reserving its width keeps the layout still while the cursor moves.
        widest = link_details.preview_hostnames(self.grid, self.grid.list_row(self.grid.origins[0])[0], side)
        self._grid_width = canvas.width - max(map(measure, (*beside, *widest)), default=0) - len(_DIVIDER)
        if beside and self._has_room_for_fix(link, Canvas(self._grid_width, canvas.height)):
            left = self._draw_grid(link, Canvas(self._grid_width, canvas.height))
            return [
                (*line, (" " * (self._grid_width - measure(line)), ""), (_DIVIDER, "dim"), *hostname)
                for line, hostname in zip_longest(left, beside, fillvalue=())
            ]
        self._grid_width = canvas.width
        lines = self._draw_grid(link, canvas)
        below = link_details.preview_hostnames(self.grid, link, Canvas(canvas.width, canvas.height - len(lines) - 1))
        return [*lines, (), *below] if below else lines

    def _has_room_for_fix(self, link: ClusterLink, canvas: Canvas) -> bool:
        return len(link_details.explain_link(link, Canvas(canvas.width - 1))) + _MIN_TABLE_HEIGHT < canvas.height

    def _draw_grid(self, link: ClusterLink, canvas: Canvas) -> list[Line]:
        """Render the grid in the lines that the selected link's cause and fix leave free."""
        details = link_details.explain_link(link, Canvas(canvas.width - 1))
        height = max(_MIN_TABLE_HEIGHT, canvas.height - len(details) - 1)
        self._rendered = render_link_grid(self.grid, Canvas(canvas.width, height), link.ends)
        return _join_parts(self._rendered.lines, "", details, canvas)

    def _draw_list(self, selected: _ListedHost, canvas: Canvas) -> list[Line]:
        """Render the lines around the selected hostname, a count of the hidden ones, and its details."""
        is_tall = canvas.height >= _MIN_TALL_HEIGHT
        details = host_table.explain_host(selected.row, selected.origin, Canvas(canvas.width - 1), is_detailed=is_tall)
        # A fix needs more room than a result that has passed.
        reserved = len(details) if is_bad(selected.row.state) else canvas.height // 3
        room = max(_MIN_TABLE_HEIGHT, canvas.height - reserved - 1)
        table = list(link_details.draw_hostnames(self._listed_links, canvas))
        hosts = [_ListedHost(origin, entry.row) if entry.row else None for origin, entry in table]
        cursor = hosts.index(selected)
        self._top = max(0, min(self._top, cursor - 3, len(table) - room), cursor - room + 1)
        end = self._top + room
        self._host_at = {y: host for y, host in enumerate(hosts[self._top : end]) if host}
        lines = [entry.line for _, entry in table[self._top : end]]
        (sign, kind), *rest = lines[cursor - self._top]
        lines[cursor - self._top] = ((">", ""), (sign[1:], kind), *rest)
        hidden = {"above": sum(map(bool, hosts[: self._top])), "below": sum(map(bool, hosts[end:]))}
        more = ", ".join(f"{count} more {side}" for side, count in hidden.items() if count)
        return _join_parts(lines, more, details, canvas)

    def _explain_no_rows(self) -> str:
        if self.pattern:
            return "No hostnames match the filter."
        if self._only_problems:
            return "No check has found a problem."
        if self.link is not None:
            return f"No hostnames in {self.link.target} were checked from {name_origin(self.link.origin)}."
        return "The links appear here once the run has started." if self.grid.is_running else "No links were checked."

    def render_line(self, y: int) -> Strip:
        """Render one line, highlighting it if it is the selected hostname."""
        host = self._host_at.get(y)
        if host is not None and host == self._host:
            return self.strip(self._shown[y], self.choose_cursor_style(has_failed=host.row.state == "failed"))
        return super().render_line(y)

    # ------------------------------------------------------------ keys and mouse

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide keys that would have no effect.

        "Next match" is always hidden, because the filter removes the rows that do not match.
        """
        if action == "open" and self._is_listing:
            return self._host is not None and bool(self._host.row.checks)
        if action == "open":
            return self.link is not None and bool(self.link.rows or self.link.result)
        if action == "close":
            return self._is_open and not self.pattern
        if action == "switch":
            return len(self.grid.clusters) > 1 and (self._is_open or not self._is_listing)
        return action != "match" and super().check_action(action, parameters)

    def action_move(self, by: int) -> None:
        """Select another hostname in the list, or another origin in the grid."""
        if self._host is not None:
            position = self.hosts.index(self._host) + by
            self._key = self.hosts[max(0, min(position, len(self.hosts) - 1))].key
            self._draw()
        elif self.link is not None and not self._is_listing:
            origins = self.grid.origins
            position = origins.index(self.link.origin) + by
            self._select_link(origins[max(0, min(position, len(origins) - 1))], self.link.target)

    def action_switch(self, by: int) -> None:
        """Select the link to the next or the previous cluster."""
        if self.link is not None:
            clusters = self.grid.clusters
            self._select_link(self.link.origin, clusters[(clusters.index(self.link.target) + by) % len(clusters)])

    def _select_link(self, origin: str, target: str) -> None:
        self._ends = (origin, target)
        self._update_hosts()

    def action_open(self) -> None:
        """Show all checks for the selected hostname, or the selected link's hostnames, or else its only check."""
        link = self.link
        if self._host is not None:
            row = self._host.row
            if row.checks:
                self.app.push_screen(CheckScreen(*row.checks, title=row.host))
        elif link is not None and any(row.host or row.problem is not link.result for row in link.rows):
            self._is_open = True
            self._select_link(*link.ends)
        elif link is not None and link.result is not None:
            self.app.push_screen(CheckScreen(link.result))

    def action_close(self) -> None:
        self._is_open = False
        self._key = None
        self._update_hosts()

    def on_click(self, event: events.Click) -> None:
        """Select the clicked hostname, or the grid's column, row or cell. Clicking what is already selected opens it."""
        offset = event.get_content_offset(self)
        if offset is None:
            return
        host = self._host_at.get(offset.y)
        if host is not None:
            if host == self._host:
                self.action_open()
            self._key = host.key
            self._draw()
        elif self.link is not None and offset.y < len(self._rendered.lines) and offset.x < self._grid_width:
            origin = self._rendered.origins.get(offset.y, self.link.origin)
            targets = (name for name, columns in self._rendered.targets.items() if offset.x in columns)
            target = next(targets, self.link.target)
            if (origin, target) == self.link.ends and offset.y in self._rendered.origins:
                self.action_open()
            else:
                self._select_link(origin, target)

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)


def _join_parts(table: Sequence[Line], note: str, details: Sequence[Line], canvas: Canvas) -> list[Line]:
    """Return the table and the details, with a rule between them that ends in `note`."""
    rule = ((" " + (f" {note} ──" if note else "").rjust(canvas.width - 1, "─"), "dim"),)
    return [*table, rule, *(((" ", ""), *line) for line in details)][: canvas.height]
