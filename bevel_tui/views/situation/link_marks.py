"""Find the state of each link between clusters, and the clusters that nothing can enter."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.explanation.model import MarkedCause
from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links
from bevel_tui.diagnosis.health.link_tests import describe_test_age, find_test_age, list_stored_tests
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.display.state_labels import CAUSE
from bevel_tui.views.checks import find_links
from bevel_tui.views.situation.model import AFFECTED, CONNECTED, MarkedNode


def find_closed_clusters(causes: Sequence[MarkedCause], nodes: Sequence[MarkedNode]) -> frozenset[str]:
    """Return the clusters whose gateway or DNS name is a cause."""
    carried = [node.cause for node in nodes if node.is_cause or node.condition.is_working]
    places = (location for location, mark in causes if mark == CAUSE and location.finding not in carried)
    return frozenset(place.cluster for place in places if place.cluster and place.part in ("gateway", "name"))


def mark_links(
    snapshot: Snapshot, health: Health, causes: Sequence[MarkedCause], closed_clusters: frozenset[str]
) -> dict[Direction, str]:
    """Return the marks of the links between clusters.

    Only a test from a pod earns a tick, because the nodes' open connections survive when a gateway or DNS name breaks.
    """
    links = {link: CONNECTED for link, state in evaluate_cluster_links(snapshot).items() if state == "ok"}
    stored = (test for network in snapshot.networks for test in list_stored_tests(snapshot, network))
    links |= find_links([*(test for test in stored if test.status == "ok"), *snapshot.checks])
    links |= dict.fromkeys(health.cuts, "failed")
    faulty = {location.cluster for location, mark in causes if mark == CAUSE}
    unreachable = {broken.state.cluster for broken in health.broken_links if broken.is_at_ingress}
    for link, state in links.items():
        is_explained = link in health.cuts and not faulty.isdisjoint(link)
        if is_explained or (state in ("ok", CONNECTED) and link[1] in unreachable):
            links[link] = AFFECTED
    clusters = {state.cluster for state in health.nodes}
    for closed in sorted(closed_clusters):
        links |= {(start, closed): AFFECTED for start in sorted(clusters - {closed})}
    for location, mark in reversed(causes):
        links |= dict.fromkeys(sorted(location.links), mark)
    return links


def describe_link_age(snapshot: Snapshot, network: NetworkFacts) -> str:
    """Return when the stored test ran that the marks are based on, such as ``5 min ago``, or "" if there is none."""
    age = find_test_age(snapshot, network)
    return "" if age is None else describe_test_age(age)
