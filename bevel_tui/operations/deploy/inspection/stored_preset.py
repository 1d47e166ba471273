"""Read the preset that a network's clusters have stored. Most commands begin with this, so it needs no planner."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress

from bevel_tui.clusters.connect_clusters import connect_client
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.logins import time_limit, wait_for_logins
from bevel_tui.clusters.state import recorded_state_store
from bevel_tui.network.context_option import use_operator_settings
from bevel_tui.network.model import Cluster, Network
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.plan.observed.operators import read_operators
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.commands import DEPLOY
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.system.tasks import gather_or_stop, run_tasks
from bevel_tui.text.enumerations import join_names

#: How long to wait for an inventory, which may replace the preset's example domains.
_INVENTORY_TIMEOUT_SECONDS = 10.0
#: How long to wait for more clusters after the first, whose inventory is outdated if it was away during a deployment.
_GRACE_SECONDS = 2.0


async def read_deployed_network(network: Network, kubeconfig: str | None = None) -> Network | None:
    """Return the preset stored in the network's clusters, using the contexts of `network`.

    An organization that the responding clusters record as someone else's is not managed, just as with ``--as``.
    Return None if none of them has a preset.
    """
    histories = await read_histories(network, kubeconfig)
    deployed = _select_preset(network.name, histories)
    if deployed is None:
        return None
    deployed = use_operator_settings(network, deployed)
    return seen_by(deployed, _list_operated(network.name, histories).intersection(managed_organizations(deployed)))


async def read_newest_preset(network: Network, kubeconfig: str | None) -> Network | None:
    """Return the network from the newest inventory, without waiting long for a cluster that does not respond.

    If no cluster has a current inventory, fall back to the inventory of a stopped network or a backup.
    """
    return _select_preset(network.name, await read_histories(network, kubeconfig))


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


async def read_histories(
    network: Network, kubeconfig: str | None, *, is_required: bool = False
) -> list[recorded_state_store.StoredHistory]:
    """Return the network's records from enough of this operator's clusters to include the newest.

    With `is_required`, the records are the command's only input. Slow clusters then get the full time, and a cluster's
    BevelError is raised if the others have no records, as is that of `refuse_undeployed`.
    """
    used = list_own_clusters(network)
    reads = [
        _read_history(network.name, cluster.context, cluster.kubeconfig or kubeconfig)
        for cluster in network.clusters
        if cluster.name in used
    ]
    histories = []
    errors: list[BevelError] = []
    async with run_tasks(*reads) as tasks:
        with suppress(TimeoutError):  # the command itself reports unresponsive clusters
            async with time_limit(_INVENTORY_TIMEOUT_SECONDS) as limit:
                for read in asyncio.as_completed(tasks):
                    try:
                        histories.append(await read)
                    except BevelError as error:
                        errors.append(error)
                        histories.append(recorded_state_store.StoredHistory())
                    current = [one for one in histories if one.inventory and not one.inventory_backup]
                    # Any majority has the newest inventory, but only of the operators that it belongs to.
                    is_complete = _list_operated(network.name, current).issuperset(managed_organizations(network))
                    if is_complete and 2 * len(current) > len(used):
                        break
                    if current and not is_required and limit.when() is not None:  # it is paused during a login
                        limit.reschedule(asyncio.get_running_loop().time() + _GRACE_SECONDS)
            await wait_for_logins()
    if is_required and not any(history.inventory or history.founding for history in histories):
        if errors:
            raise errors[0]
        if len(histories) < len(reads):
            raise BevelError(Code.CLUSTER_UNREACHABLE, f"The clusters of network {network.name} did not respond.")
        await refuse_undeployed(network, kubeconfig)
    return histories


async def refuse_undeployed(network: Network, kubeconfig: str | None) -> None:
    """Raise BevelError(USAGE) if all of this operator's clusters respond, and none has the network's records or nodes.

    Missing records alone prove nothing, because an exported network runs without them.
    """
    used = list_own_clusters(network)
    clusters = [cluster for cluster in network.clusters if cluster.name in used]
    try:
        async with time_limit(_INVENTORY_TIMEOUT_SECONDS):
            answers = await gather_or_stop(*(_has_network(network, cluster, kubeconfig) for cluster in clusters))
    except (BevelError, TimeoutError):  # the command itself reports a cluster that it cannot read
        return
    if not any(answers):
        contexts = join_names([cluster.context for cluster in clusters])
        message = (
            f"Network {network.name} is not deployed in {'contexts' if len(clusters) > 1 else 'context'} {contexts}."
        )
        raise BevelError(Code.USAGE, message, remedy=advise("Deploy the network first: ", DEPLOY))


async def _has_network(network: Network, cluster: Cluster, kubeconfig: str | None) -> bool:
    async with _connect(cluster.context, cluster.kubeconfig or kubeconfig) as client:
        history = await recorded_state_store.read_history(client, network.name)
        if history.inventory or history.founding:
            return True
        for organization in network.organizations:
            namespace = namespace_of(network, organization)
            if organization.cluster == cluster.name and await client.list("apps/v1", "StatefulSet", namespace):
                return True
        return False


async def _read_history(network: str, context: str, kubeconfig: str | None) -> recorded_state_store.StoredHistory:
    async with _connect(context, kubeconfig) as client:
        return await recorded_state_store.read_history(client, network)


@asynccontextmanager
async def _connect(context: str, kubeconfig: str | None) -> AsyncIterator[ClusterClient]:
    with explain_api_errors(None):
        client = await connect_client(context, kubeconfig)
    try:
        with explain_api_errors(client):
            yield client
    finally:
        await client.close()
