"""A table of all nodes' figures, for sorting and comparing them. The board describes one node at a time."""

from __future__ import annotations

from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import BindingType

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.ui.dashboard.base_screen import INSPECT, RowTable, SourceScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.table import Table, plain_cell
from bevel_tui.views.dashboard.node_rows import NodeRow, list_node_rows
from bevel_tui.views.dashboard.node_table import collect_vitals, draw_columns, sort_nodes
from bevel_tui.views.snapshots.objects import ScreenSubject

_HELP = "A node is healthy if it responds. Cert: days until its certificate expires."
_USAGE_REDRAW_PERIOD = 2.0


class NodesScreen(SourceScreen):
    """Lists the nodes of all networks, with unhealthy nodes first."""

    heading = "Nodes"
    AUTO_FOCUS = "#node-table"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT]

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(source)
        self._rows: dict[str | None, NodeRow] = {}

    def body(self) -> ComposeResult:
        yield with_help(RowTable(id="node-table", sortable=True), _HELP)

    def on_mount(self) -> None:
        self.set_interval(_USAGE_REDRAW_PERIOD, self.on_resize)

    def on_resize(self) -> None:
        if self.source.snapshot is not None and self.is_current:
            self.draw(self.source.snapshot)

    def draw(self, snapshot: Snapshot) -> None:
        source = self.source
        nodes = sort_nodes(list_node_rows(snapshot, source.overview, source.situations))
        self._rows = {row.key: row for row in nodes if source.states[row.organization.place.network].has_nodes}
        vitals = {row.key: collect_vitals(row, snapshot, source.pulse.usage) for row in self._rows.values()}
        columns = draw_columns(list(vitals.values()), self.app.size.width - 3)
        table = self.query_one(Table)
        table.set_columns(list(columns))
        cells = (tuple(map(_make_cell, row)) for row in zip(*columns.values(), strict=True))
        table.fill(zip(vitals, cells, strict=True))

    def selected_subject(self) -> ScreenSubject | None:
        row = self._rows.get(self.query_one(Table).selected_key)
        return row.workload if row else None

    def on_data_table_row_selected(self) -> None:
        self.action_inspect("events")


def _make_cell(line: Line) -> Text:
    return Text.assemble(*(plain_cell(*span) for span in line), no_wrap=True)
