"""The dashboard's Nodes tab, with a node table, details of the selected node and, on wide terminals, its log."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import aclosing

from rich.text import Text
from textual import on, work
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical

from bevel_tui.diagnosis.logs.log_lines import has_message
from bevel_tui.records.errors import BevelError
from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.findings_tab import draw_cause
from bevel_tui.ui.dashboard.log_box import LogEntry, draw_message
from bevel_tui.ui.dashboard.snapshot_source import REDRAW_PERIOD, SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.table import Table, plain_cell
from bevel_tui.views.dashboard.node_rows import NodeRow, list_node_rows
from bevel_tui.views.dashboard.node_table import (
    NodeVitals,
    collect_vitals,
    describe_node,
    draw_columns,
    name_node,
    sort_nodes,
)
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas

_HELP = "A node is healthy if it responds. Cert: days until its certificate expires."
#: The minimum terminal width for showing the log, and the fraction of the width that the log uses
_MIN_WIDTH_FOR_LOG = 120
_LOG_SHARE = 0.36
#: The number of log lines to keep, which is more than any terminal can show
_LOG_LINES = 100
#: Seconds that the cursor must stay on a node before its log is requested
_LOG_DELAY = 0.2


class NodesTab(Horizontal):
    """Lists the nodes of all networks, with unhealthy nodes first."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="nodes")
        self._source = source
        self.rows: dict[str | None, NodeRow] = {}
        self._vitals: dict[str, NodeVitals] = {}
        self._usage_seen = 0
        #: Identifies the pod whose log is followed. It includes the restart count because a restart ends the stream.
        self._followed: tuple[object, ...] = ()
        self._log: deque[str] = deque(maxlen=_LOG_LINES)
        self._has_new_lines = False

    def compose(self) -> ComposeResult:
        with Vertical():
            yield with_help(RowTable(id="node-table", sortable=True), _HELP)
            yield Lines(id="node", classes="words", can_focus=False)
        yield Lines(id="node-log", can_focus=False)

    def on_mount(self) -> None:
        self.set_interval(REDRAW_PERIOD, self._show_news)

    @property
    def selected(self) -> NodeRow | None:
        """The node under the cursor."""
        return self.rows.get(self.query_one(Table).selected_key)

    def draw(self) -> None:
        source = self._source
        table = self.query_one(Table)
        if source.snapshot is None:
            return
        rows = list_node_rows(source.snapshot, source.overview, source.diagnosis)
        self.rows = {
            row.key: row for row in sort_nodes(rows) if source.states[row.organization.place.network].has_nodes
        }
        width = self.app.size.width - 2
        log = self.query_one("#node-log")
        log.display = self.app.size.width >= _MIN_WIDTH_FOR_LOG and any(row.pod for row in self.rows.values())
        log.styles.width = log_width = int(width * _LOG_SHARE) if log.display else 0
        self._usage_seen = source.pulse.usage_revision
        self._vitals = {row.key: collect_vitals(row, source.snapshot, source.pulse.usage) for row in self.rows.values()}
        columns = draw_columns(list(self._vitals.values()), width - log_width - 1)
        table.set_columns(list(columns))
        cells = (tuple(map(_make_cell, row)) for row in zip(*columns.values(), strict=True))
        table.fill(zip(self._vitals, cells, strict=True))
        self._show_selected()

    def _show_news(self) -> None:
        if self._usage_seen != self._source.pulse.usage_revision and self.screen.is_current:
            self.draw()
        self._show_new_lines()

    def on_lines_resized(self) -> None:
        self._show_selected()
        self._has_new_lines = True

    @on(Table.RowHighlighted)
    def _show_selected(self) -> None:
        box = self.query_one("#node", Lines)
        row = self.selected
        canvas = Canvas(box.room)
        if row is None:
            box.show([])
        elif row.cause is not None and row.condition.state != "ok":
            box.show(draw_cause(self, self._source, [row.cause], canvas), row.key)
        else:
            box.show(describe_node(self._vitals[row.key], canvas), row.key)
        self.follow_log()

    # ------------------------------------------------------------ the log

    def follow_log(self) -> None:
        """Follow the selected node's log while the log pane is visible, and stop following any other log."""
        is_visible = self.display and self.query_one("#node-log").display and self.screen.is_current
        row = self.selected if is_visible else None
        followed = (row.key, row.pod, row.restarts, row.condition.words) if row is not None else ()
        if followed == self._followed:
            return
        self._followed = followed
        self._has_new_lines = True
        self._log.clear()
        self.workers.cancel_group(self, "log")
        if row is not None:
            self._read_log(row)

    @work(group="log")
    async def _read_log(self, row: NodeRow) -> None:
        watch = self._source.watch
        if watch is None or row.workload is None or not row.pod:
            return
        await asyncio.sleep(_LOG_DELAY)
        place = (row.workload.cluster, row.workload.namespace or "", row.pod, row.container)
        try:
            async with aclosing(watch.follow(*place, tail=_LOG_LINES, timestamps=True)) as lines:
                async for line in lines:
                    self._log.append(line)
                    self._has_new_lines = True
        except BevelError as error:
            self._log.append(error.message)
            self._has_new_lines = True

    def _show_new_lines(self) -> None:
        """Draw any new log lines. This runs on a timer because a node may log thousands of lines per second."""
        if not self._has_new_lines:
            return
        self._has_new_lines = False
        box = self.query_one("#node-log", Lines)
        row = self.selected
        canvas = Canvas(box.room)
        room = max(1, box.content_region.height - 1)
        title = canvas.fit((f"Logs: {name_node(row)}" if row is not None else "", "bold"))
        # A stack trace would push the error that it belongs to out of this small pane.
        messages = [entry for entry in self._log if has_message(LogEntry.parse(entry).text)]
        lines = [line for entry in messages[-room:] for line in draw_message(entry, canvas)]
        box.show([title, *lines[-room:]])


def _make_cell(line: Line) -> Text:
    return Text.assemble(*(plain_cell(*span) for span in line), no_wrap=True)
