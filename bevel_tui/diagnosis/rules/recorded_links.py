"""Report the blocked links that the last deployment has recorded. The diagnosis starts no pod to test them itself."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.relations.network_presence import (
    find_deployed,
    has_rendered,
    list_planned_releases,
    list_rendered,
    shows_releases,
)
from bevel_tui.records.checks import LINK_CHECK
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import LINK_FINDING, FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.text.display.time_formats import format_period


@snapshot_rule
def report_recorded_links(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report NET-LINK with the age of its test, unless the deployment has been finished from another machine since."""
    networks = {network.name: network for network in snapshot.networks}
    for result in snapshot.checks:
        network = networks.get(result.facts.get("network", "")) if result.id == LINK_CHECK else None
        if network is None or not any(_is_unfinished(network, cluster) for cluster in snapshot.clusters):
            continue
        age = format_period(snapshot.taken - (result.checked_at or snapshot.taken))
        finding = ClusterItem(result.vantage, "Path", "", result.target).report(
            LINK_FINDING,
            f"When the deployment last tested it, {age} ago, {result.summary}.",
            result.remedy or "",
            command=bevel_tui_command(network.name, "check"),
            severity="error" if result.status == "failed" else "warning",
        )
        yield replace(finding, trace=result.trace)


def _is_unfinished(network: NetworkFacts, cluster: ClusterSnapshot) -> bool:
    for step in list_planned_releases(network, cluster) if shows_releases(cluster) else ():
        is_missing = not find_deployed(cluster, step) and not has_rendered(cluster, step)
        if is_missing or not all(job.condition("Complete").is_true for job in list_rendered(cluster, step, "Job")):
            return True
    return False
