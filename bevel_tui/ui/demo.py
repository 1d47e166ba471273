"""The demo: the usual screens with one line above them, which says what happens and which key leads on."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from textual.binding import Binding, BindingType
from textual.screen import Screen
from textual.widgets import Static

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment

if TYPE_CHECKING:
    from bevel_tui.network.model import Network

Stage = Literal["deploying", "deployed", "cut", "healed"]

_GUIDE: Mapping[Stage, str] = {
    "deploying": "Demo 1/4: bevel-tui deploys Besu to two simulated clusters.",
    "deployed": "Demo 2/4: a transaction went from east to west. Ctrl+N cuts the link.",
    "cut": "Demo 3/4: a firewall parts the clusters. Find the cause; Ctrl+N removes it.",
    "healed": "Demo 4/4: the firewall is gone, and the network recovers. Ctrl+N quits.",
}


class DemoApp(BevelApp):
    """`set_partition` gets the sandbox's kubeconfig and whether the link is cut. `build_dashboard` gets the network and that kubeconfig."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", id="demo.next", tooltip="Go on with the demo", priority=True)
    ]
    DEFAULT_CSS = "#guide { height: auto; padding: 0 1; background: $primary; color: $text; text-style: bold; }"

    def __init__(
        self,
        deployment: Deployment,
        *,
        set_partition: Callable[[str, bool], Awaitable[None]],
        build_dashboard: Callable[[Network, str], Screen[Any]],
        theme: str | None = None,
        keymap: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(DeployScreen(deployment), theme=theme, keymap=keymap)
        self._set_partition, self._build_dashboard = set_partition, build_dashboard
        self.stage: Stage = "deploying"

    def on_ready(self) -> None:
        self.set_interval(0.2, self._show_guide)

    def _show_guide(self) -> None:
        if self.stage == "deploying" and self.sessions and self.sessions[0].deployed is not None:
            self.stage = "deployed"
            self.screen.refresh_bindings()
        text = _GUIDE[self.stage]
        for guide in self.screen.query("#guide").results(Static):
            if guide.content != text:
                guide.update(text)
            return
        for body in self.screen.query("#body"):
            body.mount(Static(text, id="guide"), before=0)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """The demo goes on only with a running network."""
        return self.stage != "deploying" if action == "next" else super().check_action(action, parameters)

    async def action_next(self) -> None:
        """Cut the link, restore it, or quit."""
        deployed = self.sessions[0].deployed
        if deployed is None or self.stage == "healed":
            self.exit(0)
            return
        network, kubeconfig = deployed[0], str(deployed[1].kubeconfig)
        try:
            await self._set_partition(kubeconfig, self.stage == "deployed")
        except BevelError as error:
            self.notify(error.remedy, title=error.message, severity="error")
            return
        if self.stage == "deployed":
            self.push_screen(self._build_dashboard(network, kubeconfig))
        self.stage = "cut" if self.stage == "deployed" else "healed"
