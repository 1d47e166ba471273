"""The table in `bevel-tui status`, with one row for each organization in a network.

Gateways and clusters are only listed if something is wrong with them. `-o wide` lists all of them, and adds Helm
releases.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.text.display.state_labels import Span, plural

if TYPE_CHECKING:
    from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow, Overview


def print_organizations(printer: TextStream, overview: Overview, network: str, *, wide: bool) -> None:
    """Print one network's table."""
    rows = [
        _list_cells(printer, cluster, row, wide=wide)
        for cluster in overview.clusters
        for row in cluster.organizations
        if row.place.network == network and (wide or row.place.organization or row.state != "ok")
    ]
    print_table(printer, rows)


def print_table(printer: TextStream, rows: Sequence[Mapping[str, Span]]) -> None:
    """Print rows of cells by title, omitting empty columns."""
    if not rows:
        return
    titles = [title for title in rows[0] if any(row[title][0] for row in rows)]
    widths = {title: max(len(title), *(len(row[title][0]) for row in rows)) for title in titles[:-1]}
    printer.line("")
    for row in ({title: (title, "dim") for title in titles}, *rows):
        cells = [(f"  {row[title][0] or '-':<{widths.get(title, 0)}}", row[title][1]) for title in titles]
        printer.line(*cells)


def _list_cells(printer: TextStream, cluster: ClusterRow, row: OrganizationRow, *, wide: bool) -> dict[str, Span]:
    return {
        "ORGANIZATION": (row.place.organization or "(gateway)", ""),
        "CLUSTER": (cluster.cluster, ""),
        "STATE": printer.label(row.state),
        "PODS": (_format_share(row.pods), ""),
        "RELEASES": (_format_share(row.releases) if wide else "", ""),
        "BLOCK": ("" if row.height is None else f"{row.height:,}", ""),
        # The lowest peer count among the organization's nodes. "PEERS" would be confused with Fabric peers.
        "CONNECTIONS": (str(row.peers) if wide and row.peers is not None else "", ""),
        "GATEWAY": (", ".join(cluster.addresses), ""),
    }


def _format_share(pair: tuple[int, int]) -> str:
    return f"{pair[0]}/{pair[1]}" if pair[1] else ""


def print_clusters(printer: TextStream, overview: Overview, *, wide: bool) -> None:
    """Print a line for each cluster whose state the tables do not fully show, or for all of them with `wide`."""
    clusters = [cluster for cluster in overview.clusters if wide or _needs_line(cluster)]
    if clusters:
        printer.line("")
    for cluster in clusters:
        state = printer.label(cluster.state)
        printer.line("Cluster ", (cluster.cluster, "bold"), "  ", state, f"  {_describe_cluster(cluster)}")


def _needs_line(cluster: ClusterRow) -> bool:
    states = {row.state for row in cluster.organizations}
    has_own_problem = cluster.state != "ok" and states.isdisjoint({cluster.state, "suspect"})
    return bool(cluster.note) or not states or has_own_problem or cluster.nodes[0] < cluster.nodes[1]


def _describe_cluster(cluster: ClusterRow) -> str:
    if cluster.state == "external":
        return "run by another operator"
    facts = [
        f"context {cluster.context}",
        "simulated" if cluster.simulated else "",
        f"{cluster.nodes[0]} of {plural(cluster.nodes[1], 'Kubernetes node')} ready" if cluster.nodes[1] else "",
        f"Kubernetes {cluster.version}" if cluster.version else "",
        cluster.note,
    ]
    description = ", ".join(filter(None, facts))
    return f"{cluster.reason} ({description})" if cluster.reason and not cluster.note else description
