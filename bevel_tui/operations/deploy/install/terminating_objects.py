"""Waits for objects that are still being deleted when a run starts.

After a removal, namespaces still end their pods, and gateways' Services wait until the provider removes their load
balancer. Objects that are applied to a namespace in deletion disappear with it, so the run waits.
CustomResourceDefinitions need more than waiting (`terminating_crds`).
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import apply_rule, observe_again
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.operations.deploy.install import terminating_crds
from bevel_tui.operations.deploy.install.wait_until_ready import ReleaseWait
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.kubernetes.readiness import has_readiness_rule, is_being_deleted
from bevel_tui.records.objects import get_status
from bevel_tui.records.steps import NamespaceStep, ObjectRef, ReleaseStep

#: seconds that a run waits for the deletion of a namespace; its pods may take 30 s to end
PATIENCE = 60.0
#: finalizers of Kubernetes' own controllers, which remove them (``foo.example.com/bar in 1 resource instances``)
_OWN = re.compile(r"^(?:kubernetes\.io/|[a-z]+\.kubernetes\.io/|foregroundDeletion|orphan)")


def is_deletion_blocked(namespace: Mapping[str, Any]) -> bool:
    """Whether the deletion of a namespace depends on a controller that may never act. The run does not wait for it."""
    for condition in get_status(namespace).get("conditions") or ():
        if condition.get("status") != "True":
            continue
        if condition.get("type") in {
            "NamespaceDeletionDiscoveryFailure",
            "NamespaceDeletionGroupVersionParsingFailure",
        }:
            return True
        if condition.get("type") == "NamespaceFinalizersRemaining":
            _, _, names = str(condition.get("message") or "").partition("finalizers remaining: ")
            if not all(_OWN.match(name.strip()) for name in names.split(",")):
                return True
    return False


async def wait_for_namespaces(run: Run, proposal: Proposal) -> Proposal:
    """Wait until the plan's namespaces that are being deleted are gone. Those whose deletion is blocked are skipped.

    The state of their objects is no basis for decisions, so the result has a new observation after a wait. Raises BevelError.
    """
    steps, proposal = await apply_rule(lambda known: (_list_terminating(known), known), proposal, run.clusters)
    if not steps:
        return proposal
    await gather_all(_wait_for_namespace(run, step) for step in steps)
    return replace(proposal, running=await observe_again(proposal.running, run.clusters))


def _list_terminating(proposal: Proposal) -> list[NamespaceStep]:
    running = proposal.running
    steps = [step for step in proposal.plan.steps if isinstance(step, NamespaceStep)]
    steps = [step for step in steps if step.managed and step.cluster in running.clusters]
    namespaces = apply_to_each(lambda step: running.namespace(step.cluster, step.namespace).manifest, steps)
    return [
        step
        for step, namespace in zip(steps, namespaces, strict=True)
        if namespace is not None and is_being_deleted(namespace) and not is_deletion_blocked(namespace)
    ]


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
    going = await terminating_crds.definitions_being_deleted(client, step)
    planned_refs = [ref for ref in _objects_without_hooks(step) if ref.kind != "CustomResourceDefinition"]
    doomed_refs = [
        ref
        for ref in planned_refs
        if has_readiness_rule(ref.kind) and is_being_deleted(waiting.objects.object_cache.get(ref.kind, ref.name))
    ]
    unwatched_refs = [ref for ref in planned_refs if repaired and not has_readiness_rule(ref.kind)]
    unwatched_objects = await gather_all(client.get(ref) for ref in unwatched_refs)
    other_refs = (
        *doomed_refs,
        *(ref for ref, obj in zip(unwatched_refs, unwatched_objects, strict=True) if is_being_deleted(obj)),
    )
    if not going and not other_refs:
        return
    waiting_for = tuple(f"{ref.kind} {ref.name} to be deleted" for ref in (*going, *other_refs))
    ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=waiting_for))
    await gather_all(
        [terminating_crds.wait_until_deleted(client, going), *(until_gone(client, ref) for ref in other_refs)]
    )


def _objects_without_hooks(step: ReleaseStep) -> Iterable[ObjectRef]:
    return (item.ref for item in step.expects if not item.hook)
