"""What prevents Helm from installing or upgrading a release, and is removed before it runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.read_revisions import installed_objects
from bevel_tui.operations.deploy.install import aggregated_roles, changed_workloads, immutable_fields
from bevel_tui.operations.deploy.install.api_outage import check_response
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.repair_table import Repair, to_forget
from bevel_tui.plan.running.release_records import objects
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.records.objects import Object, Workload
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def remove_obstacles(
    ctx: RunContext, step: ReleaseStep, operation: HelmOperation, records: tuple[Record, ...], repair: Repair
) -> None:
    """Remove obsolete records, an incomplete removal, and Jobs that cannot be changed, as `repair` says.

    Raises ApiError, and BevelError(FIXED_FIELD) if the upgrade would change immutable fields.
    """
    client = ctx.access(step).client
    if repair.uninstall:
        removal = replace(operation, verb="uninstall", chart=None, values={}, labels={}, keep_hooks=False)
        check_response(await ctx.tools.driver.run(removal))
        return
    jobs, stateful_sets = await _read_jobs_and_sets(ctx, step)
    old_objects: Sequence[Object] = ()
    new_objects: Sequence[Object] = ()

    async def render() -> Sequence[Object]:
        return new_objects or objects(await ctx.tools.driver.render(operation))

    if records:
        old_objects = await installed_objects(client, str(step.namespace), _running_revision(records).secret)
    if records and (stateful_sets or not all(job.condition("Failed").is_true for job in jobs)):
        new_objects = await render()
    if repair.verb == "upgrade":
        immutable_fields.refuse_immutable_changes(step, operation.context, stateful_sets, old_objects, new_objects)
    for name, reason in immutable_fields.jobs_to_delete(jobs, old_objects, new_objects).items():
        ctx.notify(step, f"bevel-tui creates Job {step.namespace}/{name} again: {reason}.")
        await client.delete(ObjectRef("batch/v1", "Job", name, step.namespace))
    await aggregated_roles.release_rules(client, step)
    if repair.verb == "upgrade":
        for text in await changed_workloads.take_back(client, str(step.namespace), old_objects, render):
            ctx.notify(step, text)
    for record in to_forget(records, repair.forget):
        await client.delete(ObjectRef("v1", "Secret", record.secret, step.namespace))


async def _read_jobs_and_sets(ctx: RunContext, step: ReleaseStep) -> tuple[list[Workload], list[str]]:
    """Return the release's existing Jobs, and the names of its existing StatefulSets."""
    refs = [*_planned_objects(step, "Job"), *_planned_objects(step, "StatefulSet")]
    answers = await ctx.evaluate(lambda now: apply_to_each(partial(now.running.get, step.cluster), refs))
    existing = {ref: Workload(obj) for ref, obj in zip(refs, answers, strict=True) if obj is not None}
    jobs = [obj for ref, obj in existing.items() if ref.kind == "Job"]
    return jobs, [ref.name for ref in existing if ref.kind == "StatefulSet"]


def _planned_objects(step: ReleaseStep, kind: str) -> list[ObjectRef]:
    """Return the planned objects of a kind, without hooks."""
    return [item.ref for item in step.expects if item.ref.kind == kind and not item.hook]


def _running_revision(records: tuple[Record, ...]) -> Record:
    """Return the record of the revision that is most likely running. A failed revision may have changed no object."""
    for status in ("deployed", "superseded"):
        matching_records = [record for record in records if record.status == status]
        if matching_records:
            return matching_records[-1]
    return records[-1]
