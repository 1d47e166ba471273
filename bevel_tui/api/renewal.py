"""Renewing the certificates of a running network."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.network.model import Network
    from bevel_tui.records.renewal import Renewal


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
