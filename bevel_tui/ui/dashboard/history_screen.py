"""The dashboard's history, which lists what has happened since the dashboard was opened."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import BindingType
from textual.content import Content
from textual.widgets import Static

from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT, RowTable, SourceScreen
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.table import Table, plain_cell, state_cell
from bevel_tui.views.dashboard.changes import ChangeEntry, describe_last_incident
from bevel_tui.views.situation.chains import get_subject
from bevel_tui.views.snapshots.objects import ScreenSubject


class HistoryScreen(SourceScreen):
    """A table of changes, newest first, with the full text of the selected change and the last incident below it."""

    heading = "History"
    AUTO_FOCUS = "#change-table"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT, COPY]

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(source)
        self._entries: dict[str | None, ChangeEntry] = {}

    def body(self) -> ComposeResult:
        yield with_help(RowTable(id="change-table", sortable=True), "Press Enter to open the item that changed.")
        yield Static(id="about-change", classes="words")

    @property
    def _selected(self) -> ChangeEntry | None:
        return self._entries.get(self.query_one(Table).selected_key)

    def draw(self, snapshot: Snapshot) -> None:
        self._entries = {}
        rows = []
        for number, entry in enumerate(reversed(self.source.list_history())):
            self._entries[str(number)] = entry
            time = plain_cell(format_moment(entry.time, self.source.now), "dim")
            cells = (time, plain_cell(entry.about.cluster), state_cell(entry.state), plain_cell(entry.text))
            rows.append((str(number), cells))
        table = self.query_one(Table)
        table.set_columns(("Time", "Cluster", "State", "Change"))
        table.fill(reversed(rows))
        self.on_data_table_row_highlighted()

    def on_data_table_row_highlighted(self) -> None:
        text = self._selected.text if self._selected else "Nothing has changed since you opened the dashboard."
        incidents = map(describe_last_incident, self.source.situations.values())
        self.query_one("#about-change", Static).update(Content("\n".join(map(clean, (text, *incidents)))))

    def selected_finding(self) -> Finding | None:
        about = self._selected.about if self._selected else None
        return about if isinstance(about, Finding) else None

    def selected_subject(self) -> ScreenSubject | None:
        about = self._selected.about if self._selected else None
        if isinstance(about, Finding):
            return get_subject(about)
        return about if about and about.cluster else None

    def on_data_table_row_selected(self) -> None:
        """Open what has changed. A change of the network's state leads back to the board."""
        finding = self.selected_finding()
        subject = self.selected_subject()
        if finding is not None:
            self.app.push_screen(FindingScreen(self.source, finding))
        elif subject is None:
            self.action_back()
        elif subject.kind in OBJECTS:
            self.action_inspect("events")
        else:
            rows = (row for cluster in self.source.overview.clusters for row in cluster.organizations)
            places = [row.place for row in rows if row.place.cluster == subject.cluster]
            if places:
                place = next((one for one in places if subject.namespace in one.namespaces), places[-1])
                self.app.push_screen(OrganizationScreen(self.source, place))

    def action_copy(self) -> None:
        """Copy the finding's command, or the name and the text of another change."""
        change = self._selected
        if change is None or isinstance(change.about, Finding):
            super().action_copy()
        else:
            self.app.push_screen(CopyDialog(*((text, text) for text in (change.about.name, change.text))))
