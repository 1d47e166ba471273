"""The dashboard's main screen, which shows the ledger's health, the network map and a set of tabs.

The screen lays out these widgets and routes each key to the current selection. The tabs are in `overview_tabs`.
"""

from __future__ import annotations

from collections.abc import Iterable, Set
from dataclasses import replace
from functools import partial
from typing import ClassVar, NamedTuple

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widget import Widget
from textual.widgets import Input

from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.dashboard import jump_targets
from bevel_tui.ui.dashboard.action_dialog import (
    confirm_fixes,
    find_managed_verb,
    list_common_fixes,
    offer_actions,
    offer_ending_run,
)
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT
from bevel_tui.ui.dashboard.changes_tab import ChangesTab
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.dashboard_map import DashboardMap
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.incident_tab import IncidentTab
from bevel_tui.ui.dashboard.network_screen import NETWORK_KEYS, NetworkScreen
from bevel_tui.ui.dashboard.nodes_tab import NodesTab
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.overview_tabs import PLACE_KEYS, TABS, OverviewTabs
from bevel_tui.ui.dashboard.place_panel import PlacePanel
from bevel_tui.ui.dashboard.pulse_panel import PulsePanel
from bevel_tui.ui.dashboard.snapshot_source import Retry, SnapshotSource
from bevel_tui.ui.dashboard.watched_reachability import WatchedReachability
from bevel_tui.ui.deployment.session import Session, get_host
from bevel_tui.ui.network_keys import list_verb_keys
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.ui.widgets.tabs import TabChosen
from bevel_tui.views.dashboard.changes import ChangeEntry
from bevel_tui.views.dashboard.node_rows import NodeRow
from bevel_tui.views.dashboard.organization_table import list_organization_lines
from bevel_tui.views.dashboard.place_details import index_places
from bevel_tui.views.dashboard.repair_outcome import draw_outcome
from bevel_tui.views.dashboard.state_lines import draw_notes, draw_states
from bevel_tui.views.deployment.open_items import draw_open_line
from bevel_tui.views.drawing import DrawingPart
from bevel_tui.views.network_drawings import describe_snapshot
from bevel_tui.views.situation.chains import get_subject
from bevel_tui.views.snapshots.objects import ScreenSubject
from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow

#: Seconds after a key or a click in which the tab does not change by itself
_BUSY_SECONDS = 10.0
#: The lines that the table of organizations leaves for the rest of the screen
_LINES_BESIDE_TABLE = 18


class _Selection(NamedTuple):
    """What the selected row refers to: `target` for actions, `subject` for logs and YAML, and `texts` for copying."""

    target: Finding | ScreenSubject | None = None
    subject: ScreenSubject | None = None
    texts: tuple[str, ...] = ()


def _select_node(node: NodeRow) -> _Selection:
    if node.cause is not None and node.condition.state != "ok":
        return _Selection(node.cause, node.workload)
    pod = node.workload._replace(kind="Pod", name=node.pod) if node.workload and node.pod else None
    return _Selection(pod or node.workload, node.workload, (*node.addresses, node.pod or node.name))


def _select_change(change: ChangeEntry) -> _Selection:
    about = change.about
    if isinstance(about, Finding):
        return _Selection(about, get_subject(about))
    if not about.cluster:
        return _Selection()
    return _Selection(about, about, (about.name, change.text))


