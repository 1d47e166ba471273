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
from bevel_tui.views.dashboard.pod_usage import format_cpu, format_memory
from bevel_tui.views.state_labels import Line, glyph, style
from bevel_tui.views.text_width import Canvas, wrap

_HELP = "A node is healthy if its process responds. CPU and memory are shown if the cluster has a metrics API."
_NAME_COLUMN = "  Node"
#: Columns to drop, in this order, when space is short
_OPTIONAL_COLUMNS = ("Version", "Machine", "Peers", "Cluster", "Restarts", "CPU", "Memory", "Age", "Organization")
#: The minimum terminal width for showing the log, and the fraction of the width that the log uses
_MIN_WIDTH_FOR_LOG = 120
_LOG_SHARE = 0.42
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
        self.set_interval(REDRAW_PERIOD, self._show_new_lines)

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
        self.rows = {row.key: row for row in rows if source.states[row.organization.place.network].has_nodes}
        width = self.app.size.width - 2
        log = self.query_one("#node-log")
        log.display = self.app.size.width >= _MIN_WIDTH_FOR_LOG and any(row.pod for row in self.rows.values())
        log.styles.width = log_width = int(width * _LOG_SHARE) if log.display else 0
        cells = {row.key: self._make_cells(row) for row in self.rows.values()}
        columns = _choose_columns(list(cells.values()), width - log_width - 1)
        table.set_columns(columns)
        table.fill((key, tuple(row[name] for name in columns)) for key, row in cells.items())
        self._show_selected()

    def _make_cells(self, row: NodeRow) -> dict[str, Text]:
        place = row.organization.place
        (state, words, _) = row.condition
        cpu, memory = self._format_usage(row)
        name = plain_cell(f"{glyph(state)} {row.name}", "" if state == "ok" else "bold")
        name.stylize(style(state), 0, 1)

        def make_cell(value: object, width: int, kind: str = "") -> Text:
            text, kind = ("-", "dim") if value in (None, "") else (value, kind)
            return plain_cell(f"{text:>{width}}", kind)

        return {
            _NAME_COLUMN: name,
            "Organization": plain_cell(place.organization),
            "Cluster": plain_cell(place.cluster, "dim"),
            "State": plain_cell(words, style(state)),
            "Block": make_cell(row.height, 5),
            "Peers": make_cell(row.peers, 5),
            "Age": make_cell(row.age, 3, "dim"),
            "CPU": make_cell(cpu, 10, "cyan"),
            "Memory": make_cell(memory, 6),
            "Restarts": make_cell(row.restarts or None, 8, "yellow"),
            "Machine": make_cell(row.machine, 1, "dim"),
            "Version": make_cell(row.version, 1, "dim"),
        }

    def _format_usage(self, row: NodeRow) -> tuple[str, str]:
        """Return the formatted CPU and memory usage, or empty strings if the usage is unknown."""
        workload = row.workload
        usage = self._source.usage.find(workload.cluster, workload.namespace or "", row.pod) if workload else None
        return (format_cpu(usage.millicores), format_memory(usage.memory)) if usage else ("", "")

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
            box.show(_describe_node(row, *self._format_usage(row), canvas), row.key)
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
        title = canvas.fit((f"Logs: {row.name}" if row is not None else "", "bold"))
        # A stack trace would push the error that it belongs to out of this small pane.
        messages = [entry for entry in self._log if has_message(LogEntry.parse(entry).text)]
        lines = [line for entry in messages[-room:] for line in draw_message(entry, canvas)]
        box.show([title, *lines[-room:]])


def _choose_columns(rows: list[dict[str, Text]], room: int) -> list[str]:
    """Return the columns that are not empty and fit within `room`."""
    widths = {
        name: 2 + max(len(name), *(row[name].cell_len for row in rows))
        for name in (rows[0] if rows else ())
        if any(row[name].plain.strip() != "-" for row in rows)
    }
    for name in _OPTIONAL_COLUMNS:
        if sum(widths.values()) > room:
            widths.pop(name, None)
    return list(widths)


def _describe_node(row: NodeRow, cpu: str, memory: str, canvas: Canvas) -> list[Line]:
    """Render the node details that do not fit in the table."""
    state, words, reason = row.condition
    lines = wrap(canvas, (words.capitalize(), style(state)), f": {reason}", hang=0) if reason else []
    facts = {
        "Address": row.addresses[0] if row.addresses else "",
        "Pod": f"{row.workload.namespace}/{row.pod}" if row.workload and row.pod else "",
        "Machine": f"{row.machine} in {row.organization.place.cluster}" if row.machine else "",
        "Version": row.version,
        "Usage": f"CPU {cpu}, memory {memory}" if cpu else "",
    }
    return [*lines, *(canvas.fit((f"{label:<9}", "dim"), text) for label, text in facts.items() if text)]
