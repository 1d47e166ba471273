"""The first screen of the dashboard: the drawing of the networks, with findings, checks, connections and changes below."""

from __future__ import annotations

from collections import Counter
from collections.abc import AsyncGenerator, Iterable
from contextlib import aclosing, suppress
from dataclasses import replace
from functools import partial
from typing import ClassVar

from rich.text import Text
from textual import work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container, Horizontal, Vertical
from textual.content import Content
from textual.widgets import ContentSwitcher, DataTable, Static

from bevel_tui.api.evidence import read_secret_values
from bevel_tui.diagnosis.certificate_list import expiry
from bevel_tui.diagnosis.rules.verdict import judge_links, list_ledger_lines
from bevel_tui.network.model import Network
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard import jump_targets
from bevel_tui.ui.dashboard.action_dialog import Retry, offer_actions
from bevel_tui.ui.dashboard.base_screen import INSPECT, SourceScreen, subject_of
from bevel_tui.ui.dashboard.check_screen import CheckScreen
from bevel_tui.ui.dashboard.cli_callbacks import Tools
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.finding_tree import Findings
from bevel_tui.ui.dashboard.organization_screen import PlaceScreen
from bevel_tui.ui.dashboard.snapshot_source import Source
from bevel_tui.ui.help import with_help
from bevel_tui.ui.network_keys import VERBS
from bevel_tui.ui.palette import Command
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import Answer, Dialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell
from bevel_tui.ui.widgets.tabs import TabbedBox, TabChosen
from bevel_tui.views.assistant_text import write_prompt
from bevel_tui.views.certificates import next_to_expire
from bevel_tui.views.checks import about, is_closable, list_exposures
from bevel_tui.views.findings import finding_lines
from bevel_tui.views.ledger_explorer import LedgerView
from bevel_tui.views.network_drawings import describe_snapshot
from bevel_tui.views.network_list import draw_blocks
from bevel_tui.views.node_rows import NodeRow, list_node_rows
from bevel_tui.views.objects import Subject
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview, matrix
from bevel_tui.views.run_panels import ledger_line, problem
from bevel_tui.views.state_labels import clean, glyph, plural, style
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.time_formats import time_of_day

_TABS = ("findings", "checks", "matrix", "timeline", "places", "nodes")
_TITLES = ("Findings", "Checks", "Connections", "Changes", "Clusters", "Nodes")
_NODE_HELP = (
    "Press Enter for a node's state and events, or l for its logs.\n\n"
    "Each node with its version, its latest block, the number of its peers, and the restarts of its containers."
)
#: the blocks with which the list of recent blocks begins
_RECENT = 20
#: the widget that takes the focus in each tab
_INSIDE = {
    "findings": "#finding-tree",
    "checks": "#check-table",
    "matrix": "#matrix-table",
    "timeline": "#timeline-table",
    "places": "#places",
    "nodes": "#node-table",
}


