"""The dashboard's Clusters tab, which lists each cluster with its organizations."""

from __future__ import annotations

from collections.abc import Iterator

from textual.app import ComposeResult
from textual.containers import Vertical
from textual.widgets import Static

from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.options import FactList
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview
from bevel_tui.views.state_labels import clean, plural


class ClustersTab(Vertical):
    """A table of clusters and their organizations, with details of the selected row below it."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="places")
        self._source = source

    def compose(self) -> ComposeResult:
        yield with_help(
            RowTable("Cluster / organization", "State", "Pods", "Releases", "Ledger", id="place-table"),
            "Press Enter to see an organization's releases and objects.\n\n"
            "Each row shows the most severe state among its findings, pods and releases. "
            "The state is unknown if you do not have permission to read these resources.",
        )
        yield Static(id="about-place", classes="words")

    @property
    def selected(self) -> ClusterRow | OrganizationRow | None:
        """The row under the cursor."""
        return find_row(self._source.overview, self.query_one(Table).selected_key)

    def draw(self) -> None:
        self.query_one(Table).fill(_make_rows(self._source.overview))
        self.on_data_table_row_highlighted()

    def on_data_table_row_highlighted(self) -> None:
        row = self.selected
        self.query_one("#about-place", Static).update(FactList(_list_facts(row) if row is not None else ()))


def find_row(overview: Overview, key: str | None) -> ClusterRow | OrganizationRow | None:
    """Return the row with the given key, which is either ``CLUSTER`` or ``CLUSTER/NETWORK/ORGANIZATION``."""
    for cluster in overview.clusters:
        if key == cluster.cluster:
            return cluster
        for organization in cluster.organizations:
            if key == _make_row_key(organization):
                return organization
    return None


def _format_ratio(*pairs: tuple[int, int]) -> str:
    """Add up (ready, total) pairs and format the result as ``ready/total``, or ``-`` if the total is 0."""
    ready = sum(pair[0] for pair in pairs)
    total = sum(pair[1] for pair in pairs)
    return f"{ready}/{total}" if total else "-"


def _make_rows(overview: Overview) -> Iterator[Row]:
    for cluster in overview.clusters:
        pods = _format_ratio(*(row.pods for row in cluster.organizations))
        releases = _format_ratio(*(row.releases for row in cluster.organizations))
        name = plain_cell(cluster.cluster, "bold")
        figures = (pods, releases, _summarize_reachability(cluster))
        yield cluster.cluster, (name, state_cell(cluster.state), *map(plain_cell, figures))
        for row in cluster.organizations:
            name = plain_cell(f"  {row.place.organization or 'gateway'}")
            figures = (_format_ratio(row.pods), _format_ratio(row.releases), row.ledger_text or "-")
            yield _make_row_key(row), (name, state_cell(row.state), *map(plain_cell, figures))


def _make_row_key(row: OrganizationRow) -> str:
    return f"{row.place.cluster}/{row.place.network}/{row.place.organization}"


def _summarize_reachability(cluster: ClusterRow) -> str:
    """Return a short reachability summary for a table cell. The details are shown below the table."""
    check_counts = (cluster.dns, cluster.reach, cluster.matrix)
    failed = sum(pair[1] - pair[0] for pair in check_counts)
    if failed:
        return f"{plural(failed, 'check')} failed"
    if cluster.untested:
        return f"{cluster.untested} not tested"
    return "reachable" if cluster.reach[1] else ""


def describe_place(row: ClusterRow | OrganizationRow) -> str:
    """Return a one-line summary of a cluster or an organization."""
    return " · ".join(f"{label} {text}" for label, text in _list_facts(row))


def _list_facts(row: ClusterRow | OrganizationRow) -> list[tuple[str, str]]:
    if isinstance(row, OrganizationRow):
        counts = ((row.errors, "error"), (row.warnings, "warning"))
        facts = {
            "network": row.place.network,
            "namespace": ", ".join(row.place.namespaces),
            "findings": ", ".join(plural(count, name) for count, name in counts if count),
        }
    else:
        nodes = f"{_format_ratio(row.nodes)} nodes ready" if row.nodes[1] else ""
        checks = ((row.dns, "DNS"), (row.reach, "connections"), (row.matrix, "between clusters"))
        facts = {
            "context": row.context,
            "problem": row.note,
            "Kubernetes": ", ".join(filter(None, (row.version, nodes))),
            "gateway": ", ".join(row.addresses),
            "checks": ", ".join(f"{name} {_format_ratio(pair)}" for pair, name in checks if pair[1]),
        }
    return [(label, clean(text)) for label, text in facts.items() if text]
