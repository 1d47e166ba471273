"""The dashboard's Nodes tab, with a node table, details of the selected node and, on wide terminals, its log."""

from __future__ import annotations

from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.log_pane import FollowedLog, LogPane
from bevel_tui.ui.dashboard.snapshot_source import REDRAW_PERIOD, SnapshotSource
from bevel_tui.ui.dashboard.suggested_fix import draw_cause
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

_HELP = "A node is healthy if it responds. Cert: days until its certificate expires."
#: The minimum terminal width for showing the log, and the fraction of the width that the log uses
_MIN_WIDTH_FOR_LOG = 120
_LOG_SHARE = 0.36


class NodesTab(Horizontal):
    """Lists the nodes of all networks, with unhealthy nodes first."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="nodes")
        self._source = source
        self.rows: dict[str | None, NodeRow] = {}
        self._vitals: dict[str, NodeVitals] = {}
        self._usage_seen = 0

    def compose(self) -> ComposeResult:
        with Vertical():
            yield with_help(RowTable(id="node-table", sortable=True), _HELP)
            yield Lines(id="node", classes="words", can_focus=False)
        yield LogPane(self._source, id="node-log", is_compact=True)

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
        rows = list_node_rows(source.snapshot, source.overview, source.situations)
        self.rows = {
            row.key: row for row in sort_nodes(rows) if source.states[row.organization.place.network].has_nodes
        }
        width = self.app.size.width - 2
        log = self.query_one("#node-log")
        log.display = self.app.size.width >= _MIN_WIDTH_FOR_LOG and any(row.pod for row in self.rows.values())
        log.styles.width = log_width = int(width * _LOG_SHARE) if log.display else 0
        # The details only need more than a line for a cause and its fix.
        has_cause = any(row.cause for row in self.rows.values())
        table.styles.max_height = None if has_cause else "85%"
        self.query_one("#node").styles.min_height = None if has_cause else 2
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

    @on(Lines.Resized)
    @on(Table.RowHighlighted)
    def _show_selected(self) -> None:
        box = self.query_one("#node", Lines)
        row = self.selected
        canvas = Canvas(box.room)
        if row is None:
            box.show([])
        elif row.cause is not None:
            box.show(draw_cause(self, self._source, [row.cause], canvas), row.key)
        else:
            lines = describe_node(self._vitals[row.key], canvas)
            box.show(lines[: box.content_region.height or None], row.key)
        self.follow_log()

    # ------------------------------------------------------------ the log

    def follow_log(self) -> None:
        """Follow the selected node's log while the log pane is visible, and stop following any other log."""
        is_visible = self.display and self.query_one("#node-log").display and self.screen.is_current
        row = self.selected if is_visible else None
        log = None
        if row is not None and row.workload is not None:
            place = (row.workload.cluster, row.workload.namespace or "", row.pod, row.container)
            log = FollowedLog(name_node(row), *place, (row.restarts, row.condition.words))
        self.query_one(LogPane).follow(log)


def _make_cell(line: Line) -> Text:
    return Text.assemble(*(plain_cell(*span) for span in line), no_wrap=True)
