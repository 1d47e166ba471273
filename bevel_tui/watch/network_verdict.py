"""The gate's verdict on a watched network, so that `status` and `diagnose` report what `deploy` would refuse.

It is read over the connections of the watch. Keys are only hashed; the snapshot gets nothing but the failed checks.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace

from bevel_tui.clusters.connect_clusters import simulation_of
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.options import RunOptions
from bevel_tui.deploy.entry_points import run_of
from bevel_tui.deploy.losses.network_state import check_state
from bevel_tui.deploy.replan import make_final_plan
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.watch.checks import Watched


async def read_verdict(watching: Watched, network: Network, within: float) -> list[CheckResult]:
    """Return a failed check for each reason why a deployment would be refused. Empty if it cannot be read `within` seconds."""
    try:
        run = run_of("check", network, None, RunOptions(journal=False))
        for name in {organization.cluster for organization in network.organizations if organization.managed}:
            feed = watching.cluster_of(network.name, name)
            if feed is not None and feed.client is not None and feed.access.state == "ok":
                run.clusters[name] = Access(name, feed.context, None, feed.client)
        if not run.clusters:
            return []
        async with asyncio.timeout(within):
            for name, access in run.clusters.items():  # simulated nodes are only found through the sandbox's DNS
                run.clusters[name] = replace(access, simulation=await simulation_of(access.client))
            await make_final_plan(run)
            results = await check_state(run)
    except (ApiError, BevelError, TimeoutError):  # the diagnosis reports clusters that cannot be used
        return []
    names = watching.names(network.name)
    return [result.model_copy(update={"cluster": names.get(result.cluster, result.cluster)}) for result in results]
