"""The other networks in the clusters of a command. Their records tell their plans, and so what they need of a gateway."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.network.gateway_moves import is_gateway_move
from bevel_tui.network.permanent_facts import predict_facts
from bevel_tui.plan.decide.proposal import Planner
from bevel_tui.plan.decide.shared_gateways import EDGE, Neighbour, OtherNetworks
from bevel_tui.plan.running import stored_records
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import (
    Object,
    get_annotations,
    get_name,
)
from bevel_tui.records.steps import (
    ReleaseStep,
)

_HELM = "meta.helm.sh/"


def find_other_networks(running: Running, planner: Planner) -> OtherNetworks:
    """Return the other networks in the connected clusters. Raises as `Running` does."""
    neighbours, stopped, storage_classes = {}, {}, {}
    found = apply_to_each(lambda cluster: _list_neighbours(running, cluster, planner), running.clusters)
    for cluster, networks in zip(running.clusters, found, strict=True):
        if active := tuple(each for each in networks if not each.is_stopped):
            neighbours[cluster] = active
        if resting := tuple(each for each in networks if each.is_stopped):
            stopped[cluster] = resting
        for storage_class in running.list_if_allowed(cluster, "storage.k8s.io/v1", "StorageClass"):
            storage_classes[cluster, get_name(storage_class)] = _find_release(storage_class)
    return OtherNetworks(neighbours, _find_owners(running, neighbours), storage_classes, stopped)


def _find_owners(running: Running, neighbours: Mapping[str, Iterable[Neighbour]]) -> dict[tuple[str, str, str], str]:
    """Return the network in the label of each release beside the shared ones."""
    places = sorted(
        {
            (cluster, str(step.namespace))
            for cluster, networks in neighbours.items()
            for neighbour in networks
            for step in neighbour.steps
            if isinstance(step, ReleaseStep) and step.origin in EDGE
        }
    )
    found = apply_to_each(lambda place: running.namespace(*place).releases, places)
    return {
        (*place, name): network
        for place, installed in zip(places, found, strict=True)
        for name, revisions in installed.items()
        if (network := revisions[-1].network)
    }


def _find_release(obj: Object) -> tuple[str, str] | None:
    """Return the namespace and the name of the release that owns an object; None if Helm did not create it."""
    notes = get_annotations(obj)
    namespace, release = notes.get(f"{_HELM}release-namespace"), notes.get(f"{_HELM}release-name")
    return (namespace, release) if namespace and release else None


def _list_neighbours(running: Running, cluster: str, planner: Planner) -> list[Neighbour]:
    records = stored_records.group_records(running.list(cluster, "v1", "ConfigMap", HOME))
    return [
        _plan_neighbour(name, stored, stored.name_cluster(running.identity(cluster)), planner)
        for name, stored in records.items()
        if name != running.network
    ]


def _plan_neighbour(name: str, history: stored_records.StoredHistory, cluster: str, planner: Planner) -> Neighbour:
    """Return another network with its steps in the cluster that it calls `cluster`; with all its steps if that is unknown.

    A network of a newer version may be unreadable.
    """
    is_stopped = not history.inventory
    try:
        other_network = stored_records.recall_network(name, [history])
        past = stored_records.read_facts(history.founding, other_network) if history.founding else None
        planned = list(planner(other_network, past).steps)
        if past is not None and is_gateway_move(past.deployed, other_network):  # it needs both gateways meanwhile
            former_steps = planner(past.deployed, predict_facts(past, past.deployed)).steps
            planned = [*(step for step in former_steps if step.organization is None), *planned]
    except stored_records.UNREADABLE:
        return Neighbour(name, readable=False, is_stopped=is_stopped)
    steps = tuple(step for step in planned if cluster in {"", step.cluster})
    ports = frozenset(port for node, port in past.ports.items() if cluster in {"", node[0]}) if past else frozenset()
    return Neighbour(name, steps, is_stopped=is_stopped, recorded_ports=ports)
