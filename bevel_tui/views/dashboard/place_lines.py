"""Describe the cells that are no nodes: a cluster, an organization, a gateway, the DNS records, the links and the clients."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import reduce

from bevel_tui.diagnosis.explanation.failed_checks import explain_checks
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.layout import draw_mark
from bevel_tui.views.board.model import MarkState
from bevel_tui.views.hosts.host_rows import HERE
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import LinkGrid, add_link_causes, build_link_grid, draw_link_grid
from bevel_tui.views.situation.chains import describe_clients
from bevel_tui.views.situation.model import QuorumMeter, Situation
from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow

_LABEL_WIDTH = 13
_CHECK_MARKS: Mapping[str, MarkState] = {"ok": "ok", "failed": "cause", "warning": "warning"}


def draw_facts(facts: Mapping[str, str], canvas: Canvas) -> list[Line]:
    """Draw each fact that has a text, after its label."""
    return [line for label, text in facts.items() for line in wrap_fact(canvas, label.ljust(_LABEL_WIDTH), text)]


def draw_cluster(row: ClusterRow, canvas: Canvas) -> list[Line]:
    """Describe a cluster, and count its checks."""
    nodes = f"{_format_ratio(row.nodes)} nodes ready" if row.nodes[1] else ""
    counts = {"DNS": row.dns, "connections": row.reach, "between clusters": row.matrix}
    checks = [f"{name} {_format_ratio(pair)}" for name, pair in counts.items() if pair[1]]
    untested = [f"{row.untested} not tested"] if row.untested else []
    facts = {
        "Problem": row.note,
        "Context": row.context,
        "Kubernetes": ", ".join(filter(None, (row.version, nodes))),
        "Gateway": ", ".join(row.addresses),
        "Checks": ", ".join(checks + untested),
    }
    return draw_facts(facts, canvas)


def draw_organization(row: OrganizationRow, canvas: Canvas) -> list[Line]:
    """Describe an organization, or the shared parts of a cluster."""
    counts = ((row.errors, "error"), (row.warnings, "warning"))
    facts = {
        "Namespace": ", ".join(row.place.namespaces),
        "Pods": f"{_format_ratio(row.pods)} ready" if row.pods[1] else "",
        "Releases": f"{_format_ratio(row.releases)} deployed" if row.releases[1] else "",
        "Ledger": row.ledger_text,
        "Findings": ", ".join(plural(count, name) for count, name in counts if count),
    }
    return draw_facts(facts, canvas)


def _format_ratio(pair: tuple[int, int]) -> str:
    return f"{pair[0]} of {pair[1]}"


def build_grid(snapshot: Snapshot, explanations: Sequence[CauseList]) -> LinkGrid:
    """Build the grid for all clusters of the watched networks, including those that cannot be read."""
    clusters = list(dict.fromkeys(name for network in snapshot.networks for name in network.clusters))
    unreadable = {one.cluster for one in snapshot.clusters if one.access.state not in ("ok", "connecting")}
    away = [name for name in clusters if name in {*unreadable, *snapshot.unseen, *snapshot.external}]
    checks = list(snapshot.checks)
    for explanation in explanations:
        checks = explain_checks(checks, snapshot, explanation)
    return reduce(add_link_causes, explanations, build_link_grid(checks, clusters, away=away))


def draw_links(grid: LinkGrid, canvas: Canvas) -> list[Line]:
    """Draw the link matrix, and a sentence about it."""
    return [*draw_link_grid(grid, canvas), (), *wrap(canvas, summarize_grid(grid)[1], hang=0)]


def draw_routes(network: NetworkFacts, cluster: str, grid: LinkGrid, canvas: Canvas) -> list[Line]:
    """Draw each route of a cluster's gateway with its Service, or with the reason why it has not passed."""
    rows = {row.host: row for row in grid.rows_by_origin.get(HERE, ())}
    routes = []
    for endpoint in network.endpoints:
        if endpoint.cluster == cluster and endpoint.gateway and endpoint.host:
            row = rows.get(endpoint.host)
            state = row.state if row else ""
            note = row.answer if row and state != "ok" else f"→ {endpoint.service}"
            routes.append((state, f"{endpoint.host}:{endpoint.port}", note))
    return _draw_results(routes, canvas)


def draw_records(snapshot: Snapshot, cluster: str, canvas: Canvas) -> list[Line]:
    """Draw what the resolvers have said about each of a cluster's hostnames."""
    checks = (one for one in snapshot.checks if (one.category, one.cluster, one.vantage) == ("dns", cluster, HERE))
    worst = {one.target: one for one in sorted(checks, key=lambda one: (one.status != "ok", one.status == "failed"))}
    results = [(one.status, host, "" if one.status == "ok" else one.summary) for host, one in worst.items()]
    return _draw_results(results, canvas) or [canvas.fit(("No hostname has been looked up yet.", "dim"))]


def _draw_results(results: Sequence[tuple[str, str, str]], canvas: Canvas) -> list[Line]:
    """Draw (state, name, note) as a table, with the problems first. Only a note about a problem is wrapped."""
    width = max((len(name) for _, name, _ in results), default=0)
    lines: list[Line] = []
    for state, name, note in sorted(dict.fromkeys(results), key=lambda result: result[0] == "ok"):
        spans = (draw_mark(_CHECK_MARKS.get(state, "unknown")), f" {name:<{width}}  ", (note, "dim"))
        lines += [canvas.fit(*spans)] if state == "ok" else wrap(canvas, *spans)
    return lines


def draw_clients(situation: Situation, organization: str, canvas: Canvas) -> list[Line]:
    """Say whether an organization's clients can write, and count each quorum that they depend on."""
    health = situation.recovery.health if situation.recovery else None
    verdict = health.organizations.get(organization) if health else None
    sentence = "Only its own operator can tell whether they can send transactions."
    if health and organization in health.untested_clients:
        sentence = f"They were not tested, because {health.untested_clients[organization]}."
    elif verdict is not None:
        sentence = f"They {describe_clients(verdict.answer, verdict.reason)}."
    lines = [*wrap(canvas, sentence, hang=0), ()]
    for meter in situation.quorums:
        lines += draw_facts({meter.title: describe_quorum(meter)}, canvas)
    return lines


def describe_quorum(meter: QuorumMeter) -> str:
    """Count a quorum's members, and name those that are missing, unchecked or at risk."""
    scopes = f" for {join_names(meter.scopes, most=2)}" if meter.scopes else ""
    names = {
        "Missing": [name for name, answer in meter.members if answer == "no"],
        "Not checked": [name for name, answer in meter.members if answer == "unknown"],
        "At risk": sorted(meter.at_risk),
    }
    count = f"{meter.count_members('yes')} of {len(meter.members)}, needs {meter.needed}{scopes}"
    return ". ".join([count, *(f"{label}: {join_names(own, most=4)}" for label, own in names.items() if own)])
