"""Completes a preset from the records of its running network, for commands that do not deploy."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial

from bevel_tui.clusters.connect_clusters import close_connections, connect_client, connect_each
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.logins import time_limit, wait_for_logins
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import recorded_state
from bevel_tui.network.context_option import use_access_of
from bevel_tui.network.defaults import is_resolved, resolve_defaults
from bevel_tui.network.history import Past
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.operations.connections import open_clusters
from bevel_tui.plan.build import build
from bevel_tui.plan.decide import auto_domains
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.plan.running.past import recall_past
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.tasks import run_tasks

#: seconds for an inventory that may replace example domains
_PATIENCE = 10.0


async def read_decided_network(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the Network with the domains that are decided in its clusters. Clusters that cannot be read decide nothing."""
    if not network.has_undecided_domains:
        applied = await _read_first_inventory(network, kubeconfig)  # it may replace example domains
        return network if applied is None else use_recorded_domains(network, (applied,))
    plan = build(network)

    def decide_domains(running: Running) -> Network:
        return auto_domains.decide_domains(network, plan, running, recall_past(network, running))

    clusters, _ = await connect_each(network, list_own_clusters(network), kubeconfig, connect_client)
    try:
        return await evaluate(decide_domains, begin_observation(network, clusters), clusters) if clusters else network
    except BevelError:
        return network
    finally:
        await close_connections(clusters.values())


async def read_past(network: Network, options: RunOptions) -> Past | None:
    """Connect to this operator's clusters and return the permanent facts of a network. Raises BevelError."""
    async with open_clusters(network, list_own_clusters(network), options.kubeconfig) as clusters:
        return await evaluate(partial(recall_past, network), begin_observation(network, clusters), clusters)


async def read_running_defaults(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the Network with what its preset omits as it was deployed, for pods that commands add to its namespaces.

    Without an inventory, the network counts as new.
    """
    if is_resolved(network):
        return network
    return resolve_defaults(network, await _read_first_inventory(network, kubeconfig))


async def read_deployed_network(network: Network, kubeconfig: str | None = None) -> Network | None:
    """Return the preset that the clusters of a Network store, with its contexts. None if no cluster that responds has one."""
    deployed = await _read_first_inventory(network, kubeconfig)
    return None if deployed is None else use_access_of(network, deployed)


async def has_releases(network: Network, kubeconfig: str | None = None) -> bool:
    """Whether releases of this operator's organizations are installed. Raises BevelError and ApiError."""
    own = [organization for organization in network.organizations if organization.managed]
    async with open_clusters(network, list_own_clusters(network), kubeconfig) as clusters:
        for organization in own:
            records = await release_records(clusters[organization.cluster].client, namespace_of(network, organization))
            if any(revisions[-1].network == network.name for revisions in records.values()):
                return True
        return False


async def _read_first_inventory(network: Network, kubeconfig: str | None) -> Network | None:
    """Return the Network of the first inventory of a deployment that arrives, so that a lost cluster delays no command.

    Without one, that of a stopped network counts, or that of a backup.
    """
    used = list_own_clusters(network)
    readings = [
        _read_history(network.name, cluster.context, cluster.kubeconfig or kubeconfig)
        for cluster in network.clusters
        if cluster.name in used
    ]
    histories = []
    async with run_tasks(*readings) as tasks:
        with suppress(TimeoutError):  # the command reports the clusters that do not respond
            async with time_limit(_PATIENCE):
                for reading in asyncio.as_completed(tasks):
                    histories.append(await reading)
                    if histories[-1].inventory and not histories[-1].inventory_backup:
                        break
            await wait_for_logins()
    with suppress(BevelError):  # of a newer version, which the command reports
        if recorded_state.select_inventory(histories):
            return recorded_state.recall_network(network.name, histories)
    return None


async def _read_history(network: str, context: str, kubeconfig: str | None) -> recorded_state.StoredHistory:
    with suppress(BevelError, ApiError):
        client = await connect_client(context, kubeconfig)
        try:
            return await recorded_state.read_history(client, network)
        finally:
            await client.close()
    return recorded_state.StoredHistory()
