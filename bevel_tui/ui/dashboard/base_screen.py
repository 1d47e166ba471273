"""The base of the dashboard's screens. They read the source several times a second and draw what is new."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, ClassVar, Literal, cast

from textual.app import App, SuspendNotSupported
from textual.binding import Binding, BindingType

from bevel_tui.records.text.shell import kubectl
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.action_dialog import Retry, extend_run, offer_actions
from bevel_tui.ui.dashboard.snapshot_source import REDRAW_PERIOD, SnapshotSource
from bevel_tui.ui.help import Hint
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.table import Table
from bevel_tui.views.objects import ScreenSubject
from bevel_tui.views.problems import format_problem, from_finding
from bevel_tui.views.state_labels import clean

if TYPE_CHECKING:
    from textual.widget import Widget

    from bevel_tui.records.findings import Finding
    from bevel_tui.records.snapshot import Snapshot
    from bevel_tui.ui.deployment.run_host import RunHost


Tab = Literal["yaml", "events", "logs"]

#: for screens with a list of objects or findings
INSPECT = (
    Binding("a", "act", "Actions", id="dashboard.act", tooltip="Choose an action. It runs only after you confirm"),
    Binding("l", "inspect('logs')", "Logs", id="dashboard.logs", tooltip="Show its logs"),
    Binding("d,e", "inspect('events')", "Describe", id="dashboard.events", tooltip="Show its state and events"),
    Binding("Y", "inspect('yaml')", "YAML", id="dashboard.yaml", tooltip="Show its YAML"),
)
COPY = Binding("y", "copy", "Copy", id="dashboard.copy", tooltip="Copy its command or its address")
#: for a table or a tree. Textual's own binding is not in the footer
OPEN = Binding("enter", "select_cursor", "Details", id="dashboard.open", tooltip="Show its details")


class RowTable(Table):
    """A table whose rows Enter opens."""

    BINDINGS: ClassVar[list[BindingType]] = [OPEN]


def subject_of(finding: Finding) -> ScreenSubject:
    """The object of a finding."""
    return ScreenSubject(finding.cluster, finding.kind, finding.namespace, finding.name)


class SourceScreen(BaseScreen):
    """A screen over the source. Subclasses define `draw`, which gets the newest snapshot."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "r", "checks", "Check now", show=False, id="dashboard.checks", tooltip="Run the reachability checks again"
        ),
        Binding("exclamation_mark", "shell", "Shell", show=False, id="dashboard.shell", tooltip="Open a shell"),
        Binding("slash", "open_filter", "Filter", id="filter", tooltip="Filter the list, or search the text"),
        Binding("colon", "go", "Go to", show=False, id="go", tooltip="Go to any object, cluster or page"),
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump", tooltip="Jump to a panel by a letter"),
    ]

    def __init__(self, source: SnapshotSource, *, retry: Retry | None = None) -> None:
        super().__init__()
        self.source = source
        self.retry = retry
        self._seen = -1

    def on_mount(self) -> None:
        super().on_mount()
        self.set_interval(REDRAW_PERIOD, self.redraw)
        self.redraw()

    def on_screen_resume(self) -> None:
        self.redraw()

    def _show_hint(self, focused: Widget | None) -> None:
        """The footer names the keys, so the help of a widget waits behind `?`."""
        self.query_one(Hint).show("")

    def redraw(self) -> None:
        """Draw if the screen is visible and the source has changed."""
        if not self.is_current and self._seen >= 0:
            return
        if self.source.revision == self._seen or self.source.snapshot is None:
            return
        self._seen = self.source.revision
        overview = self.source.overview
        if overview is not None:
            self.header.network = ", ".join(overview.networks)
            self.header.simulated = overview.simulated
        self.header.note = "the file differs from what runs" if self.source.has_undeployed_edits else ""
        self.draw(self.source.snapshot)

    def draw(self, snapshot: Snapshot) -> None:
        """Show this snapshot."""

    def where(self) -> tuple[str, str | None] | None:
        """The cluster and namespace of the screen, for the shell."""
        return None

    def places(self) -> Iterable[PaletteCommand]:
        """Clusters, organizations, findings and objects."""
        return self.source.navigator.list_places(self) if self.source.navigator is not None else ()

    def selected_subject(self) -> ScreenSubject | None:
        """The object of the selected row, for the keys of `INSPECT`."""
        return None

    def action_inspect(self, tab: Tab) -> None:
        """Show the selected object: its YAML, its state and events, or its logs."""
        subject = self.selected_subject()
        if subject is None:
            self.notify("Select an object first.")
        elif self.source.navigator is not None and not self.source.navigator.open_object(self, subject, tab):
            self.notify(f"A {clean(subject.kind)} has no YAML, events or logs of its own.")

    def selected_finding(self) -> Finding | None:
        """The finding of the selected row. Actions are about it rather than about the row's object."""
        return None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Offer no actions in a dashboard that must not change anything."""
        return not self.source.readonly if action == "act" else super().check_action(action, parameters)

    def action_act(self) -> None:
        """Choose an action for the selected row."""
        about = self.selected_finding() or self.selected_subject()
        if about is None:
            self.notify("Select an object first.")
        else:
            offer_actions(self, self.source, about, self.retry)

    def action_copy(self) -> None:
        """Copy the command of the selected finding, or all of it."""
        if (finding := self.selected_finding()) is not None:
            texts = [("Command", "", finding.command)] if finding.command else []
            texts.append(("Finding", "", format_problem(from_finding(finding), evidence=True)))
            self.app.push_screen(CopyDialog(texts))

    def commands(self) -> Iterable[PaletteCommand]:
        """Palette commands, in addition to the keys."""
        yield PaletteCommand("Check now", "Run the reachability checks again", self.action_checks)
        yield PaletteCommand("Extend a run's time limit", "Extend a run's time limit", self.more_time)

    def more_time(self) -> None:
        """Ask how much more time the current run gets."""
        extend_run(self, self.source, cast("RunHost", self.app).sessions)

    def action_checks(self) -> None:
        """Run the reachability checks of all networks again. Results appear one by one."""
        watch = self.source.watch
        if watch is None:
            return
        self.notify("Running the reachability checks.")
        self.run_worker(watch.probe(), name="checks", exclusive=True, group="checks")

    def action_shell(self) -> None:
        """Open a shell in which kubectl uses this cluster and namespace."""

        place = self.where()
        snapshot = self.source.snapshot
        cluster = snapshot.cluster(place[0]) if snapshot is not None and place is not None else None
        open_shell(self.app, context=cluster.context if cluster else None, namespace=place[1] if place else None)


def open_shell(app: App[Any], *, context: str | None, namespace: str | None) -> None:
    """Suspend the application and run the user's $SHELL. The kubeconfig does not change: a printed line names the
    context.
    """
    shell = os.environ.get("SHELL") or "/bin/sh"
    try:
        with app.suspend():
            hint = f"kubectl for this selection: {kubectl(context, namespace)} get pods"
            print(f"\n{hint}\nType exit to return to the dashboard.\n")  # noqa: T201
            subprocess.run([shell], check=False)
    except SuspendNotSupported:
        app.notify(
            f"This terminal cannot open a shell. In another terminal, run: {kubectl(context, namespace)}",
            severity="warning",
        )
