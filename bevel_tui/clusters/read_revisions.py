"""Revisions of Helm releases. They are read from labels, which spares unpacking each record."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.release_revision import HELM_RECORDS, Record, group_revisions


async def release_records(client: ClusterClient, namespace: str) -> dict[str, tuple[Record, ...]]:
    """Return all releases of a namespace, read from the labels of Helm's Secrets. Raises ApiError."""
    return group_revisions(await client.list("v1", "Secret", namespace, labels=HELM_RECORDS))
