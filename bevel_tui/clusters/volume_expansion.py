"""Expand the PersistentVolumeClaims of a running release.

A StatefulSet's claim templates are immutable, so the claims are expanded directly and the StatefulSet is deleted,
orphaning its pods. Helm then recreates it with the new sizes, and it adopts the running pods. Every step is idempotent.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import suppress_status
from bevel_tui.clusters.wait_until_gone import wait_until_deleted
from bevel_tui.plan.planned_claims import PlannedClaim, list_claim_refs, list_planned_claims
from bevel_tui.records.objects import RELEASE_ANNOTATION, KubeObject, Object
from bevel_tui.records.steps import ObjectRef, ReleaseStep

ALLOW_EXPANSION = {"allowVolumeExpansion": True}
#: seconds between retries while the API server's cache catches up with a StorageClass change
_PAUSES = (0.2, 0.5, 1.0, 3.0)


async def read_planned_claims(
    get: Callable[[ObjectRef], Awaitable[Object | None]], step: ReleaseStep
) -> list[PlannedClaim]:
    """Return the claims of a release's StatefulSets. Errors from `get` propagate.

    The result is empty if presets cannot set the volume sizes of the release's chart.
    """
    return list_planned_claims(step, {ref: await get(ref) for ref in list_claim_refs(step)}.get)


async def find_class_to_change(client: ClusterClient, planned: PlannedClaim) -> ObjectRef | None:
    """Return the claim's StorageClass if a Bevel chart created it without volume expansion, or None.

    May raise ApiError.
    """
    name = KubeObject(planned.claim).spec.text("storageClassName")
    ref = ObjectRef("storage.k8s.io/v1", "StorageClass", name)
    with suppress_status(403):
        if name and is_unexpandable_chart_class(KubeObject(await client.get(ref))):
            return ref
    return None


def is_unexpandable_chart_class(storage_class: Object) -> bool:
    """Return whether a StorageClass was created by a Bevel chart and does not allow volume expansion."""
    storage_class = KubeObject(storage_class)
    release = storage_class.annotations.get(RELEASE_ANNOTATION)
    is_of_chart = bool(release) and storage_class.name.endswith(f"storage-{release}")
    return is_of_chart and not storage_class.flag("allowVolumeExpansion")


async def expand_claims(client: ClusterClient, claims: Iterable[PlannedClaim]) -> None:
    """Expand the claims that need to grow, and delete the StatefulSets whose sizes have changed. May raise ApiError."""
    claims = tuple(claims)
    for planned in claims:
        if planned.must_grow:
            await _expand_claim(client, planned)
    for ref in dict.fromkeys(planned.stateful_set for planned in claims if planned.is_resized):
        await client.delete(ref, propagation="Orphan")
        await wait_until_deleted(client, ref)


async def _expand_claim(client: ClusterClient, planned: PlannedClaim) -> None:
    storage_class = await find_class_to_change(client, planned)
    if storage_class is not None:
        await client.patch(storage_class, ALLOW_EXPANSION)
    for pause in _PAUSES:
        with suppress_status(403):
            await client.patch(planned.ref, planned.size_patch)
            return
        await asyncio.sleep(pause)
    await client.patch(planned.ref, planned.size_patch)
