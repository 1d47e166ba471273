"""Find the nodes that have stopped doing their share, whether or not the ledger works without them.

- An orderer is in its channels, votes, responds to the leader and stores the new blocks.
- A peer is in its channels, commits the new blocks and runs its chaincodes.
- A validator has peers and the latest block, and proposes on its turn.
- A member has peers and follows the chain.
- Every process responds, including a chaincode server. A ready pod does not prove that.

The Ledger line, the Risk line and the findings all use `list_lapses`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import Health, NodeCode, Participation, QuorumCount
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import LedgerNode

#: these nodes have no share yet
_NEWCOMERS: frozenset[NodeCode] = frozenset({"joining", "never-joined"})
_LAGGING: frozenset[NodeCode] = frozenset({"behind", "syncing"})


class Lapse(NamedTuple):
    """A node that is known not to do its share. `reason` is a clause that names it."""

    state: NodeState
    reason: str


def list_lapses(health: Health) -> Iterator[Lapse]:
    """Yield one lapse for each node that has stopped doing its share. A node without evidence has none."""
    for state in health.nodes:
        reasons = [one.reason for one in health.verdict.nodes.get(state.node, ()) if _is_lapse(one)]
        reason = reasons[0] if reasons else _describe_stale_head(health, state)
        if reason:
            yield Lapse(state, reason)


def is_doing_share(health: Health, state: NodeState) -> bool:
    """Return whether a node is seen doing its share in a ledger that orders transactions.

    That takes more than having no lapse. A fault in front of its gateway is not the node's, so it does not count.
    """
    is_ordering = {count.answer for count in health.verdict.quorums if count.service.kind == "consensus"} == {"yes"}
    has_broken_link = any(link.state.node == state.node and not link.is_at_ingress for link in health.broken_links)
    if not is_ordering or health.is_split or has_broken_link or not state.has_answered:
        return False
    return health.verdict.find(state.node).answer == "yes" and not _describe_stale_head(health, state)


def list_contributors(health: Health, count: QuorumCount) -> frozenset[LedgerNode]:
    """Return the nodes that a service can still rely on. One that lags could not stand in for another."""
    channel = count.service.channel
    return frozenset(node for node in count.possible if health.verdict.find(node, channel).code not in _LAGGING)


def _is_lapse(participation: Participation) -> bool:
    return participation.code in _LAGGING or (participation.answer == "no" and participation.code not in _NEWCOMERS)


def _describe_stale_head(health: Health, state: NodeState) -> str:
    """Describe a node whose latest block is overdue while others have newer ones, or return an empty string."""
    figures = state.find_figures("")
    if figures is None or figures.asked < state.settled or health.is_joined or state.node not in health.verdict.nodes:
        return ""
    lag = health.channels[""].find_lag(figures)
    return f"{state.node} is {lag.blocks} blocks behind" if lag else ""
