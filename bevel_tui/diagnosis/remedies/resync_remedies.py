"""Build the remedy for a ledger node with a corrupt database.

Discarding the node's data is only suggested if another node has a copy of the ledger.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.records.commands import bevel_tui_command, kubectl
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import NetworkFacts

_KEEP_VOLUME = (
    "Do not delete the volume, because bevel-tui found no other node from which this one could safely sync the ledger. "
    "Take a snapshot of the volume, then restore a backup that contains it."
)
_PRIVATE_DATA = "Private data that no other peer stores will be lost."


def advise_on_corrupt_data(network: NetworkFacts, health: Health, path_pod: PathPod, state: NodeState) -> Remedy:
    """Return the steps to resync a node, one per line, or a warning to keep its volume if resyncing is not safe."""
    claims = list_claim_names(path_pod.pod)
    source = _find_source(network, health, state)
    if source is None or not claims:
        return Remedy(_KEEP_VOLUME)
    namespace = state.node.namespace
    steps = [
        kubectl(namespace, f"delete pvc {' '.join(claims)} --wait=false"),
        kubectl(namespace, f"delete pod {path_pod.pod.name}"),
    ]
    introduction = f"Resync the ledger from {source.node}. The node keeps its keys, which are not on its volumes."
    if any(health.channels):  # a node without data has not joined its channels
        steps.append(bevel_tui_command(network.name))
    if state.node.role == "peer":
        introduction += f" {_PRIVATE_DATA}"
    remedy = Remedy(f"{introduction} Take a snapshot of the volumes first if you can, then run:")
    for step in steps:
        remedy = remedy + "\n" + step
    return remedy


def _find_source(network: NetworkFacts, health: Health, state: NodeState) -> NodeState | None:
    """Return a working node that has all of this node's channels and can be synced from, or None.

    For a voter, other voters must also be working. Otherwise, it could start a second ledger once its data is gone.
    """
    shape = read_shape(network.document)
    if shape is None or shape.metrics is None:
        return None
    working = [other for other in health.nodes if other.is_working and other.node != state.node]
    if state.node.role == "orderer" and health.is_consensus_down:
        return None
    if state.node.role == "validator" and not any(other.node.role == "validator" for other in working):
        return None
    channels = set(shape.metrics.list_channels(state.node)) or {""}
    return next((other for other in working if channels <= {one.channel for one in other.figures if one.height}), None)
