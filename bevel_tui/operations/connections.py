"""Blocks of requests outside a step. A user gets an error with a code for what a cluster refuses, never an ApiError."""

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
    """Raise an ApiError of the block as a BevelError. `client` is None if the error names the cluster."""
    try:
        yield
    except ApiError as error:
        raise cluster_error(client, error) from None


@asynccontextmanager
async def open_clusters(
    network: Network, names: Iterable[str], kubeconfig: str | None, connect: Connect = connect_client
) -> AsyncIterator[dict[str, ConnectedCluster]]:
    """Connect as `connect_all` does. Clusters that the block adds to the result are closed too."""
    clusters = await connect_all(network, names, kubeconfig, connect)
    try:
        yield clusters
    finally:
        await close_connections(clusters.values())


@asynccontextmanager
async def open_reachable_clusters(
    network: Network, kubeconfig: str | None, connect: Connect = connect_client
) -> AsyncIterator[tuple[dict[str, ConnectedCluster], dict[str, BevelError]]]:
    """Connect to the clusters of this operator's organizations, as `connect_some` does."""
    names = {organization.cluster for organization in network.organizations if organization.managed}
    clusters, unreachable = await connect_some(network, names, kubeconfig, connect)
    try:
        with explain_api_errors(None):
            yield clusters, unreachable
    finally:
        await close_connections(clusters.values())


async def read_object(access: ConnectedCluster, ref: ObjectRef) -> KubeObject:
    """An object as it is now. Empty if it does not exist. Raises BevelError."""
    return KubeObject(await evaluate_in(access, lambda running: running.get(access.name, ref)))
