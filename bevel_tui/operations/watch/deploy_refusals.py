"""Check whether `deploy` would refuse to run on a watched network, so that findings and repairs can take that into account.

This reuses the watch's connections. Keys are only hashed, and only check results are added to the snapshot.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.diagnose import find_problems
from bevel_tui.diagnosis.refused_deployments import REFUSAL_CHECK, find_network_to_deploy, list_deploy_refusals
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import check_state
from bevel_tui.operations.watch.checks import CheckedClusters, open_own_clusters
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.snapshot import Snapshot

_INTERVAL_SECONDS = 20.0
_TIMEOUT_SECONDS = 30.0


async def follow_deploy_refusals(watching: CheckedClusters) -> None:
    """Keep a watch's refusals up to date, forever. Nothing is read unless a remedy depends on them."""
    await watching.settled(5.0)
    while True:
        for network in watching.running_networks():
            began = watching.checks.begin()
            is_needed = await asyncio.to_thread(_needs_refusals, watching.now(), network.name)
            results = await read_deploy_refusals(watching, network, _TIMEOUT_SECONDS) if is_needed else []
            if all(result.status != "skipped" for result in results):  # a failed read does not lift a refusal
                watching.checks.put(network.name, REFUSAL_CHECK, began, tuple(results))
        await asyncio.sleep(_INTERVAL_SECONDS)


def _needs_refusals(snapshot: Snapshot, network: str) -> bool:
    for finding in find_problems(snapshot):
        if finding.code == "JOB-NO-RESULT" or find_network_to_deploy(finding.command) == network:
            return True
    return bool(list_deploy_refusals(snapshot, network))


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
        results = [
            CheckResult(id=REFUSAL_CHECK, cluster=cluster, target=network.name, status="skipped", summary=summary)
        ]
    return [result.model_copy(update={"cluster": names.get(result.cluster, result.cluster)}) for result in results]
