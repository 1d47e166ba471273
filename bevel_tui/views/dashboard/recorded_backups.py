"""Find the organizations whose recorded backup still covers their keys."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.plan.observed.stored_records import inventory_ref, read_backup_records
from bevel_tui.records.labels import HOME
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def list_backed_up(snapshot: Snapshot, network: NetworkFacts) -> frozenset[str]:
    """Return the organizations that have a recorded backup, and no key that was created after it."""
    backed_up = set()
    for cluster in snapshot.clusters:
        inventory = cluster.find("ConfigMap", HOME, inventory_ref(network.name).name)
        for organization, taken in read_backup_records(inventory).items():
            if all(created <= taken for created in _list_key_times(snapshot, network, organization)):
                backed_up.add(organization)
    return frozenset(backed_up)


def _list_key_times(snapshot: Snapshot, network: NetworkFacts, organization: str) -> Iterator[float]:
    """Yield the creation time of each generated Secret that the snapshot shows. A restored one is as old as its backup."""
    for step in network.steps:
        cluster = snapshot.cluster(step.cluster)
        if step.organization != organization or step.kind == "handoff" or cluster is None:
            continue
        for key in step.renders if step.kind == "keys" else step.produces:
            kind, namespace, name = key.split("/", 2)
            secret = cluster.find(kind, namespace, name) if kind == "Secret" else None
            if secret is not None and secret.created_at is not None and RESTORED_FOR not in secret.labels:
                yield secret.created_at
