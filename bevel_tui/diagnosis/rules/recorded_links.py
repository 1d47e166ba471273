"""Report the blocked links that the last deployment has recorded. The diagnosis starts no pod to test them itself."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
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
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot
from bevel_tui.text.display.time_formats import format_period
from bevel_tui.text.enumerations import join_names


@snapshot_rule
def report_recorded_links(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report NET-LINK with the age of its test, unless the deployment has been finished from another machine since."""
    for network in snapshot.networks:
        links = _list_links(snapshot, network)
        if links and any(_is_unfinished(network, cluster) for cluster in snapshot.clusters):
            yield from (_report_fault(snapshot, network, group) for group in _group_by_fault(links))


def list_recorded_directions(snapshot: Snapshot, network: NetworkFacts, finding: Finding) -> frozenset[tuple[str, str]]:
    """Return the origin and the target of each link that a NET-LINK finding stands for."""
    groups = (group for group in _group_by_fault(_list_links(snapshot, network)) if group[0].target == finding.name)
    return frozenset((link.vantage, link.cluster) for group in groups for link in group)


def _list_links(snapshot: Snapshot, network: NetworkFacts) -> list[CheckResult]:
    return [one for one in snapshot.checks if one.id == LINK_CHECK and one.facts.get("network") == network.name]


def _group_by_fault(links: Sequence[CheckResult]) -> Iterable[list[CheckResult]]:
    """Group the links that fail in the same way and have an end in common, as they do at one cluster's firewall."""
    groups: dict[tuple[str | None, ...], list[CheckResult]] = {}
    for link in sorted(links, key=lambda link: link.status != "failed"):
        alike = [other for other in links if _identify_failure(other) == _identify_failure(link)]
        ends = Counter(end for other in alike for end in {other.vantage, other.cluster})
        common_end = max(sorted({link.vantage, link.cluster}), key=ends.__getitem__)
        groups.setdefault((*_identify_failure(link), common_end), []).append(link)
    return groups.values()


def _identify_failure(link: CheckResult) -> tuple[str | None, ...]:
    return link.code, link.facts.get("reason")


def _report_fault(snapshot: Snapshot, network: NetworkFacts, links: Sequence[CheckResult]) -> FindingDraft:
    first, *others = links
    age = format_period(snapshot.taken - (first.checked_at or snapshot.taken))
    directions = join_names([f"from {link.vantage} to {link.cluster}" for link in others], most=3)
    also = f" (also {directions})" if others else ""
    # The rules for one origin share their introduction.
    lines = dict.fromkeys((link.vantage, line) for link in links for line in (link.remedy or "").splitlines())
    finding = ClusterItem(first.vantage, "Path", "", first.target).report(
        LINK_FINDING,
        f"When the deployment last tested it, {age} ago, {first.summary}{also}.",
        "\n".join(line for _, line in lines),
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