class DashboardScreen(NetworkScreen):
    """The dashboard's main screen. Enter opens the selected row."""

    heading = "Dashboard"
    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        *PLACE_KEYS,
        *(replace(binding, show=binding.id in ("dashboard.act", "dashboard.logs")) for binding in INSPECT),
        replace(COPY, show=False),
        *NETWORK_KEYS,
        Binding("u", "tab('checks')", id="dashboard.filter", show=False),
    ]  # fmt: skip

    def __init__(
        self, source: SnapshotSource, *, retry: Retry | None = None, tools: CliCallbacks | None = None
    ) -> None:
        super().__init__(source, tools)
        source.navigator = jump_targets
        source.retry = retry
        #: The state that determines the footer keys, stored to detect when they need a refresh
        self._footer_state: object = None
        self._notes: list[Line] = []
        self._incidents: Set[object] = set()
        self._cause_codes: dict[str, set[str]] = {}
        self._moving_chains: set[tuple[str, int]] = set()
        self._busy_until = 0.0

    def body(self) -> ComposeResult:
        yield Lines(id="ledgers", can_focus=False)
        yield DashboardMap()
        yield PulsePanel(self.source)
        yield OverviewTabs(self.source)

    @property
    def _tabs(self) -> OverviewTabs:
        return self.query_one(OverviewTabs)

    def on_mount(self) -> None:
        self.watch(self, "focused", self._follow_focus)
        self.run_worker(self.source.run(), name="source", group="source")

    def redraw(self) -> None:
        """Draw the latest snapshot, or show the error in the Incident tab if the dashboard could not start."""
        if self.source.problem is not None and self.source.snapshot is None:
            self.query_one(IncidentTab).draw()
        super().redraw()
        self._tabs.draw_footnote()
        if self.is_current and any(situation.onset for situation in self.source.situations.values()):
            self._draw_headlines()
            self._select_tab()
            self._confirm_recoveries()

    def _confirm_recoveries(self) -> None:
        """Query the nodes once when the pulse sees a stopped chain move, instead of waiting for the next round."""
        watch = self.source.watch
        resumed = self.source.list_resumed_chains()
        for network, _ in resumed - self._moving_chains:
            self.query_one(IncidentTab).draw()
            if watch is not None:
                start_activity(
                    self.app, "Confirming the recovery", partial(watch.probe, network), group=f"recovery {network}"
                )
        self._moving_chains = resumed

    # ------------------------------------------------------------ drawing

    def draw(self, snapshot: Snapshot) -> None:
        self._draw_network(snapshot)
        self._select_tab()
        self._tabs.draw(snapshot)
        self.query_one(PulsePanel).draw()
        self._notes = self._draw_notes(snapshot)
        self._draw_headlines()
        footer_state = ([chain.key for _, chain in self.source.list_chains()], self.source.states)
        if self._footer_state != footer_state:
            self._footer_state = footer_state
            self.refresh_bindings()

    def _select_tab(self) -> None:
        """Open the Incident tab for a new incident, outage or kind of cause, as soon as the user is not busy elsewhere."""
        situations = self.source.situations.values()
        incidents = {(one.network, "incident") for one in situations if one.onset}
        incidents |= {(one.network, "outage") for one in situations if one.open_outage}
        for one in situations:
            # A cause that comes and goes within an incident only opens the page once.
            codes = self._cause_codes.get(one.network, set()) | {chain.fix.code for chain in one.causes if chain.roots}
            self._cause_codes[one.network] = codes if one.onset else set()
            incidents |= {(one.network, code) for code in self._cause_codes[one.network]}
        if incidents - self._incidents:
            self._tabs.forget_choice()
            self.query_one(IncidentTab).select_first_cause()
        self._incidents = incidents
        has_nodes = any(one.nodes and one.state.has_nodes for one in situations)
        wanted = "nodes" if has_nodes and not self.source.has_incident else "findings"
        is_elsewhere = isinstance(self.focused, NetworkMap | Input)
        is_busy = is_elsewhere or self.source.clock() < self._busy_until
        # If an incident ends by itself, keys that were meant for its repair must not reach a healthy node.
        may_be_repairing = self.source.repair_outcome is None and any(one.last_incident for one in situations)
        if is_busy and (self._tabs.current != "findings" or may_be_repairing):
            wanted = self._tabs.current
        self._tabs.auto_select_tab(wanted, takes_focus=not is_elsewhere)

    @on(events.Key)
    @on(events.MouseDown)
    def _note_activity(self) -> None:
        self._busy_until = self.source.clock() + _BUSY_SECONDS

    def _draw_network(self, snapshot: Snapshot) -> None:
        height = self.app.size.height
        drawing = describe_snapshot(snapshot, self.source.overview, self.source.situations)
        room = 5 if height < 30 else height * 3 // 10
        rows = list_organization_lines(self.source.situations.values()) if self.source.has_incident else []
        is_table = bool(rows) and height < 30
        if is_table:
            room = max(3, height - _LINES_BESIDE_TABLE)
        elif self.source.has_incident:  # leave more room for the cause and fix
            needs_caption = len(drawing.clusters) > 2 and bool(drawing.broken_links)
            room = (3 if height < 30 else height // 4) + needs_caption
        elif height >= 30 and sum(len(box.nodes) for box in drawing.clusters) > height // 4:  # or for a long table
            room = height // 6
        network_map = self.query_one(DashboardMap)
        network_map.use_rows(rows, is_preferred=is_table)
        network_map.display = self.source.has_nodes or not self.source.states or self._tabs.is_showing_place
        network_map.selectable = list(index_places(self.source.overview))
        network_map.show_drawing(drawing, room)

    def on_resize(self) -> None:
        if self.source.snapshot is not None:
            self.call_after_refresh(self.draw, self.source.snapshot)

    def _draw_headlines(self) -> None:
        width, height = self.app.size
        canvas = Canvas(width - 2, 2 if self.source.has_incident else 4)
        lines = draw_states(self.source.situations, self.source.now, canvas, menu_key=self.get_key_label("menu"))
        lines += self._notes
        box = self.query_one("#ledgers", Lines)
        box.styles.height = min(len(lines), height // 3)
        box.show(lines)

    def _find_own_run(self) -> Session | None:
        """Return this terminal's unfinished run while a network is being changed. After a failure, it waits for the user."""
        if not any(situation.is_changing for situation in self.source.situations.values()):
            return None
        return next((run for run in reversed(get_host(self.app).sessions) if run.running), None)

    def _draw_notes(self, snapshot: Snapshot) -> list[Line]:
        canvas = Canvas(self.app.size.width - 2)
        lines = []
        if self._find_own_run() is not None:
            key = (f"{self.get_key_label('act')} Show the run", "cyan")
            lines.append(canvas.fit("Your run has not finished, and may be waiting for you.  ", key))
        elif self.source.repair_outcome is not None and not self.source.is_repair_running:
            lines.append(draw_outcome(self.source.repair_outcome, canvas))
        # An incident has the manual changes in its chain, and the list lags behind a repair.
        elif self.source.has_nodes and not self.source.has_incident:
            lines += draw_notes(snapshot, self.source.diagnosis, canvas)
        name = self.get_selected_network_name()
        label = name if len(self.source.states) > 1 else ""
        lines += draw_open_line(self.source.list_open_items(name), list_verb_keys(self), canvas, label)
        return lines

    @on(events.ScreenSuspend)
    @on(events.ScreenResume)
    def _follow_visible_log(self) -> None:
        for tabs in self.query(OverviewTabs):
            tabs.follow_logs()

    # ------------------------------------------------------------ tabs

    def action_tab(self, name: str) -> None:
        """Go to a tab, the map (``places``) or the reachability screen (``checks``).

        Once the user has chosen a tab, only a new incident changes it.
        """
        if name == "checks":
            if not isinstance(self.app.screen, WatchedReachability):
                self.app.push_screen(WatchedReachability(self, self._tools))
        elif name == "places":
            self.query_one(NetworkMap).display = True
            self.set_focus(self.query_one(NetworkMap))
        else:
            self._tabs.choose_tab(name)

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.action_tab(list(TABS)[event.index])

    def follow_findings(self) -> None:
        """Switch tabs automatically again as findings come and go, even if the user has chosen a tab."""
        self._tabs.forget_choice()
        self._busy_until = 0.0
        self.set_focus(None)

    def action_back(self) -> None:
        """Leave the map if it has the focus, because its details cover the tabs."""
        if not self._tabs.is_showing_place:
            super().action_back()
        elif not self.clear_filter():
            self._tabs.focus_tab()

    def _follow_focus(self, focused: Widget | None) -> None:
        if focused is None or isinstance(focused, Input):  # a filter belongs to the widget that had the focus
            return
        if isinstance(focused, NetworkMap) != self._tabs.is_showing_place:
            self._tabs.show_place(is_shown=isinstance(focused, NetworkMap))
            if self.source.snapshot is not None:
                self._draw_network(self.source.snapshot)

    # ------------------------------------------------------------ the selection

    def _find_selected_row(self) -> ClusterRow | OrganizationRow | None:
        """Return the cluster or organization of the focused row, falling back to the selection in the network map."""
        nodes = self.query_one(NodesTab)
        part = self.query_one(NetworkMap).selected
        if nodes.has_focus_within and nodes.selected is not None:
            return nodes.selected.organization
        return index_places(self.source.overview).get(part) if part is not None else None

    def _read_selection(self) -> _Selection:
        if self._tabs.is_showing_place:
            return _Selection()
        tab = self._tabs.current
        if tab == "nodes":
            node = self.query_one(NodesTab).selected
            if node is not None:
                return _select_node(node)
        if tab == "timeline":
            change = self.query_one(ChangesTab).selected
            if change is not None:
                return _select_change(change)
        row = self.query_one(IncidentTab).selected
        if tab == "findings" and row is not None:
            root = next(iter(row.chain.roots), None)
            command = row.chain.fix.command
            return _Selection(root, row.subject, (command,) if root and command not in ("", root.command) else ())
        return _Selection()

    def selected_finding(self) -> Finding | None:
        """Return the selected finding, or the root cause of the selected row's problem."""
        target = self._read_selection().target
        return target if isinstance(target, Finding) else None

    def get_selected_network_name(self) -> str:
        """Return the name of the selected row's network, falling back to the first network."""
        incident = self.query_one(IncidentTab)
        if incident.has_focus_within and incident.selected and incident.selected.situation:
            return incident.selected.situation.network
        row = self._find_selected_row()
        if isinstance(row, ClusterRow) and row.organizations:
            row = row.organizations[0]
        if isinstance(row, OrganizationRow):
            return row.place.network
        return next(iter(self.source.overview.networks), "")

    def selected_subject(self) -> ScreenSubject | None:
        return self._read_selection().subject

    def where(self) -> tuple[str, str | None] | None:
        row = self._find_selected_row()
        if isinstance(row, ClusterRow):
            return row.cluster, None
        return (row.place.cluster, row.place.namespaces[0] if row.place.namespaces else None) if row else None

    # ------------------------------------------------------------ drilling down

    def on_network_map_selected(self) -> None:
        self.query_one(PlacePanel).draw()

    def on_network_map_opened(self) -> None:
        """Open the selected organization, or the gateway of the selected cluster."""
        self._open_place(self._find_selected_row())

    def _open_place(self, row: ClusterRow | OrganizationRow | None, namespace: str | None = None) -> None:
        if isinstance(row, ClusterRow) and row.organizations:
            row = next((own for own in row.organizations if namespace in own.place.namespaces), row.organizations[-1])
        if isinstance(row, OrganizationRow):
            self.app.push_screen(OrganizationScreen(self.source, row.place))

    def on_data_table_row_selected(self) -> None:
        """Open the details of the selected row. For an unhealthy node, open the finding that explains the problem."""
        target, subject, _ = self._read_selection()
        if isinstance(target, Finding):
            self.app.push_screen(FindingScreen(self.source, target))
        elif subject is not None and subject.kind not in OBJECTS:
            self._open_place(index_places(self.source.overview).get(DrawingPart(subject.cluster)), subject.namespace)
        elif subject is not None:
            self.action_inspect("events")
        else:  # a change of the network's state
            self.action_tab("findings")

    def on_incident_story_link_opened(self) -> None:
        """Open the selected link's finding or object. A link that has neither leads to its cause."""
        row = self.query_one(IncidentTab).selected
        if row is None:
            return
        if row.link.finding is None and row.subject is not None:
            self.action_inspect("events")
        elif row.chain.roots:
            self.app.push_screen(FindingScreen(self.source, row.link.finding or row.chain.roots[0]))

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable the row actions only while a row is selected, and hide the log keys for ledgers and clusters."""
        if action == "back" and self.is_mounted and self._tabs.is_showing_place:
            return True
        if action not in ("act", "inspect", "copy"):
            return super().check_action(action, parameters)
        if not self.is_mounted:
            return False
        if action == "act" and self._find_own_run() is not None:
            return True
        if self._tabs.is_showing_place:
            return action == "act" and self.check_action("menu", ())
        target, subject, _ = self._read_selection()
        if action == "inspect":
            return subject is not None and subject.kind in OBJECTS
        return target is not None and super().check_action(action, parameters)

    def action_act(self) -> None:
        """Choose an action for the selected row. For a cluster or an organization, show the network's actions."""
        target = self._read_selection().target
        row = self.query_one(IncidentTab).selected
        group = row.chain.roots if row and target and self._tabs.current == "findings" else ()
        fixes = list_common_fixes(self.source, group) if group and not find_managed_verb(group[0]) else []
        run = self._find_own_run()
        if run is not None and run.view.held:
            offer_ending_run(self, run)
        elif run is not None:
            get_host(self.app).show_run(run)
        elif isinstance(target, Finding) and self.source.is_repair_running:
            self.notify("Wait until the repair or run that is under way has finished.")
        elif len(fixes) > 1:
            confirm_fixes(self, self.source, fixes, group)
        elif target is not None and (isinstance(target, Finding) or self.source.actions(target)):
            offer_actions(self, self.source, target)
        elif self.check_action("menu", ()):
            self.action_menu()
        else:
            self.notify("No actions are available for this row.")

    def action_copy(self) -> None:
        """Copy the selected row's names and addresses, or the command from its finding."""
        texts = self._read_selection().texts
        if texts:
            self.app.push_screen(CopyDialog(*((text, text) for text in texts)))
        else:
            super().action_copy()

    def places(self) -> Iterable[PaletteCommand]:
        """Yield "Go to" entries for the tabs and pages, then for clusters, organizations, findings and objects."""
        for tab, title in TABS.items():
            yield PaletteCommand(title, "tab", partial(self.action_tab, tab))
        yield PaletteCommand("Map", "clusters and organizations", partial(self.action_tab, "places"))
        for action, title in {"ledger": "Ledger", "connect": "Connection data", "adopt": "Adopt a network"}.items():
            if self.check_action(action, ()):
                yield PaletteCommand(title, "page", getattr(self, f"action_{action}"))
        yield from super().places()
