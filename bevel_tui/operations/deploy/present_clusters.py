"""Connect to the clusters of a deployment, and find out which of this operator's organizations are absent."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import NamedTuple

from bevel_tui.clusters.connect_clusters import (
    Connect,
    close_connections,
    cluster_error,
    connect_all,
    connect_each,
    connect_responding,
)
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.clusters.state.recorded_state_store import read_history
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.propose import list_used_clusters
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.observed import operators
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.records.errors import BevelError, Code


class ConnectedNetwork(NamedTuple):
    """The network with all of this operator's organizations managed, the updated command, and the clusters."""

    network: Network
    command: Command
    clusters: dict[str, ConnectedCluster]


async def connect_present(
    network: Network, command: Command, kubeconfig: str | None, connect: Connect
) -> ConnectedNetwork:
    """Connect to every cluster of this operator that can be used. The caller closes them. Raises BevelError.

    A selected cluster may only fail by not responding. One that ``--as`` leaves out may fail for any reason.
    """
    names = list_used_clusters(network, command)
    if command.plan is not None or command.sets_owner:
        return ConnectedNetwork(network, command, await connect_all(network, names, kubeconfig, connect))
    selected = {one.cluster for one in network.organizations if one.managed and one.name not in command.left_alone}
    clusters, silent = await connect_responding(network, names & selected, kubeconfig, connect)
    try:
        left_out: tuple[str, ...] = ()
        if not all(one.managed for one in network.organizations):  # the reading costs three round trips
            running = start_observation(network, clusters)
            network, left_out = await evaluate(partial(operators.include_own, network), running, clusters)
        others = list_own_clusters(network).difference(selected, command.forgotten)
        opened, unusable = await connect_each(network, others, kubeconfig, connect)
        clusters |= opened
        for name, access in opened.items():
            if error := await _find_obstacle(access, network):
                unusable[name] = error
                await close_connections([clusters.pop(name)])
    except BaseException:
        await close_connections(clusters.values())
        raise
    left_alone = tuple(sorted({*command.left_alone, *left_out}))
    command = replace(command, left_alone=left_alone, away=silent | unusable, silent=frozenset(silent))
    ordered = {cluster.name: clusters[cluster.name] for cluster in network.clusters if cluster.name in clusters}
    return ConnectedNetwork(network, command, ordered)


async def _find_obstacle(access: ConnectedCluster, network: Network) -> BevelError | None:
    """Return why a cluster that is left out is of no use to the run, even for reading."""
    try:
        history = await read_history(access.client, network.name)
    except ApiError as error:
        return cluster_error(access.client, error)
    if history.is_restored or not (history.inventory or history.founding):
        message = f"Network {network.name} is not deployed in context {access.context!r}."
        return BevelError(Code.CLUSTER_UNREACHABLE, message, remedy="Run the command without --as.")
    return None
