"""The screen that lists all objects of one kind across all clusters, opened with `:pods`, for example."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import BindingType
from textual.widgets import DataTable

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.base_screen import INSPECT, RowTable, SourceScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell
from bevel_tui.views.snapshots import object_health
from bevel_tui.views.snapshots.objects import ScreenSubject


class KindScreen(SourceScreen):
    """A live table of all objects of one kind across all clusters."""

    heading = "Objects"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT]

    def __init__(self, source: SnapshotSource, kind: str) -> None:
        super().__init__(source)
        self._kind = kind
        self._subjects: dict[str, ScreenSubject] = {}

    def body(self) -> ComposeResult:
        yield RowTable(id="kind", title=self._kind, sortable=True)

    def on_mount(self) -> None:
        self.header.crumbs = (self._kind,)
        self.set_focus(self.query_one(Table))

    def draw(self, snapshot: Snapshot) -> None:
        rows: list[Row] = []
        self._subjects = {}
        columns = ("State", "Cluster", "Namespace", "Name", "Details")[: 4 if self.has_class("-narrow") else None]
        for cluster in snapshot.clusters:
            for observed in cluster.of(self._kind):
                subject = ScreenSubject(cluster.cluster, self._kind, observed.namespace, observed.name)
                state, details = object_health.health(observed, self._kind)
                is_completed = self._kind == "Pod" and observed.phase == "Succeeded"
                state_text = plain_cell("- completed", "dim") if is_completed else state_cell(state)
                place = (subject.cluster, subject.namespace or "", subject.name)
                self._subjects[" ".join(place)] = subject
                cells = (state_text, *map(plain_cell, place), plain_cell(details, "dim"))
                rows.append((" ".join(place), cells[: len(columns)]))
        table = self.query_one(Table)
        table.set_columns(columns)
        table.border_title = f"{self._kind} ({len(rows)})"
        table.fill(sorted(rows, key=lambda row: (row[1][0].style == "dim", row[0])))

    def selected_subject(self) -> ScreenSubject | None:
        return self._subjects.get(self.query_one(Table).selected_key or "")

    def on_data_table_row_selected(self, _event: DataTable.RowSelected) -> None:
        self.action_inspect("events")
