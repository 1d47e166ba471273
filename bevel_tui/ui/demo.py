"""The guided demo, which adds a banner to the regular screens that explains each stage and which key to press next.

The demo deploys its network without asking anything, and opens the dashboard. A sample client then keeps writing to the
ledger through three faults. The first cuts off a cluster, which the ledger survives. The second stops the ledger, and the
user repairs it from the dashboard. The third is an upgrade that fails, which the user rolls back. The last step offers
the wizard. `views.demo_guide` decides what comes next.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any, ClassVar, Protocol

from textual.binding import Binding, BindingType
from textual.widgets import Static

from bevel_tui.diagnosis.rules.failed_changes import CHANGE_FAILED
from bevel_tui.records.errors import BevelError
from bevel_tui.ui.activity import activity
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import close_screens_above
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.widgets.dialog import show_errors
from bevel_tui.views import demo_guide

if TYPE_CHECKING:
    from bevel_tui.network.model import Cluster
    from bevel_tui.records.client_report import ClientReport
    from bevel_tui.ui.deployment.session import Deployment
    from bevel_tui.views.network_state import StateName

#: Seconds that the network gets to recover by itself before the demo offers to deploy it again
_RECOVERY_SECONDS = 45.0
_NODE_STOPPED = "WL-ZERO"


class DemoSandbox(Protocol):
    """The client and the faults in the simulated clusters, which screens cannot import."""

    isolated_cluster: Cluster

    async def start_client(self) -> None: ...

    def follow_client(self) -> AsyncIterator[ClientReport]: ...

    async def test_links(self) -> None: ...

    async def set_partition(self, *, is_cut: bool) -> None: ...

    async def stop_ledger(self) -> None: ...

    async def upgrade(self) -> None: ...


class DemoApp(BevelApp):
    """The application for the guided demo. `appearance` holds keyword arguments for `BevelApp`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", id="demo.next", tooltip="Continue the demo", priority=True)
    ]
    DEFAULT_CSS = """
    #guide { height: auto; padding: 0 1; background: $primary; color: $background; text-style: bold; }
    #client { height: 1; padding: 0 1; background: $panel; text-wrap: nowrap; text-overflow: ellipsis; }
    #client.failing { background: $error; color: $background; text-style: bold; }
    """

    def __init__(
        self,
        deployment: Deployment,
        sandbox: DemoSandbox,
        build_dashboard: Callable[[], DashboardScreen],
        **appearance: Any,
    ) -> None:
        self._deployment = replace(deployment, watch=lambda _: self._show_dashboard())
        super().__init__(DeployScreen(self._deployment), **appearance)
        self._sandbox = sandbox
        self._build_dashboard = build_dashboard
        self._progress = demo_guide.DemoProgress(isolated_cluster=sandbox.isolated_cluster.name)
        self._recovery_deadline = 0.0
        self._has_started = False
        self.guide = demo_guide.STARTING
        self.client_report: ClientReport | None = None
        #: Whether the user has left the demo for the wizard
        self.wants_wizard = False

    def on_ready(self) -> None:
        self._show_guide()
        self.set_interval(0.2, self._show_guide)

    def _list_dashboards(self) -> list[DashboardScreen]:
        """Return the open dashboards, topmost first."""
        return [screen for screen in reversed(self.screen_stack) if isinstance(screen, DashboardScreen)]

    # ------------------------------------------------------------ the banner

    def _has_finding(self, code: str) -> bool:
        findings = (finding for screen in self._list_dashboards() for finding in screen.source.diagnosis.findings)
        return any(finding.code == code for finding in findings)

    def _update_progress(self) -> None:
        if not self._has_started and any(session.deployed for session in self.sessions):
            self._has_started = True
            self.run_worker(self._follow_client(), group="client")
            self.run_worker(self._sandbox.test_links(), group="links")
            self._show_dashboard()
        self._progress.has_stopped_node |= self._has_finding(_NODE_STOPPED)
        if self._progress.upgrade == "started" and self._has_finding(CHANGE_FAILED):
            self._progress.upgrade = "failed"
        has_fault = self._progress.upgrade == "started" or any(map(self._has_finding, (_NODE_STOPPED, CHANGE_FAILED)))
        is_recovering = self.guide.move in ("show-dashboard", "redeploy") and not has_fault
        if not is_recovering:
            self._recovery_deadline = self.clock() + _RECOVERY_SECONDS

    def _choose_guide(self) -> demo_guide.DemoGuide:
        has_active_run = any(session.running for session in self.sessions)
        if not self._has_started:
            return demo_guide.STARTING if has_active_run else demo_guide.UNFINISHED
        outcomes = (screen.source.repair_outcome for screen in self._list_dashboards())
        return demo_guide.choose_guide(
            self._progress,
            self._read_state(self._deployment.network.name),
            has_active_run=has_active_run,
            is_node_stopped=self._has_finding(_NODE_STOPPED),
            is_change_failed=self._has_finding(CHANGE_FAILED),
            is_checking_repair=any(outcome and outcome.state == "waiting" for outcome in outcomes),
            is_overdue=self.clock() > self._recovery_deadline,
        )

    def _read_state(self, network: str) -> StateName | None:
        dashboards = self._list_dashboards()
        if not dashboards:
            return None
        source = dashboards[0].source
        if network in source.states:
            return source.states[network].name
        return "asking" if source.snapshot is None else "absent"

    def _show_guide(self) -> None:
        self._update_progress()
        guide = self._choose_guide()
        if guide != self.guide:
            self.guide = guide
            self.screen.refresh_bindings()
        if not self.screen.query("#guide"):
            for body in self.screen.query("#body"):
                body.mount(Static(id="guide"), Static(id="client", markup=False), before=0)
        for banner in self.screen.query("#guide").results(Static):
            if banner.content != guide.banner:
                banner.update(guide.banner)
        for screen in self.screen_stack[-2:]:  # the line stays visible behind a dialog
            for line in screen.query("#client").results(Static):
                self._show_client(line)

    def _show_client(self, line: Static) -> None:
        report = self.client_report
        line.display = report is not None
        if report is not None:
            text = demo_guide.format_client_line(report)
            line.set_class(bool(report.error), "failing")
            if line.content != text:
                line.update(text, layout=False)

    async def _follow_client(self) -> None:
        with show_errors(self):
            await self._sandbox.start_client()
            async for report in self._sandbox.follow_client():
                self.client_report = report
        self.client_report = None

    # ------------------------------------------------------------ Ctrl+N

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide Ctrl+N while the user has to wait."""
        if action == "next":
            is_waiting = self.guide.move == "show-dashboard" and self.screen in self._list_dashboards()
            return self.guide.move is not None and not is_waiting
        return super().check_action(action, parameters)

    @activity("Preparing the next stage")
    async def action_next(self) -> None:
        """Make the guide's next move. The user can advance without having found or repaired a fault."""
        with show_errors(self):
            await self._make_move()

    async def _make_move(self) -> None:
        match move := self._choose_guide().move:
            case "cut" | "reconnect":
                self.workers.cancel_group(self, "links")
                await self._sandbox.set_partition(is_cut=move == "cut")
                self._progress.firewall = "cut" if move == "cut" else "removed"
                self._follow_fault(has_changed_links=True)
            case "stop-node":
                self._progress.is_stopping_nodes = True
                try:
                    await self._sandbox.stop_ledger()
                finally:
                    self._progress.is_stopping_nodes = False
                self._follow_fault(has_changed_links=False)
            case "upgrade":
                await self._upgrade()
            case "redeploy":
                options = replace(self._deployment.options, check=self._has_started)
                await self.push_screen(DeployScreen(replace(self._deployment, options=options)))
            case "show-run":
                self.show_run(next(session for session in self.sessions if session.running))
            case "show-dashboard":
                self._show_dashboard()
            case "open-wizard":
                self.wants_wizard = True
                self.exit(0)

    async def _upgrade(self) -> None:
        self._progress.upgrade = "started"
        self._show_dashboard()
        self._follow_fault(has_changed_links=False)
        try:
            await self._sandbox.upgrade()
        except BevelError:
            self._progress.upgrade = "pending"
            raise

    def _follow_fault(self, *, has_changed_links: bool) -> None:
        for dashboard in self._list_dashboards()[:1]:
            close_screens_above(self, dashboard)
            if has_changed_links:
                dashboard.forget_link_tests()
            dashboard.follow_findings()

    def _show_dashboard(self) -> None:
        for session in self.sessions:
            session.is_past |= session.has_succeeded
        dashboards = self._list_dashboards()
        if dashboards:
            close_screens_above(self, dashboards[0])
        else:
            self.push_screen(self._build_dashboard())

    async def action_quit(self) -> None:
        """Quit without confirmation, because the demo has nothing worth saving."""
        self.exit(0)
