"""The guided demo, which adds a banner to the regular screens that explains each stage and which key to press next.

The demo starts on the wizard's review step, one key press away from deploying. A sample client then keeps writing to
the ledger through two faults. The first cuts off a cluster, which the ledger survives. The second stops the ledger, and
the user repairs it from the dashboard. `views.demo_guide` decides what comes next.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, ClassVar, Protocol

from textual.binding import Binding, BindingType
from textual.widgets import Static

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.activity import activity
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import close_screens_above
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.widgets.dialog import show_errors
from bevel_tui.ui.wizard.review import ReviewScreen
from bevel_tui.ui.wizard.start import StartScreen
from bevel_tui.views import demo_guide

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.client_report import ClientReport
    from bevel_tui.ui.deployment.session import Deployment, Session
    from bevel_tui.ui.wizard.session import Setup
    from bevel_tui.views.network_state import StateName

#: Seconds that the network gets to recover by itself before the demo offers to deploy it again
_RECOVERY_SECONDS = 45.0


class DemoSandbox(Protocol):
    """The functions of `sandbox.practice` that the demo uses, since screens cannot import the sandbox."""

    async def start_client(self, network: Network, kubeconfig: str) -> None: ...

    def follow_client(self, network: Network, kubeconfig: str) -> AsyncIterator[ClientReport]: ...

    async def set_partition(self, kubeconfig: str, *, is_cut: bool, isolated: str) -> None: ...

    async def stop_ledger(self, network: Network, kubeconfig: str) -> None: ...


class DemoApp(BevelApp):
    """The application for the guided demo.

    `answers` prefills the wizard. `build_dashboard` gets the deployed network and the sandbox's kubeconfig.
    """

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
        setup: Setup,
        answers: Network,
        *,
        sandbox: DemoSandbox,
        build_dashboard: Callable[[Network, str], DashboardScreen],
        theme: str | None = None,
        keymap: Mapping[str, str] | None = None,
    ) -> None:
        self._start = StartScreen(setup, clusters=False)
        super().__init__(self._start, theme=theme, keymap=keymap)
        self._answers = answers
        self._sandbox = sandbox
        self._build_dashboard = build_dashboard
        #: The latest deployment to simulated clusters. Faults are never injected anywhere else.
        self._deployment: Deployment | None = None
        self._progress = demo_guide.DemoProgress()
        self._recovery_deadline = 0.0
        self.guide = demo_guide.ANSWERING
        self.client_report: ClientReport | None = None

    def on_ready(self) -> None:
        self._start.rehearse(self._answers)
        self.set_interval(0.2, self._show_guide)

    def begin(self, deployment: Deployment) -> Session:
        """Start a run. In simulated clusters, the demo's faults and dashboard replace those of the wizard."""
        is_same_sandbox = self._is_in_sandbox(deployment.options.kubeconfig)
        is_new_preset = not (deployment.destroy or deployment.check or deployment.is_stored)
        if is_new_preset and (deployment.rehearsal or is_same_sandbox):
            if not is_same_sandbox:
                self._progress = demo_guide.DemoProgress()
            deployment = replace(deployment, practise=None, watch=lambda _: self._watch(deployment))
            self._deployment = deployment
        return super().begin(deployment)

    def _is_in_sandbox(self, kubeconfig: str | None) -> bool:
        return self._deployment is not None and kubeconfig == self._deployment.options.kubeconfig

    def _list_dashboards(self) -> list[DashboardScreen]:
        """Return the open dashboards of the simulated clusters, topmost first."""
        dashboards = (screen for screen in reversed(self.screen_stack) if isinstance(screen, DashboardScreen))
        return [screen for screen in dashboards if self._is_in_sandbox(screen.source.kubeconfig)]

    # ------------------------------------------------------------ the banner

    def _is_node_stopped(self) -> bool:
        findings = (finding for screen in self._list_dashboards() for finding in screen.source.diagnosis.findings)
        return any(finding.code == "WL-ZERO" for finding in findings)

    def _update_progress(self) -> None:
        self._progress.has_stopped_node |= self._is_node_stopped()
        is_recovering = self.guide.move in ("show-dashboard", "redeploy") and not self._is_node_stopped()
        if not is_recovering:
            self._recovery_deadline = self.clock() + _RECOVERY_SECONDS

    def _choose_guide(self) -> demo_guide.DemoGuide:
        is_reviewing = isinstance(self.screen, ReviewScreen)
        if self._start.setup.simulated is None:
            return demo_guide.NOT_SIMULATED
        has_active_run = any(session.running for session in self.sessions)
        is_deployed = any(run.deployed and self._is_in_sandbox(run.deployed[1].kubeconfig) for run in self.sessions)
        if self._deployment is None or not is_deployed:
            if has_active_run:
                is_open = any(isinstance(screen, DeployScreen) for screen in self.screen_stack)
                return demo_guide.DEPLOYING if is_open else demo_guide.DEPLOYING_UNSEEN
            if self._deployment is not None and isinstance(self.screen, DeployScreen):
                return demo_guide.UNFINISHED
            return demo_guide.REVIEWING if is_reviewing else demo_guide.ANSWERING
        network = self._deployment.network
        outcomes = (screen.source.repair_outcome for screen in self._list_dashboards())
        return demo_guide.choose_guide(
            self._progress,
            self._read_state(network.name),
            has_active_run=has_active_run,
            is_node_stopped=self._is_node_stopped(),
            is_checking_repair=any(outcome and outcome.state == "waiting" for outcome in outcomes),
            is_overdue=self.clock() > self._recovery_deadline,
            has_links=len(network.clusters) > 1,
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
        if not self.screen.query("#guide") and (self.screen is not self._start or guide.move):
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

    async def _follow_client(self, network: Network, kubeconfig: str) -> None:
        with suppress(BevelError):  # the sandbox stops if the user chooses other clusters
            await self._sandbox.start_client(network, kubeconfig)
            async for report in self._sandbox.follow_client(network, kubeconfig):
                self.client_report = report
        self.client_report = None

    # ------------------------------------------------------------ Ctrl+N

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Let the wizard handle Ctrl+N before the deployment and after the last step. Hide it while waiting."""
        if action == "next":
            is_waiting = self.guide.move == "show-dashboard" and self.screen in self._list_dashboards()
            return self.guide.move is not None and not is_waiting
        return super().check_action(action, parameters)

    @activity("Preparing the next stage")
    async def action_next(self) -> None:
        """Make the guide's next move. The user can advance without having found or repaired a fault."""
        if self._deployment is not None:
            with show_errors(self):
                await self._make_move(self._deployment)

    async def _make_move(self, deployment: Deployment) -> None:
        kubeconfig = str(deployment.options.kubeconfig)
        match move := self._choose_guide().move:
            case "cut" | "reconnect":
                isolated = deployment.network.clusters[-1].context if move == "cut" else "*"
                await self._sandbox.set_partition(kubeconfig, is_cut=move == "cut", isolated=isolated)
                self._progress.isolated_cluster = deployment.network.clusters[-1].name
                self._progress.firewall = "cut" if move == "cut" else "removed"
                dashboard = await self._show_dashboard(deployment)
                dashboard.forget_link_tests()
                dashboard.follow_findings()
            case "stop-node":
                self._progress.is_stopping_nodes = True
                try:
                    await self._sandbox.stop_ledger(deployment.network, kubeconfig)
                finally:
                    self._progress.is_stopping_nodes = False
                dashboard = await self._show_dashboard(deployment)
                dashboard.follow_findings()
            case "redeploy":
                options = replace(deployment.options, shown=None)
                await self.push_screen(DeployScreen(replace(deployment, options=options)))
            case "show-run":
                self.show_run(next(session for session in self.sessions if session.running))
            case "show-dashboard":
                await self._show_dashboard(deployment)

    def _watch(self, deployment: Deployment) -> None:
        self.call_later(self._show_dashboard, deployment)

    async def _show_dashboard(self, deployment: Deployment) -> DashboardScreen:
        dashboards = self._list_dashboards()
        if dashboards:
            close_screens_above(self, dashboards[0])
            return dashboards[0]
        kubeconfig = str(deployment.options.kubeconfig)
        self.run_worker(self._follow_client(deployment.network, kubeconfig), group="client", exclusive=True)
        dashboard = self._build_dashboard(deployment.network, kubeconfig)
        await self.push_screen(dashboard)
        return dashboard

    async def action_quit(self) -> None:
        """Quit without confirmation unless a run is active, because the demo has nothing worth saving."""
        if any(session.running for session in self.sessions):
            await super().action_quit()
        else:
            self.exit(0)
