"""Revisions of Helm releases. They are read from labels, which spares unpacking each record."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.labels import (
    CHART,
    CLOSED,
    DEFAULTS,
    DIGEST,
    ENV_STAMP,
    NETWORK,
    PATCHED,
    TAKEN_OVER,
    read_stored_revisions,
)
from bevel_tui.clusters.release_revision import Record

_RELEASE_PREFIX = "sh.helm.release.v1."


async def release_records(client: Cluster, namespace: str) -> dict[str, tuple[Record, ...]]:
    """Return all releases of a namespace, read from the labels of Helm's Secrets. Raises ApiError."""
    records_by_release: dict[str, list[Record]] = {}
    for secret in await client.list("v1", "Secret", namespace, labels="owner=helm"):
        meta = secret["metadata"]
        labels = meta.get("labels") or {}
        if not meta["name"].startswith(_RELEASE_PREFIX) or "name" not in labels:
            continue
        stamp = labels.get("modifiedAt") or labels.get("createdAt")
        records_by_release.setdefault(labels["name"], []).append(
            Record(
                revision=int(labels.get("version") or 0),
                status=str(labels.get("status") or "unknown"),
                secret=meta["name"],
                digest=labels.get(DIGEST),
                network=labels.get(NETWORK),
                modified=float(stamp) if stamp and stamp.isdigit() else None,
                taken_over=TAKEN_OVER in labels,
                is_closed=CLOSED in labels,
                has_current_defaults=DEFAULTS in labels,
                has_chart_label=CHART in labels,
                patched_digest=labels.get(PATCHED),
                env_stamp=labels.get(ENV_STAMP),
                revisions=read_stored_revisions(labels),
            )
        )
    return {name: tuple(sorted(records, key=lambda r: r.revision)) for name, records in records_by_release.items()}
