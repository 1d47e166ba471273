"""Delay the start of a node that has lost its data, in the order planned by `plan.decide.steps.returning_nodes`."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.clusters.jobs import replace_job
from bevel_tui.operations.deploy.install.mounted_objects import create_deleted
from bevel_tui.operations.deploy.install.reset_raft_leader import restart_other_nodes
from bevel_tui.operations.deploy.probe.check_step import choose_retry_time
from bevel_tui.operations.deploy.probe.newest_blocks import read_newest_blocks
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.observed.node_roles import list_consensus_sets
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.records.errors import Code
from bevel_tui.records.kubernetes.readiness import evaluate_readiness
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: Seconds between queries for the latest blocks, and between reads of a Job that is being rerun.
_BLOCK_POLL_SECONDS = 2.0
_JOB_POLL_SECONDS = 1.0


async def wait_for_ledger_sync(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Recreate any deleted objects, then wait until the validators ordered before `step` have synced the ledger.

    Return None if the step can proceed, or its result otherwise.
    """
    await create_deleted(ctx, step)
    returning = ctx.proposal.returning
    if returning.forgetful is not None:
        failure = await restart_other_nodes(ctx, returning.forgetful, step)
        if failure:
            return failure
    if step.id in returning.lost.jobs:
        return await _rerun_jobs(ctx, step, returning.lost.jobs[step.id])
    return await _wait_for_blocks(ctx, step) if step.id in returning.after else None


async def _wait_for_blocks(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Wait until the earlier validators have reached the ledger's height. Every new block resets the timeout."""
    earlier = ctx.proposal.returning.after[step.id]
    height = ctx.proposal.returning.height
    question = NewestBlocks(tuple(validator.id for validator in earlier), ctx.network, ctx.plan.steps)
    loop = asyncio.get_running_loop()
    started = loop.time()
    reported_blocks: dict[str, int] | None = None
    while True:
        newest = await read_newest_blocks(ctx.tools.reach, ctx.clusters, question)
        lagging = [validator for validator in earlier if newest.get(validator.id, -1) < height]
        if not lagging:
            return None
        if newest != reported_blocks:
            progress = (
                f"{validator.release} to download the ledger: block {newest.get(validator.id, 0)} of {height}"
                for validator in lagging
            )
            ctx.report_wait(step, *progress)
        if sum(newest.values()) > sum((reported_blocks or {}).values()):
            started = loop.time()
        reported_blocks = newest
        if loop.time() - started > choose_retry_time(ctx.network):
            return _describe_stalled_sync(ctx, lagging)
        if await ctx.cancel.pause(_BLOCK_POLL_SECONDS):
            return Result("cancelled", "stopped while other validators were downloading the ledger")


def _describe_stalled_sync(ctx: RunContext, lagging: list[ReleaseStep]) -> Result:
    returning = ctx.proposal.returning
    restarts = [
        f"{kubectl(ctx.access(node).context, node.namespace)} delete pod {ref.name}-0"
        for node in returning.holders
        if node.managed
        for ref in list_consensus_sets(node)
    ]
    retry_remedy = (
        f"restart the nodes that have the ledger, then deploy again: {' && '.join(restarts)}"
        if restarts
        else "ask the other operators to restart their nodes, then deploy again."
    )
    return Result.failed(
        f"{', '.join(node.release for node in lagging)} received no blocks from the nodes that have the ledger up to block "
        f"{returning.height}. Starting another validator now would make the validators create a new ledger.",
        "Check whether the nodes can reach each other (bevel-tui check). A node never dials a peer whose hostname did not "
        f"resolve when the node started. In that case, {retry_remedy}",
        code=Code.DESTRUCTIVE,
    )


async def _rerun_jobs(ctx: RunContext, step: ReleaseStep, names: Iterable[str]) -> Result | None:
    """Rerun the Jobs whose results were lost with a volume (see `ReleaseStep.stores_in`). Raises ApiError.

    Return None if they all succeed, or the step's result otherwise.
    """
    client = ctx.access(step).client

    async def read_job(ref: ObjectRef) -> Object | None:
        return await ctx.evaluate(lambda now: now.running.get(step.cluster, ref))

    for name in names:
        ref = ObjectRef("batch/v1", "Job", name, step.namespace)
        job = await read_job(ref)
        if job is None:
            continue
        text = f"Rerunning Job {step.namespace}/{name} because the volume that stored its result was lost."
        ctx.notify(step, text)
        await replace_job(client, ref, job)
        while True:
            state = evaluate_readiness("Job", await read_job(ref)).state
            if state == "ready":
                break
            if state == "failed":
                command = f"{kubectl(ctx.access(step).context, step.namespace)} logs job/{name} --all-containers"
                return Result.failed(
                    f"Job {name} failed when it was rerun", f"Find the cause, then deploy again: {command}"
                )
            if await ctx.cancel.pause(_JOB_POLL_SECONDS):
                return Result("cancelled", f"stopped while Job {name} was being rerun")
    return None
