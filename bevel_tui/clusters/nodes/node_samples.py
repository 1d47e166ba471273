"""Compare successive samples of a node's metrics, and decide whether another one is worth waiting for.

A single sample shows neither when a counter increased nor how long a state has lasted. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.judge.consensus import ELECTION_SECONDS
from bevel_tui.diagnosis.health.request_errors import SUSPECT_ERROR_COUNT, has_recent_success, is_frequent
from bevel_tui.reachability.channel_health import ChannelHealth
from bevel_tui.records.snapshot import LedgerMetrics, RequestCounts

#: how many seconds a command waits for a successful request at a step that often fails
_MAX_IDLE_SECONDS = 4.0
#: How many seconds a failed request counts as recent if no others follow. A client may take 30 s to fail each time.
_RECENT_SECONDS = 45.0
#: how many seconds a success shows that the ledger does not reject everyone
_SUCCESS_SECONDS = 60.0
#: the shortest reasonable client deadline in seconds, given that a block can take two seconds
_MIN_CLIENT_DEADLINE = 3.0


def has_failed_or_pending(counts: RequestCounts) -> bool:
    """Return whether any request has ever gone wrong at a step, or is in progress."""
    return bool(counts.failed or counts.refused or counts.waiting)


def is_inconclusive(counts: RequestCounts, all_counts: Sequence[RequestCounts], seconds: float) -> bool:
    """Return whether another sample could change the result, after sampling for `seconds`."""
    if counts.recent_failed or counts.waited or 0 < counts.recent_refused < SUSPECT_ERROR_COUNT:
        return True
    if counts.recent_refused and not has_recent_success(counts.step, all_counts):
        return seconds < _MAX_IDLE_SECONDS  # a slower client may still succeed
    is_silent = not counts.is_passing and not counts.recent_refused
    return is_silent and seconds < _MAX_IDLE_SECONDS and is_frequent(counts.failed + counts.refused, counts)


def add_recent_counts(counts: RequestCounts, earlier: RequestCounts) -> RequestCounts:
    """Compare `counts` with an `earlier` sample, and return it with its fields for recent activity filled in.

    These fields cover the failures and the waiting time since the last successful request.
    """
    if counts.passed > earlier.passed:
        return replace(counts, is_passing=True, passed_at=counts.asked)
    if counts.asked - earlier.passed_at <= _SUCCESS_SECONDS:
        counts = replace(counts, passed_at=earlier.passed_at)
    unplanned = counts.unplanned - earlier.unplanned
    failed = counts.failed - earlier.failed
    refused = counts.refused - earlier.refused
    if counts.waiting and earlier.waiting and not refused:
        counts = replace(counts, waited=earlier.waited + counts.asked - earlier.asked)
    failed_at = counts.asked if failed or refused else earlier.failed_at
    expired = counts.expired - earlier.expired
    hasty = expired if counts.expired_seconds - earlier.expired_seconds < _MIN_CLIENT_DEADLINE * expired else 0
    if counts.asked - earlier.failed_at <= _RECENT_SECONDS:
        failed = failed + earlier.recent_failed
        refused = refused + earlier.recent_refused
        hasty += earlier.recent_hasty
        unplanned += earlier.recent_unplanned
    counts = replace(counts, recent_unplanned=unplanned)
    return replace(counts, recent_failed=failed, recent_refused=refused, recent_hasty=hasty, failed_at=failed_at)


def needs_election_time(channel: ChannelHealth, down_count: int) -> bool:
    """Return whether a channel has no leader, while voters that we cannot see may still be electing one."""
    if not channel.voters or any(voter.has_leader or voter.since >= ELECTION_SECONDS for voter in channel.voters):
        return False
    total = max(voter.voters or 0 for voter in channel.voters)
    if 2 * (total - down_count) <= total or any(peer.peers == 0 for peer in channel.peers):
        return False
    return len(channel.voters) + down_count < total


def add_durations(figures: LedgerMetrics, earlier: LedgerMetrics | None) -> LedgerMetrics:
    """Return `figures` with two durations added, based on an `earlier` sample.

    `since` is how long the height has been unchanged, and `waited` is how long transactions have been pending.
    """
    if earlier is None:
        return figures
    seconds = figures.asked - earlier.asked
    if figures.height == earlier.height:
        figures = replace(figures, since=earlier.since + seconds)
    if figures.waiting and earlier.waiting and figures.committed == earlier.committed:
        figures = replace(figures, waited=earlier.waited + seconds)
    return figures
