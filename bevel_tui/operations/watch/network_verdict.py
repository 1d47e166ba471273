"""The refusals of a watched network, so that `status` and `diagnose` report what `deploy` would refuse.

They are observed and decided over the connections of the watch. Keys are only hashed; the snapshot gets nothing but checks.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import check_state
from bevel_tui.operations.watch.checks import CheckedClusters, open_own_clusters
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError

#: the id of the checks for refusals
STATE = "ledger-organizations"


async def read_verdict(watching: CheckedClusters, network: Network, within: float) -> list[CheckResult]:
    """Return a failed check for each reason why a deployment would be refused, or a skipped one if that cannot be read."""
    names = watching.names(network.name)
    try:
        async with asyncio.timeout(within):
            clusters = await open_own_clusters(watching, network)
            results = await check_state(network, clusters, watching.planner) if clusters else []
    except (ApiError, BevelError, TimeoutError) as error:
        reason = f"no answer within {within:g} s" if isinstance(error, TimeoutError) else error.message
        summary = f"whether keys or volumes of {network.name} are lost: {reason}"
        cluster = min(names, default="")
        results = [CheckResult(id=STATE, cluster=cluster, target=network.name, status="skipped", summary=summary)]
    return [result.model_copy(update={"cluster": names.get(result.cluster, result.cluster)}) for result in results]
