"""Connect to all clusters of a network before making any change, so that an unusable cluster stops the run early."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from pathlib import Path

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.environment import Environment, find_environment
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube import logins, transport
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.contexts import kubeconfig_paths, read
from bevel_tui.clusters.kube.guarded_client import GuardedClient
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.clusters.shared_connections import get_shared_connections
from bevel_tui.clusters.silent_contexts import find_silence, record_silence
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import ADVICE, BevelError, Code
from bevel_tui.records.network_record import HOME, founding_name, inventory_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy, advise, make_remedy
from bevel_tui.records.simulation import CONFIGMAP_KEY, CONFIGMAP_NAME, CONFIGMAP_NAMESPACE, Simulation
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.tasks import gather_outcomes
from bevel_tui.text.enumerations import join_names

#: connects to a context, given its name and a kubeconfig path (None for the default files)
Connect = Callable[[str, str | None], Awaitable[ClusterClient]]

SANDBOX_DESCRIPTION = ObjectRef("v1", "ConfigMap", CONFIGMAP_NAME, CONFIGMAP_NAMESPACE)
LOG_IN_AGAIN = "Log in again, then run the same command again."


async def connect_client(context: str, kubeconfig: str | None) -> KubeClient:
    """Connect to a context, or raise BevelError.

    Inside `share_connections`, all callers get the same client and share its request cache.
    """
    known_error = find_silence(context, kubeconfig)
    if known_error is not None:
        raise known_error
    loop = asyncio.get_running_loop()
    started = loop.time()
    try:
        return await _connect(context, kubeconfig)
    except BevelError as error:
        if error.code is Code.CLUSTER_UNREACHABLE and loop.time() - started >= transport.FIRST_RESPONSE_TIMEOUT:
            record_silence(context, kubeconfig, error)
        raise


def measure_silence(context: str, kubeconfig: str | None) -> float:
    """Return how many seconds this observation has already waited for a cluster's first response."""
    shared = get_shared_connections()
    since = shared.silent_since.get((kubeconfig_paths(kubeconfig), context)) if shared else None
    return 0.0 if since is None else time.monotonic() - since


async def _connect(context: str, kubeconfig: str | None) -> GuardedClient:
    shared = get_shared_connections()
    if shared is None:
        return await GuardedClient.connect(context, kubeconfig)
    key = (kubeconfig_paths(kubeconfig), context)
    if key in shared.clients:
        client = shared.clients[key]
        client.add_user()
        client.credentials.is_chosen |= not logins.is_listing.get()
    else:
        client = await GuardedClient.connect(context, kubeconfig, verify=False)
        if shared.has_ended or key in shared.clients:  # during the login
            await client.close()
            return await _connect(context, kubeconfig)
        shared.add(key, client)
    try:
        await shared.verify(key)
    except BaseException:
        await client.close()
        raise
    return client


async def connect_all(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect = connect_client
) -> dict[str, ConnectedCluster]:
    """Connect to the named clusters in parallel, and read their environments.

    If a cluster fails, close all connections and raise BevelError (CONTEXT_UNKNOWN, KUBECONFIG, CLUSTER_UNREACHABLE or
    ACCESS_DENIED). If several fail, the message describes the first failure and the details list the others.
    """
    opened, failures = await connect_each(network, names, kubeconfig, open_cluster)
    if not failures:
        return opened
    error = _explain_failures(network, failures, is_deployed=await _is_deployed_in(opened.values(), network.name))
    await close_connections(opened.values())
    raise error


async def connect_responding(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect = connect_client
) -> tuple[dict[str, ConnectedCluster], dict[str, BevelError]]:
    """Connect like `connect_all`, but tolerate clusters that do not respond if one of the others has the network.

    Return the connections and the errors, both keyed by cluster name.
    """
    opened, failures = await connect_each(network, names, kubeconfig, open_cluster)
    if not failures:
        return opened, {}
    is_deployed = await _is_deployed_in(opened.values(), network.name)
    error = _explain_failures(network, failures, is_deployed=is_deployed)
    if is_deployed and all(failure.code is Code.CLUSTER_UNREACHABLE for failure in failures.values()):
        return opened, dict.fromkeys(failures, error)
    await close_connections(opened.values())
    raise error


def _explain_failures(network: Network, failures: Mapping[str, BevelError], *, is_deployed: bool) -> BevelError:
    error = _combine_errors(failures)
    gone = [
        name for name, failure in failures.items() if failure.code in {Code.CONTEXT_UNKNOWN, Code.CLUSTER_UNREACHABLE}
    ]
    may_be_foreign = network.consortium is not None and all(one.managed for one in network.organizations)
    if gone and is_deployed and not may_be_foreign:
        advice = f" Only if {join_names(gone)} no longer exists: " + _advise_on_lost_clusters(network, gone)
        error.set_advice(error.advice + advice)
    return error


