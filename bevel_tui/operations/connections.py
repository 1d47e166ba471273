"""Context managers for cluster requests made outside a step.

They convert ApiError to a BevelError with a code for the user.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, contextmanager

from bevel_tui.clusters.connect_clusters import (
    Connect,
    close_connections,
    cluster_error,
    connect_all,
    connect_client,
    connect_some,
)
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef


@contextmanager
def explain_api_errors(client: ClusterClient | None) -> Iterator[None]:
    """Convert an ApiError raised in the block to a BevelError.

    Pass None for `client` if the error already identifies the cluster.
    """
    try:
        yield
    except ApiError as error:
        raise cluster_error(client, error) from None


@asynccontextmanager
async def open_clusters(
    network: Network, names: Iterable[str], kubeconfig: str | None, connect: Connect = connect_client
) -> AsyncIterator[dict[str, ConnectedCluster]]:
    """Connect to the clusters with `connect_all`, and yield the connections by cluster name.

    All connections are closed on exit, including any that the `with` block has added to the dict.
    """
    clusters = await connect_all(network, names, kubeconfig, connect)
    try:
        yield clusters
    finally:
        await close_connections(clusters.values())


@asynccontextmanager
async def open_reachable_clusters(
    network: Network, kubeconfig: str | None, connect: Connect = connect_client
) -> AsyncIterator[tuple[dict[str, ConnectedCluster], dict[str, BevelError]]]:
    """Connect to the clusters of the managed organizations.

    Yield the connections, and an error for each unreachable cluster.
    """
    names = {organization.cluster for organization in network.organizations if organization.managed}
    clusters, unreachable = await connect_some(network, names, kubeconfig, connect)
    try:
        with explain_api_errors(None):
            yield clusters, unreachable
    finally:
        await close_connections(clusters.values())


async def read_object(access: ConnectedCluster, ref: ObjectRef) -> KubeObject:
    """Read an object from the cluster, or return an empty object if it does not exist. Raises BevelError."""
    return KubeObject(await evaluate_in(access, lambda running: running.get(access.name, ref)))
