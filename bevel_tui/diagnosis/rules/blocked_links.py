"""Report the links that a pod has found blocked, in this round of checks or in the last test that is stored.

The diagnosis starts no pod itself. Its sentence and its fix are those that a deployment prints for the same links.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.link_tests import describe_test_age, list_current_tests, list_stored_tests
from bevel_tui.diagnosis.relations.network_presence import (
    find_deployed,
    has_rendered,
    list_planned_releases,
    list_rendered,
    shows_releases,
)
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import Facts, Finding, FindingDraft
from bevel_tui.records.link_faults import group_by_fault, is_blocked_link, make_fault_finding
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot


@snapshot_rule
def report_blocked_links(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report NET-LINK once for each fault, however many links it blocks."""
    for network in snapshot.networks:
        yield from (_report_fault(snapshot, network, links) for links in _list_faults(snapshot, network))


def list_blocked_directions(snapshot: Snapshot, network: NetworkFacts, finding: Finding) -> frozenset[tuple[str, str]]:
    """Return the origin and the target of each link that a NET-LINK finding stands for."""
    faults = (links for links in _list_faults(snapshot, network) if links[0].target == finding.name)
    return frozenset((link.vantage, link.cluster) for links in faults for link in links)


def _list_faults(snapshot: Snapshot, network: NetworkFacts) -> list[list[CheckResult]]:
    tests = (*list_current_tests(snapshot, network), *list_stored_tests(snapshot, network))
    latest = {(test.vantage, test.cluster): test for test in tests if is_blocked_link(test)}
    return group_by_fault([latest[direction] for direction in sorted(latest)])


def _report_fault(snapshot: Snapshot, network: NetworkFacts, links: Sequence[CheckResult]) -> FindingDraft:
    first = links[0]
    fault = make_fault_finding(links)
    cause = fault.cause
    command = fault.advice.command
    is_error = first.status == "failed"
    if first in list_stored_tests(snapshot, network):
        cause = f"{cause.removesuffix('.')} (tested {describe_test_age(snapshot.taken - (first.checked_at or 0.0))})."
        command = bevel_tui_command(network.name, "check")
        is_error = _is_felt_now(snapshot, network, links)
    finding = ClusterItem(fault.cluster, fault.kind, "", fault.name).report(
        fault.code,
        cause,
        fault.remedy,
        command=command,
        severity="error" if is_error else "warning",
        facts=Facts(network=network.name),
    )
    return replace(finding, trace=fault.trace)


def _is_felt_now(snapshot: Snapshot, network: NetworkFacts, links: Sequence[CheckResult]) -> bool:
    """Return whether the nodes at the ends of a link are apart, or are still waiting to be installed."""
    health = evaluate_health(snapshot, network)
    if any({link.vantage, link.cluster} == set(cut) for link in links for cut in health.cuts):
        return True
    is_working = health.answer == "yes" and not health.blocked
    return not is_working and any(_is_unfinished(network, cluster) for cluster in snapshot.clusters)


def _is_unfinished(network: NetworkFacts, cluster: ClusterSnapshot) -> bool:
    for step in list_planned_releases(network, cluster) if shows_releases(cluster) else ():
        is_missing = not find_deployed(cluster, step) and not has_rendered(cluster, step)
        if is_missing or not all(job.condition("Complete").is_true for job in list_rendered(cluster, step, "Job")):
            return True
    return False
