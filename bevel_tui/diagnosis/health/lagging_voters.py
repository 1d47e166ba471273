"""Find the Raft followers that no longer keep up with their leader.

A follower that hears the leader but cannot reply still reports a leader. The leader only says how many voters are
active, so their heights have to show which one is missing.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.channel_health import LATENESS, STUCK, ChannelHealth
from bevel_tui.records.snapshot import LedgerMetrics

#: the `BrokenLink.step` of a follower that the leader does not count as active
REPLICATION_STEP = "replication"
#: the most blocks that are usually on their way to a follower
_IN_TRANSIT = 2
#: a very busy channel's block rate
_BLOCKS_PER_SECOND = 50


def find_lagging_voter(
    channels: Mapping[str, ChannelHealth], states: Sequence[NodeState], state: NodeState
) -> BrokenLink | None:
    """Return a ``vote`` link for a follower that is inactive, or a ``blocks`` link for one that only lags."""
    for figures in state.figures:
        channel = channels[figures.channel]
        leader = find_leader(channel)
        if leader is None or not figures.has_leader or figures.height is None:
            continue
        gap = (leader.height or 0) - figures.height
        if gap <= 0:
            continue
        lag = "1 block behind" if gap == 1 else f"{gap} blocks behind"
        error = f"it is at block {figures.height}, and the leader is at block {leader.height}"
        # The leader may not have counted a voter yet that has just started.
        voters = [other for other in states if other.find_figures(channel.name) in channel.voters]
        is_settled = all(voter.settled <= leader.asked for voter in voters)
        is_late = gap > _IN_TRANSIT or figures.since >= STUCK
        if is_settled and is_late and figures in list_inactive_followers(channel):
            reason = f"{state.node} is not an active voter in channel {channel.name}, and is {lag}"
            error += f" with {leader.active_voters} of {leader.voters} voters active"
            return BrokenLink("vote", state, reason, (channel.name,), error=error, step=REPLICATION_STEP)
        if _is_overdue(figures, leader, gap):
            reason = f"{state.node} is {lag} in channel {channel.name}"
            return BrokenLink("blocks", state, reason, (channel.name,), error=error)
    return None


def find_leader(channel: ChannelHealth) -> LedgerMetrics | None:
    """Return the metrics of a channel's leader, if exactly one voter leads and it has a quorum."""
    leaders = [voter for voter in channel.voters if voter.is_leader]
    if len(leaders) != 1 or 2 * (leaders[0].active_voters or 0) <= (leaders[0].voters or 0):
        return None
    return leaders[0]


def list_inactive_followers(channel: ChannelHealth) -> list[LedgerMetrics]:
    """Return the followers that have fewer blocks than each of the voters that the leader can be counting."""
    leader = find_leader(channel)
    led = [voter for voter in channel.voters if voter.has_leader and voter.height is not None]
    if leader is None or not leader.active_voters or len(led) <= leader.active_voters:
        return []
    heights = sorted((voter.height or 0 for voter in led), reverse=True)
    lowest_active = heights[leader.active_voters - 1]
    return [voter for voter in led if (voter.height or 0) < lowest_active and not voter.is_leader]


def _is_overdue(follower: LedgerMetrics, leader: LedgerMetrics, gap: int) -> bool:
    """Return whether the times of the two readings cannot explain a gap."""
    head_start = follower.asked - (leader.asked - leader.since)
    if min(head_start, follower.since) >= LATENESS:
        return True
    return gap > _BLOCKS_PER_SECOND * (1 + max(-head_start, 0.0))
