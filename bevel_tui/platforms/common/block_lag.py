"""Whether a node is behind the others. The checks, the verdict and the findings all ask here, so that they agree. Pure.

Nodes are read at different moments, so a gap alone proves nothing. The node must also have had time to get the blocks.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from bevel_tui.records.snapshot import LedgerFigures

#: seconds that a block may be late, for slow nodes and clocks that differ
LATENESS = 10.0
#: seconds within which a peer gets a block that others have. A full block can take two
STUCK = 3.0
#: gaps that need less time to count, and none at all
_WIDE, _HUGE = 3, 50
#: seconds within which two readings count as simultaneous
_TOGETHER = 1.0


class BlockLag(NamedTuple):
    """A node lacks `blocks` that `front` has. `is_stuck`: it gets no new ones. Otherwise it may be catching up."""

    blocks: int
    front: LedgerFigures
    is_stuck: bool


def find_lag(node: LedgerFigures, others: Iterable[LedgerFigures], pause: float = 0.0) -> BlockLag | None:
    """None if the node is in step. `pause` is the longest time in seconds between two blocks of a chain that tells their age."""
    ahead = [other for other in others if count_gap(node, other) and _is_overdue(node, other, pause)]
    if not ahead:
        return None
    front = max(ahead, key=lambda other: count_gap(node, other))
    return BlockLag(count_gap(node, front), front, node.since > 0 if node.block_age is None else node.peers == 0)


def count_gap(node: LedgerFigures, other: LedgerFigures) -> int:
    """The blocks that another node of the same channel has, and this one lacks. 0 for a Raft voter, which clients do not ask."""
    if node.height is None or other.height is None or node.has_leader is not None or node.channel != other.channel:
        return 0
    return max(other.height - node.height, 0)


def _is_overdue(node: LedgerFigures, other: LedgerFigures, pause: float) -> bool:
    gap = count_gap(node, other)
    if node.block_age is not None and other.block_age is not None:
        return node.block_age - other.block_age > pause + LATENESS and (gap >= _WIDE or node.peers == 0)
    head_start = node.asked - (other.asked - other.since)
    if min(head_start, node.since) >= STUCK:
        return True
    return gap > _HUGE or (gap >= _WIDE and node.since > 0 and head_start > -_TOGETHER)
