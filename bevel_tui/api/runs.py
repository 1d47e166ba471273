"""Runs on clusters: deploy, destroy, check, and renew certificates."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
    from bevel_tui.network.model import Network
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.records.renewal import Renewal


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


async def due_renewals(
    network: Network,
    within: float,
    *,
    authorities: bool = False,
    kubeconfig: str | None = None,
    new_keys: Sequence[str] = (),
) -> tuple[Renewal, ...]:
    """What `renew` would do about certificates that expire within so many seconds, and with `authorities` about those of
    all CAs. Nothing is changed. Raises BevelError."""
    from bevel_tui.clusters.connect_clusters import cluster_error
    from bevel_tui.clusters.kube.client import ApiError
    from bevel_tui.operations.renewal.decide.due_certificates import RenewalScope
    from bevel_tui.operations.renewal.renew import find_due_renewals

    try:
        return await find_due_renewals(network, RenewalScope(within, authorities, tuple(new_keys)), kubeconfig)
    except ApiError as error:
        raise cluster_error(None, error) from None


async def renew(
    network: Network,
    within: float,
    *,
    authorities: bool = False,
    kubeconfig: str | None = None,
    cancel: Cancellation | None = None,
    new_keys: Sequence[str] = (),
) -> AsyncGenerator[Renewal, None]:
    """Renew the certificates of this operator's organizations that expire within so many seconds, one node at a time.

    The CA of a Fabric organization is renewed with them where less than a year and a half of it is left, and always with
    `authorities`. Raises BevelError: lease-held, interrupted between two identities, step-failed when a node does not work
    with its new certificates. Run again, it goes on where it stopped.

    With `new_keys` (``USER`` or ``ORGANIZATION/USER``), only these users get new keys, and their certificates are revoked.
    """
    from bevel_tui.clusters.connect_clusters import cluster_error
    from bevel_tui.clusters.kube.client import ApiError
    from bevel_tui.operations.renewal.decide.due_certificates import RenewalScope
    from bevel_tui.operations.renewal.renew import renew as run

    try:
        async with aclosing(
            run(network, RenewalScope(within, authorities, tuple(new_keys)), kubeconfig, cancel)
        ) as renewals:
            async for renewal in renewals:
                yield renewal
    except ApiError as error:  # for example, the login has expired
        raise cluster_error(None, error) from None


def prepare() -> None:
    """Import the modules for cluster access. This takes half a second, so a program can do it on another thread."""
    import importlib

    for name in ("bevel_tui.operations.watch.watch", "bevel_tui.clusters.kube.official_client"):
        importlib.import_module(name)
