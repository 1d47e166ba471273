"""Find the other networks in a command's clusters, and plan them from their records to see which gateways they need."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.network.changes.gateway_moves import is_gateway_move
from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.command import Planner
from bevel_tui.plan.decide.neighbour_networks import EDGE, Neighbour, OtherNetworks
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.observed.release_records import release_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Step


def find_other_networks(running: ObservedState, planner: Planner) -> OtherNetworks:
    """Return the other networks in the connected clusters. Errors from the observed state are propagated."""
    neighbours = {}
    stopped = {}
    storage_classes = {}
    for cluster, networks in pair_each(lambda cluster: _list_neighbours(running, cluster, planner), running.clusters):
        active = tuple(each for each in networks if not each.is_stopped)
        if active:
            neighbours[cluster] = active
        inactive = tuple(each for each in networks if each.is_stopped)
        if inactive:
            stopped[cluster] = inactive
        for storage_class in map(KubeObject, running.list_if_allowed(cluster, "storage.k8s.io/v1", "StorageClass")):
            storage_classes[cluster, storage_class.name] = release_of(storage_class)
    return OtherNetworks(neighbours, _find_owners(running, neighbours), storage_classes, stopped)


def _find_owners(
    running: ObservedState, neighbours: Mapping[str, Iterable[Neighbour]]
) -> dict[tuple[str, str, str], str]:
    """Return the network label of each release in the namespaces that contain shared releases."""
    places = {
        (cluster, str(step.namespace))
        for cluster, networks in neighbours.items()
        for neighbour in networks
        for step in select_releases(neighbour.steps)
        if step.origin in EDGE
    }
    owners: dict[tuple[str, str, str], str] = {}
    for (cluster, namespace), installed in pair_each(lambda place: running.namespace(*place).releases, sorted(places)):
        for name, revisions in installed.items():
            network = revisions[-1].network
            if network:
                owners[cluster, namespace, name] = network
    return owners


def _list_neighbours(running: ObservedState, cluster: str, planner: Planner) -> list[Neighbour]:
    records = stored_records.group_records(running.list(cluster, "v1", "ConfigMap", HOME))
    return [
        _plan_neighbour(name, stored, stored.name_cluster(running.identity(cluster)), planner)
        for name, stored in records.items()
        if name != running.network
    ]


def _plan_neighbour(name: str, history: stored_records.StoredHistory, cluster: str, planner: Planner) -> Neighbour:
    """Plan another network and return it with its steps in `cluster`, or with all its steps if `cluster` is empty.

    `cluster` is that network's own name for the cluster. Records written by a newer version may be unreadable.
    """
    is_stopped = not history.inventory
    try:
        other_network = stored_records.load_last_preset(name, [history])
        recorded_state = stored_records.read_facts(history.founding, other_network) if history.founding else None
        planned = _plan_needed_steps(other_network, recorded_state, planner)
    except stored_records.UNREADABLE:
        return Neighbour(name, readable=False, is_stopped=is_stopped)
    steps = tuple(step for step in planned if cluster in {"", step.cluster})
    ports = (
        frozenset(port for node, port in recorded_state.ports.items() if cluster in {"", node[0]})
        if recorded_state
        else frozenset()
    )
    return Neighbour(name, steps, is_stopped=is_stopped, recorded_ports=ports, preset=other_network)


def _plan_needed_steps(network: Network, recorded_state: PermanentFacts | None, planner: Planner) -> Sequence[Step]:
    """Return the network's steps, including those of its previous gateway while it is moving to a new one."""
    steps = planner(network, recorded_state).steps
    if recorded_state is None or not is_gateway_move(recorded_state.deployed, network):
        return steps
    former_steps = planner(recorded_state.deployed, predict_facts(recorded_state, recorded_state.deployed)).steps
    return [*(step for step in former_steps if step.organization is None), *steps]
