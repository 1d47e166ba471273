"""Runs on clusters: deploy, destroy and check."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from contextlib import aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
    from bevel_tui.network.model import Network
    from bevel_tui.records.events import AnyEvent


async def deploy(
    network: Network,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Deploy the Network. The last event is always `run-finished` with the `exit_code`.

    This event also reports errors of users, clusters and charts. Only a Network that cannot be planned raises
    BevelError.

    After one `request` of `cancel`, running operations finish; after two, the run ends within 2 s. `control` (instead
    of `cancel`) is for screens: pause, retry, more time, cancel with or without a rollback.
    """
    from bevel_tui.operations.deploy.entry_points import deploy as run

    async with aclosing(run(network, None, options, cancel=cancel, control=control)) as events:
        async for event in events:
            yield event


async def destroy(
    network: Network,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Remove the releases of the Network's plan in a safe order. Ledger data stays unless `options.purge_data` is
    set. Events and errors as in `deploy`."""
    from bevel_tui.operations.deploy.entry_points import destroy as run

    async with aclosing(run(network, None, options, cancel=cancel, control=control)) as events:
        async for event in events:
            yield event


async def check(
    network: Network, options: RunOptions | None = None, *, cancel: Cancellation | None = None
) -> AsyncGenerator[AnyEvent, None]:
    """Run all reachability checks. The results are `check-done` events.

    Nothing is changed. If `options.vantage` is not ``here``, each cluster runs a probe pod during the checks.
    """
    from bevel_tui.operations.deploy.entry_points import check as run

    async with aclosing(run(network, None, options, cancel=cancel)) as events:
        async for event in events:
            yield event


def prepare() -> None:
    """Import the modules for cluster access. This takes half a second, so a program can do it on another thread."""
    import importlib

    for name in (
        "bevel_tui.operations.watch.watch",
        "bevel_tui.clusters.kube.client",
        "bevel_tui.clusters.kube.official_client",
    ):
        importlib.import_module(name)
