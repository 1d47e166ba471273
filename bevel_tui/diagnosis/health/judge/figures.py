"""Check the figures that the judge relies on, because one that cannot be true proves nothing.

    a block's time                              not ahead of the clocks by more than their tolerance
    height, peers, waiting, committed, voters   not negative
    active voters                               not more than the voters

Figures that contradict another node's, such as a height above the leader's, are broken links. The durations `since` and
`waited` are our own measurements, and a transaction's wait only counts up to the age of the newest block.
"""

from __future__ import annotations

import time

from bevel_tui.records.snapshot import LedgerMetrics

#: the end of the year 9999
_LAST_DATE = 253_402_300_799


def describe_impossible_count(figures: LedgerMetrics) -> str:
    """Return a phrase for a count that cannot be true, to follow "reports", or an empty string."""
    counts = {
        "blocks": figures.height,
        "peers": figures.peers,
        "pending transactions": figures.waiting,
        "committed transactions": figures.committed,
        "voters": figures.voters,
        "active voters": figures.active_voters,
    }
    for noun, count in counts.items():
        if count is not None and count < 0:
            return f"{count} {noun}"
    if figures.voters and (figures.active_voters or 0) > figures.voters:
        return f"{figures.active_voters} of {figures.voters} voters as active"
    return ""


def format_block_time(timestamp: float) -> str:
    """Return a block's timestamp as a date and time in UTC."""
    if timestamp > _LAST_DATE:
        return "after the year 9999"
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(round(timestamp)))
