"""The dashboard's history: the revisions that the clusters store, and what has happened while the dashboard was open."""

from __future__ import annotations

from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import BindingType

from bevel_tui.plan.revisions.rollback_preset import choose_default
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Finding
from bevel_tui.records.revisions import Revision, has_unfinished_change
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.ui.activity import activity
from bevel_tui.ui.dashboard.action_dialog import find_managed_verb
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT, RowTable, SourceScreen
from bevel_tui.ui.dashboard.clickable_lines import ClickableLine, ClickableLines
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.table import Table, plain_cell, state_cell
from bevel_tui.views.board.fix_lines import draw_key
from bevel_tui.views.dashboard.cause_lines import describe_failure
from bevel_tui.views.dashboard.changes import ChangeEntry
from bevel_tui.views.dashboard.incident_lines import draw_last_incident
from bevel_tui.views.dashboard.revision_entries import describe_revision, draw_revision
from bevel_tui.views.dashboard.state_lines import draw_rule
from bevel_tui.views.situation.chains import get_subject
from bevel_tui.views.snapshots.objects import ScreenSubject

_MAX_ROW_LINES = 3


class HistoryScreen(SourceScreen):
    """A table of changes, newest first, with the details of the selected one and the last incident below it."""

    heading = "History"
    AUTO_FOCUS = "#change-table"
    BINDINGS: ClassVar[list[BindingType]] = [*INSPECT, COPY]

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(source)
        self._entries: dict[str | None, ChangeEntry] = {}
        #: Each network's revisions, oldest first
        self._revisions: dict[str, list[Revision]] = {}
        self._read_errors: list[str] = []
        #: The networks that a run was changing when the revisions were read, or None before the first read
        self._changing: set[str] | None = None

    def body(self) -> ComposeResult:
        table = RowTable(id="change-table", sortable=True)
        table.max_row_lines = _MAX_ROW_LINES
        yield with_help(table, "Press Enter to open the item that changed.")
        yield ClickableLines(id="about-change")

    @property
    def _selected(self) -> ChangeEntry | None:
        return self._entries.get(self.query_one(Table).selected_key)

    def on_screen_resume(self) -> None:
        """Read the revisions again, because a rollback may have added one."""
        self._changing = None
        if self.source.snapshot is not None:
            self.draw(self.source.snapshot)

    def draw(self, snapshot: Snapshot) -> None:
        changing = {name for name, situation in self.source.situations.items() if situation.is_changing}
        if changing != self._changing:
            self._changing = changing
            self._read_revisions()
        self._fill_table()

    @activity("Reading the revisions", restarts=True)
    async def _read_revisions(self) -> None:
        is_first_read = not self._revisions
        errors = []
        for name in list(self.source.situations):
            network = self.source.network(name)
            if network is None or self.source.read_revisions is None:
                continue
            try:
                self._revisions[name] = await self.source.read_revisions(network)
            except BevelError as error:
                errors.append(f"Cannot read the revisions: {error.message}")
        self._read_errors = errors
        self._fill_table()
        if is_first_read:
            self._select_unfinished_change()

    def _select_unfinished_change(self) -> None:
        """Select the revision that can be undone, unless the user has already moved the cursor."""
        table = self.query_one(Table)
        keys = {
            f"{name}/{revisions[-1].number}"
            for name, revisions in self._revisions.items()
            if has_unfinished_change(revisions)
        }
        rows = (number for number, row in enumerate(table.ordered_rows) if row.key.value in keys)
        if table.cursor_row == 0:
            table.move_cursor(row=next(rows, 0))

    def _fill_table(self) -> None:
        events = reversed(self.source.list_history())
        self._entries = {
            f"{name}/{revision.number}": describe_revision(name, revision, is_current=revision is revisions[-1])
            for name, revisions in self._revisions.items()
            for revision in revisions
        }
        self._entries |= {str(number): entry for number, entry in enumerate(events)}
        rows = []
        for key, entry in sorted(self._entries.items(), key=lambda pair: pair[1].time):
            time = plain_cell(format_moment(entry.time, self.source.now) if entry.time else "unknown", "dim")
            about = plain_cell(self._name_subject(entry), "bold" if entry.revision else "")
            rows.append((str(key), (time, about, state_cell(entry.state), plain_cell(entry.text))))
        table = self.query_one(Table)
        table.set_columns(("Time", "About", "State", "Change"))
        table.fill(reversed(rows))
        self._draw_details()

    def _name_subject(self, entry: ChangeEntry) -> str:
        if entry.revision is None:
            return entry.about.cluster or "network"
        network = f"{entry.about.name} " if len(self._revisions) > 1 else ""
        return f"{network}revision {entry.revision.number}"

    @on(Table.RowHighlighted)
    @on(Lines.Resized)
    def _draw_details(self) -> None:
        box = self.query_one(ClickableLines)
        canvas = Canvas(box.room)
        entry = self._selected
        self.name_act_key("Roll back" if self._find_rollback() else "")
        self.refresh_bindings()
        title = self._name_subject(entry) if entry and entry.revision else "Details"
        lines = [draw_rule(f"{title[0].upper()}{title[1:]}", canvas), *self._draw_entry(entry, canvas)]
        entries = [ClickableLine(line) for line in lines]
        if rollback := self._find_rollback():
            label = f"Roll back to {self._name_target(*rollback)}"
            key = canvas.fit(*draw_key(self.get_key_label("act"), label))
            entries += (ClickableLine(line, self.action_act) for line in ((), key))
        is_about_revision = entry is not None and entry.revision is not None
        for situation in self.source.situations.values():
            if summary := [ClickableLine(line) for line in draw_last_incident(situation, canvas)]:
                gap = ClickableLine(())
                entries = [*entries, gap, *summary] if is_about_revision or rollback else [*summary, gap, *entries]
        for error in self._read_errors:
            entries += map(ClickableLine, ((), *wrap(canvas, (error, "dim"), hang=0)))
        box.show_entries(entries, self.query_one(Table).selected_key)

    def _name_target(self, network: str, number: int | None) -> str:
        revisions = self._revisions.get(network, ())
        if number is None and has_unfinished_change(revisions):
            number = choose_default(network, revisions).number
        return "the last successful revision" if number is None else f"revision {number}"

    def _draw_entry(self, entry: ChangeEntry | None, canvas: Canvas) -> list[Line]:
        if entry is None or entry.revision is None:
            return wrap(canvas, entry.text if entry else "Nothing has changed since you opened the dashboard.", hang=0)
        network = entry.about.name
        is_current = entry.revision in self._revisions[network][-1:]
        roots = [root for root in self.source.diagnosis.roots if is_current and root.facts.network == network]
        return draw_revision(entry.revision, describe_failure(roots), canvas)

    def _find_rollback(self) -> tuple[str, int | None] | None:
        """Return the network and the revision that the selected row can roll back to. None stands for the default one."""
        entry = self._selected
        if entry is None or self.source.readonly or self.source.roll_back is None:
            return None
        if isinstance(entry.about, Finding):
            return (entry.about.facts.network, None) if self._is_open_failure(entry.about) else None
        revisions = self._revisions.get(entry.about.name, ())
        if entry.revision is None or not revisions:
            return None
        if entry.revision.number != revisions[-1].number:
            return entry.about.name, entry.revision.number
        return (entry.about.name, None) if has_unfinished_change(revisions) else None

    def _is_open_failure(self, finding: Finding) -> bool:
        is_open = any(root.id == finding.id for root in self.source.diagnosis.roots)
        return is_open and find_managed_verb(finding) == "rollback"

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable the keys that apply to the selected row."""
        if self.is_mounted and action in ("act", "inspect"):
            subject = self.selected_subject()
            if action == "inspect":
                return subject is not None and subject.kind in OBJECTS
            if subject is None:
                return self._find_rollback() is not None
        return super().check_action(action, parameters)

    def action_act(self) -> None:
        """Offer the selected row's rollback, or else the actions for what has changed."""
        rollback = self._find_rollback()
        if rollback is not None and self.source.roll_back is not None:
            self.source.roll_back(*rollback)
        else:
            super().action_act()

    def selected_finding(self) -> Finding | None:
        about = self._selected.about if self._selected else None
        return about if isinstance(about, Finding) else None

    def selected_subject(self) -> ScreenSubject | None:
        about = self._selected.about if self._selected else None
        if isinstance(about, Finding):
            return get_subject(about)
        return about if about and about.cluster else None

    def on_data_table_row_selected(self) -> None:
        """Open what has changed, or a revision's preset. A change of the network's state leads back to the board."""
        finding = self.selected_finding()
        subject = self.selected_subject()
        if finding is not None:
            self.app.push_screen(FindingScreen(self.source, finding))
        elif self._selected is not None and self._selected.revision is not None:
            self.app.push_screen(
                CopyDialog((f"Preset of revision {self._selected.revision.number}", self._selected.revision.preset))
            )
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
