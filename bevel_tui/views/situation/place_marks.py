"""Mark the parts of a network that are not nodes: clusters, organizations, gateways, DNS names and links."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.diagnosis.explanation.model import MarkedCause
from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import CAUSE
from bevel_tui.views.checks import find_links
from bevel_tui.views.drawing import AFFECTED, CONNECTED, find_common_end, find_worst
from bevel_tui.views.situation.model import MapPlace, MarkedNode


def mark_places(snapshot: Snapshot, causes: Sequence[MarkedCause], nodes: Sequence[MarkedNode]) -> dict[MapPlace, str]:
    """Return the marks of the causes that no node carries. A gateway is ok if it accepted every test connection."""
    marks: list[tuple[MapPlace, str]] = []
    # The checks of a cluster that has stopped responding are from before that.
    readable = {cluster.cluster for cluster in snapshot.clusters if cluster.access.state == "ok"}
    for check in snapshot.checks:
        if check.id == "tcp-connect" and check.status in ("ok", "failed") and check.cluster in readable:
            marks.append((MapPlace("gateway", check.cluster), "ok" if check.status == "ok" else AFFECTED))
    carried = [node.cause for node in nodes if node.is_cause or node.condition.is_working]
    for location, role in causes:
        if not location.cluster:
            continue
        if location.part not in ("nodes", "link") and location.finding not in carried:
            marks.append((MapPlace(location.part, location.cluster, location.organization), role))
        if cluster := find_common_end(location.links):
            marks.append((MapPlace("cluster", cluster), "failed"))
    places: dict[MapPlace, str] = {}
    for place, mark in marks:
        places[place] = find_worst((mark, places.get(place, mark)))
    return places


def list_closed_clusters(places: Mapping[MapPlace, str]) -> list[str]:
    """Return the clusters whose gateway or DNS name is a cause."""
    return [place.cluster for place, mark in places.items() if place.part in ("gateway", "name") and mark == CAUSE]


def mark_links(
    snapshot: Snapshot, health: Health, causes: Sequence[MarkedCause], places: Mapping[MapPlace, str]
) -> dict[Direction, str]:
    """Return the marks of the links between clusters.

    Only a test from a pod earns a tick, because the nodes' open connections survive when a gateway or DNS name breaks.
    """
    links = {link: CONNECTED for link, state in evaluate_cluster_links(snapshot).items() if state == "ok"}
    links |= find_links(snapshot.checks)
    links |= dict.fromkeys(health.cuts, "failed")
    faulty = {location.cluster for location, mark in causes if mark == CAUSE}
    unreachable = {broken.state.cluster for broken in health.broken_links if broken.is_at_ingress}
    for link, state in links.items():
        is_explained = link in health.cuts and not faulty.isdisjoint(link)
        if is_explained or (state in ("ok", CONNECTED) and link[1] in unreachable):
            links[link] = AFFECTED
    clusters = {state.cluster for state in health.nodes}
    for closed in list_closed_clusters(places):
        links |= {(start, closed): AFFECTED for start in sorted(clusters - {closed})}
    for location, mark in reversed(causes):
        links |= dict.fromkeys(sorted(location.links), mark)
    return links
