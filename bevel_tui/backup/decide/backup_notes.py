"""Describe what a backup with volumes means for clients, and which losses it only partly protects against."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from bevel_tui.network.ledger.fatal_losses import describe_data_losses
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.ledger.stop_rule import list_pauses, list_stoppable_nodes
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.recovery.irreplaceable_data import CHAIN_VOTER_ROLES, list_irreplaceable_data
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.text.enumerations import join_names


def list_simultaneous_stops(network: Network, stopping: Collection[str]) -> list[LedgerNode]:
    """Return the voters among these step IDs that must all be stopped before any of them is saved.

    On Indy and Substrate, a deployment cannot make restored voters catch up before they vote. If they are enough for a
    quorum, those with older copies would fork the ledger.
    """
    for data in list_irreplaceable_data(network, ()):
        voters = [node for node in data.holders if node.id in stopping]
        if data.unstaged and len(voters) > 1 and data.unstaged.quorum.is_met(voters):
            return voters
    return []


def pauses_writes(network: Network, stopping: Collection[str]) -> bool:
    """Return whether some client cannot write while the releases with these step IDs are saved."""
    return bool(list_simultaneous_stops(network, stopping) or list_pauses(network, stopping))


def describe_pauses(network: Network, stopping: Collection[str]) -> list[str]:
    """Return sentences that say whether writes pause while the releases with these step IDs are saved in turn."""
    together = list_simultaneous_stops(network, stopping)
    if together:
        reason = f"{join_names(together)} stop together, so that their volumes end at the same block"
        return ["Writes will pause during this backup:", f"  {reason}"]
    pauses = list_pauses(network, stopping)
    if pauses:
        is_general = any(pause.kind == "warning" for pause in pauses)
        heading = (
            "Writes will pause during this backup:"
            if is_general
            else "The ledger keeps running during this backup, but some clients will be unable to write:"
        )
        return [heading, *(f"  {pause.reason}" for pause in pauses)]
    if stopping and not list_services(network):
        return ["Transactions that need a node will fail while it is stopped."]
    if any(node.id in stopping for node in list_stoppable_nodes(network)):
        return [
            "Writes can continue during this backup, but clients must retry requests that reach a stopped node or "
            "arrive during a leader change."
        ]
    return []


def describe_losses(network: Network) -> Iterator[str]:
    """Yield a sentence if the loss of one cluster or node would set the ledger or its private data back to the last backup."""
    if network.platform.joins_chain:
        return
    nodes = list_ledger_nodes(network)
    orderer_clusters = {node.cluster for node in nodes if node.role == "orderer"}
    clusters = {node.cluster for node in nodes}
    since = "everything written since the last backup of its volumes"
    if len(orderer_clusters) == 1:
        yield (
            f"Losing cluster {join_names(orderer_clusters)} would cost {since}, because it has all orderers, and "
            "orderers cannot fetch blocks from peers."
        )
    elif not any(node.role in CHAIN_VOTER_ROLES for node in nodes):
        yield f"Losing a node would cost {since}, because each node stores only its own transactions."
    elif len(clusters) == 1 and platform(network.platform.type).list_partner_effects(network, "restore"):
        yield f"Losing cluster {join_names(clusters)} would cost {since}, unless a partner's node can supply the blocks."
    elif len(clusters) == 1:
        yield f"Losing cluster {join_names(clusters)} would cost {since}, because it has all nodes."
    if len(clusters) > 1:
        yield from describe_data_losses(network)
