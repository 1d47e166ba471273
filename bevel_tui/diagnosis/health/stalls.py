"""Explain why a chain makes no blocks, or only empty ones, although the judge misses none of its voters."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.model import QuorumCount, join_node_names
from bevel_tui.diagnosis.health.peer_counts import (
    count_seen,
    group_by_cluster,
    list_peer_reports,
    list_reports,
    list_suspect_pools,
)
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.reachability.channel_health import LATENESS

#: how much the pool sizes of connected nodes may differ because of transactions in flight: a factor plus a margin
_POOL_RATIO = 1.25
_POOL_MARGIN = 5


def list_stuck_pools(shape: LedgerShape, states: Sequence[NodeState]) -> tuple[NodeState, ...]:
    """Return the nodes whose transactions have been waiting too long while the nodes lose connections.

    New blocks do not rule this out, because empty blocks still get through a link that drops large packets.
    """
    limit = shape.metrics.longest_wait if shape.metrics else None
    if limit is None:
        return ()
    return tuple(state for state in list_suspect_pools(states) if any(one.waited >= limit for one in state.figures))


def describe_stuck_pools(states: Sequence[NodeState]) -> str:
    """Return a clause that describes `Health.stuck_pools`."""
    return f"pending transactions at {join_node_names(states)} are not being included in blocks, and the nodes are losing connections"


def has_connected_quorum(count: QuorumCount, states: Sequence[NodeState]) -> bool:
    """Return whether a quorum of a stopped chain's voters is responding, connected and at the same height."""
    needed = count.service.quorum.needed
    voters = list_reports(_list_working_voters(count, states), "")
    heights = [report.figures.height for report in voters if report.is_settled and count_seen([report]) >= needed]
    # a chain without any blocks has never had a quorum
    return len(heights) >= needed and len(set(heights)) == 1 and all(heights)


def has_regained_quorum(count: QuorumCount, states: Sequence[NodeState]) -> bool:
    """Return whether a connected quorum was lost for a while after the last block.

    In that case, the voters are in different rounds, because those that stayed up kept doubling their round timeouts.
    Voters that all started together are in the same round.
    """
    needed = count.service.quorum.needed
    starts = sorted(state.ready_since for state in _list_working_voters(count, states))
    if count.block_time is None or len(starts) < needed:
        return False
    lost_at = max(count.block_time, starts[0])
    return starts[max(needed, 1) - 1] - lost_at > LATENESS


def _list_working_voters(count: QuorumCount, states: Sequence[NodeState]) -> list[NodeState]:
    voters = set(count.service.quorum.list_nodes())
    return [state for state in states if state.node in voters and state.is_working]


def list_unshared_pools(states: Sequence[NodeState]) -> tuple[NodeState, ...]:
    """Return the connected nodes of a stopped chain that have far more pending transactions than another cluster's.

    Nodes keep sharing pending transactions even then, so a large difference means that a link drops their messages.
    """
    reports = [report for report in list_peer_reports(states, "") if report.figures.waiting is not None]
    if not all(report.is_settled and report.figures.peers for report in reports):
        return ()
    sizes = [max(one.figures.waiting or 0 for one in local) for local in group_by_cluster(reports).values()]
    usual = _POOL_RATIO * min(sizes, default=0) + _POOL_MARGIN
    return tuple(report.source for report in reports if (report.figures.waiting or 0) > usual)
