"""Detection of other networks in the clusters of a run, and of their plans, by their records."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import PlanLike
from bevel_tui.clusters.labels import HOME
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import cluster_identities, recorded_state
from bevel_tui.clusters.state.shared_gateways import EDGE, Neighbour, OtherNetworks
from bevel_tui.kube.client import ApiError
from bevel_tui.network.gateway_moves import is_gateway_move
from bevel_tui.network.history import Past, of_data
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import get_annotations
from bevel_tui.records.steps import ReleaseStep

_HELM = "meta.helm.sh/"
#: creates the plan of a network with its past
Planner = Callable[[Network, Past | None], PlanLike]


async def find_other_networks(network: str, clusters: Mapping[str, Access], planner: Planner) -> OtherNetworks:
    """Return the other networks in these clusters. Raises BevelError if a cluster does not respond."""
    found = await gather_all(_find_neighbours(network, access, planner) for access in clusters.values())
    neighbours, stopped = {}, {}
    for cluster, networks in zip(clusters, found, strict=True):
        neighbours[cluster] = tuple(each for each in networks if not each.is_stopped)
        stopped[cluster] = tuple(each for each in networks if each.is_stopped)
    owners: dict[tuple[str, str, str], str] = {}
    for cluster, cluster_neighbours in neighbours.items():
        spaces = {
            str(s.namespace)
            for o in cluster_neighbours
            for s in o.steps
            if isinstance(s, ReleaseStep) and s.origin in EDGE
        }
        for namespace in sorted(spaces):
            try:
                releases = await release_records(clusters[cluster].client, namespace)
            except ApiError as error:
                raise cluster_error(clusters[cluster].client, error) from None
            for name, records in releases.items():
                if records and records[-1].network:
                    owners[cluster, namespace, name] = records[-1].network
    classes = await gather_all(_storage_classes(access) for access in clusters.values())
    return OtherNetworks(
        {name: cluster_neighbours for name, cluster_neighbours in neighbours.items() if cluster_neighbours},
        owners,
        {
            (cluster, name): owner
            for cluster, class_owners in zip(clusters, classes, strict=True)
            for name, owner in class_owners.items()
        },
        {name: networks for name, networks in stopped.items() if networks},
    )


async def _storage_classes(access: Access) -> dict[str, tuple[str, str] | None]:
    """Return the release that owns each StorageClass, as (namespace, name); None if Helm did not create it."""
    try:
        storage_classes = await access.client.list("storage.k8s.io/v1", "StorageClass")
    except ApiError as error:
        if error.reason == "Forbidden":
            return {}
        raise cluster_error(access.client, error) from None
    owners: dict[str, tuple[str, str] | None] = {}
    for obj in storage_classes:
        notes = get_annotations(obj)
        namespace, release = notes.get(f"{_HELM}release-namespace"), notes.get(f"{_HELM}release-name")
        owners[obj["metadata"]["name"]] = (namespace, release) if namespace and release else None
    return owners


async def _find_neighbours(network: str, access: Access, planner: Planner) -> tuple[Neighbour, ...]:
    try:
        histories = recorded_state.group_records(await access.client.list("v1", "ConfigMap", HOME))
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    histories.pop(network, None)
    uid = await cluster_identities.read_uid(access) if any(not each.inventory for each in histories.values()) else ""
    return tuple(
        _plan_neighbour(name, history, history.name_cluster(uid), planner) for name, history in histories.items()
    )


def _plan_neighbour(name: str, history: recorded_state.StoredHistory, cluster: str, planner: Planner) -> Neighbour:
    """Return another network with its steps in the cluster that it calls `cluster`; with all its steps if that is unknown.

    A network of a newer version may be unreadable.
    """
    is_stopped = not history.inventory
    try:
        other_network = recorded_state.recall_network(name, [history])
        past = of_data(history.founding, other_network) if history.founding else None
        planned = list(planner(other_network, past).steps)
        if past is not None and is_gateway_move(past.deployed, other_network):  # it needs both gateways meanwhile
            former_steps = planner(past.deployed, past.after(past.deployed)).steps
            planned = [*(step for step in former_steps if step.organization is None), *planned]
    except (BevelError, ValueError, KeyError, TypeError, AttributeError):
        return Neighbour(name, readable=False, is_stopped=is_stopped)
    steps = tuple(step for step in planned if cluster in {"", step.cluster})
    ports = frozenset(port for node, port in past.ports.items() if cluster in {"", node[0]}) if past else frozenset()
    return Neighbour(name, steps, is_stopped=is_stopped, recorded_ports=ports)
