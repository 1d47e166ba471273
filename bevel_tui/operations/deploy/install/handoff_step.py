"""Hand off public material from one release to another, possibly across clusters.

Private data never leaves its cluster.
"""

from __future__ import annotations

import json
import re
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.state.bundle_file import explain_item_mismatch
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.operations.deploy.install.object_steps import replace_data
from bevel_tui.operations.deploy.install.wait_for_operators import wait_for_content
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.absence.stored_handoffs import find_stored_content, is_sender_away, is_source_outdated
from bevel_tui.plan.decide.decision import may_change
from bevel_tui.plan.observed.step_objects import keep_ignored_data
from bevel_tui.plan.ownership import senders
from bevel_tui.plan.private_material_filter import Material, extract, recode_data
from bevel_tui.plan.step_queries import find_producer, list_private_keys
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import BUNDLE_REJECTED, HandoffMoved
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject, MutableObject, Object
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ContainerLog, HandoffStep, ObjectRef, ReleaseStep
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.printable import printable

#: The maximum number of log lines to search for a handoff value.
_LOG_LINES = 500


async def perform(ctx: RunContext, step: HandoffStep) -> Result:
    """Perform the handoff. Raises ApiError, or BevelError(STEP_FAILED) if the source is missing or looks private."""
    if _is_up_to_date(ctx, step):
        return Result("unchanged")
    if step.crossing == "export":
        # The receiver is another operator, so there is nothing to copy. A bundle can now carry the material.
        return Result("unchanged", f"ready for {', '.join(step.receivers)}")
    received = await _get_material(ctx, step)
    if isinstance(received, Result):
        return received
    material, origin = received
    if step.target_step is not None and step.target_file is not None:
        ctx.handoffs.files[step.target_step, step.target_file] = material.content
        _report_handoff(ctx, step, material, f"{step.target_step}:{step.target_file}", origin)
        return Result("ok")
    target = step.target_object
    if target is None:
        return Result.failed(f"{step.id} has no target")
    if not await _write_target(ctx, step, target, material):
        return Result("unchanged")
    ctx.record_change(step)
    _report_handoff(ctx, step, material, _describe_location(step.target_cluster, target), origin)
    return Result("ok")


async def _read_stored_copy(ctx: RunContext, step: HandoffStep) -> tuple[Material, str] | None:
    """Return the material that the connected clusters keep, and a description of its origin."""
    content = await ctx.evaluate(lambda now: find_stored_content(now, step))
    if content is None:
        return None
    target = step.target_object
    data = {} if target is None else recode_data(json.loads(content), target.kind, step.source.kind)
    return Material(content, data), f"the stored copy of {_describe_location(step.cluster, step.source)}"


def _is_up_to_date(ctx: RunContext, step: HandoffStep) -> bool:
    """Return whether the target release or object is up to date and the source has not changed."""

    def is_as_planned(step_id: str) -> bool:
        return step_id in ctx.decisions and ctx.decisions[step_id].action == "none"

    # A release that may still be upgraded because one tracked file changed needs all of its files.
    target = str(step.target_step)
    is_target_current = is_as_planned(target) and not may_change(ctx.decisions[target])
    if is_target_current and (step.policy == "frozen" or not _has_source_changed(ctx, step)):
        return True
    return step.target_object is not None and is_as_planned(step.id) and not _has_source_changed(ctx, step)


def _has_source_changed(ctx: RunContext, step: HandoffStep) -> bool:
    source = find_producer(ctx.plan.steps, step.source, step.cluster)
    return source is not None and source.id in ctx.progress.changed


async def _get_material(ctx: RunContext, step: HandoffStep) -> tuple[Material, str] | Result:
    """Return the material and a description of its origin, or the step's result if there is nothing to hand off."""
    private = list_private_keys(ctx.plan.steps, step.source, step.cluster)
    if step.policy == "frozen" and step.target_step is not None:
        own_copy = await _find_own_copy(ctx, step)
        if own_copy is not None:
            return extract(step, own_copy, private), "the existing copy"
    if is_sender_away(ctx.proposal, step):
        missing = f"Cluster {step.cluster} is away, and no other cluster has a copy of {step.source.name}."
        return await _read_stored_copy(ctx, step) or Result.failed(missing)
    if is_source_outdated(ctx.proposal, step) and (stored := await _read_stored_copy(ctx, step)):
        return stored
    if step.crossing == "import":
        return await _wait_for_bundle(ctx, step, private)
    if step.log is not None:
        return await _read_from_log(ctx, step, step.log)
    source = await ctx.access(step).client.get(step.source)
    if source is None:
        target = step.target_object
        if target is not None and await ctx.clusters[step.target_cluster].client.get(target) is not None:
            text = f"{step.source.kind} {step.source.name} was deleted, but its recipient already has the material"
            return Result("unchanged", text)
        command = kubectl(step.source.namespace, "get jobs,pods").for_context(ctx.access(step).context)
        raise BevelError(
            Code.STEP_FAILED,
            f"{step.source.kind} {step.source.namespace}/{step.source.name} does not exist in cluster {step.cluster}, "
            f"although the release that creates it is ready.",
            remedy=advise("Check the Job that creates the object: ", command),
        )
    return extract(step, source, private), _describe_location(step.cluster, step.source)


def _describe_location(cluster: str, ref: ObjectRef) -> str:
    return f"{cluster}/{ref.namespace}/{ref.kind} {ref.name}"


