"""Report the blocked links that the last deployment has recorded. The diagnosis starts no pod to test them itself."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.relations.network_presence import (
    find_deployed,
    has_rendered,
    list_planned_releases,
    list_rendered,
    shows_releases,
)
from bevel_tui.records.checks import LINK_CHECK, CheckResult
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import LINK_FINDING, Finding, FindingDraft
from bevel_tui.records.link_faults import describe_fault, group_by_fault, merge_remedies
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.text.display.time_formats import format_period


@snapshot_rule
def report_recorded_links(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report NET-LINK with the age of its test, unless the deployment has been finished from another machine since."""
    for network in snapshot.networks:
        links = _list_links(snapshot, network)
        if links and any(_is_unfinished(network, cluster) for cluster in snapshot.clusters):
            yield from (_report_fault(snapshot, network, group) for group in group_by_fault(links))


def list_recorded_directions(snapshot: Snapshot, network: NetworkFacts, finding: Finding) -> frozenset[tuple[str, str]]:
    """Return the origin and the target of each link that a NET-LINK finding stands for."""
    groups = (group for group in group_by_fault(_list_links(snapshot, network)) if group[0].target == finding.name)
    return frozenset((link.vantage, link.cluster) for group in groups for link in group)


def _list_links(snapshot: Snapshot, network: NetworkFacts) -> list[CheckResult]:
    return [one for one in snapshot.checks if one.id == LINK_CHECK and one.facts.get("network") == network.name]


def _report_fault(snapshot: Snapshot, network: NetworkFacts, links: Sequence[CheckResult]) -> FindingDraft:
    first = links[0]
    age = format_period(snapshot.taken - (first.checked_at or snapshot.taken))
    finding = ClusterItem(first.vantage, "Path", "", first.target).report(
        LINK_FINDING,
        f"When the deployment last tested it, {age} ago, {describe_fault(links)}.",
        merge_remedies(links),
        command=bevel_tui_command(network.name, "check"),
        severity="error" if first.status == "failed" else "warning",
    )
    return replace(finding, trace=first.trace)


def _is_unfinished(network: NetworkFacts, cluster: ClusterSnapshot) -> bool:
    for step in list_planned_releases(network, cluster) if shows_releases(cluster) else ():
        is_missing = not find_deployed(cluster, step) and not has_rendered(cluster, step)
        if is_missing or not all(job.condition("Complete").is_true for job in list_rendered(cluster, step, "Job")):
            return True
    return False
