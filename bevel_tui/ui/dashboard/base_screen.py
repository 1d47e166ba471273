"""The base class for dashboard screens, which poll the snapshot source several times a second and redraw on changes."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterable
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from typing import ClassVar

from textual.app import SuspendNotSupported
from textual.binding import ActiveBinding, Binding, BindingType
from textual.widget import Widget

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Finding
from bevel_tui.records.key_bindings import NO_KEY
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import clean
from bevel_tui.ui.activity import activity, show_activity, start_activity
from bevel_tui.ui.base import FILTER, BaseScreen
from bevel_tui.ui.dashboard.action_dialog import extend_run, offer_actions
from bevel_tui.ui.dashboard.snapshot_source import REDRAW_PERIOD, SnapshotSource, Tab
from bevel_tui.ui.deployment.session import get_host
from bevel_tui.ui.help import Hint
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import notify_errors
from bevel_tui.ui.widgets.table import Table
from bevel_tui.views.deployment.run_problems import list_record_texts
from bevel_tui.views.findings.problems import format_problem, from_finding
from bevel_tui.views.snapshots.objects import ScreenSubject

ACT = Binding("a", "act", "Actions", id="dashboard.act", tooltip="Choose an action, then confirm it")
#: Bindings for screens that list objects or findings
INSPECT = (
    ACT,
    Binding("l", "inspect('logs')", "Logs", id="dashboard.logs", tooltip="Show logs"),
    Binding("d,e", "inspect('events')", "Describe", id="dashboard.events", tooltip="Show state and events"),
    Binding("Y", "inspect('yaml')", "YAML", id="dashboard.yaml", tooltip="Show the YAML"),
)
COPY = Binding("y", "copy", "Copy", id="dashboard.copy", tooltip="Copy the command or address")
#: Replaces Textual's Enter binding in tables and trees, which does not appear in the footer
OPEN = Binding("enter", "select_cursor", "Details", id="dashboard.open", tooltip="Show details")


class RowTable(Table):
    """A table in which Enter opens the selected row."""

    BINDINGS: ClassVar[list[BindingType]] = [OPEN]


class SourceScreen(BaseScreen):
    """A screen that displays data from a `SnapshotSource`. Subclasses implement `draw` to show the latest snapshot."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "r", "checks", "Check now", show=False, id="dashboard.checks", tooltip="Run the reachability checks again"
        ),
        Binding(NO_KEY, "shell", "Shell", show=False, id="dashboard.shell", tooltip="Open a shell"),
        FILTER,
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump", tooltip="Jump to a panel by letter"),
    ]

    _act_label = ""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__()
        self.source = source
        self._drawn_revision = -1
        self._first_read = ExitStack()

    def on_mount(self) -> None:
        self._first_read.enter_context(show_activity(self.app, "Reading the clusters"))
        self.set_interval(REDRAW_PERIOD, self.redraw)
        self.redraw()

    def on_unmount(self) -> None:
        self._first_read.close()

    def on_screen_resume(self) -> None:
        self.redraw()

    def name_act_key(self, label: str) -> None:
        """Name the action key after the fix that it applies, such as ``Repair``. An empty label restores its own name."""
        if label != self._act_label:
            self._act_label = label
            self.refresh_bindings()

    @property
    def active_bindings(self) -> dict[str, ActiveBinding]:
        """The keys for the footer and the help, with the label of `name_act_key`."""
        bindings = super().active_bindings
        label = self._act_label
        for key, active in bindings.items():
            if label and active.binding.action == "act":
                named = replace(active.binding, description=label, tooltip=f"{label}, after a preview")
                bindings[key] = active._replace(binding=named)
        return bindings

    def _show_hint(self, focused: Widget | None) -> None:
        """Leave the hint line empty. The footer already lists the keys, and `?` shows the widget's help."""
        self.query_one(Hint).show("")

    def redraw(self) -> None:
        """Redraw the screen if it is visible and the source has changed."""
        if self.source.snapshot is not None or self.source.problem is not None:
            self._first_read.close()
        is_hidden = not self.is_current and self._drawn_revision >= 0
        if is_hidden or self.source.revision == self._drawn_revision or self.source.snapshot is None:
            return
        self._drawn_revision = self.source.revision
        self.header.network = ", ".join(self.source.overview.networks)
        self.header.simulated = self.source.overview.simulated
        self.header.note = "preset has undeployed changes" if self.source.has_undeployed_edits else ""
        self.draw(self.source.snapshot)

    def draw(self, snapshot: Snapshot) -> None:
        """Update the screen's widgets from a snapshot."""

    def where(self) -> tuple[str, str | None] | None:
        """Return the cluster and namespace of the current selection, for use in the shell."""
        subject = self.selected_subject()
        return (subject.cluster, subject.namespace) if subject is not None else None

    def places(self) -> Iterable[PaletteCommand]:
        """Return "Go to" entries for clusters, organizations, findings and objects."""
        return self.source.navigator.list_places(self.app, self.source) if self.source.navigator is not None else ()

    def selected_subject(self) -> ScreenSubject | None:
        """Return the object in the selected row, which the `INSPECT` bindings act on."""
        return None

    def action_inspect(self, tab: Tab) -> None:
        """Open the selected object on the given tab (YAML, state and events, or logs)."""
        subject = self.selected_subject()
        navigator = self.source.navigator
        if subject is None:
            self.notify("Select an object first.")
        elif navigator is not None and not navigator.open_object(self.app, self.source, subject, tab):
            self.notify(f"A {clean(subject.kind)} has no YAML, events or logs of its own.")

    def selected_finding(self) -> Finding | None:
        """Return the finding in the selected row. Actions apply to this finding in preference to the row's object."""
        return None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide the Actions key if the dashboard is read-only."""
        return not self.source.readonly if action == "act" else super().check_action(action, parameters)

    def action_act(self) -> None:
        about = self.selected_finding() or self.selected_subject()
        if about is None:
            self.notify("Select an object first.")
        else:
            offer_actions(self, self.source, about)

    def action_copy(self) -> None:
        """Open a dialog for copying the selected finding's command, DNS records or full text."""
        finding = self.selected_finding()
        if finding is not None:
            texts = [("Command", finding.command)] if finding.command else []
            texts.append(("Finding", format_problem(from_finding(finding), evidence=True)))
            if finding.code in list_codes("needs-records"):
                self._offer_records(finding, texts)
            else:
                self.app.push_screen(CopyDialog(*texts))

    @activity("Reading the DNS records", restarts=True)
    async def _offer_records(self, finding: Finding, texts: list[tuple[str, str]]) -> None:
        """Open the copy dialog with the cluster's DNS records in each provider's format, followed by `texts`."""
        records: list[tuple[str, str]] = []
        with notify_errors(self.app):
            records = list_record_texts(await self.source.read_unready_domains(finding.cluster))
        if self.is_current:
            self.app.push_screen(CopyDialog(*records, *texts))

    def commands(self) -> Iterable[PaletteCommand]:
        yield PaletteCommand("Check now", "Run the reachability checks again", self.action_checks)
        extend = partial(extend_run, self, self.source, get_host(self.app).sessions)
        yield PaletteCommand("Extend a run's time limit", "Give a run more time", extend)

    def action_checks(self) -> None:
        """Rerun the reachability checks for all networks. Results appear as they arrive."""
        if self.source.watch is not None:
            start_activity(self, "Running the checks", self.source.watch.probe)

    def action_shell(self) -> None:
        """Suspend the application and run the user's $SHELL.

        The kubeconfig is not modified. Instead, a kubectl command with the right context is printed.
        """
        name, namespace = self.where() or ("", None)
        cluster = self.source.snapshot.cluster(name) if self.source.snapshot is not None else None
        context = cluster.context if cluster else None
        get_pods = kubectl(namespace, "get pods").for_context(context)
        try:
            with self.app.suspend():
                print(f"\nkubectl for this selection: {get_pods.render()}\nType exit to return to the dashboard.\n")  # noqa: T201
                subprocess.run([os.environ.get("SHELL") or "/bin/sh"], check=False)
        except SuspendNotSupported:
            command = kubectl(namespace, "").for_context(context).render()
            self.notify(f"This terminal cannot open a shell. In another terminal, run: {command}", severity="warning")