async def _wait_for_bundle(
    ctx: RunContext, step: HandoffStep, private: tuple[str, ...]
) -> tuple[Material, str] | Result:
    """Wait for the sender's bundle and return its material, or the step's result if the run is stopped first."""
    if unfinished := await wait_for_content(ctx, step, partial(_has_usable_material, ctx, step)):
        return unfinished
    origin = f"handoff bundle from {join_names(senders(ctx.network, step), 'or')}"
    return extract(step, ctx.tools.inbox.received.source(step) or {}, private), origin


def _has_usable_material(ctx: RunContext, step: HandoffStep, received: ReceivedContent) -> bool:
    """Return whether the material has arrived. A genesis is permanent, so it also needs the sender to be on our terms."""
    item = received.find_item(step.id, senders(ctx.network, step))
    if item is not None and (reason := explain_item_mismatch(step, item)):
        text = f"Ignored {step.id} in the bundle of {step.organization}: {printable(reason)}."
        if step.id not in ctx.handoffs.rejected_ids:
            ctx.warn(step, text, code=BUNDLE_REJECTED)
        ctx.handoffs.rejected_ids.add(step.id)
    if received.source(step) is None:
        return False
    target = ctx.progress.steps.get(str(step.target_step))
    agreement = ctx.proposal.agreement
    if agreement is None or not isinstance(target, ReleaseStep) or not target.once or ctx.decisions[target.id].records:
        return True
    statement = received.signed.get(str(step.organization))
    return statement is not None and statement.revision is not None and statement.revision.terms == agreement.own.terms


async def source_object(access: ConnectedCluster, step: HandoffStep) -> MutableObject | None:
    """Return a handoff's source object, or None if the object or logged value does not exist. Raises ApiError."""
    if step.log is None:
        return await access.client.get(step.source)
    lines = await access.client.logs(str(step.source.namespace), step.source.name, step.log.container, tail=_LOG_LINES)
    return _find_in_log(step, step.log, lines)


def _find_in_log(step: HandoffStep, log: ContainerLog, lines: tuple[str, ...]) -> MutableObject | None:
    """Return the most recently logged value, wrapped in a source object, or None if there is none."""
    matches = (re.fullmatch(log.pattern, line.strip()) for line in reversed(lines))
    value = next((match[1] for match in matches if match), None)
    return None if value is None else {"apiVersion": "v1", "kind": "Pod", "data": {str(step.key): value}}


async def _read_from_log(ctx: RunContext, step: HandoffStep, log: ContainerLog) -> tuple[Material, str]:
    """Return the value that a container logged. Like all material, it is checked for private data."""
    access = ctx.access(step)
    namespace = str(step.source.namespace)
    pod = step.source.name
    lines = await access.client.logs(namespace, pod, log.container, tail=_LOG_LINES)
    source = _find_in_log(step, log, lines)
    if source is None:
        command = kubectl(namespace, f"logs {pod} -c {log.container}").for_context(access.context)
        raise BevelError(
            Code.STEP_FAILED,
            f"Container {log.container} of pod {namespace}/{pod} has not logged the value that {step.id} needs"
            + ("." if lines else ": its log is empty or was deleted."),
            remedy=advise("Read the log: ", command, ". To have the value logged again, delete the pod."),
        )
    return extract(step, source), f"log of {step.cluster}/{namespace}/{pod}"


async def _find_own_copy(ctx: RunContext, step: HandoffStep) -> Object | None:
    """Return the target namespace's own copy of a file with policy ``frozen``, such as a genesis, or None.

    The copy is used when the target release is upgraded. Hooks have modified it since it was created, and using the
    founder's original would undo their changes.
    """
    target = ctx.progress.steps.get(str(step.target_step))
    decision = ctx.decisions.get(str(step.target_step))
    if not isinstance(target, ReleaseStep) or decision is None or not decision.records:
        return None
    if (target.cluster, target.namespace) == (step.cluster, step.source.namespace):
        return None
    ref = ObjectRef(step.source.api_version, step.source.kind, step.source.name, target.namespace)
    if all(item.ref != ref for item in target.expects):
        return None
    existing_copy = await ctx.access(target).client.get(ref)
    return existing_copy if step.key in KubeObject(existing_copy).data else None


async def _write_target(ctx: RunContext, step: HandoffStep, target: ObjectRef, material: Material) -> bool:
    client = ctx.clusters[step.target_cluster].client
    data = recode_data(material.data, step.source.kind, target.kind)
    existing_target = await client.get(target)
    if existing_target is None:
        meta = {"name": target.name, "namespace": target.namespace, "labels": network_labels(ctx.plan.network_name)}
        new_object = {"apiVersion": target.api_version, "kind": target.kind, "metadata": meta, "data": data}
        return await create_missing(client, new_object) or await _write_target(ctx, step, target, material)
    wanted = keep_ignored_data(ctx.network.ignore_drift, target, data, existing_target)
    if step.policy == "frozen" or KubeObject(existing_target).data == wanted:
        return False
    await replace_data(client, existing_target, wanted)
    return True


def _report_handoff(ctx: RunContext, step: HandoffStep, material: Material, target: str, origin: str) -> None:
    ctx.emit(
        HandoffMoved(
            step=step.id,
            cluster=step.cluster,
            source=origin,
            target=target,
            bytes=len(material.content),
            stripped=material.stripped,
        )
    )
