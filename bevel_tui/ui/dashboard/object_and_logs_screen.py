"""The screen for a Kubernetes object, which shows its YAML, its state and events, and its container logs."""

from __future__ import annotations

import asyncio
import itertools
from functools import partial
from typing import ClassVar

import yaml
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import ContentSwitcher

from bevel_tui.kubernetes_objects.foreign_values import mask_foreign_values
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import FindingRaised
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import MutableObject, get_mutable
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.display.time_formats import time_of_day
from bevel_tui.ui.activity import activity
from bevel_tui.ui.dashboard.base_screen import ACT, SourceScreen
from bevel_tui.ui.dashboard.log_box import LogBox
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource, Tab
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.tabs import TabbedBox, TabChosen
from bevel_tui.ui.yaml_text import yaml_lines
from bevel_tui.views.report.recorded_logs import find_recorded
from bevel_tui.views.snapshots.objects import ScreenSubject, describe_object, find_containers

#: The object kinds that this screen can display
OBJECTS = frozenset(
    {
        "Pod", "Job", "StatefulSet", "Deployment", "DaemonSet", "ReplicaSet", "Service", "PersistentVolumeClaim",
        "ConfigMap", "Secret", "ServiceAccount", *ROUTE_KINDS, "Host", "Listener", "Node",
        "Namespace", "StorageClass", "ResourceQuota", "IngressClass", "EndpointSlice", "CustomResourceDefinition",
        "Lease",
    }
)  # fmt: skip
_TABS: tuple[Tab, ...] = ("yaml", "events", "logs")
_YAML_HELP = "The current state of the object in the cluster. Secret values are hidden."


