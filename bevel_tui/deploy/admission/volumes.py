"""Claims that a cluster cannot give: without a StorageClass, smaller than their volumes, or larger without expansion."""

from __future__ import annotations

import json
from collections.abc import Sequence

from bevel_tui.clusters.cluster_values import DEFAULT_CLASS
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.volume_expansion import (
    ALLOW_EXPANSION,
    PlannedClaim,
    find_class_to_change,
    read_planned_claims,
)
from bevel_tui.deploy.admission.obstacle import Obstacle
from bevel_tui.kube.client import ApiError
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.volumes import CLUSTER_CLASS, get_size, list_claims
from bevel_tui.records.objects import Object, get_annotations, get_name, get_spec
from bevel_tui.records.quantities import quantity
from bevel_tui.records.shell import kubectl, quoted
from bevel_tui.records.steps import ReleaseStep, Step

_FIELDS = "`pods.volume`, `pods.database_volume` or `pods.size`"


async def check_volumes(
    access: Access, steps: Sequence[ReleaseStep], former_steps: Sequence[Step] = ()
) -> list[Obstacle]:
    """Return the obstacles for the claims of the changing releases in one cluster. Raises ApiError.

    `former_steps` are those of the last deployment. They stand for StatefulSets that were removed without their claims.
    """
    former = {step.id: step for step in former_steps if isinstance(step, ReleaseStep)}
    obstacles = []
    missing: list[tuple[ReleaseStep, PlannedClaim]] = []
    for step in steps:
        for planned in await read_planned_claims(access.client.get, step):
            if planned.claim is None and CLUSTER_CLASS in step.patches:
                missing.append((step, planned))
            installed = planned.installed or _find_former_template(former.get(step.id), planned)
            if problem := _check_template(step, planned, installed) or await _check_expansion(access, planned):
                obstacles.append(Obstacle("PVC-RESIZE", access.name, step.id, *problem))
    if missing and (problem := await _check_class(access, missing[0][1].template)):
        obstacles.append(Obstacle("PVC-NOSC", access.name, missing[0][0].id, *problem))
    return obstacles


def _find_former_template(former: ReleaseStep | None, planned: PlannedClaim) -> Object | None:
    if former is None or planned.claim is None:
        return None
    stateful_sets = (each for each in manifests(former) if get_name(each) == planned.stateful_set.name)
    templates = (template for each in stateful_sets for template in list_claims(each))
    return next((template for template in templates if get_name(template) == get_name(planned.template)), None)


def _check_template(step: ReleaseStep, planned: PlannedClaim, installed: Object | None) -> tuple[str, str] | None:
    """Return the cause and the remedy if a node would get another class or a smaller volume than its `installed` template."""
    if installed is None or planned.claim is None:
        return None
    name = f"claim {step.namespace}/{planned.ref.name}"
    old_class, new_class = (get_spec(each).get("storageClassName") for each in (installed, planned.template))
    # a restore can give the claim another class, which the preset then follows
    follows_claim = planned.installed is None and new_class in (None, get_spec(planned.claim).get("storageClassName"))
    if CLUSTER_CLASS in step.patches and old_class != new_class and not follows_claim:
        return (
            f"{name} cannot change its StorageClass from {old_class or 'the default'} to {new_class or 'the default'}",
            "Restore `clusters[].storage` in the preset. To move volumes, use bevel-tui backup and restore --storage-class.",
        )
    present = get_size(planned.claim)
    if quantity(planned.size) < min(quantity(present), quantity(get_size(installed))):
        return (
            f"{name} has {present}, and cannot shrink to {planned.size}",
            f"Set at least {present} in the preset ({_FIELDS}).",
        )
    return None


async def _check_expansion(access: Access, planned: PlannedClaim) -> tuple[str, str] | None:
    """Return the cause and the remedy if the cluster would refuse the larger size of a claim. Raises ApiError."""
    if not planned.must_grow or planned.claim is None:
        return None
    storage_class = await find_class_to_change(access.client, planned)
    try:
        if storage_class is not None:
            await access.client.try_patch(storage_class, ALLOW_EXPANSION)
        else:
            await access.client.try_patch(planned.ref, planned.size_patch)
    except ApiError as error:
        if error.status not in (400, 403, 422):
            raise
        remedy = f"Keep {get_size(planned.claim)} in the preset ({_FIELDS})."
        if storage_class is not None or "must support resize" in error.message:
            name = get_spec(planned.claim).get("storageClassName")
            command = f"{kubectl(access.context)} patch storageclass {name} -p {quoted(json.dumps(ALLOW_EXPANSION))}"
            remedy += (
                f" If the storage driver can expand volumes, the cluster's administrator can instead run: {command}"
            )
        return (
            f"claim {planned.ref.namespace}/{planned.ref.name} cannot grow to {planned.size}: {error.message}",
            remedy,
        )
    return None


async def _check_class(access: Access, template: Object) -> tuple[str, str] | None:
    """Return the cause and the remedy if the cluster lacks the class of new claims. Raises ApiError."""
    try:
        classes = await access.client.list("storage.k8s.io/v1", "StorageClass")
    except ApiError as error:
        if error.status != 403:
            raise
        return None
    wanted, names = get_spec(template).get("storageClassName"), sorted(map(get_name, classes))
    if wanted in names or (not wanted and any(get_annotations(each).get(DEFAULT_CLASS) == "true" for each in classes)):
        return None
    return (
        f"the cluster has no StorageClass {wanted}" if wanted else "the cluster has no default StorageClass",
        f"Set `clusters[].storage.class` in the preset to one of: {', '.join(names)}."
        if names
        else "Install a storage driver with a StorageClass.",
    )
