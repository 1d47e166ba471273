"""Repeat Jobs whose results were lost with the volume of a node.

The Job that lets a node join a channel stores its result in the node's volume (`ReleaseStep.stores_in`). If the node gets
a new volume, the Job stays complete, and nothing else would let the node join again.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.clusters.jobs import replace_job
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: seconds between two looks at a repeated Job
_AGAIN = 1.0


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
                    "failed",
                    problem=Problem(
                        f"Job {name} failed when it was rerun", f"Find the cause, then deploy again: {command}"
                    ),
                )
            if await ctx.cancel.pause(_AGAIN):
                return Result("cancelled", f"stopped while Job {name} was being rerun")
    return None
