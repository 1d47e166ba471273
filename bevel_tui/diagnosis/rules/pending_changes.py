"""Report the changes that an organization has missed because it was absent from a deployment."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.network.changes.pending_names import name_pending_steps
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names


@snapshot_rule
def report_pending_changes(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report CHANGES-PENDING for each such organization, unless a deployment is running."""
    for network in snapshot.networks:
        for name, step_ids in () if is_run_active(snapshot, network.name) else network.pending.items():
            cluster = network.organizations.get(name, "")
            namespaces = [step.namespace for step in network.steps if step.organization == name and step.release]
            if snapshot.cluster(cluster) is not None and namespaces:
                shape = read_shape(network.document)
                changes = name_pending_steps(shape.network, step_ids) if shape else step_ids
                cause = f"Changes are pending for {name}, which was absent from a deployment: {join_names(changes, most=3)}."
                if name in network.open_access:
                    cause = f"{network.open_access[name]}. {cause}"
                yield ClusterItem(cluster, "Namespace", "", str(namespaces[0])).report(
                    "CHANGES-PENDING",
                    cause,
                    f"Deploy again while cluster {cluster} responds.",
                    command=bevel_tui_command(network.name),
                )
