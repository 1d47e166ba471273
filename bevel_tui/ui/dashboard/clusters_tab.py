"""The dashboard's tab Clusters: each cluster with its organizations."""

from __future__ import annotations

from collections.abc import Iterable

from textual.app import ComposeResult
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Static

from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.facts import FactList
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview
from bevel_tui.views.state_labels import clean, plural


class ClustersTab(Vertical):
    """Clusters and their organizations, and the selected row in words."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="places")
        self._source = source

    def compose(self) -> ComposeResult:
        yield with_help(
            RowTable(id="place-table"),
            "Enter shows the releases and objects of an organization.\n\n"
            "Each row shows the most severe state among its findings, pods and releases. "
            "The state is unknown if you do not have permission to read these resources.",
        )
        yield Static(id="about-place", classes="words")

    @property
    def selected(self) -> ClusterRow | OrganizationRow | None:
        """The row under the cursor."""
        return find_row(self._source.overview, self.query_one(Table).selected_key)

    def draw(self) -> None:
        """Show the newest overview."""
        if self._source.overview is not None:
            table = self.query_one(Table)
            table.set_columns(("Cluster / organization", "State", "Pods", "Releases", "Ledger"))
            table.fill(_place_rows(self._source.overview))
            self.on_data_table_row_highlighted()

    def on_data_table_row_highlighted(self) -> None:
        """Describe the row under the cursor."""
        row = self.selected
        self.query_one("#about-place", Static).update(
            FactList(Content(""), _list_facts(row) if row is not None else ())
        )


def find_row(overview: Overview | None, key: str | None) -> ClusterRow | OrganizationRow | None:
    """The row whose key is ``CLUSTER`` or ``CLUSTER/NETWORK/ORGANIZATION``."""
    for cluster in overview.clusters if overview is not None else ():
        if key == cluster.cluster:
            return cluster
        for organization in cluster.organizations:
            if key == _place_key(organization):
                return organization
    return None


def _format_share(pair: tuple[int, int], unit: str = "") -> str:
    return f"{pair[0]}/{pair[1]}{unit}" if pair[1] else "-"


def _place_rows(overview: Overview) -> list[Row]:
    rows: list[Row] = []
    for cluster in overview.clusters:
        rows.append(
            (
                cluster.cluster,
                (
                    plain_cell(cluster.cluster, "bold"),
                    state_cell(cluster.state),
                    plain_cell(_format_share(_sum_pairs(org.pods for org in cluster.organizations))),
                    plain_cell(_format_share(_sum_pairs(org.releases for org in cluster.organizations))),
                    plain_cell(_reachability_text(cluster)),
                ),
            )
        )
        for org in cluster.organizations:
            place = org.place
            rows.append(
                (
                    _place_key(org),
                    (
                        plain_cell(f"  {place.organization or 'gateway'}"),
                        state_cell(org.state),
                        plain_cell(_format_share(org.pods)),
                        plain_cell(_format_share(org.releases)),
                        plain_cell(org.ledger_text or "-"),
                    ),
                )
            )
    return rows


def _place_key(row: OrganizationRow) -> str:
    return f"{row.place.cluster}/{row.place.network}/{row.place.organization}"


def _sum_pairs(pairs: Iterable[tuple[int, int]]) -> tuple[int, int]:
    all_pairs = list(pairs)
    return sum(pair[0] for pair in all_pairs), sum(pair[1] for pair in all_pairs)


def _reachability_text(cluster: ClusterRow) -> str:
    """A short state; the details are below the table."""
    check_counts = (cluster.dns, cluster.reach, cluster.matrix)
    failed = sum(pair[1] - pair[0] for pair in check_counts)
    return f"{plural(failed, 'check')} failed" if failed else "reachable" if cluster.reach[1] else ""


def describe_place(row: ClusterRow | OrganizationRow) -> str:
    """The facts of a cluster or an organization, on one line."""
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
        nodes = f"{_format_share(row.nodes)} nodes ready" if row.nodes[1] else ""
        checks = ((row.dns, "DNS"), (row.reach, "connections"), (row.matrix, "between clusters"))
        facts = {
            "context": row.context,
            "problem": row.note,
            "Kubernetes": ", ".join(filter(None, (row.version, nodes))),
            "gateway": ", ".join(row.addresses),
            "checks": ", ".join(f"{name} {_format_share(pair)}" for pair, name in checks if pair[1]),
        }
    return [(label, clean(text)) for label, text in facts.items() if text]
