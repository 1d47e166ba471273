"""Evaluate nodes that follow a chain whose validators belong to partners.

Only a recent block shows that a node follows the chain. ``eth_syncing`` is also false for a node without peers
[besu: SyncState.java], and a peer count includes our own nodes.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.model import Availability, BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot

#: Besu only logs the reason for a failed handshake at debug level [besu: EthProtocolManager.java].
REMEDY = (
    "Ask the chain's operators whether it is producing blocks, whether your genesis.json is their current one, and "
    "whether their allowlist has your enodes, which `bevel-tui connect` writes. Check that your pods can reach "
    "platform.external_nodes."
)
#: seconds without a new block after which a sync counts as stuck
_STUCK_SECONDS = 120.0


def _has_recent_block(snapshot: Snapshot, shape: LedgerShape, state: NodeState, figures: LedgerMetrics) -> bool:
    if not figures.height or figures.block_age is None:
        return False
    cluster = snapshot.cluster(state.cluster)
    lead = min(cluster.access.skew or 0.0, 0.0) if cluster else 0.0
    return not shape.is_overdue(figures.block_age + lead)


def evaluate_following(snapshot: Snapshot, shape: LedgerShape, states: tuple[NodeState, ...]) -> Availability:
    """Evaluate the chain's consensus. Our nodes can show that it works, but not that it has stopped."""
    if any(_has_recent_block(snapshot, shape, state, figures) for state in states for figures in state.figures):
        return Availability("yes")
    return Availability("unknown", "no node has reported a recent block")


def find_chain_link(snapshot: Snapshot, shape: LedgerShape, state: NodeState) -> BrokenLink | None:
    """Return why a node is not following the chain, or None if it is following or has not reported."""
    figures = state.find_figures("")
    if figures is None or (figures.peers != 0 and _has_recent_block(snapshot, shape, state, figures)):
        return None
    height = figures.height or 0
    best = figures.best_height
    if best is not None and best > height and figures.peers:
        if figures.since > _STUCK_SECONDS:
            return BrokenLink("blocks", state, f"{state.node} is stuck at block {height:,} of {best:,}")
        reason = f"{state.node} is syncing (block {height:,} of {best:,}, {100 * height // best}%)"
        return BrokenLink("download", state, reason)
    if figures.peers is None or (best is None and figures.peers):  # without the node's metrics, a sync looks the same
        return BrokenLink(
            "blocks", state, f"{state.node} is at block {height:,}, which is not recent", is_unconfirmed=True
        )
    if not height:
        reason = f"{state.node} has no peers with the chain, so it is waiting for admission or has the wrong genesis"
    elif not figures.peers:
        reason = f"{state.node} has no peers, and stopped at block {height:,}"
    else:
        reason = f"{state.node} stopped at block {height:,}, and none of its peers has a newer one"
    return BrokenLink("blocks", state, reason)