async def connect_some(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect = connect_client
) -> tuple[dict[str, ConnectedCluster], dict[str, BevelError]]:
    """Connect like `connect_all`, but tolerate failures as long as at least one cluster is usable.

    Return the connections and the errors, both keyed by cluster name. Raise BevelError if all clusters fail.
    """
    opened, failures = await connect_each(network, names, kubeconfig, open_cluster)
    if failures and not opened:
        raise _combine_errors(failures)
    return opened, failures


async def connect_each(
    network: Network, names: Iterable[str], kubeconfig: str | None, open_cluster: Connect
) -> tuple[dict[str, ConnectedCluster], dict[str, BevelError]]:
    """Connect to the named clusters in parallel, and return the connections and the errors, keyed by cluster name.

    Exceptions other than BevelError are re-raised after all connections have been closed.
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
    alike = [error for error in failures.values() if error.message == first.message]
    details = dict.fromkeys(detail for error in alike for detail in error.details)
    remedy = first.advice
    if remedy == make_remedy(ADVICE[Code.CONTEXT_UNKNOWN]):
        flags = " ".join(f"--context {name}=CONTEXT" for name, error in failures.items() if error.code == first.code)
        remedy += f" To choose a context, set the cluster's `context` in the preset, or add `{flags}`."
    return BevelError(first.code, first.message, remedy=remedy, details=(*more, *details))


def _advise_on_lost_clusters(network: Network, gone: Sequence[str]) -> Remedy:
    """Return advice on how to keep a deployed network running after losing the clusters in `gone`."""
    command = next_command("restore FILE --key KEY-FILE --context CONTEXT")
    restore = advise(
        "set `context` in the preset to a new cluster, restore the backups there (", command, "), then deploy."
    )
    if founder(network).cluster in gone:
        return restore
    flags = " ".join(f"--forget-cluster {name}" for name in gone)
    return (
        restore
        + f" To continue without it, remove the cluster and its organizations from the preset, then deploy with {flags}."
    )


async def _is_deployed_in(clusters: Iterable[ConnectedCluster], network: str) -> bool:
    """Return whether the network is running or stopped in any of the clusters, ignoring those that do not respond."""
    refs = [ObjectRef("v1", "ConfigMap", name, HOME) for name in (inventory_name(network), founding_name(network))]
    responses = await gather_outcomes(access.client.get(ref) for access in clusters for ref in refs)
    # a cluster that the network has moved away from keeps an empty founding record
    return any(isinstance(response, Mapping) and KubeObject(response).data for response in responses)


async def close_connections(clusters: Iterable[ConnectedCluster]) -> None:
    """Close all connections."""
    await gather_outcomes(access.client.close() for access in clusters)


def require_context(name: str, context: str) -> None:
    """Raise BevelError if a cluster that the command needs has no context."""
    if not context:
        remedy = (
            f"If the cluster is yours, add `--context {name}=CONTEXT`. Otherwise, select your organizations with --as."
        )
        raise BevelError(Code.CONTEXT_UNKNOWN, f"Cluster {name} has no `context` in the preset.", remedy=remedy)


async def _connect_one(name: str, context: str, kubeconfig: str | None, open_cluster: Connect) -> ConnectedCluster:
    require_context(name, context)
    try:
        client = await open_cluster(context, kubeconfig)
    except BevelError as error:
        local = find_by_context(context)
        if local:
            error.set_advice(local.start_remedy)
        raise
    try:
        environment = await read_environment(client)
        file = Path(kubeconfig) if kubeconfig else None
        return ConnectedCluster(name, context, file, client, environment, _is_unverified(kubeconfig, context))
    except BaseException:
        await client.close()
        raise


async def read_environment(client: ClusterClient) -> Environment:
    """Return what surrounds the cluster. May raise BevelError.

    A cluster that denies access to kube-system is assumed to be real.
    """
    try:
        config_map = KubeObject(await client.get(SANDBOX_DESCRIPTION))
    except ApiError as error:
        if error.status == 403:
            return find_environment(client.context, None)
        raise cluster_error(client, error) from None
    text = config_map.data.get(CONFIGMAP_KEY)
    try:
        return find_environment(client.context, None if text is None else Simulation.model_validate_json(text))
    except ValueError:
        raise BevelError(
            Code.SANDBOX,
            f"ConfigMap {CONFIGMAP_NAMESPACE}/{CONFIGMAP_NAME} in context {client.context!r} is not readable.",
        ) from None


def cluster_error(client: ClusterClient | None, error: ApiError) -> BevelError:
    """Convert an API error that occurred outside a step into an error for the user.

    Pass None for `client` if the error message already identifies the cluster.
    """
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
    """Return whether the kubeconfig sets insecure-skip-tls-verify for the context."""
    try:
        return read(kubeconfig).context(context).insecure
    except BevelError:
        return False
