"""Check whether `deploy` would refuse to run on a watched network, so that findings and repairs can take that into account.

This reuses the watch's connections. Keys are only hashed, and only check results are added to the snapshot.
"""

from __future__ import annotations

import asyncio

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.diagnosis.diagnose import find_problems
from bevel_tui.diagnosis.refused_deployments import REFUSAL_CHECK, has_unlifted_refusal
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import check_state
from bevel_tui.operations.watch.checks import CheckedClusters, open_own_clusters
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError

_INTERVAL_SECONDS = 20.0
_TIMEOUT_SECONDS = 30.0


async def follow_deploy_refusals(watching: CheckedClusters) -> None:
    """Keep a watch's refusals up to date, forever. They are read when a finding appears, and for as long as they last."""
    await watching.settled(5.0)
    checked_ids: dict[str, set[str]] = {}
    while True:
        snapshot = watching.now()
        findings = await asyncio.to_thread(find_problems, snapshot)
        finding_ids = {finding.id for finding in findings}
        for network in watching.running_networks():
            has_new_findings = bool(finding_ids - checked_ids.pop(network.name, set()))
            if is_run_active(snapshot, network.name):
                continue
            if has_new_findings or has_unlifted_refusal(snapshot, network.name):
                began = watching.checks.begin()
                results = await read_deploy_refusals(watching, network, _TIMEOUT_SECONDS)
                if any(result.status == "skipped" for result in results):
                    continue  # a failed read does not lift a refusal
                watching.checks.put(network.name, REFUSAL_CHECK, began, tuple(results))
            checked_ids[network.name] = finding_ids
        await asyncio.sleep(_INTERVAL_SECONDS)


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
