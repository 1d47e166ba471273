"""Fill in a preset from the records of its running network, for commands other than `deploy`."""

from __future__ import annotations

from functools import partial

from bevel_tui.clusters.connect_clusters import close_connections, connect_client, connect_each
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.clusters.read_chain_id import read_chain_id
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.defaults import is_resolved, resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.operations.connections import open_clusters
from bevel_tui.operations.deploy.inspection.stored_preset import read_histories, read_newest_preset
from bevel_tui.plan import network_facts
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gateways import auto_domains
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.recorded_state_loader import load_recorded_state
from bevel_tui.plan.observed.running_version import has_open_upgrade, mark_upgraded
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.platforms.common.chain_id import is_chain_id_omitted
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError


async def read_decided_network(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the network with its domains resolved from its clusters. Clusters that cannot be read are ignored."""
    if not network.has_undecided_domains:
        applied = await read_newest_preset(network, kubeconfig)  # may replace example domains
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


async def read_stored_state(network: Network, kubeconfig: str | None = None) -> RecordedState | None:
    """Return what the records in the responding clusters say. Raises BevelError if they are unreadable.

    Only the version of an unfinished upgrade is checked against the nodes, as far as they can be read.
    """
    histories = await read_histories(network, kubeconfig)
    stored_records.refuse_newer_records(network.name, histories)
    founding = stored_records.select_founding(histories)
    if not founding:
        applied = stored_records.find_applied_network(network.name, histories)
        return None if applied is None else RecordedState.infer(applied)
    try:
        state = stored_records.parse_founding(founding, network.name, stored_records.select_inventory(histories))
    except stored_records.UNREADABLE as error:
        raise stored_records.describe_unreadable(network.name, error) from None
    if not has_open_upgrade(state):
        return state
    clusters, _ = await connect_each(network, list_own_clusters(network), kubeconfig, connect_client)
    try:
        return await evaluate(partial(mark_upgraded, state), start_observation(network, clusters), clusters)
    except BevelError:
        return state
    finally:
        await close_connections(clusters.values())


async def read_running_defaults(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the network with omitted settings filled in as they were deployed.

    Commands need these settings for the pods that they add to the network's namespaces. If there is no inventory, the
    defaults for a new network are used.
    """
    if is_resolved(network) and not is_chain_id_omitted(network):
        return network
    return resolve_defaults(network, await read_newest_preset(network, kubeconfig))


async def read_running_chain_id(network: Network, kubeconfig: str | None = None) -> Network:
    """Return the network with the chain ID in its genesis, if it has none. Clusters that cannot be read are ignored."""
    if not is_chain_id_omitted(network):
        return network
    clusters, _ = await connect_each(network, list_own_clusters(network), kubeconfig, connect_client)
    try:
        return await read_chain_id(network, clusters) if clusters else network
    except BevelError:
        return network
    finally:
        await close_connections(clusters.values())


async def read_deployed_plan(network: Network, kubeconfig: str | None = None) -> Plan | None:
    """Return the plan with the ports that the nodes have, or None if no cluster that responds has the network's records.

    A preset alone does not give the ports, because they depend on other networks and on the order in which nodes joined.
    """
    founding = stored_records.select_founding(await read_histories(network, kubeconfig))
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
