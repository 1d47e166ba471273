"""What `bevel-tui status -o wide` adds below the board: pods, releases, heights, gateway addresses and clusters.

These are only figures. Whether something works is the board's answer.
"""

from __future__ import annotations

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.text.display.state_labels import plural
from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow, Overview


def print_details(printer: TextStream, overview: Overview) -> None:
    """Print the figures of each organization and gateway, omitting empty columns, and then a line for each cluster."""
    rows = [_list_cells(cluster, row) for cluster in overview.clusters for row in cluster.organizations]
    if rows:
        titles = [title for title in rows[0] if any(row[title] for row in rows)]
        widths = {title: max(len(title), *(len(row[title]) for row in rows)) for title in titles[:-1]}
        printer.start_section(*((f"  {title:<{widths.get(title, 0)}}", "dim") for title in titles))
        for row in rows:
            printer.line(*(f"  {row[title] or '-':<{widths.get(title, 0)}}" for title in titles))
    printer.line("")
    for cluster in overview.clusters:
        printer.line("  Cluster ", (cluster.cluster, "bold"), f": {_describe_cluster(cluster)}")


def _list_cells(cluster: ClusterRow, row: OrganizationRow) -> dict[str, str]:
    return {
        "CLUSTER": cluster.cluster,
        "ORG": row.place.organization or "(gateway)",
        "PODS": _format_share(row.pods),
        "RELEASES": _format_share(row.releases),
        "BLOCK": "" if row.height is None else f"{row.height:,}",
        # The lowest peer count among the organization's nodes. "PEERS" would be confused with Fabric peers.
        "CONNECTIONS": "" if row.peers is None else str(row.peers),
        "GATEWAY": ", ".join(cluster.addresses),
    }


def _format_share(pair: tuple[int, int]) -> str:
    return f"{pair[0]}/{pair[1]}" if pair[1] else ""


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
    return ", ".join(filter(None, facts))
