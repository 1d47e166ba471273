"""Find and renew a network's expiring certificates."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable, Sequence
from contextlib import aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.network.model import Network
    from bevel_tui.records.events import Notice
    from bevel_tui.records.renewal import Renewal


async def due_renewals(
    network: Network,
    within: float,
    *,
    authorities: bool = False,
    kubeconfig: str | None = None,
    new_keys: Sequence[str] = (),
) -> tuple[Renewal, ...]:
    """Return what `renew` would do for certificates that expire in the next `within` seconds.

    With `authorities`, all CA certificates are included too. Nothing is modified. Raises BevelError.
    """
    from bevel_tui.clusters.connect_clusters import cluster_error
    from bevel_tui.clusters.kube.client import ApiError
    from bevel_tui.renewal.decide.due_certificates import RenewalScope
    from bevel_tui.renewal.renew import find_due_renewals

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
    allow_destructive: Sequence[str] = (),
    warn: Callable[[Notice], None] = lambda notice: None,
) -> AsyncGenerator[Renewal, None]:
    """Renew this operator's certificates that expire in the next `within` seconds, one node at a time.

    A Fabric organization's CA is renewed along with them if it expires in less than 18 months, or if `authorities` is
    set. If `new_keys` lists users (``USER`` or ``ORGANIZATION/USER``), only those users get new keys, and their
    certificates are revoked. With ``ledger-pause`` in `allow_destructive`, nodes restart even if the ledger cannot spare
    them because an organization is absent. `warn` receives ``material-not-stored`` if the new certificates cannot be
    copied to all clusters.

    Raises BevelError: lease-held, interrupted (after finishing the current identity), or step-failed if a node does
    not work with its new certificates. Calling this again resumes the renewal. If a cluster does not respond, the others
    are renewed, and then cluster-unreachable is raised.
    """
    from bevel_tui.clusters.connect_clusters import cluster_error
    from bevel_tui.clusters.kube.client import ApiError
    from bevel_tui.renewal.decide.due_certificates import RenewalScope
    from bevel_tui.renewal.renew import renew as run

    scope = RenewalScope(within, authorities, tuple(new_keys), tuple(allow_destructive))
    try:
        async with aclosing(run(network, scope, kubeconfig, cancel, warn)) as renewals:
            async for renewal in renewals:
                yield renewal
    except ApiError as error:  # for example, the login has expired
        raise cluster_error(None, error) from None