class ObjectScreen(SourceScreen):
    """Shows an object in tabs for its YAML, its state and events, and its logs (if it has containers).

    `tab` is the tab to open first.
    """

    heading = "Object"
    BINDINGS: ClassVar[list[BindingType]] = [
        ACT,
        Binding("Y", "tab('yaml')", "YAML", id="dashboard.yaml"),
        Binding("d,e", "tab('events')", "Describe", id="dashboard.events", tooltip="Show state and events"),
        Binding("l", "tab('logs')", "Logs", id="dashboard.logs"),
        *(Binding(str(n), f"tab({tab!r})", show=False, id=f"logs.tab-{n}") for n, tab in enumerate(_TABS, start=1)),
        Binding("P", "previous", "Previous run", id="dashboard.previous", tooltip="Logs from before the last restart"),
        Binding("T", "stamps", "Full lines", id="logs.times", tooltip="Show the lines with their date and source"),
        Binding("K", "container", "Container", id="logs.container", tooltip="Choose the container to show logs for"),
    ]

    def __init__(self, source: SnapshotSource, subject: ScreenSubject, *, tab: Tab = "yaml") -> None:
        super().__init__(source)
        self.subject = subject
        self.previous = False
        self._tab: Tab = tab
        self._yaml = "Reading..."
        self._state: list[Line] = []
        self._followed: tuple[tuple[str, str], ...] = ()
        self._recorded: FindingRaised | None = None

    def body(self) -> ComposeResult:
        with TabbedBox(id="below", classes="panel"), ContentSwitcher(id="tabs", initial="yaml"):
            yield with_help(Lines(id="yaml"), _YAML_HELP)
            yield with_help(Lines(id="events"), "Conditions, containers and events. Clusters keep events for an hour.")
            yield with_help(LogBox(id="log"), "Live logs from all containers. Press / to filter.")

    def on_mount(self) -> None:
        self.redraw()  # the initial tab depends on whether the object has logs
        subject = self.subject
        title = f"{subject.kind} {subject.name}"
        self.header.crumbs = tuple(part for part in (subject.cluster, subject.namespace, title) if part)
        self.query_one("#below").border_subtitle = clean(title)
        self._read_object()
        self.action_tab(self._tab if self._tab != "logs" or self._has_logs else "events")

    # ------------------------------------------------------------ YAML, state and events

    @activity("Reading the object")
    async def _read_object(self) -> None:
        if self.source.watch is None:
            return
        try:
            document = await self.source.watch.object(*self.subject)
        except BevelError as error:
            self._yaml = clean(error.message)
        else:
            self._yaml = object_yaml(document) if document is not None else "This object does not exist."
        self._show_texts()

    @on(Lines.Resized)
    def _show_texts(self) -> None:
        yaml_box = self.query_one("#yaml", Lines)
        state_box = self.query_one("#events", Lines)
        yaml_box.show(yaml_lines(self._yaml, Canvas(yaml_box.room)))
        canvas = Canvas(state_box.room)
        state_box.show([line for spans in self._state for line in wrap(canvas, *spans, hang=10)])

    def draw(self, snapshot: Snapshot) -> None:
        state = describe_object(snapshot, self.subject)
        if state != self._state:
            self._state = state
            self._show_texts()
        log_sources = find_containers(snapshot, self.subject)
        if self.subject.kind == "Job" and not log_sources and self._recorded is None:
            self._recorded = find_recorded(snapshot, self.subject.cluster, self.subject.namespace, self.subject.name)
            if self._recorded is not None:
                self._show_recorded_log(self._recorded)
        if log_sources != self._followed:
            self._followed = log_sources
            self._restart_logs()
        self._show_tabs()

    # ------------------------------------------------------------ logs

    @property
    def _has_logs(self) -> bool:
        return bool(self._followed) or self._recorded is not None

    def _show_recorded_log(self, event: FindingRaised) -> None:
        """Show the log lines that were recorded during a deployment for a Job whose pod has since been deleted."""
        log = self.query_one(LogBox)
        source = (self.subject.name, "recorded")
        time = time_of_day(event.time, None)
        log.restart()
        log.receive(source, f"(The pod was deleted. These lines were recorded during a deployment at {time}.)")
        for line in event.finding.evidence[1:]:
            log.receive(source, line)

    def _restart_logs(self) -> None:
        log = self.query_one("#log", LogBox)
        log.restart()
        log.sources = self._followed
        if log.source not in self._followed:
            log.source = None
        self.workers.cancel_group(self, "logs")
        for source in self._followed:
            self.run_worker(self._follow_log(log, source), name=f"log {'/'.join(source)}", group="logs")

    async def _follow_log(self, log: LogBox, source: tuple[str, str]) -> None:
        watch = self.source.watch
        place = (self.subject.cluster, self.subject.namespace or "", *source)
        if watch is None:
            return
        try:
            if self.previous:
                for line in await watch.logs(*place, previous=True, tail=1000, timestamps=True):
                    log.receive(source, line)
                return
            count = itertools.count(1)
            async for line in watch.follow(*place, tail=200, timestamps=True):
                log.receive(source, line)
                if next(count) % 50 == 0:  # keep the UI responsive during bursts of thousands of lines
                    await asyncio.sleep(0.01)
        except BevelError as error:
            log.receive(source, f"({error.message})")

    def action_previous(self) -> None:
        """Toggle between the current logs and the logs from before the last restart."""
        self.previous = not self.previous
        self.notify("Logs from before the last restart." if self.previous else "Logs from the running containers.")
        self.action_tab("logs")
        self._restart_logs()

    def action_stamps(self) -> None:
        log = self.query_one("#log", LogBox)
        log.shows_full_lines = not log.shows_full_lines
        log.redraw()
        self.action_tab("logs")

    def action_container(self) -> None:
        """Let the user choose the container whose log is shown."""

        def show(source: tuple[str, str] | None) -> None:
            log = self.query_one("#log", LogBox)
            log.source = source
            log.redraw()
            self.action_tab("logs")

        choices = [("All containers", partial(show, None), "")]
        choices += [(container, partial(show, (pod, container)), f"pod {pod}") for pod, container in self._followed]
        self.app.search_commands(choices, placeholder="Choose a container")

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable the keys for the inactive tabs, and the log keys only if the object has logs."""
        if action == "tab":
            return parameters != (self._tab,)
        if action == "stamps":
            return self.is_mounted and self.query_one("#log", LogBox).has_times
        if action in ("previous", "container"):
            return bool(self._followed) and (action != "container" or len(self._followed) > 1)
        return super().check_action(action, parameters)

    # ------------------------------------------------------------ keys

    def action_tab(self, name: Tab) -> None:
        if name == "logs" and not self._has_logs:
            if self.subject.kind == "Job":
                reason = "This Job's pod was deleted, and no log was recorded on this machine."
            else:
                reason = "This object has no containers, and no log was recorded on this machine."
            self.notify(f"{reason} Press d to see the events.")
            return
        self.clear_filter()
        self._tab = name
        self.refresh_bindings()
        self._show_tabs()
        inside = "log" if name == "logs" else name
        self.query_one("#tabs", ContentSwitcher).current = inside
        self.set_focus(self.query_one(f"#{inside}"))

    def _show_tabs(self) -> None:
        """Update the tab titles. The Logs tab is only shown if the object has logs."""
        names = ("YAML", "Describe", "Logs") if self._has_logs else ("YAML", "Describe")
        self.query_one("#below", TabbedBox).show_tabs(names, _TABS.index(self._tab))

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.action_tab(_TABS[event.index])

    def selected_subject(self) -> ScreenSubject:
        return self.subject


def object_yaml(obj: MutableObject) -> str:
    """Return an object as YAML, without `managedFields` and with control characters escaped.

    Values that third parties have set, such as environment variables and annotations, are masked.
    """
    obj = mask_foreign_values(obj)
    get_mutable(obj, "metadata").pop("managedFields", None)
    return yaml.dump(obj, Dumper=getattr(yaml, "CSafeDumper", yaml.SafeDumper), sort_keys=False, width=110)
