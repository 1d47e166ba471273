"""Connections to all clusters of a Network, opened before any change. A cluster that cannot be used ends the run."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from pathlib import Path

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube import logins
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.contexts import kubeconfig_paths, read
from bevel_tui.clusters.kube.guarded_client import GuardedClient
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.clusters.shared_connections import get_shared_connections
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.simulation import CONFIGMAP_KEY, CONFIGMAP_NAME, CONFIGMAP_NAMESPACE, Simulation
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_outcomes

#: opens a context of a kubeconfig; None: the default files
Connect = Callable[[str, str | None], Awaitable[ClusterClient]]

SANDBOX_DESCRIPTION = ObjectRef("v1", "ConfigMap", CONFIGMAP_NAME, CONFIGMAP_NAMESPACE)
LOG_IN_AGAIN = "Log in again, then run the same command again."


async def connect_client(context: str, kubeconfig: str | None) -> KubeClient:
    """Connect to a context. During an observation, all callers share one client and its cache. Raises BevelError."""
    shared = get_shared_connections()
    if shared is None:
        return await GuardedClient.connect(context, kubeconfig)
    key = (kubeconfig_paths(kubeconfig), context)
    if key not in shared.clients:
        client = await GuardedClient.connect(context, kubeconfig)
        if shared.has_ended:
            return client
        if shared.clients.setdefault(key, client) is client:
            client.start_cache()
            return client
        await client.close()  # a concurrent caller was faster
        return await connect_client(context, kubeconfig)
    client = shared.clients[key]
    client.add_user()
    client.credentials.is_chosen |= not logins.is_listing.get()
    return client


async def connect_all(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect = connect_client
) -> dict[str, ConnectedCluster]:
    """Connect to the named clusters of the Network in parallel, and read the sandbox's description if there is one.

    Raises BevelError: CONTEXT_UNKNOWN, KUBECONFIG, CLUSTER_UNREACHABLE, ACCESS_DENIED. If several clusters fail, the
    message describes the first one and the details list the others. All connections are then closed.
    """
    opened, failures = await connect_each(network, names, kubeconfig, open_cluster)
    if not failures:
        return opened
    error = _combine_errors(failures)
    gone = [
        name for name, failure in failures.items() if failure.code in {Code.CONTEXT_UNKNOWN, Code.CLUSTER_UNREACHABLE}
    ]
    if gone and await _is_deployed_in(opened.values(), network.name):
        error.remedy = f"{error.remedy} Only if {' and '.join(gone)} no longer exists: {_advise_without(network, gone)}"
    await close_connections(opened.values())
    raise error


async def connect_some(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect = connect_client
) -> tuple[dict[str, ConnectedCluster], dict[str, BevelError]]:
    """Connect as `connect_all` does, but accept failures if at least one cluster can be used.

    Returns the open clusters, and the errors of the others by name. Raises BevelError if all fail.
    """
    opened, failures = await connect_each(network, names, kubeconfig, open_cluster)
    if failures and not opened:
        raise _combine_errors(failures)
    return opened, failures


async def connect_each(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect
) -> tuple[dict[str, ConnectedCluster], dict[str, BevelError]]:
    """Return the open clusters and the errors of the others.

    Other exceptions are raised after all connections are closed.
    """
    chosen_clusters = [cluster for cluster in network.clusters if cluster.name in set(names)]
    results = await gather_outcomes(
        _connect_one(cluster.name, cluster.context, cluster.kubeconfig or kubeconfig, open_cluster)
        for cluster in chosen_clusters
    )
    opened = {result.name: result for result in results if isinstance(result, ConnectedCluster)}
    failures: dict[str, BevelError] = {}
    for cluster, result in zip(chosen_clusters, results, strict=True):
        if isinstance(result, BevelError):
            failures[cluster.name] = result
        elif isinstance(result, BaseException):
            await close_connections(opened.values())
            raise result
    return opened, failures


def _combine_errors(failures: Mapping[str, BevelError]) -> BevelError:
    first, *other_errors = failures.values()
    # an unreadable kubeconfig causes the same error for every cluster
    more = dict.fromkeys(error.message for error in other_errors if error.message != first.message)
    return BevelError(first.code, first.message, remedy=first.remedy, details=(*more, *first.details))


def _advise_without(network: Network, gone: Sequence[str]) -> str:
    """Return how a deployed network continues without the clusters that are gone."""
    if founder(network).cluster in gone:
        return (
            "set `context` in the preset to a new cluster, restore the backups there (bevel-tui restore FILE --key KEY-FILE "
            "--context CONTEXT), then deploy."
        )
    flags = " ".join(f"--forget-cluster {name}" for name in gone)
    return f"remove the cluster and its organizations from the preset, then deploy with {flags}."


async def _is_deployed_in(clusters: Iterable[ConnectedCluster], network: str) -> bool:
    """Whether one of the clusters has an inventory of the network. Clusters that do not answer are ignored."""
    ref = ObjectRef("v1", "ConfigMap", inventory_name(network), HOME)
    answers = await gather_outcomes(access.client.get(ref) for access in clusters)
    return any(isinstance(answer, Mapping) for answer in answers)


async def close_connections(clusters: Iterable[ConnectedCluster]) -> None:
    """Close all connections."""
    await gather_outcomes(access.client.close() for access in clusters)


async def _connect_one(name: str, context: str, kubeconfig: str | None, open_cluster: Connect) -> ConnectedCluster:
    try:
        client = await open_cluster(context, kubeconfig)
    except BevelError as error:
        local = find_by_context(context)
        if local:
            error.remedy = local.start_remedy
        raise
    try:
        simulation = await simulation_of(client)
        file = Path(kubeconfig) if kubeconfig else None
        return ConnectedCluster(name, context, file, client, simulation, _is_unverified(kubeconfig, context))
    except BaseException:
        await client.close()
        raise


async def simulation_of(client: ClusterClient) -> Simulation | None:
    """Return the sandbox's description. A user who may not read kube-system is not on a sandbox. Raises BevelError."""
    try:
        config_map = KubeObject(await client.get(SANDBOX_DESCRIPTION))
    except ApiError as error:
        if error.status == 403:
            return None
        raise cluster_error(client, error) from None
    text = config_map.data.get(CONFIGMAP_KEY)
    if text is None:
        return None
    try:
        return Simulation.model_validate_json(text)
    except ValueError:
        raise BevelError(
            Code.SANDBOX,
            f"ConfigMap {CONFIGMAP_NAMESPACE}/{CONFIGMAP_NAME} in context {client.context!r} is not readable.",
        ) from None


def cluster_error(client: ClusterClient | None, error: ApiError) -> BevelError:
    """Return the error to show when a request outside any step fails. `client` is None if the error names the cluster."""
    cluster_name = "a cluster" if client is None else f"the cluster in context {client.context!r}"
    if error.login is not None:
        return error.login
    if error.status in {401, 403}:
        remedy = LOG_IN_AGAIN if error.status == 401 else None
        return BevelError(Code.ACCESS_DENIED, f"Access to {cluster_name} was denied: {error.message}", remedy=remedy)
    return BevelError(
        Code.CLUSTER_UNREACHABLE, f"{cluster_name[0].upper()}{cluster_name[1:]} cannot be used: {error.message}"
    )


def _is_unverified(kubeconfig: str | None, context: str) -> bool:
    """Whether the kubeconfig disables the verification of the API server's certificate (insecure-skip-tls-verify)."""
    try:
        return read(kubeconfig).context(context).insecure
    except BevelError:
        return False
