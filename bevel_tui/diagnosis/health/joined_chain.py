"""Evaluate nodes that follow a chain whose validators belong to partners.

Only a recent block shows that a node follows the chain. ``eth_syncing`` is also false for a node without peers
[besu: SyncState.java], and a peer count includes our own nodes.
"""

from __future__ import annotations

from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.records.snapshot import LedgerMetrics

#: Besu only logs the reason for a failed handshake at debug level [besu: EthProtocolManager.java].
REMEDY = (
    "Ask the chain's operators whether it is producing blocks, whether your genesis.json is their current one, and "
    "whether their allowlist has your enodes, which `bevel-tui connect` writes. Check that your pods can reach "
    "platform.external_nodes."
)
#: seconds without a new block after which a sync counts as stuck
_STUCK_SECONDS = 120.0


def _has_recent_block(shape: LedgerShape, figures: LedgerMetrics) -> bool:
    return bool(figures.height) and figures.block_age is not None and not shape.is_overdue(figures.block_age)


def find_chain_link(shape: LedgerShape, state: NodeState) -> BrokenLink | None:
    """Return why a node is not following the chain, or None if it is following or has not reported."""
    figures = state.find_figures("")
    if figures is None or (figures.peers != 0 and _has_recent_block(shape, figures)):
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
