"""The guided demo, which adds a banner to the regular screens that explains each stage and which key to press next.

The demo starts on the wizard's review step, one key press away from deploying. It later injects a fault by cutting the
link between the clusters. The dashboard then stays on the Nodes tab and the banner does not reveal the cause, so the
user has to find it as in a real incident.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, ClassVar, Literal

from textual.binding import Binding, BindingType
from textual.widgets import Static

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import close_screens_above
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.widgets.dialog import show_error
from bevel_tui.ui.wizard.review import ReviewScreen
from bevel_tui.ui.wizard.start import StartScreen

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
    from bevel_tui.ui.wizard.session import Setup

Stage = Literal["answering", "deploying", "deployed", "broken", "found", "healed"]

_GUIDE: Mapping[Stage, str] = {
    "answering": "Demo 1/5: Press Ctrl+N to deploy a Besu network to two simulated clusters.",
    "deploying": "Demo 2/5: Deploying the network to two simulated clusters.",
    "deployed": "Demo 2/5: The network is up. Press Ctrl+N to break something.",
    "broken": "Demo 3/5: Something broke. Why? Press 1 for findings, Enter to open one.",
    "found": "Demo 4/5: You found it: a firewall between the clusters. Ctrl+N removes it.",
    "healed": "Demo 5/5: Firewall removed. Watch the network recover, or press q to quit.",
}
#: The code of the finding that explains the injected fault
_CAUSE = "NET-PARTITION"


class DemoApp(BevelApp):
    """The application for the guided demo.

    `answers` prefills the wizard. `set_partition` is called with the sandbox's kubeconfig and whether to cut the link
    between the clusters. `build_dashboard` is called with the network and the same kubeconfig.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", id="demo.next", tooltip="Continue the demo", priority=True)
    ]
    DEFAULT_CSS = "#guide { height: auto; padding: 0 1; background: $primary; color: $background; text-style: bold; }"

    def __init__(
        self,
        setup: Setup,
        answers: Network,
        *,
        set_partition: Callable[[str, bool], Awaitable[None]],
        build_dashboard: Callable[[Network, str], DashboardScreen],
        theme: str | None = None,
        keymap: Mapping[str, str] | None = None,
    ) -> None:
        self._start = StartScreen(setup, clusters=False)
        super().__init__(self._start, theme=theme, keymap=keymap)
        self._answers = answers
        self._set_partition = set_partition
        self._build_dashboard = build_dashboard
        self._dashboard: DashboardScreen | None = None
        self.stage: Stage = "answering"

    def on_ready(self) -> None:
        self._start.rehearse(self._answers)
        self.set_interval(0.2, self._show_guide)

    @property
    def _deployed(self) -> tuple[Network, RunOptions] | None:
        return next((session.deployed for session in reversed(self.sessions) if session.deployed), None)

    def _find_stage(self) -> Stage:
        if self.stage in ("answering", "deploying") and self.sessions:
            return "deploying" if self._deployed is None else "deployed"
        if self.stage == "broken" and isinstance(self.screen, FindingScreen) and self.screen.finding.code == _CAUSE:
            return "found"
        return self.stage

    def _describe_stage(self) -> str:
        if self.stage == "answering" and not isinstance(self.screen, ReviewScreen):
            return "Demo 1/5: Change anything you like, then deploy from the Review step."
        return _GUIDE[self.stage]

    def _show_guide(self) -> None:
        stage = self._find_stage()
        if stage != self.stage:
            self.stage = stage
            self.screen.refresh_bindings()
        text = self._describe_stage()
        for guide in self.screen.query("#guide").results(Static):
            if guide.content != text:
                guide.update(text)
            return
        for body in self.screen.query("#body") if self.screen is not self._start else ():
            body.mount(Static(text, id="guide"), before=0)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Let the wizard handle Ctrl+N until the network is deployed."""
        if action == "next":
            return self.stage not in ("answering", "deploying")
        return super().check_action(action, parameters)

    async def action_next(self) -> None:
        """Advance the demo by cutting the link between the clusters, restoring it, or quitting.

        The user can advance without having found the cause of the outage.
        """
        deployed = self._deployed
        if deployed is None or self.stage == "healed":
            await self.action_quit()
            return
        network = deployed[0]
        kubeconfig = str(deployed[1].kubeconfig)
        try:
            await self._set_partition(kubeconfig, self.stage == "deployed")
        except BevelError as error:
            show_error(self, error)
            return
        if self._dashboard is None:
            self._dashboard = self._build_dashboard(network, kubeconfig)
            await self.push_screen(self._dashboard)
        elif self._dashboard in self.screen_stack:
            close_screens_above(self, self._dashboard)
        self.stage = "broken" if self.stage == "deployed" else "healed"
        if self._dashboard in self.screen_stack:
            self._dashboard.action_tab("nodes")

    async def action_quit(self) -> None:
        """Quit without confirmation unless a run is active, because the demo has nothing worth saving."""
        if any(session.running for session in self.sessions):
            await super().action_quit()
        else:
            self.exit(0)
