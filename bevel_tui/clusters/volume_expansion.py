"""Expand the PersistentVolumeClaims of a running release.

A StatefulSet's claim templates are immutable, so the claims are expanded directly and the StatefulSet is deleted,
orphaning its pods. Helm then recreates it with the new sizes, and it adopts the running pods. Every step is idempotent.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass
from functools import lru_cache

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import suppress_status
from bevel_tui.clusters.wait_until_gone import wait_until_deleted
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.volumes import get_size, list_claims
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Workload
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.quantities import quantity

ALLOW_EXPANSION = {"allowVolumeExpansion": True}
#: seconds between retries while the API server's cache catches up with a StorageClass change
_PAUSES = (0.2, 0.5, 1.0, 3.0)


@dataclass(frozen=True, slots=True)
class PlannedClaim:
    """A claim of a planned StatefulSet.

    `template` is the planned claim template. `installed` and `claim` are the live template and claim, if they exist.
    """

    ref: ObjectRef
    stateful_set: ObjectRef
    template: Object
    installed: Object | None
    claim: Object | None

    @property
    def size(self) -> str:
        """The planned size."""
        return get_size(self.template)

    @property
    def is_resized(self) -> bool:
        """Whether the running StatefulSet's template has a different size than planned."""
        return self.installed is not None and quantity(get_size(self.installed)) != quantity(self.size)

    @property
    def must_grow(self) -> bool:
        """Whether the planned size exceeds the existing claim, and the installed template does not have it yet."""
        is_new_size = self.is_resized or self.installed is None
        return is_new_size and self.claim is not None and quantity(self.size) > quantity(get_size(self.claim))

    @property
    def size_patch(self) -> MutableObject:
        """The merge patch that sets the claim to the planned size."""
        return {"spec": {"resources": {"requests": {"storage": self.size}}}}


async def read_planned_claims(
    get: Callable[[ObjectRef], Awaitable[Object | None]], step: ReleaseStep
) -> list[PlannedClaim]:
    """Return the claims of a release's StatefulSets. Errors from `get` propagate.

    The result is empty if presets cannot set the volume sizes of the release's chart.
    """
    return list_planned_claims(step, {ref: await get(ref) for ref in list_claim_refs(step)}.get)


def list_claim_refs(step: ReleaseStep) -> list[ObjectRef]:
    """Return references to the objects that `list_planned_claims` will look up."""
    claims = list_planned_claims(step, lambda _: None)
    return list(dict.fromkeys(ref for planned in claims for ref in (planned.stateful_set, planned.ref)))


def list_planned_claims(step: ReleaseStep, get: Callable[[ObjectRef], Object | None]) -> list[PlannedClaim]:
    """A pure version of `read_planned_claims`, for objects that have already been read."""
    if not any(step.chart in record.volumes for record in PLATFORMS.values()):
        return []
    claims = []
    namespace = step.namespace
    for manifest in _render_stateful_sets(step):
        stateful_set = ObjectRef("apps/v1", "StatefulSet", manifest.name, namespace)
        installed = {template.name: template.json for template in Workload(get(stateful_set)).claim_templates}
        for template in map(KubeObject, list_claims(manifest.json)):
            for ordinal in range(manifest.replicas):
                ref = ObjectRef("v1", "PersistentVolumeClaim", f"{template.name}-{manifest.name}-{ordinal}", namespace)
                claims.append(PlannedClaim(ref, stateful_set, template.json, installed.get(template.name), get(ref)))
    return claims


@lru_cache(maxsize=256)
def _render_stateful_sets(step: ReleaseStep) -> tuple[Workload, ...]:
    """Render a release's StatefulSets. This is cached because it is slow and is needed in every observation round."""
    return tuple(Workload(obj) for obj in manifests(step) if obj["kind"] == "StatefulSet")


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
    release = storage_class.annotations.get("meta.helm.sh/release-name")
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
