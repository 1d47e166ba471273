"""Relate a network to what its last deployment has left for other operators."""

from __future__ import annotations

from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import has_inventory
from bevel_tui.records.network_record import FIRST_DEPLOYMENT, HOME, UNFINISHED, inventory_name
from bevel_tui.records.operator_waits import OpenWork
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def find_open_work(snapshot: Snapshot, network: NetworkFacts) -> OpenWork:
    """Return the open work of all of this operator's organizations, with the time of the latest deployment.

    It is empty for a network that is not deployed, because the record outlives `destroy`.
    """
    if not network.open_work or not has_inventory(snapshot, network.name):
        return OpenWork()
    parts = network.open_work.values()
    return OpenWork(
        time=max(part.time for part in parts),
        waits=tuple(dict.fromkeys(wait for part in parts for wait in part.waits)),
        unsent=tuple(dict.fromkeys(name for part in parts for name in part.unsent)),
    )


def has_exchange(network: NetworkFacts) -> bool:
    """Return whether `deploy` sends and fetches the network's bundles."""
    shape = read_shape(network.document)
    return shape is not None and shape.network.has_exchange


def is_first_deployment_open(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether this operator has yet to complete a deployment of the network."""
    own_names = {step.cluster for step in network.steps if step.managed and step.release}
    own_clusters = (cluster for cluster in snapshot.clusters if cluster.cluster in own_names)
    records = (cluster.find("ConfigMap", HOME, inventory_name(network.name)) for cluster in own_clusters)
    return any(record is not None and record.annotations.get(UNFINISHED) == FIRST_DEPLOYMENT for record in records)
