"""Feeds the reachability screen from the dashboard's watch, and adds the dashboard's keys to its hostnames."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import reduce
from typing import ClassVar

from textual import on
from textual.binding import Binding, BindingType

from bevel_tui.diagnosis.explanation.explained_check import get_cause
from bevel_tui.diagnosis.explanation.failed_checks import explain_checks
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.base import close_screens_above
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.network_screen import NETWORK_KEYS, NetworkScreen
from bevel_tui.ui.dashboard.overview_tabs import PLACE_KEYS, TABS, describe_check_ages, get_place_key, list_tab_titles
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.deployment.reachability_screen import ReachabilityScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.tabs import TabChosen
from bevel_tui.views.dashboard.node_rows import list_node_rows
from bevel_tui.views.dashboard.state_lines import draw_states
from bevel_tui.views.hosts.host_rows import HostRow
from bevel_tui.views.hosts.link_grid import LinkGrid, add_link_causes, build_link_grid
from bevel_tui.views.snapshots.objects import ScreenSubject


def _build_grid(snapshot: Snapshot, explanations: Sequence[CauseList]) -> LinkGrid:
    """Build the grid for all clusters of the watched networks, including those that cannot be read."""
    clusters = list(dict.fromkeys(name for network in snapshot.networks for name in network.clusters))
    unreadable = {one.cluster for one in snapshot.clusters if one.access.state not in ("ok", "connecting")}
    away = [name for name in clusters if name in {*unreadable, *snapshot.unseen, *snapshot.external}]
    checks = list(snapshot.checks)
    for explanation in explanations:
        checks = explain_checks(checks, snapshot, explanation)
    return reduce(add_link_causes, explanations, build_link_grid(checks, clusters, away=away))


class WatchedReachability(ReachabilityScreen, NetworkScreen):
    """The reachability screen on top of `dashboard`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        *PLACE_KEYS,
        *(replace(binding, show=binding.id == "dashboard.test") for binding in NETWORK_KEYS),
        *(replace(binding, show=binding.id in ("dashboard.act", "dashboard.logs")) for binding in INSPECT),
        Binding("u", "problems", "Problems", id="dashboard.filter", tooltip="List all problems, or return to the grid"),
        Binding("v", "every", "All checks", id="dashboard.all-checks", tooltip="List every check"),
        COPY,
    ]

    def __init__(self, dashboard: NetworkScreen, tools: CliCallbacks | None) -> None:
        super().__init__(dashboard.source, tools)
        self._dashboard = dashboard
        self._workloads_by_host: dict[str, ScreenSubject | None] = {}

    def on_mount(self) -> None:
        self.set_interval(1, self._redraw_answer)  # the headline counts the seconds of an outage

    def redraw(self) -> None:
        super().redraw()
        panel = self.query_one(ReachabilityPanel)
        ages = describe_check_ages(self.source)
        if (panel.border_subtitle or "") != ages:
            panel.border_subtitle = ages

    def draw(self, snapshot: Snapshot) -> None:
        nodes = list_node_rows(snapshot, self.source.overview, self.source.situations)
        self._workloads_by_host = {each.host: node.workload for node in nodes for each in node.endpoints if each.host}
        self.show_grid(_build_grid(snapshot, [one.explanation for one in self.source.situations.values()]))
        titles = list(list_tab_titles(self.source, snapshot).values())
        keys = [get_place_key(self, tab) for tab in TABS]
        self.query_one(ReachabilityPanel).show_tabs(titles, list(TABS).index("checks"), keys)

    def draw_answer(self, canvas: Canvas, state: str, sentence: str) -> list[Line]:
        """Keep the dashboard's headline above the summary, because the ledger's last check may be older than it."""
        headlines = draw_states(self.source.situations, self.source.now, Canvas(canvas.width, 2), menu_key="")
        return headlines[: self.app.size.height // 4] + wrap(canvas, canvas.sign(state), sentence)

    @on(Lines.Resized)
    def _redraw_answer(self) -> None:
        self.show_grid(self.query_one(ReachabilityPanel).grid)

    @property
    def _row(self) -> HostRow | None:
        return self.query_one(ReachabilityPanel).selected if self.is_mounted else None

    def get_selected_network_name(self) -> str:
        return self._dashboard.get_selected_network_name()

    def selected_subject(self) -> ScreenSubject | None:
        """Return the workload of the node behind the selected hostname."""
        return self._workloads_by_host.get(self._row.host) if self._row is not None else None

    def where(self) -> tuple[str, str | None] | None:
        return super().where() or self._dashboard.where()

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "inspect":
            return self.selected_subject() is not None
        if action in ("act", "copy") and self._row is None:
            return False
        return super().check_action(action, parameters)

    def action_act(self) -> None:
        """Offer the fixes for the root cause of the hostname's problem. Without one, offer to rerun the checks."""
        row = self._row
        if row is None:
            return
        cause = get_cause(row.problem)
        target = cause.finding if cause else ScreenSubject(row.cluster, "Host", None, row.host)
        if isinstance(target, Finding) or self.source.actions(target) or not self.check_action("menu", ()):
            offer_actions(self, self.source, target)
        else:
            self.action_menu()

    def action_copy(self) -> None:
        """Copy the hostname, or the command that fixes its problem."""
        row = self._row
        if row is not None:
            command = row.problem.command if row.problem is not None else None
            texts = [text for text in (row.host, command) if text] or [row.answer]
            self.app.push_screen(CopyDialog(*((text, text) for text in texts)))

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.action_tab(list(TABS)[event.index])

    def action_tab(self, name: str) -> None:
        if name != "checks":
            close_screens_above(self.app, self._dashboard)
            self._dashboard.action_tab(name)

    def action_test_paths(self) -> None:
        """Let the dashboard run the test, so that it continues when the user goes back."""
        self._dashboard.action_test_paths()
