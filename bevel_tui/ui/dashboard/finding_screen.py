"""One finding: cause, remedy and command first, then the evidence, its root cause and its consequences."""

from __future__ import annotations

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content

from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.action_dialog import Retry, offer_actions
from bevel_tui.ui.dashboard.base_screen import INSPECT, SourceScreen, subject_of
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.findings import finding_lines
from bevel_tui.views.objects import ScreenSubject
from bevel_tui.views.state_labels import clean
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.verdict import name_cause


class FindingScreen(SourceScreen):
    """Shows a finding, updates it with each snapshot, and marks it when it is resolved."""

    heading = "Finding"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("a", "act", "Repair", id="dashboard.act", tooltip="Choose an action. It runs only after you confirm"),
        Binding("o", "object", "Object", id="dashboard.object", tooltip="Show the object: YAML, events, logs"),
        *INSPECT,
        Binding("u", "root", "Root cause", id="dashboard.root", tooltip="Show the cause of this finding"),
    ]

    def __init__(self, source: SnapshotSource, finding: Finding, *, retry: Retry | None = None) -> None:
        super().__init__(source, retry=retry)
        self.finding = finding
        self.over = False

    def body(self) -> ComposeResult:
        box = Lines(id="finding", classes="panel")
        box.border_title = Content(name_cause(self.finding))
        box.border_subtitle = Content(clean(self.finding.code))
        yield with_help(box, "Press a to repair, o for the object, or u for the root cause.")

    def on_mount(self) -> None:
        super().on_mount()
        self.header.crumbs = tuple(part for part in (self.finding.cluster, self.finding.namespace) if part)
        self.set_focus(self.query_one("#finding"))

    def draw(self, snapshot: Snapshot) -> None:
        diagnosis = self.source.diagnosis
        current = next((f for f in diagnosis.findings if f.id == self.finding.id), None)
        self.over = current is None
        self.finding = current or self.finding
        self._show_finding()

    def _show_finding(self) -> None:
        box = self.query_one("#finding", Lines)
        box.show(finding_lines(self.finding, self.source.diagnosis, Canvas(min(box.room, 110)), resolved=self.over))

    def on_lines_resized(self) -> None:
        """Wrap the lines again for the new width."""
        self._show_finding()

    def action_act(self) -> None:
        """Choose an action for the finding."""
        if self.source.snapshot is not None:
            offer_actions(self, self.source, self.finding, self.retry)

    def selected_subject(self) -> ScreenSubject:
        """The object of the finding."""
        return subject_of(self.finding)

    def action_object(self) -> None:
        """Open the object of the finding, if it can be shown."""
        self.action_inspect("yaml")

    def action_root(self) -> None:
        """Open the root cause."""
        root = self.source.diagnosis.chain(self.finding)[-1]
        if root.id == self.finding.id:
            self.notify("This is the root cause.")
        else:
            self.app.push_screen(FindingScreen(self.source, root, retry=self.retry))

    def where(self) -> tuple[str, str | None] | None:
        return self.finding.cluster, self.finding.namespace
