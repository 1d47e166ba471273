"""Check whether `deploy` would refuse to run on a watched network, so that `status` and `diagnose` can report why.

This reuses the watch's connections. Keys are only hashed, and only check results are added to the snapshot.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import check_state
from bevel_tui.operations.watch.checks import CheckedClusters, open_own_clusters
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError

#: the ID of the check results for these refusals
STATE = "ledger-organizations"


async def read_deploy_refusals(watching: CheckedClusters, network: Network, within: float) -> list[CheckResult]:
    """Return a failed check for each reason that a deployment would be refused, or a skipped check if the state is
    unreadable.
    """
    names = watching.names(network.name)
    try:
        async with asyncio.timeout(within):
            clusters = await open_own_clusters(watching, network)
            results = await check_state(network, clusters, watching.planner, watching.kubeconfig) if clusters else []
    except (ApiError, BevelError, TimeoutError) as error:
        reason = f"no response within {within:g} s" if isinstance(error, TimeoutError) else error.message
        summary = f"whether {network.name} has lost keys or volumes ({reason.rstrip('.')})"
        cluster = min(names, default="")
        results = [CheckResult(id=STATE, cluster=cluster, target=network.name, status="skipped", summary=summary)]
    return [result.model_copy(update={"cluster": names.get(result.cluster, result.cluster)}) for result in results]
