"""Snapshots of recorded faults, collected by the code that reads real clusters."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.recorded_cluster import read_cluster
from tests.diagnosis.reported.fault import RecordedFault, ReportedFault

#: number of clusters that are read at the same time
_TOGETHER = 20


def collect(faults: Iterable[ReportedFault | RecordedFault]) -> tuple[ReportedFault, ...]:
    """The faults with the snapshots that the program collects of them. Those that have a snapshot keep it, and come first."""
    given = tuple(faults)
    chosen = tuple(fault for fault in given if isinstance(fault, RecordedFault))

    async def read_all() -> list[ReportedFault]:
        snapshots: list[Snapshot] = []
        for start in range(0, len(chosen), _TOGETHER):  # the collection of a snapshot ends after some seconds
            several = chosen[start : start + _TOGETHER]
            snapshots += await asyncio.gather(*(read_cluster(one.objects, one.logs, one.checks) for one in several))
        return [
            ReportedFault(fault.name, fault.source, fault.cause, fault.remedy, fault.about, snapshot, fault.never)
            for fault, snapshot in zip(chosen, snapshots, strict=True)
        ]

    return (*(fault for fault in given if isinstance(fault, ReportedFault)), *asyncio.run(read_all()))
