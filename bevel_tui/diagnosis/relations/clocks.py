"""Compare the clusters' clocks with each other and with this machine's, and convert times between them.

Each API server's offset from this machine is measured. One offset alone cannot say which clock is wrong, so the clocks
that most clusters agree on count as the ledger's time. Block timestamps and the nodes' limits on the age of a signed
request use that time, while snapshots use this machine's.
"""

from __future__ import annotations

import time
from statistics import median
from typing import NamedTuple

from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: clocks that differ by at most this many seconds agree
MAX_SKEW = 30.0
#: A smaller offset is a measurement error, because the Date header has whole seconds.
_MEASUREMENT_ERROR = 2.0


class ClockGroup(NamedTuple):
    """Clusters whose clocks agree, and how many seconds they are ahead of this machine's."""

    clusters: tuple[str, ...]
    offset: float


class LedgerClock(NamedTuple):
    """How many seconds the ledger's time is ahead of this machine's, and how much later still it could be."""

    offset: float = 0.0
    uncertainty: float = 0.0


def list_offsets(snapshot: Snapshot) -> dict[str, float]:
    """Return how many seconds each measured cluster's clock is ahead of this machine's."""
    responding = (one for one in snapshot.clusters if one.access.state == "ok")
    return {one.cluster: one.access.skew for one in responding if one.access.skew is not None}


def find_majority_clock(snapshot: Snapshot) -> ClockGroup | None:
    """Return the clusters that agree on the time, if they are more than half of those that were measured."""
    offsets = list_offsets(snapshot)
    for offset in sorted(offsets.values(), key=abs):
        agreeing = {name: other for name, other in offsets.items() if abs(other - offset) <= MAX_SKEW}
        if 2 * len(agreeing) > len(offsets):
            return ClockGroup(tuple(agreeing), median(agreeing.values()))
    return None


def measure_clock_error(snapshot: Snapshot, cluster: str) -> float:
    """Return by how many seconds a cluster's clock differs from the majority's, or else from this machine's."""
    majority = find_majority_clock(snapshot)
    return abs(list_offsets(snapshot).get(cluster, 0.0) - (majority.offset if majority else 0.0))


def find_ledger_clock(snapshot: Snapshot) -> LedgerClock | None:
    """Return the ledger's clock, or None if no cluster's was measured. Unless two clusters agree, any clock may be right."""
    offsets = list_offsets(snapshot)
    if not offsets:
        return None
    majority = find_majority_clock(snapshot)
    offset = majority.offset if majority else min(offsets.values())
    credible = [0.0, *offsets.values()]
    if majority is not None and len(majority.clusters) > 1:
        credible = [offsets[name] for name in majority.clusters]
    return LedgerClock(offset if abs(offset) > _MEASUREMENT_ERROR else 0.0, max(credible) - offset)


def correct_block_age(snapshot: Snapshot, age: float) -> float:
    """Convert the age of a block, measured with this machine's clock, to its age on the ledger's clock.

    A single API server may run on other machines than the nodes, so its clock alone only makes a block older if the
    block would otherwise come from the future. Without a majority, the earliest clock applies, which never turns a
    recent block into an overdue one.
    """
    majority = find_majority_clock(snapshot)
    offset = (find_ledger_clock(snapshot) or LedgerClock()).offset
    is_confirmed = majority is not None and len(majority.clusters) > 1
    if offset > 0 and not is_confirmed and age >= -_MEASUREMENT_ERROR:
        return age
    return age + offset


def read_cluster_time(cluster: ClusterSnapshot | None) -> float:
    """Return the current time on a cluster's clock, which is what its nodes expect in a signed request."""
    offset = (cluster.access.skew or 0.0) if cluster else 0.0
    return time.time() + (offset if abs(offset) > _MEASUREMENT_ERROR else 0.0)
