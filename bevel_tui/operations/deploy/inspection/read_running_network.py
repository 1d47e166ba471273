"""Fill in a preset from the records of its running network, for commands other than `deploy`."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from bevel_tui.clusters.connect_clusters import close_connections, connect_client, connect_each
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.logins import time_limit, wait_for_logins
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import recorded_state_store
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.context_option import use_operator_settings
from bevel_tui.network.defaults import is_resolved, resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.operations.connections import open_clusters
from bevel_tui.plan import network_facts
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gateways import auto_domains
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.operators import read_operators
from bevel_tui.plan.observed.recorded_state_loader import load_recorded_state
from bevel_tui.plan.observed.stored_records import select_founding
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.tasks import run_tasks

#: How long to wait for an inventory, which may replace the preset's example domains.
_INVENTORY_TIMEOUT_SECONDS = 10.0
#: How long to wait for more clusters after the first, whose inventory is outdated if it was away during a deployment.
_GRACE_SECONDS = 2.0


async def read_decided_network(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the network with its domains resolved from its clusters. Clusters that cannot be read are ignored."""
    if not network.has_undecided_domains:
        applied = await _read_first_inventory(network, kubeconfig)  # may replace example domains
        return network if applied is None else use_recorded_domains(network, (applied,))
    plan = build(network)

    def decide_domains(running: ObservedState) -> Network:
        return auto_domains.decide_domains(network, plan, running, load_recorded_state(network, running))

    clusters, _ = await connect_each(network, list_own_clusters(network), kubeconfig, connect_client)
    try:
        return await evaluate(decide_domains, start_observation(network, clusters), clusters) if clusters else network
    except BevelError:
        return network
    finally:
        await close_connections(clusters.values())


async def read_recorded_state(network: Network, options: RunOptions) -> RecordedState | None:
    """Connect to this operator's clusters and return the network's recorded state, if any. Raises BevelError."""
    async with open_clusters(network, list_own_clusters(network), options.kubeconfig) as clusters:
        return await evaluate(partial(load_recorded_state, network), start_observation(network, clusters), clusters)


async def read_running_defaults(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the network with omitted settings filled in as they were deployed.

    Commands need these settings for the pods that they add to the network's namespaces. If there is no inventory, the
    defaults for a new network are used.
    """
    if is_resolved(network):
        return network
    return resolve_defaults(network, await _read_first_inventory(network, kubeconfig))


async def read_deployed_network(network: Network, kubeconfig: str | None = None) -> Network | None:
    """Return the preset stored in the network's clusters, using the contexts of `network`.

    An organization that the responding clusters record as someone else's is not managed, just as with ``--as``.
    Return None if none of them has a preset.
    """
    histories = await _read_histories(network, kubeconfig)
    deployed = _select_preset(network.name, histories)
    if deployed is None:
        return None
    deployed = use_operator_settings(network, deployed)
    return seen_by(deployed, _list_operated(network.name, histories).intersection(managed_organizations(deployed)))


async def read_deployed_plan(network: Network, kubeconfig: str | None = None) -> Plan | None:
    """Return the plan with the ports that the nodes have, or None if no cluster that responds has the network's records.

    A preset alone does not give the ports, because they depend on other networks and on the order in which nodes joined.
    """
    founding = select_founding(await _read_histories(network, kubeconfig))
    facts = network_facts.read_recorded_state(network, founding)
    return None if facts is None else build(network, facts)


async def has_releases(network: Network, kubeconfig: str | None = None) -> bool:
    """Return whether any of this operator's organizations has a release installed. Raises BevelError or ApiError."""
    own = [organization for organization in network.organizations if organization.managed]
    async with open_clusters(network, list_own_clusters(network), kubeconfig) as clusters:
        for organization in own:
            records = await release_records(clusters[organization.cluster].client, namespace_of(network, organization))
            if any(revisions[-1].network == network.name for revisions in records.values()):
                return True
        return False


async def _read_first_inventory(network: Network, kubeconfig: str | None) -> Network | None:
    """Return the network from the newest inventory, without waiting long for a cluster that does not respond.

    If no cluster has a current inventory, fall back to the inventory of a stopped network or a backup.
    """
    return _select_preset(network.name, await _read_histories(network, kubeconfig))


def _select_preset(name: str, histories: Sequence[recorded_state_store.StoredHistory]) -> Network | None:
    with suppress(BevelError):  # written by a newer version; the command reports that
        if recorded_state_store.select_inventory(histories):
            return recorded_state_store.load_last_preset(name, histories)
    return None


def _list_operated(name: str, histories: Sequence[recorded_state_store.StoredHistory]) -> set[str]:
    """Return all organizations of the operators of these clusters, or none if a record is unreadable."""
    with suppress(BevelError):
        return set[str]().union(*read_operators(name, histories).values())
    return set()


async def _read_histories(network: Network, kubeconfig: str | None) -> list[recorded_state_store.StoredHistory]:
    used = list_own_clusters(network)
    reads = [
        _read_history(network.name, cluster.context, cluster.kubeconfig or kubeconfig)
        for cluster in network.clusters
        if cluster.name in used
    ]
    histories = []
    async with run_tasks(*reads) as tasks:
        with suppress(TimeoutError):  # the command itself reports unresponsive clusters
            async with time_limit(_INVENTORY_TIMEOUT_SECONDS) as limit:
                for read in asyncio.as_completed(tasks):
                    histories.append(await read)
                    current = [one for one in histories if one.inventory and not one.inventory_backup]
                    # Any majority has the newest inventory, but only of the operators that it belongs to.
                    is_complete = _list_operated(network.name, current).issuperset(managed_organizations(network))
                    if is_complete and 2 * len(current) > len(used):
                        break
                    if current and limit.when() is not None:  # the limit is paused during a login
                        limit.reschedule(asyncio.get_running_loop().time() + _GRACE_SECONDS)
            await wait_for_logins()
    return histories


async def _read_history(network: str, context: str, kubeconfig: str | None) -> recorded_state_store.StoredHistory:
    with suppress(BevelError, ApiError):
        client = await connect_client(context, kubeconfig)
        try:
            return await recorded_state_store.read_history(client, network)
        finally:
            await client.close()
    return recorded_state_store.StoredHistory()
