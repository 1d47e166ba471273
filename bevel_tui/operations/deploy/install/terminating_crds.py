"""Waiting for the deletion of CustomResourceDefinitions. Kubernetes first deletes all their objects.

The API server can miss this deletion. While its storage for a kind is still starting ("storage is (re)initializing",
common on a busy machine for unused kinds), the first attempt fails. The second attempt reads an outdated copy and meets
a conflict. It expects to be called again, but a change of the condition alone does not trigger that. The API server
then retries only with its next full check, every five minutes [kubernetes:
apiextensions-apiserver/pkg/controller/finalizer/crd_finalizer.go, seen with 1.34]. Any other change of the object
triggers the next attempt at once.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Literal

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.records.labels import REMINDED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.tasks import gather_all, run_tasks

#: seconds until the first change that triggers an attempt, and between two such changes
PATIENCE = 5.0


async def definitions_being_deleted(client: ClusterClient, step: ReleaseStep) -> tuple[ObjectRef, ...]:
    """Return the definitions of a release that are being deleted. Raises ApiError."""
    refs = [item.ref for item in step.expects if item.ref.kind == "CustomResourceDefinition"]
    definitions = await gather_all(client.get(ref) for ref in refs)
    return tuple(ref for ref, obj in zip(refs, definitions, strict=True) if KubeObject(obj).is_being_deleted)


async def wait_until_deleted(client: ClusterClient, refs: Iterable[ObjectRef]) -> Literal[True]:
    """Return when the definitions are deleted. Changes them regularly to trigger the API server. Raises ApiError."""
    await gather_all(_wait_for_one(client, ref) for ref in refs)
    return True


async def _wait_for_one(client: ClusterClient, ref: ObjectRef) -> None:
    async with run_tasks(_trigger_deletion(client, ref)):
        await until_gone(client, ref)


async def _trigger_deletion(client: ClusterClient, ref: ObjectRef) -> None:
    """Change an annotation regularly. Errors are ignored, because the deletion may also proceed without the change."""
    while True:
        await asyncio.sleep(PATIENCE)
        with contextlib.suppress(ApiError):
            definition = KubeObject(await client.get(ref))
            if not definition.is_being_deleted:
                return
            annotations = {**definition.annotations, REMINDED: datetime.now(UTC).isoformat()}
            await client.replace({**definition, "metadata": {**definition.meta, "annotations": annotations}})
