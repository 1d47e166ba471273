"""The refusals of a watched network, so that `status` and `diagnose` report what `deploy` would refuse.

They are observed and decided over the connections of the watch. Keys are only hashed; the snapshot gets nothing but checks.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.connect_clusters import simulation_of
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import check_state
from bevel_tui.operations.watch.checks import Watched
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError

#: the id of the checks for refusals
STATE = "ledger-organizations"


async def read_verdict(watching: Watched, network: Network, within: float) -> list[CheckResult]:
    """Return a failed check for each reason why a deployment would be refused, or a skipped one if that cannot be read."""
    names = watching.names(network.name)
    clusters: dict[str, ConnectedCluster] = {}
    try:
        async with asyncio.timeout(within):
            for name in {organization.cluster for organization in network.organizations if organization.managed}:
                feed = watching.cluster_of(network.name, name)
                if feed is not None and feed.client is not None and feed.access.state == "ok":
                    # simulated nodes are only found through the sandbox's DNS
                    clusters[name] = ConnectedCluster(
                        name, feed.context, None, feed.client, await simulation_of(feed.client)
                    )
            results = await check_state(network, clusters, watching.planner) if clusters else []
    except (ApiError, BevelError, TimeoutError) as error:
        reason = f"no answer within {within:g} s" if isinstance(error, TimeoutError) else error.message
        summary = f"whether keys or volumes of {network.name} are lost: {reason}"
        cluster = min(names, default="")
        results = [CheckResult(id=STATE, cluster=cluster, target=network.name, status="skipped", summary=summary)]
    return [result.model_copy(update={"cluster": names.get(result.cluster, result.cluster)}) for result in results]
