"""The part of `deploy --local` that comes before the run: its clusters are created or started."""

from __future__ import annotations

import sys
import time
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.cli.common import options as shared

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.network.model import Network
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.ui.deployment.session import StartClusters


async def deploy_in_started_clusters(
    network: Network, run_options: RunOptions, cancel: Cancellation, start_clusters: StartClusters | None
) -> AsyncIterator[AnyEvent]:
    """The events of a deployment, after those of starting its clusters."""
    from bevel_tui.views.deployment.preparation import Preparation

    if start_clusters is not None:
        preparation = Preparation(partial(start_clusters, network), cancel)
        async for event in preparation.follow():
            yield event
        network = preparation.result
    async with aclosing(api.deploy(network, run_options, cancel=cancel)) as events:
        async for event in events:
            yield event


async def start_local_clusters(preset: str, network: Network, emit: Callable[[AnyEvent], None] | None) -> Network:
    """Create or start the clusters, and return the network to deploy. Raises BevelError.

    A name cannot have edits, so it stands for the preset that the clusters store, with what other commands have added.
    """
    from bevel_tui.api.inventory import read_deployed
    from bevel_tui.cli.output.text_stream import TextStream
    from bevel_tui.clusters.local.containers import start_clusters
    from bevel_tui.records.events import Notice

    def warn(text: str) -> None:
        if emit is None:
            TextStream(sys.stderr).line(text)
        else:
            emit(Notice(time=time.time(), level="warning", text=text.removeprefix("warning: ")))

    await start_clusters(network, warn, emit)
    return (await read_deployed(network) if shared.is_name(preset, network) else None) or network
