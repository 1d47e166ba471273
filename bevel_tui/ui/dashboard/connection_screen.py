"""The screen that shows a network's endpoints with example calls, and saves connection files for applications."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar

from textual.binding import Binding, BindingType

from bevel_tui.api.inventory import list_deployed_endpoints
from bevel_tui.api.simulation import read_loopback_routes
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.activity import activity
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import notify_errors, show_dialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.wizard.file_dialog import FileDialog
from bevel_tui.views.deployment.endpoint_commands import call, draw_endpoints, find_loopbacks

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.snapshot import PlannedEndpoint


class ConnectionScreen(TextScreen):
    """Lists the endpoints of a deployed network."""

    heading = "Connection data"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "copy", "Copy", id="connect.copy", tooltip="Copy addresses or example calls"),
        Binding(
            "ctrl+s",
            "save",
            "Save files",
            id="connect.save",
            tooltip="Save connection profiles, certificates and genesis, without private keys",
        ),
    ]

    def __init__(
        self,
        tools: CliCallbacks,
        network: Network,
        deployed: Sequence[PlannedEndpoint],
        *,
        simulated: bool = False,
        gateways: Mapping[str, Sequence[str]] | None = None,
        kubeconfig: str | None = None,
    ) -> None:
        """`gateways` maps each cluster to its gateway's addresses, which example calls to simulated clusters need."""
        super().__init__(Lines(id="endpoints", title="Endpoints"), network.name, simulated=simulated)
        self._tools = tools
        self._network = network
        self._endpoints = list_deployed_endpoints(network, deployed)
        self._gateways = gateways or {}
        self._kubeconfig = kubeconfig
        self._loopbacks: dict[str, str] = {}

    def on_mount(self) -> None:
        if self._simulated:
            self._read_loopbacks()

    @activity("Reading the local ports")
    async def _read_loopbacks(self) -> None:
        routes = await read_loopback_routes(self._network, kubeconfig=self._kubeconfig)
        self._loopbacks = find_loopbacks(self._endpoints, self._gateways, routes)
        self.redraw()

    def draw(self, canvas: Canvas) -> list[Line]:
        lines = draw_endpoints(self._endpoints, self._network.platform.type, canvas, self._loopbacks)[1:]
        if self._simulated:
            note = "The clusters are simulated, so only bevel-tui can reach these addresses."
            if self._loopbacks:
                note = "The clusters are simulated, so the example calls connect to this machine."
            lines = [*wrap(canvas, (note, "yellow")), (), *lines]
        return lines

    def action_copy(self) -> None:
        outside = [endpoint for endpoint in self._endpoints if endpoint.exposed] or self._endpoints
        addresses = "\n".join(endpoint.url for endpoint in outside)
        calls = "\n".join(call(endpoint, self._network.platform.type, self._loopbacks) for endpoint in outside)
        self.app.push_screen(CopyDialog(("Addresses", addresses), ("Calls", calls)))

    def action_save(self) -> None:
        """Ask for a folder and write the connection files to it."""
        dialog = FileDialog("Folder for the files", f"{self._network.name}-connection", saving=True)
        show_dialog(self.app, dialog, self._write_files)

    @activity("Saving the connection files")
    async def _write_files(self, folder: Path) -> None:
        with notify_errors(self.app):
            summary_lines = await self._tools.connect(self._network, folder)
            self.notify("\n".join(map(clean, summary_lines)), title="Connection files", timeout=10)
