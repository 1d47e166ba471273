"""Waits for objects that are still being deleted when a run starts.

After a removal, namespaces still end their pods, and gateways' Services wait until the provider removes their load
balancer. Objects that are applied to a namespace in deletion disappear with it, so the run waits.
CustomResourceDefinitions need more than waiting (`terminating_crds`).
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.object_watches import ObjectCache
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.operations.deploy.install import terminating_crds
from bevel_tui.operations.deploy.install.wait_until_ready import ReleaseWait
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.steps.terminating_namespaces import is_deletion_blocked
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import has_readiness_rule
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import NamespaceStep, ObjectRef, ReleaseStep
from bevel_tui.tasks import gather_all

#: seconds that a run waits for the deletion of a namespace; its pods may take 30 s to end
PATIENCE = 60.0


async def wait_for_namespaces(run: Run, steps: Iterable[NamespaceStep]) -> None:
    """Wait until these namespaces are gone, or their deletion is blocked."""
    await gather_all(_wait_for_namespace(run, step) for step in steps)


async def _wait_for_namespace(run: Run, step: NamespaceStep) -> None:
    client, ref = run.clusters[step.cluster].client, ObjectRef("v1", "Namespace", str(step.namespace))
    text = f"Namespace {step.namespace} is still being deleted. The run will start when the deletion is complete."
    run.emit(Notice(cluster=step.cluster, step=step.id, text=text))
    with contextlib.suppress(ApiError):  # a user who may not watch namespaces does not wait for them
        await run.cancel.unless_stopped(until_gone(client, ref, is_deletion_blocked), PATIENCE)


async def wait_for_deleted_objects(ctx: RunContext, step: ReleaseStep, waiting: ReleaseWait, *, repaired: bool) -> None:
    """Wait until those objects of a release that are being deleted are gone. Raises ApiError.

    `repaired` means that some of them may be of kinds that are not watched.
    """
    client = ctx.access(step).client
    definitions = await terminating_crds.definitions_being_deleted(client, step)
    others = await _list_deleted_objects(client, step, waiting.objects.object_cache, repaired=repaired)
    if not definitions and not others:
        return
    ctx.report_wait(step, *(f"{ref.kind} {ref.name} to be deleted" for ref in (*definitions, *others)))
    await gather_all(
        [terminating_crds.wait_until_deleted(client, definitions), *(until_gone(client, ref) for ref in others)]
    )


async def _list_deleted_objects(
    client: ClusterClient, step: ReleaseStep, cache: ObjectCache, *, repaired: bool
) -> list[ObjectRef]:
    planned = [item.ref for item in step.expects if not item.hook and item.ref.kind != "CustomResourceDefinition"]
    objects = {ref: cache.get(ref.kind, ref.name) for ref in planned if has_readiness_rule(ref.kind)}
    if repaired:
        unwatched = [ref for ref in planned if ref not in objects]
        objects.update(zip(unwatched, await gather_all(map(client.get, unwatched)), strict=True))
    return [ref for ref, obj in objects.items() if KubeObject(obj).is_being_deleted]
