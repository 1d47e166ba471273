"""Repeat Jobs whose results were lost with the volume of a node.

The Job that lets a node join a channel stores its result in the node's volume (`ReleaseStep.stores_in`). If the node gets
a new volume, the Job stays complete, and nothing else would let the node join again.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.jobs import replace_job
from bevel_tui.deploy.losses import derived_objects, mounted_objects
from bevel_tui.deploy.run.returning_nodes import LostResults
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.deploy.run.task_scheduler import Result
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import Object, get_status
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two looks at a repeated Job
_AGAIN = 1.0


async def find(ctx: RunContext) -> LostResults:
    """Find complete Jobs that are older than the volumes with their results, and let their steps run. Raises ApiError."""
    steps = [
        step
        for step in ctx.plan.steps
        if isinstance(step, ReleaseStep)
        and step.managed
        and step.stores_in
        and step.id in ctx.decisions
        and ctx.decisions[step.id].action == "none"
    ]
    places = sorted({(step.cluster, str(step.namespace)) for step in steps})
    listed_objects = await gather_all(
        ctx.clusters[cluster].client.list(version, kind, namespace)
        for cluster, namespace in places
        for version, kind in (("batch/v1", "Job"), ("v1", "PersistentVolumeClaim"))
    )
    jobs, claims = (
        dict(zip(places, listed_objects[::2], strict=True)),
        dict(zip(places, listed_objects[1::2], strict=True)),
    )
    jobs_to_repeat: dict[str, tuple[str, ...]] = {}
    emptied: set[tuple[str, ObjectRef]] = set()
    for step in steps:
        place = (step.cluster, str(step.namespace))
        job_names = {item.ref.name for item in step.expects if item.ref.kind == "Job"}
        job_names |= {hook.name for hook in step.earlier_hooks}
        ended = {
            str(job["metadata"]["name"]): str(get_status(job).get("completionTime") or "")
            for job in jobs[place]
            if job["metadata"]["name"] in job_names
        }
        created = {ref: _newest_claim_time(claims[place], ref) for ref in step.stores_in}
        first = min((time for time in ended.values() if time), default="")
        newer = {ref for ref, time in created.items() if first and time > first}
        if newer:
            jobs_to_repeat[step.id] = tuple(name for name, time in ended.items() if time)
            emptied |= {(step.cluster, ref) for ref in newer}
            ctx.decisions[step.id] = replace(ctx.decisions[step.id], ready=False)
    return LostResults(jobs_to_repeat, frozenset(emptied))


async def find_repairs(ctx: RunContext, lost: LostResults) -> dict[str, str]:
    """Return what the run repairs at releases that stay as they are: the Jobs in `lost`, which run again, and deleted objects
    that a pod still has. By step, with the reason. Raises ApiError."""
    repairs = {
        name: f"Job {', '.join(jobs)} must run again because the volume that stored its result was lost"
        for name, jobs in lost.jobs.items()
    }
    for step in ctx.plan.steps:
        decision = ctx.decisions.get(step.id)
        if not isinstance(step, ReleaseStep) or decision is None or decision.action != "none" or decision.ready:
            continue
        for copy in await mounted_objects.find_deleted(ctx.access(step), step):
            repairs[step.id] = f"{copy.ref.kind} {copy.ref.name} was deleted, and pod {copy.pod} still has its files"
        for derived in await derived_objects.find_derived_objects(ctx.access(step), ctx.network.platform.type, step):
            repairs[step.id] = (
                f"{derived.ref.kind} {derived.ref.name} was deleted, and can be derived from {derived.source}"
            )
    return repairs


def _newest_claim_time(claims: Iterable[Object], ref: ObjectRef) -> str:
    """The time when the newest volume of a StatefulSet was claimed."""
    claim_pattern = re.compile(rf".+-{re.escape(ref.name)}-\d+")
    times = (
        str(c["metadata"]["creationTimestamp"]) for c in claims if claim_pattern.fullmatch(str(c["metadata"]["name"]))
    )
    return max(times, default="")


async def repeat_jobs(ctx: RunContext, step: ReleaseStep, names: Iterable[str]) -> Result | None:
    """Run the Jobs of a step again, one after the other. Return None if they succeed. Raises ApiError."""
    client = ctx.access(step).client
    for name in names:
        ref = ObjectRef("batch/v1", "Job", name, step.namespace)
        job = await client.get(ref)
        if job is None:
            continue
        text = f"Job {step.namespace}/{name} is running again because the volume that stored its result was lost."
        ctx.emit(Notice(cluster=step.cluster, step=step.id, text=text))
        await replace_job(client, ref, job)
        while (state := judge_readiness("Job", await client.get(ref)).state) != "ready":
            if state == "failed":
                command = f"{kubectl(ctx.access(step).context, step.namespace)} logs job/{name} --all-containers"
                return Result(
                    "failed", f"Job {name} failed when it was rerun", f"Find the cause, then deploy again: {command}"
                )
            if await ctx.cancel.pause(_AGAIN):
                return Result("cancelled", f"stopped while Job {name} was being rerun")
    return None
