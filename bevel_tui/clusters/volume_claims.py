"""Find the volumes and other data of a release that remain after its removal."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.plan.running.volume_marks import is_claim_of
from bevel_tui.records.steps import ObjectRef, ReleaseStep

__all__ = ["claims_of", "has_existing_data", "is_claim_of"]


async def claims_of(client: Cluster, step: ReleaseStep) -> tuple[ObjectRef, ...]:
    """The PersistentVolumeClaims of the release's StatefulSets, by their names. Raises ApiError."""
    sets = [item.ref.name for item in step.expects if item.ref.kind == "StatefulSet"]
    if not sets:
        return ()
    claims = await client.list("v1", "PersistentVolumeClaim", step.namespace)
    names = (str(claim["metadata"]["name"]) for claim in claims)
    return tuple(
        ObjectRef("v1", "PersistentVolumeClaim", name, step.namespace)
        for name in names
        if any(is_claim_of(name, stateful_set) for stateful_set in sets)
    )


async def has_existing_data(client: Cluster, step: ReleaseStep) -> bool:
    """Whether a release that is not installed has existing data: volumes, or the output of its Jobs. Raises ApiError.

    A removal without `purge_data` leaves a ledger's data.
    """
    if await claims_of(client, step):
        return True
    for product in step.produces:
        if await client.get(product.ref) is not None:
            return True
    return False
