"""Find the nodes of an addition that has not finished, which the running ledger does not know yet."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.relations.network_presence import has_claims, is_installed, shows_releases
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.network_record import FIRST_DEPLOYMENT, HOME, UNFINISHED, inventory_name
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def has_unfinished_change(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether a run has begun to change a network that was already deployed, and has not finished."""
    inventories = (cluster.find("ConfigMap", HOME, inventory_name(network.name)) for cluster in snapshot.clusters)
    marks = {inventory.annotations.get(UNFINISHED) for inventory in inventories if inventory is not None} - {None}
    return bool(marks) and FIRST_DEPLOYMENT not in marks


def list_never_joined(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> frozenset[LedgerNode]:
    """Return the nodes that have never joined the ledger.

    Outside an unfinished change, a missing node is a loss. In a first deployment, the genesis lists it already.
    """
    if not has_unfinished_change(snapshot, network):
        return frozenset()
    holders = [state for state in states if state.node.role != "chaincode"]
    new = {state.node for state in holders if _is_new(snapshot, network, state)}
    orderers = {state.node for state in holders if state.node.role == "orderer"}
    consenters = max((figures.voters or 0 for state in states for figures in state.figures), default=None)
    if not consenters or consenters > len(orderers - new):  # Raft counts a consenter before it has started
        new -= orderers
    joined = {state.node.organization for state in holders if state.node not in new and state.node not in orderers}
    if len(new) == len(holders):
        return frozenset()
    servers = (state.node for state in states if state.node.role == "chaincode")
    return frozenset({*new, *(node for node in servers if node.organization not in joined)})


def _is_new(snapshot: Snapshot, network: NetworkFacts, state: NodeState) -> bool:
    """Return whether a node is not installed, or is a peer for which nothing that joins a channel is installed."""
    cluster = snapshot.cluster(state.cluster)
    if cluster is None or state.figures or not state.node.managed:
        return False
    if state.state == "absent":
        return not any(has_claims(cluster, step) for step in network.steps if step.id == state.node.id)
    if state.node.role != "peer" or not shows_releases(cluster):
        return False
    own = [step for step in network.steps if step.release and step.organization == state.node.organization]
    later = [step for step in own if state.node.id in step.needs]
    return bool(later) and not any(is_installed(cluster, step) for step in later)
