"""`deploy -o screen`. It is a module of its own, because only this output needs the screens, which are slow to import."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager

from bevel_tui import settings
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment, StartClusters
from bevel_tui.views.state import RunView


async def deploy_on_screen(
    preset: str | None,
    network: Network,
    options: RunOptions,
    flags: str,
    simulate: Callable[[Network], AbstractAsyncContextManager[tuple[Network, str | None]]] | None,
    start_clusters: StartClusters | None,
) -> tuple[int, RunView]:
    """Show the run on a screen. The clusters of `simulate` stay until the user leaves it. Raises BevelError."""
    chosen = settings.load()
    deployment = Deployment(
        network=network,
        options=options,
        preset=preset,
        clusters=simulate,
        start_clusters=start_clusters,
        flags=flags,
        rehearsal=simulate is not None,
    )
    app = BevelApp(DeployScreen(deployment), theme=chosen.theme, keymap=chosen.keymap)
    code = await app.run_async()
    view = app.sessions[0].view
    return view.finished.exit_code if view.finished is not None else code or 0, view
