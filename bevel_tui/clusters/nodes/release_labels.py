"""Store a fact about a node's current revision, as a label on its Helm record."""

from __future__ import annotations

import contextlib

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.release_revision import HELM_RECORDS, group_revisions
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def label_release(access: ConnectedCluster, step: ReleaseStep, label: str, value: str | None) -> None:
    """Set a label on the release's newest record, or remove it if `value` is None. A failure is ignored."""
    with contextlib.suppress(ApiError):
        selector = f"{HELM_RECORDS},name={step.release}"
        secrets = await access.client.list("v1", "Secret", step.namespace, labels=selector)
        for records in group_revisions(secrets).values():
            ref = ObjectRef("v1", "Secret", records[-1].secret, step.namespace)
            await access.client.patch(ref, {"metadata": {"labels": {label: value}}})
