"""How programs on this machine reach the addresses of simulated and local clusters."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


async def read_loopback_routes(network: Network, *, kubeconfig: str | None = None) -> Mapping[str, str]:
    """From ``address:port`` in the simulated or local clusters of a network to ``address:port`` on loopback, as for curl's --connect-to.

    Other clusters, and clusters that do not answer, have no routes.
    """
    from bevel_tui.clusters.connect_clusters import simulation_of
    from bevel_tui.clusters.kube.client import ApiError, KubeClient
    from bevel_tui.clusters.local_networks import find_by_context
    from bevel_tui.records.errors import BevelError

    routes: dict[str, str] = {}
    for cluster in network.clusters:
        local = find_by_context(cluster.context)
        if local:
            routes |= local.routes
            continue
        with suppress(ApiError, BevelError):
            async with await KubeClient.connect(cluster.context, cluster.kubeconfig or kubeconfig) as client:
                simulation = await simulation_of(client)
                if simulation:
                    routes |= simulation.dial
    return routes