class DashboardScreen(SourceScreen):
    """The overview. Enter opens the selected row."""

    heading = "Dashboard"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("1", "tab('findings')", "Findings", id="dashboard.findings", show=False),
        Binding("2", "tab('checks')", "Checks", id="dashboard.tab-checks", show=False),
        Binding("3", "tab('matrix')", "Connections", id="dashboard.matrix", show=False),
        Binding("4", "tab('timeline')", "Changes", id="dashboard.timeline", show=False),
        Binding("5", "tab('places')", "Clusters", id="dashboard.places", show=False),
        Binding("6", "tab('nodes')", "Nodes", id="dashboard.nodes", show=False),
        Binding(
            "m",
            "menu",
            "Manage",
            id="dashboard.manage",
            tooltip="Edit, add to, renew, back up, restore or destroy the network",
        ),
        *(replace(binding, show=False) for binding in VERBS),
        Binding(
            "A",
            "prompt",
            "Copy a prompt",
            id="dashboard.prompt",
            tooltip="Copy the findings without secrets, for your own assistant",
        ),
        Binding(
            "a",
            "act",
            "Repair",
            id="dashboard.act",
            tooltip="Choose a repair for the selected finding. It runs only after you confirm",
        ),
        Binding("f", "filter", "All checks", id="dashboard.filter", tooltip="List every check, or problems only"),
        Binding("b", "ledger", "Ledger", id="dashboard.ledger", tooltip="Watch blocks, transactions and node heights"),
        Binding("c", "connect", "Connect", id="dashboard.connect", tooltip="Show endpoints and files for applications"),
        Binding(
            "n", "adopt", "Adopt", id="dashboard.adopt", tooltip="Find networks deployed by other tools, and adopt one"
        ),
        Binding(
            "t",
            "test_paths",
            "Test connections",
            id="dashboard.test",
            show=False,
            tooltip="Test the connections between the clusters with a short-lived pod in each",
        ),
        *(replace(binding, show=False) for binding in INSPECT),
    ]

    _tab = "findings"
    #: whether every check has its own row. Otherwise similar checks that are ok share one
    _every = False
    #: whether the footer shows the keys for repairs and for connection data
    _repairs = _connects = False

    def __init__(self, source: Source, *, retry: Retry | None = None, tools: Tools | None = None) -> None:
        super().__init__(source, retry=retry)
        source.navigator = jump_targets
        source.manage = self._manage_place if tools is not None and tools.setup is not None else None
        self._tools = tools
        #: the network whose blocks are followed, and its ledger
        self._followed, self._ledger = "", LedgerView()
        #: the checks of the rows, by key, with the number of checks that a row stands for
        self._listed_checks: dict[str | None, tuple[CheckResult, int]] = {}
        self._node_rows: dict[str | None, NodeRow] = {}

    def body(self) -> ComposeResult:
        yield NetworkMap()
        yield Lines(id="ledgers")
        yield Static(id="about-place")
        with TabbedBox(id="below", classes="panel"), ContentSwitcher(id="tabs", initial="findings"):
            with Container(id="findings"):
                yield with_help(
                    Findings(id="finding-tree"),
                    "Problems, with root causes first. Press Enter to see details, or Space to see the consequences.\n\n"
                    "A finding disappears after you fix its cause.",
                )
                yield Lines(id="preview")
                with Vertical(id="healthy"):
                    yield Static(id="all-well")
                    with Horizontal():
                        yield with_help(Table(id="nodes", sortable=True), _NODE_HELP)
                        yield with_help(Lines(id="blocks"), "The latest blocks. Press b to explore the ledger.")
            yield with_help(
                Table(id="check-table", sortable=True),
                "Reachability checks, with problems first. Press Enter for details, f to list all checks, or r to rerun them.",
            )
            with Vertical(id="matrix"):
                yield with_help(
                    Table(id="matrix-table", cursor="cell"),
                    "Each cell shows whether pods in the row's cluster can reach the gateway in the column's cluster.",
                )
                yield Static(id="matrix-note")
            yield with_help(
                Table(id="timeline-table", sortable=True), "Changes since you opened the dashboard, latest first."
            )
            yield with_help(
                Table(id="places"),
                "Clusters and their organizations. Press Enter to see releases and objects.\n\n"
                "Each row shows the most severe state among its findings, pods and releases. "
                "The state is unknown if you do not have permission to read these resources.",
            )
            yield with_help(Table(id="node-table", sortable=True), _NODE_HELP)

    def on_mount(self) -> None:
        self.query_one("#preview").can_focus = self.query_one("#ledgers").can_focus = False
        self.query_one("#places", DataTable).add_columns(
            "Cluster / organization", "State", "Pods", "Releases", "Ledger"
        )
        self.query_one("#check-table", DataTable).add_columns("State", "Check", "Cluster", "From", "Result")
        self.query_one("#timeline-table", DataTable).add_columns("Time", "Cluster", "State", "Change")
        for table in self.query("#nodes, #node-table").results(Table):
            table.add_columns("  Node", "Organization", "Version", "Block", "Peers", "Restarts")
        self.query_one("#all-well", Static).update(Content("Reading the clusters..."))
        self._show_tabs()
        super().on_mount()
        self.run_worker(self.source.run(), name="source", group="source")
        self.set_focus(self.query_one(NetworkMap))

    def look(self) -> None:
        """Draw the newest snapshot. If the dashboard could not start, show the error instead of findings."""
        problem = self.source.problem
        if problem is not None and self.source.snapshot is None:
            lines = [f"{problem.message}", *problem.details, "", f"Remedy: {problem.remedy}"]
            self.query_one("#all-well", Static).update(Content(clean_lines(lines)))
        super().look()

    # ------------------------------------------------------------ drawing

    def draw(self, snapshot: Snapshot) -> None:
        overview = self.source.overview
        if overview is None:
            return
        self._draw_network()
        self.query_one("#places", Table).fill(_place_rows(overview))
        self.query_one("#below").border_subtitle = clean(next_to_expire(expiry(snapshot)))
        self._show_ledgers(snapshot)
        self._show_details(overview)
        diagnosis = self.source.diagnosis
        tree = self.query_one("#finding-tree", Findings)
        tree.show(diagnosis)
        nothing = not diagnosis.findings
        keys = (not nothing, bool(overview.networks))
        if (self._repairs, self._connects) != keys:
            self._repairs, self._connects = keys
            self.refresh_bindings()
        tree.display = not nothing
        self.query_one("#preview").set_class(nothing, "-empty")
        self._show_preview()
        self.query_one("#healthy").display = nothing
        if nothing:
            self.query_one("#all-well", Static).update(Content(_no_problems_text(snapshot, overview)))
            self._show_blocks()
        self._show_nodes(snapshot, overview, is_healthy=nothing)
        self._follow_blocks(overview)
        self._show_tabs()
        self._show_checks(snapshot)
        self._show_matrix(snapshot)
        rows = [
            (
                str(number),
                (plain_cell(time_of_day(e.time, None)), plain_cell(e.cluster), state_cell(e.state), plain_cell(e.text)),
            )
            for number, e in reversed(list(enumerate(self.source.timeline)))
        ]
        self.query_one("#timeline-table", Table).fill(rows)

    def _draw_network(self) -> None:
        snapshot, overview, height = self.source.snapshot, self.source.overview, self.app.size.height
        if snapshot is not None and overview is not None:
            drawing = describe_snapshot(snapshot, overview, self.source.diagnosis)
            low_room = 5 if self.source.diagnosis.findings else 7  # cause and remedy come first
            self.query_one(NetworkMap).show_drawing(drawing, low_room if height < 30 else height * 2 // 5)

    def on_resize(self) -> None:
        """Fit the drawing, the verdict and the tabs to the new size."""
        self._draw_network()
        self.call_after_refresh(self._fit_texts)  # the style classes for the size are set after this handler

    def _fit_texts(self) -> None:
        if self.source.snapshot is not None:
            self._show_ledgers(self.source.snapshot)
        self._show_tabs()

    def _show_nodes(self, snapshot: Snapshot, overview: Overview, *, is_healthy: bool) -> None:
        """Fill both tables of nodes. The cursor is in that of a healthy network, and in the findings while there are some."""
        tree = self.query_one("#finding-tree")
        needs_cursor = not self._node_rows or self.focused in (tree, None)
        nodes = list(list_node_rows(snapshot, overview, self.source.diagnosis))
        self._node_rows = {node.key: node for node in nodes}
        for table in self.query("#nodes, #node-table").results(Table):
            table.fill((node.key, _node_cells(node)) for node in nodes)
        table = self.query_one("#nodes", Table)
        table.display = bool(nodes)
        if needs_cursor and nodes and is_healthy and self._tab == "findings":
            self.set_focus(table)
        elif self.focused is table and not is_healthy:
            self.set_focus(tree)

    def _get_focused_node(self) -> NodeRow | None:
        table = self.focused
        is_of_nodes = isinstance(table, Table) and table.id in ("nodes", "node-table")
        return self._node_rows.get(table.selected_key) if isinstance(table, Table) and is_of_nodes else None

    def _show_blocks(self) -> None:
        blocks = self.query_one("#blocks", Lines)
        blocks.display = bool(self._ledger.blocks or self._ledger.heights) and not self.has_class("-narrow")
        blocks.show(draw_blocks(self._ledger, Canvas(blocks.room, blocks.content_region.height)))

    def _follow_blocks(self, overview: Overview) -> None:
        """Read the blocks of the selected network while no problem needs the room."""
        name = "" if self.source.diagnosis.findings else self._name_selected_network(overview)
        if name == self._followed or self._tools is None or self._tools.follow is None:
            return
        self._followed, self._ledger = name, LedgerView()
        self.workers.cancel_group(self, "blocks")
        if (network := self.source.network(name)) is not None:
            self._read_blocks(self._tools.follow(network, LedgerQuery(blocks=_RECENT)))

    @work(group="blocks")
    async def _read_blocks(self, following: AsyncGenerator[NodeHeight | LedgerBlock]) -> None:
        with suppress(BevelError):  # some ledgers can only be read by a pod, which the key b starts
            async with aclosing(following) as entries:
                async for entry in entries:
                    is_block = isinstance(self._ledger.apply(entry), LedgerBlock)
                    if (is_block or not self._ledger.blocks) and self.is_current:
                        self._show_blocks()

    def _show_checks(self, snapshot: Snapshot) -> None:
        rows = _check_rows(_visible_checks(snapshot, every=self._every))
        self._listed_checks = {key: (check, alike) for key, _, check, alike in rows}
        self.query_one("#check-table", Table).fill((key, cells) for key, cells, _, _ in rows)

    def _show_ledgers(self, snapshot: Snapshot) -> None:
        """Write one line for each network: whether its ledger takes transactions."""
        box = self.query_one("#ledgers", Lines)
        canvas = Canvas(max(20, self.app.size.width - 3))  # the box has no width before it is shown
        ledger_checks = list_ledger_lines(snapshot)
        names = [f"Ledger of {result.target}" if len(snapshot.networks) > 1 else "Ledger" for result in ledger_checks]
        lines = [
            line
            for result, name in zip(ledger_checks, names, strict=True)
            for line in ledger_line(result, canvas, name)
        ]
        if exposures := list_exposures(snapshot.checks):
            keys = "2 lists them" + (", C closes the network" if is_closable(exposures) and self.source.manage else "")
            lines.append(
                canvas.fit(
                    (f"! Open to strangers: {plural(len(exposures), 'warning')}", "yellow"), (f" ({keys})", "dim")
                )
            )
        box.display = bool(lines)
        box.styles.height = min(len(lines), 5)
        box.show(lines)

    def _show_matrix(self, snapshot: Snapshot) -> None:
        path_results = matrix(snapshot.checks)
        states = judge_links(snapshot) | {pair: check.status for pair, check in path_results.items()}
        table = self.query_one("#matrix-table", Table)
        names = [cluster.cluster for cluster in snapshot.clusters]
        columns = ["From / to", *names]
        if [str(column.label) for column in table.ordered_columns] != columns:
            table.clear(columns=True)
            table.add_columns(*(plain_cell(column) for column in columns))
        table.fill(
            [
                (
                    cluster_name,
                    (
                        plain_cell(cluster_name, "bold"),
                        *(
                            state_cell(states[cluster_name, to])
                            if (cluster_name, to) in states
                            else plain_cell("not tested", "dim")
                            for to in names
                        ),
                    ),
                )
                for cluster_name in names
            ],
        )

        table.display = bool(states)
        self.query_one("#matrix-note").display = not path_results
        origin = "are shown as the ledger's nodes report them" if states else "have not been tested yet"
        self.query_one("#matrix-note", Static).update(
            Content(
                f"The connections between the clusters {origin}.\n"
                "Press t to test them with a short-lived pod in each cluster."
            )
        )

    def _show_tabs(self) -> None:
        snapshot, is_narrow = self.source.snapshot, self.has_class("-narrow")
        findings, checks, connections, *others = _TITLES
        if snapshot is not None:
            findings += f" ({len(self.source.diagnosis.roots)})"
            if failed := sum(check.status == "failed" for check in snapshot.checks):
                checks += f" {glyph('failed')}" if is_narrow else f" ({failed} failed)"
        names = (findings, checks, "Links" if is_narrow else connections, *others)
        self.query_one("#below", TabbedBox).show_tabs(names, _TABS.index(self._tab))

    def _show_details(self, overview: Overview) -> None:
        """Write the details of the selected row below the table."""
        row = self._selected_row(overview)
        self.query_one("#about-place", Static).update(Content(_row_facts(row) if row is not None else ""))

    def _selected_row(self, overview: Overview) -> ClusterRow | OrganizationRow | None:
        """The row of the table if it has the focus, else that of the part that is selected in the drawing."""
        table, part = self.query_one("#places", Table), self.query_one(NetworkMap).selected
        selected_key = table.selected_key
        if (node := self._get_focused_node()) is not None:
            selected_key = _place_key(node.organization)
        elif not table.has_focus and part is not None:
            selected_key = f"{part.cluster}/{part.network}/{part.organization}" if part.organization else part.cluster
        for cluster in overview.clusters:
            if selected_key == cluster.cluster:
                return cluster
            for organization in cluster.organizations:
                if selected_key == _place_key(organization):
                    return organization
        return None

    # ------------------------------------------------------------ going deeper

    def on_data_table_row_highlighted(self, event: DataTable.RowHighlighted) -> None:
        """Update the details when another row is selected."""
        if event.data_table.id in ("places", "nodes", "node-table") and self.source.overview is not None:
            self._show_details(self.source.overview)

    def on_network_map_selected(self) -> None:
        """Update the details when another part is selected."""
        if self.source.overview is not None:
            self._show_details(self.source.overview)
            self._follow_blocks(self.source.overview)

    def on_network_map_opened(self) -> None:
        """Open the selected organization, or the gateway of the selected cluster."""
        row = self._selected_row(self.source.overview) if self.source.overview is not None else None
        if isinstance(row, ClusterRow) and row.organizations:
            row = row.organizations[-1]
        if isinstance(row, OrganizationRow):
            self.app.push_screen(PlaceScreen(self.source, row.place, retry=self.retry))

    def on_data_table_row_selected(self, event: DataTable.RowSelected) -> None:
        """Open the selected cluster, organization or check."""
        if event.data_table.id == "places":
            self.on_network_map_opened()
        elif self._get_focused_node() is not None:
            self.action_inspect("events")
        elif event.data_table.id == "check-table" and event.row_key.value in self._listed_checks:
            check, alike = self._listed_checks[event.row_key.value]
            if alike > 1:
                self.action_filter()
            else:
                self.app.push_screen(CheckScreen(check))

    def on_data_table_cell_selected(self, event: DataTable.CellSelected) -> None:
        """Open the check behind a cell of the connection table."""
        snapshot = self.source.snapshot
        if snapshot is None or event.data_table.id != "matrix-table":
            return
        names = [cluster.cluster for cluster in snapshot.clusters]
        row, column = event.coordinate
        check = matrix(snapshot.checks).get((names[row], names[column - 1])) if column else None
        if check is not None:
            self.app.push_screen(CheckScreen(check))

    def on_tree_node_highlighted(self, event: Findings.NodeHighlighted) -> None:  # type: ignore[type-arg]
        """Show the selected finding beside the tree, or below it."""
        self._show_preview()

    def on_lines_resized(self) -> None:
        """Wrap the lines again for the new width."""
        self._show_preview()
        self._show_blocks()

    def _show_preview(self) -> None:
        node = self.query_one("#finding-tree", Findings).cursor_node
        if node is not None and node.data is not None:
            box = self.query_one("#preview", Lines)
            canvas = Canvas(min(box.room, 110))
            low = self.has_class("-low")  # a low terminal has room for cause and remedy only
            lines = problem(node.data, canvas) if low else finding_lines(node.data, self.source.diagnosis, canvas)
            box.show(lines, node.data.id)

    def on_tree_node_selected(self, event: Findings.NodeSelected) -> None:  # type: ignore[type-arg]
        """Open the selected finding."""
        if event.node.data is not None:
            self.app.push_screen(FindingScreen(self.source, event.node.data, retry=self.retry))

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Show the key for repairs only if there are findings, and the one for connection data only if there is a
        network."""
        if action in ("act", "prompt"):
            return self._repairs
        if action == "ledger":
            return self._connects
        if action in ("connect", "test_paths"):
            return self._connects and self._tools is not None
        if action in ("menu", "manage"):
            return self._connects and self.source.manage is not None and not self.source.readonly
        if action == "adopt":
            return self._tools is not None
        return super().check_action(action, parameters)

    def selected_subject(self) -> Subject | None:
        """The workload of the selected node, or the object of the selected finding."""
        ledger_node = self._get_focused_node()
        if ledger_node is None and not self.source.diagnosis.findings:
            ledger_node = self._node_rows.get(self.query_one("#nodes", Table).selected_key)
        if ledger_node is not None:
            return ledger_node.workload
        node = self.query_one("#finding-tree", Findings).cursor_node
        return subject_of(node.data) if node is not None and node.data is not None else None

    def places(self) -> Iterable[Command]:
        """The tabs and pages of the dashboard, then its clusters, organizations, findings and objects."""
        for tab, title in zip(_TABS, _TITLES, strict=True):
            yield Command(title, "tab", partial(self.action_tab, tab))
        for action, title in (
            ("ledger", "Ledger"),
            ("connect", "Connection data"),
            ("adopt", "Adopt a network"),
        ):
            if self.check_action(action, ()):
                yield Command(title, "page", getattr(self, f"action_{action}"))
        yield from super().places()

    def action_act(self) -> None:
        """Choose an action for the selected finding."""
        node = self.query_one("#finding-tree", Findings).cursor_node
        finding = node.data if node is not None else None
        if finding is not None:
            offer_actions(self, self.source, finding, self.retry)

    def action_prompt(self) -> None:
        """Show the findings as a prompt, so that the user can read it before copying it. Nothing is sent."""
        self.run_worker(self._offer_prompt(), name="prompt", group="prompt", exclusive=True)

    async def _offer_prompt(self) -> None:
        snapshot, diagnosis = self.source.snapshot, self.source.diagnosis
        if snapshot is None:
            return
        try:
            secret_values = await read_secret_values(snapshot, self.source.kubeconfig)
        except BevelError as error:
            self.notify(
                clean(f"{error.message} {error.remedy}"), title="The secrets to mask cannot be read", severity="error"
            )
            return
        self.app.push_screen(CopyDialog([("Prompt", "", write_prompt(snapshot, diagnosis, secret_values))]))

    def action_menu(self) -> None:
        """List the actions on the selected network."""
        overview = self.source.overview
        answers = [
            Answer(str(index), verb.tooltip, "+" if verb.key == "plus" else verb.key)
            for index, verb in enumerate(VERBS)
        ]

        async def chosen(answer: str | None) -> None:
            if answer is not None:
                await self.run_action(VERBS[int(answer)].action)

        if overview is not None and self._name_selected_network(overview) in overview.stopped:
            self.action_manage("offer_resumption")
        elif overview is not None:
            title = f"Network {clean(self._name_selected_network(overview))}"
            self.app.push_screen(Dialog(title, "These keys also work without this menu.", answers), chosen)

    def action_manage(self, verb: str, name: str | None = None) -> None:
        """Begin an action on the selected network, or on the one of this name."""
        from bevel_tui.ui.wizard.network_actions import NetworkActions

        overview, setup = self.source.overview, self._tools.setup if self._tools is not None else None
        network = self._selected_network(overview, name) if overview is not None else None
        if overview is not None and setup is not None and network is not None:
            getattr(NetworkActions(self.app, setup, network, simulated=overview.simulated), verb)()

    def _manage_place(self, verb: str, cluster: str, namespace: str | None) -> None:
        networks = self.source.snapshot.networks if self.source.snapshot is not None else ()
        self.action_manage(verb, next((n.name for n in networks if namespace in n.namespaces.get(cluster, ())), None))

    def _name_selected_network(self, overview: Overview) -> str:
        """The network of the selected row, else the first one."""
        row = self._selected_row(overview)
        if isinstance(row, ClusterRow) and row.organizations:
            row = row.organizations[0]
        return row.place.network if isinstance(row, OrganizationRow) else next(iter(overview.networks), "")

    def _selected_network(self, overview: Overview, name: str | None = None) -> Network | None:
        network = self.source.network(name or self._name_selected_network(overview))
        if network is None:
            self.notify("This network's inventory cannot be read.", severity="warning")
        return network

    def action_test_paths(self) -> None:
        """Test the connections between the clusters, after a question: the test starts pods."""
        overview = self.source.overview
        if self._tools is None or overview is None:
            return
        if self.source.readonly:
            self.notify("The dashboard was started with --readonly and cannot start pods.", severity="warning")
            return
        tools, network = self._tools, self._selected_network(overview)
        if network is None:
            return

        async def run_test() -> None:
            try:
                self.source.add_checks(await tools.test_paths(network))
            except BevelError as error:
                self.notify(clean(f"{error.message} {error.remedy}"), severity="error")

        def answered(answer: str | None) -> None:
            if answer == "test":
                self.notify("Testing the connections. This takes a few seconds.")
                self.run_worker(run_test(), name="paths", group="paths", exclusive=True)

        text = f"This starts a short-lived pod in each cluster that hosts network {clean(network.name)}."
        answers = (Answer("not", "Not now", "n"), Answer("test", "Test", "t"))
        self.app.push_screen(Dialog("Test the connections between the clusters?", text, answers), answered)
        self.action_tab("matrix")

    def action_ledger(self) -> None:
        """Follow the ledger of the selected network."""
        from bevel_tui.ui.dashboard.ledger_screen import LedgerScreen

        overview = self.source.overview
        network = self._selected_network(overview) if overview is not None else None
        if overview is not None and network is not None:
            self.app.push_screen(
                LedgerScreen(
                    network,
                    kubeconfig=self.source.kubeconfig,
                    simulated=overview.simulated,
                    pods=not self.source.readonly,
                )
            )

    def action_connect(self) -> None:
        """Show the connection data of the selected network."""
        from bevel_tui.ui.dashboard.connection_screen import ConnectionScreen

        overview = self.source.overview
        if self._tools is None or overview is None:
            return
        network = self._selected_network(overview)
        if network is None:
            return
        gateways = {row.cluster: row.addresses for row in overview.clusters}
        screen = ConnectionScreen(
            self._tools, network, simulated=overview.simulated, gateways=gateways, kubeconfig=self.source.kubeconfig
        )
        self.app.push_screen(screen)

    def action_adopt(self) -> None:
        """Look for networks that others deployed."""
        from bevel_tui.ui.dashboard.adoption_screen import AdoptionScreen

        if self._tools is not None:
            self.app.push_screen(AdoptionScreen(self._tools, _known_places(self.source.snapshot)))

    def action_tab(self, name: str) -> None:
        """Show a tab and focus it."""
        self._tab = name
        self.query_one("#tabs", ContentSwitcher).current = (
            name if name in ("findings", "matrix") else _INSIDE[name].removeprefix("#")
        )
        self._show_tabs()
        inside = self.query_one(_INSIDE[name])
        self.set_focus(self.query_one("#nodes") if name == "findings" and not inside.display else inside)

    def on_tab_chosen(self, event: TabChosen) -> None:
        """A click on a tab."""
        self.action_tab(_TABS[event.index])

    def action_filter(self) -> None:
        """On the tab Checks, switch between all checks and problems. On other tabs, open Checks."""
        if self._tab == "checks":
            self._every = not self._every
        if self.source.snapshot is not None:
            self._show_checks(self.source.snapshot)
        self.action_tab("checks")

    def where(self) -> tuple[str, str | None] | None:
        overview = self.source.overview
        row = self._selected_row(overview) if overview is not None else None
        if isinstance(row, ClusterRow):
            return row.cluster, None
        return (row.place.cluster, row.place.namespaces[0] if row.place.namespaces else None) if row else None


def _known_places(snapshot: Snapshot | None) -> frozenset[tuple[str, str]]:
    """(context, namespace) of all networks that the dashboard knows."""
    if snapshot is None:
        return frozenset()
    contexts = {cluster.cluster: cluster.context for cluster in snapshot.clusters}
    return frozenset(
        (contexts.get(cluster, cluster), namespace)
        for network in snapshot.networks
        for cluster, namespaces in network.namespaces.items()
        for namespace in namespaces
    )


def clean_lines(lines: list[str]) -> str:
    """The lines as one text, without control characters."""
    return "\n".join(clean(line) for line in lines)


def _format_share(pair: tuple[int, int], unit: str = "") -> str:
    return f"{pair[0]}/{pair[1]}{unit}" if pair[1] else "-"


def _place_rows(overview: Overview) -> list[Row]:
    rows: list[Row] = []
    for cluster in overview.clusters:
        rows.append(
            (
                cluster.cluster,
                (
                    plain_cell(cluster.cluster, "bold"),
                    state_cell(cluster.state),
                    plain_cell(_format_share(_sum_pairs(org.pods for org in cluster.organizations))),
                    plain_cell(_format_share(_sum_pairs(org.releases for org in cluster.organizations))),
                    plain_cell(_reachability_text(cluster)),
                ),
            )
        )
        for org in cluster.organizations:
            place = org.place
            rows.append(
                (
                    _place_key(org),
                    (
                        plain_cell(f"  {place.organization or 'gateway'}"),
                        state_cell(org.state),
                        plain_cell(_format_share(org.pods)),
                        plain_cell(_format_share(org.releases)),
                        plain_cell(_ledger_text(org)),
                    ),
                )
            )
    return rows


def _node_cells(node: NodeRow) -> tuple[Text, ...]:
    figures = (node.version or None, node.height, node.peers, node.restarts)
    return (
        plain_cell(f"{glyph(node.state)} {node.name}", "" if node.state == "ok" else style(node.state)),
        plain_cell(node.organization.place.organization, "dim"),
        *(plain_cell("-" if figure is None else figure) for figure in figures),
    )


def _place_key(row: OrganizationRow) -> str:
    return f"{row.place.cluster}/{row.place.network}/{row.place.organization}"


def _sum_pairs(pairs: Iterable[tuple[int, int]]) -> tuple[int, int]:
    all_pairs = list(pairs)
    return sum(pair[0] for pair in all_pairs), sum(pair[1] for pair in all_pairs)


def _reachability_text(cluster: ClusterRow) -> str:
    """A short state; the details are below the table."""
    check_counts = (cluster.dns, cluster.reach, cluster.matrix)
    failed = sum(pair[1] - pair[0] for pair in check_counts)
    return f"{plural(failed, 'check')} failed" if failed else "reachable" if cluster.reach[1] else ""


def _ledger_text(row: OrganizationRow) -> str:
    height = f"block {row.height}" if row.height is not None else ""
    peers = plural(row.peers, "peer") if row.peers is not None else ""
    return ", ".join(part for part in (height, peers) if part) or "-"


def _row_facts(row: ClusterRow | OrganizationRow) -> str:
    if isinstance(row, OrganizationRow):
        place = row.place
        facts = [
            f"network {place.network}",
            f"namespace {', '.join(place.namespaces) or '-'}",
            *([plural(row.errors, "error")] if row.errors else []),
            *([plural(row.warnings, "warning")] if row.warnings else []),
        ]
    else:
        facts = [
            f"context {row.context}",
            *([f"{_format_share(row.nodes)} Kubernetes nodes ready"] if row.nodes[1] else []),
            *([f"Kubernetes {row.version}"] if row.version else []),
            *([row.note] if row.note else []),
            *([f"gateway {', '.join(row.addresses)}"] if row.addresses else []),
            *([f"DNS checks {_format_share(row.dns)}"] if row.dns[1] else []),
            *([f"connection checks {_format_share(row.reach)}"] if row.reach[1] else []),
            *([f"between clusters {_format_share(row.matrix)}"] if row.matrix[1] else []),
        ]
    return clean(" · ".join(facts))


def _no_problems_text(snapshot: Snapshot, overview: Overview) -> str:
    if not overview.networks:
        return (
            "bevel-tui has not deployed a network to these clusters. To deploy one: bevel-tui deploy --preset FILE.\n\n"
            "To adopt a network deployed with Bevel's playbooks, Flux, Argo CD or Helm, press n."
        )
    if overview.stopped == overview.networks:
        return f"Stopped: {', '.join(overview.stopped)}. The ledger data is kept. Press m to resume or purge."
    waiting = sum(org.state == "waiting" for cluster in overview.clusters for org in cluster.organizations)
    if waiting:
        return f"No problems. {plural(waiting, 'organization')} not ready yet."
    checked = f" {plural(len(snapshot.checks), 'check')} ran." if snapshot.checks else ""
    unseen = (
        f" Clusters skipped because their contexts are missing from the kubeconfig: {', '.join(snapshot.unseen)}."
        if snapshot.unseen
        else ""
    )
    is_known = all(line.facts.get("answer") != "unknown" for line in list_ledger_lines(snapshot))
    return f"No problems{'' if is_known else ' in what could be examined'}.{checked}{unseen}"


#: from this number on, checks of one kind that are ok share a row
_MANY = 4


def _visible_checks(snapshot: Snapshot, *, every: bool) -> list[tuple[CheckResult, int]]:
    """The checks that have a row, problems first, each with the number of checks that the row stands for."""
    order = {"failed": 0, "warning": 1, "ok": 2, "skipped": 3}
    sorted_checks = sorted(snapshot.checks, key=lambda c: (order[c.status], c.cluster, c.id, c.target, c.vantage))
    alike = Counter((c.status, c.cluster, c.id, c.vantage) for c in sorted_checks)
    rows: list[tuple[CheckResult, int]] = []
    folded_kinds: set[tuple[str, ...]] = set()
    for check in sorted_checks:
        kind = (check.status, check.cluster, check.id, check.vantage)
        folds = not every and check.status in ("ok", "skipped") and alike[kind] >= _MANY
        if not folds:
            rows.append((check, 1))
        elif kind not in folded_kinds:
            folded_kinds.add(kind)
            rows.append((check, alike[kind]))
    return rows


def _check_rows(checks: list[tuple[CheckResult, int]]) -> list[tuple[str, tuple[Text, ...], CheckResult, int]]:
    """Key and cells of each row, its check, and the number of checks that it stands for."""
    rows: list[tuple[str, tuple[Text, ...], CheckResult, int]] = []
    keys: set[str] = set()
    for c, alike in checks:
        key = f"{c.id}/{c.cluster}/{c.target}/{c.vantage}"
        while key in keys:  # one check may have several addresses
            key += "+"
        keys.add(key)
        description = f"{alike} checks" if alike > 1 else about(c)
        cells = (
            state_cell(c.status),
            plain_cell(c.id),
            plain_cell(c.cluster),
            plain_cell(c.vantage),
            plain_cell(description),
        )
        rows.append((key, cells, c, alike))
    return rows
