"""The first screen of the dashboard: whether the ledger works, the drawing, and one of six tabs.

The screen lays out these parts, and sends each key to what is selected in them. The tabs are in `overview_tabs`.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import DataTable, Input, Static

from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard import jump_targets
from bevel_tui.ui.dashboard.action_dialog import Retry, offer_actions
from bevel_tui.ui.dashboard.base_screen import INSPECT, subject_of
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.clusters_tab import ClustersTab, describe_place, find_row
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.finding_tree import Findings
from bevel_tui.ui.dashboard.findings_tab import FindingsTab
from bevel_tui.ui.dashboard.network_screen import NetworkScreen
from bevel_tui.ui.dashboard.nodes_tab import NodesTab
from bevel_tui.ui.dashboard.organization_screen import PlaceScreen
from bevel_tui.ui.dashboard.overview_tabs import TABS, OverviewTabs
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.dashboard.verdict_lines import draw_verdicts
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.help import Hint
from bevel_tui.ui.network_keys import VERBS
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.network_drawings import describe_snapshot
from bevel_tui.views.node_rows import NodeRow
from bevel_tui.views.objects import ScreenSubject
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview


class DashboardScreen(NetworkScreen):
    """The overview. Enter opens the selected row."""

    heading = "Dashboard"
    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("1", "tab('findings')", "Findings", id="dashboard.findings", show=False, tooltip="Findings: causes and remedies"),
        Binding("2", "tab('checks')", "Checks", id="dashboard.tab-checks", show=False, tooltip="Checks: which host names answer"),
        Binding("3", "tab('matrix')", "Links", id="dashboard.matrix", show=False, tooltip="Links between the clusters"),
        Binding("4", "tab('timeline')", "Changes", id="dashboard.timeline", show=False, tooltip="Changes since you opened this"),
        Binding("5", "tab('places')", "Clusters", id="dashboard.places", show=False, tooltip="Clusters, releases and objects"),
        Binding("6", "tab('nodes')", "Nodes", id="dashboard.nodes", show=False, tooltip="Nodes: state, block and load"),
        Binding("a", "act", "Repair", id="dashboard.act", tooltip="Choose a repair. It runs only after you confirm"),
        *(replace(binding, show=binding.id == "dashboard.logs") for binding in INSPECT),
        Binding("b", "ledger", "Blocks", id="dashboard.ledger", tooltip="Watch blocks and transactions"),
        Binding("m", "menu", "Manage", id="dashboard.manage", tooltip="List the actions on the network"),
        Binding("c", "connect", "Connect", id="dashboard.connect", tooltip="Show endpoints and files for applications"),
        *(replace(binding, show=False) for binding in VERBS),
        Binding("n", "adopt", "Adopt", id="dashboard.adopt", show=False, tooltip="Adopt a network that another tool deployed"),
        Binding("A", "prompt", "Copy a prompt", id="dashboard.prompt", show=False, tooltip="Copy the findings for your own assistant"),
        Binding("f", "filter", "Problems only", id="dashboard.filter", show=False, tooltip="In Checks: show all names, or only problems"),
        Binding("t", "test_paths", "Test connections", id="dashboard.test", show=False, tooltip="Test the connections from a pod in each cluster"),
    ]  # fmt: skip

    def __init__(
        self, source: SnapshotSource, *, retry: Retry | None = None, tools: CliCallbacks | None = None
    ) -> None:
        super().__init__(source, retry=retry, tools=tools)
        source.navigator = jump_targets
        #: whether there are findings and networks. The keys in the footer depend on that
        self._offers = (False, False)

    def body(self) -> ComposeResult:
        yield Static(id="ledgers")
        yield NetworkMap()
        yield OverviewTabs(self.source, self._tools.follow if self._tools is not None else None)

    @property
    def _tabs(self) -> OverviewTabs:
        return self.query_one(OverviewTabs)

    def on_mount(self) -> None:
        super().on_mount()
        self.run_worker(self.source.run(), name="source", group="source")
        self.run_worker(self.source.follow_usage(), name="usage", group="source")

    def redraw(self) -> None:
        """Draw the newest snapshot. If the dashboard could not start, show the error instead of findings."""
        if self.source.problem is not None and self.source.snapshot is None:
            self.query_one(FindingsTab).draw()
        super().redraw()
        self._tabs.draw_footnote()
        if self.is_current:
            self._tabs.draw_new_usage()

    # ------------------------------------------------------------ drawing

    def draw(self, snapshot: Snapshot) -> None:
        overview, has_findings = self.source.overview, bool(self.source.diagnosis.findings)
        if overview is None:
            return
        self._draw_network(snapshot, overview)
        self._tabs.draw(snapshot)
        nodes = self.query_one(NodesTab)
        self._show_verdicts(snapshot, overview, list(nodes.rows.values()))
        nodes.follow_blocks("" if has_findings else self.name_selected_network())
        if self._offers != (has_findings, bool(overview.networks)):
            self._offers = (has_findings, bool(overview.networks))
            self.refresh_bindings()
        has_nodes = bool(nodes.rows) and overview.stopped != overview.networks
        wanted = "nodes" if has_nodes and not has_findings else "findings"
        self._tabs.propose_tab(wanted, takes_focus=not isinstance(self.focused, NetworkMap | Input))

    def _draw_network(self, snapshot: Snapshot, overview: Overview) -> None:
        height = self.app.size.height
        low_room = 3 if self.source.diagnosis.findings else 5  # cause and remedy come first
        drawing = describe_snapshot(snapshot, overview, self.source.diagnosis)
        self.query_one(NetworkMap).show_drawing(drawing, low_room if height < 30 else height * 3 // 10)

    def on_resize(self) -> None:
        """Fit everything to the new size."""
        if self.source.snapshot is not None:
            self.call_after_refresh(self.draw, self.source.snapshot)

    def _show_verdicts(self, snapshot: Snapshot, overview: Overview, nodes: list[NodeRow]) -> None:
        width, can_close = self.app.size.width - 2, self.source.manage is not None
        lines = draw_verdicts(snapshot, overview, self.source.diagnosis, nodes, width=width, can_close=can_close)
        box, text = self.query_one("#ledgers", Static), Content("\n").join(lines)
        box.display = bool(lines)
        if not (isinstance(box.content, Content) and text.is_same(box.content)):
            box.update(text)

    # ------------------------------------------------------------ tabs

    def action_tab(self, name: str) -> None:
        """Show a tab and focus it. It stays when findings come or go."""
        self._tabs.choose_tab(name)

    def action_filter(self) -> None:
        """On the tab Checks, switch between all names and problems. On other tabs, open Checks."""
        if self._tabs.current == "checks":
            self.query_one(ReachabilityPanel).toggle_problems()
        self.action_tab("checks")

    def action_test_paths(self) -> None:
        """Test the connections between the clusters, and show their tab."""
        super().action_test_paths()
        self.action_tab("matrix")

    # ------------------------------------------------------------ the selection

    def _find_selected_row(self) -> ClusterRow | OrganizationRow | None:
        """The place of the row that has the focus, else the part that is selected in the drawing."""
        nodes, places, part = self.query_one(NodesTab), self.query_one(ClustersTab), self.query_one(NetworkMap).selected
        if nodes.has_focus_within and nodes.selected is not None:
            return nodes.selected.organization
        if places.has_focus_within or part is None:
            return places.selected
        key = f"{part.cluster}/{part.network}/{part.organization}" if part.organization else part.cluster
        return find_row(self.source.overview, key)

    def _find_selected_finding(self) -> Finding | None:
        node = self.query_one(NodesTab).selected if self._tabs.current == "nodes" else None
        if node is not None and node.cause is not None:
            return node.cause
        return self.query_one(Findings).selected if self.source.diagnosis.findings else None

    def name_selected_network(self) -> str:
        """The network of the selected row, else the first one."""
        row, overview = self._find_selected_row(), self.source.overview
        if isinstance(row, ClusterRow) and row.organizations:
            row = row.organizations[0]
        if isinstance(row, OrganizationRow):
            return row.place.network
        return next(iter(overview.networks), "") if overview is not None else ""

    def selected_subject(self) -> ScreenSubject | None:
        """The workload of the selected node, or the object of the selected finding."""
        finding, node = self._find_selected_finding(), self.query_one(NodesTab).selected
        if self._tabs.current != "nodes" and finding is not None:
            return subject_of(finding)
        return node.workload if node is not None else None

    def where(self) -> tuple[str, str | None] | None:
        row = self._find_selected_row()
        if isinstance(row, ClusterRow):
            return row.cluster, None
        return (row.place.cluster, row.place.namespaces[0] if row.place.namespaces else None) if row else None

    # ------------------------------------------------------------ going deeper

    def on_network_map_selected(self) -> None:
        """Describe the selected part of the drawing."""
        if (row := self._find_selected_row()) is not None:
            self.query_one(Hint).show(describe_place(row))

    def on_network_map_opened(self) -> None:
        """Open the selected organization, or the gateway of the selected cluster."""
        row = self._find_selected_row()
        if isinstance(row, ClusterRow) and row.organizations:
            row = row.organizations[-1]
        if isinstance(row, OrganizationRow):
            self.app.push_screen(PlaceScreen(self.source, row.place, retry=self.retry))

    def on_data_table_row_selected(self, event: DataTable.RowSelected) -> None:
        """Open the selected cluster, organization or node."""
        if event.data_table.id == "place-table":
            self.on_network_map_opened()
        elif event.data_table.id == "node-table":
            self.action_inspect("events")

    def on_tree_node_selected(self, event: Findings.NodeSelected) -> None:  # type: ignore[type-arg]
        """Open the selected finding."""
        if event.node.data is not None:
            self.app.push_screen(FindingScreen(self.source, event.node.data, retry=self.retry))

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Show the key for repairs only if there are findings."""
        return bool(self.source.diagnosis.findings) if action == "act" else super().check_action(action, parameters)

    def action_act(self) -> None:
        """Choose an action for the selected finding."""
        if (finding := self._find_selected_finding()) is not None:
            offer_actions(self, self.source, finding, self.retry)

    def places(self) -> Iterable[PaletteCommand]:
        """The tabs and pages of the dashboard, then its clusters, organizations, findings and objects."""
        for tab, title in TABS.items():
            yield PaletteCommand(title, "tab", partial(self.action_tab, tab))
        for action, title in (
            ("ledger", "Ledger"),
            ("connect", "Connection data"),
            ("adopt", "Adopt a network"),
        ):
            if self.check_action(action, ()):
                yield PaletteCommand(title, "page", getattr(self, f"action_{action}"))
        yield from super().places()
