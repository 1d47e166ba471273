"""The dashboard's Changes tab, which lists what has happened since the dashboard was opened."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Static

from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.table import Table, plain_cell, state_cell
from bevel_tui.views.dashboard.changes import ChangeEntry


class ChangesTab(Vertical):
    """A table of changes, newest first, with the full text of the selected change below it."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="timeline")
        self._source = source
        self._entries: dict[str | None, ChangeEntry] = {}

    def compose(self) -> ComposeResult:
        yield with_help(RowTable(id="change-table", sortable=True), "Press Enter to open the item that changed.")
        yield Static(id="about-change", classes="words")

    @property
    def selected(self) -> ChangeEntry | None:
        """The change under the cursor."""
        return self._entries.get(self.query_one(Table).selected_key)

    def draw(self) -> None:
        self._entries = {}
        rows = []
        table = self.query_one(Table)
        now = self._source.now
        for number, entry in enumerate(reversed(self._source.list_history())):
            self._entries[str(number)] = entry
            time = plain_cell(format_moment(entry.time, now), "dim")
            cells = (time, plain_cell(entry.about.cluster), state_cell(entry.state), plain_cell(entry.text))
            rows.append((str(number), cells))
        table.set_columns(("Time", "Cluster", "State", "Change"))
        table.fill(reversed(rows))
        self.on_data_table_row_highlighted()

    def on_data_table_row_highlighted(self) -> None:
        """Show the full text of the change under the cursor."""
        text = self.selected.text if self.selected else "Nothing has changed since you opened the dashboard."
        self.query_one("#about-change", Static).update(Content(clean(text)))
        self.screen.refresh_bindings()
