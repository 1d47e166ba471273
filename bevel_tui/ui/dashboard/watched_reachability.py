"""Feeds the reachability screen from the dashboard's watch, and adds the dashboard's keys to its hostnames."""

from __future__ import annotations

from dataclasses import replace
from typing import ClassVar

from textual import on
from textual.binding import Binding, BindingType

from bevel_tui.diagnosis.explanation.explained_check import get_cause
from bevel_tui.diagnosis.health.link_tests import add_stored_tests
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.base import close_screens_above
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.network_screen import NETWORK_KEYS, PAGE_KEYS, NetworkScreen
from bevel_tui.ui.dashboard.topic_panel import describe_check_ages
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.deployment.reachability_screen import ReachabilityScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.board.layout import draw_verdict
from bevel_tui.views.board.model import BoardVerdict
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.dashboard.node_rows import list_node_rows
from bevel_tui.views.dashboard.place_lines import build_grid
from bevel_tui.views.dashboard.state_lines import date_verdict
from bevel_tui.views.hosts.host_rows import HostRow
from bevel_tui.views.snapshots.objects import ScreenSubject


class WatchedReachability(ReachabilityScreen, NetworkScreen):
    """The reachability screen on top of `dashboard`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        *(replace(binding, show=False) for binding in PAGE_KEYS),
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
        self._verdicts: dict[str, BoardVerdict] = {}

    def on_mount(self) -> None:
        self.set_interval(1, self._redraw_answer)  # the verdict counts the seconds of an outage

    def redraw(self) -> None:
        super().redraw()
        panel = self.query_one(ReachabilityPanel)
        ages = describe_check_ages(self.source)
        if (panel.border_subtitle or "") != ages:
            panel.border_subtitle = ages

    def draw(self, snapshot: Snapshot) -> None:
        nodes = list_node_rows(snapshot, self.source.overview, self.source.situations)
        self._workloads_by_host = {each.host: node.workload for node in nodes for each in node.endpoints if each.host}
        self._verdicts = {name: build_board(snapshot, one).verdict for name, one in self.source.situations.items()}
        explanations = [one.explanation for one in self.source.situations.values()]
        self.show_grid(build_grid(add_stored_tests(snapshot), explanations))

    def draw_answer(self, canvas: Canvas, state: str, sentence: str) -> list[Line]:
        """Keep the dashboard's verdicts above the summary, because the ledger's last check may be older than it."""
        situations = [one for one in self.source.situations.values() if one.network in self._verdicts]
        verdicts = (date_verdict(self._verdicts[one.network], one, self.source.now) for one in situations)
        lines = [line for verdict in verdicts for line in draw_verdict(verdict, canvas)]
        return lines[: self.app.size.height // 4] + wrap(canvas, canvas.sign(state), sentence)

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

    def action_go_to(self, name: str) -> None:
        if name != "checks":
            close_screens_above(self.app, self._dashboard)
            self._dashboard.action_go_to(name)

    def action_test_paths(self) -> None:
        """Let the dashboard run the test, so that it continues when the user goes back."""
        self._dashboard.action_test_paths()
