"""Report wrong clocks (API-SKEW). The clusters are compared with each other first, to find out whose clock is wrong."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, locate_cluster, snapshot_rule
from bevel_tui.diagnosis.relations.clocks import MAX_SKEW, ClockGroup, find_majority_clock, list_offsets
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names

SKEW = "API-SKEW"
#: the kind of the finding about this machine's clock, which belongs to no cluster
OWN_CLOCK = "Clock"
_SYNCHRONIZE_CLUSTER = (
    "Synchronize the cluster's machines with NTP. Until then, its nodes may reject new blocks, signed requests and "
    "certificates, or have their own rejected."
)


@snapshot_rule
def report_wrong_clocks(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report each clock that differs from the majority. If there is no majority, this machine is the reference."""
    offsets = list_offsets(snapshot)
    majority = find_majority_clock(snapshot)
    if majority is not None and len(majority.clusters) > 1 and abs(majority.offset) > MAX_SKEW:
        yield _report_own_clock(majority)
        for name in sorted(offsets.keys() - set(majority.clusters)):
            yield _report_outlier(name, offsets[name] - majority.offset, list(majority.clusters))
        return
    agreeing = [name for name, offset in offsets.items() if abs(offset) <= MAX_SKEW]
    for name, offset in offsets.items():
        if name not in agreeing and agreeing:
            yield _report_outlier(name, offset, [*agreeing, "this machine"])
        elif name not in agreeing:
            cause = f"The clock in cluster {name} is {_describe_offset(offset)} this machine's clock."
            remedy = "Synchronize both clocks with NTP. New certificates may not be valid in the cluster yet."
            yield locate_cluster(name).report(SKEW, cause, remedy, facts=Facts(is_guess=True))


def _report_own_clock(majority: ClockGroup) -> FindingDraft:
    clusters = join_names(majority.clusters, most=3)
    return ClusterItem("", OWN_CLOCK, "", "this machine").report(
        SKEW,
        f"This machine's clock is {_describe_offset(-majority.offset)} the clocks in {clusters}, which agree.",
        "Synchronize this machine's clock with NTP. Until then, the nodes may reject the certificates that it creates, and "
        "requests from clients that run on it.",
    )


def _report_outlier(name: str, offset: float, witnesses: list[str]) -> FindingDraft:
    cause = f"The clock in cluster {name} is {_describe_offset(offset)} those of {join_names(witnesses, most=3)}."
    return locate_cluster(name).report(SKEW, cause, _SYNCHRONIZE_CLUSTER)


def _describe_offset(offset: float) -> str:
    seconds = abs(offset)
    amount = f"{seconds:.0f} s"
    for size, unit in ((60, "minutes"), (3600, "hours"), (86400, "days")):
        if seconds >= 2 * size:
            amount = f"{seconds / size:.0f} {unit}"
    return f"{amount} ahead of" if offset > 0 else f"{amount} behind"
