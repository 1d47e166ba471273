"""Run a single step according to its kind, converting errors into results so that a failure does not end the run."""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.dns import dns_step, gateway_step
from bevel_tui.operations.deploy.install import handoff_step, keys_step, object_steps, release_step, wait_for_operators
from bevel_tui.operations.deploy.install.api_outage import (
    explain_api_error,
    retry_after_outage,
)
from bevel_tui.operations.deploy.install.ownership_labels import mark_own_revision, restore_labels
from bevel_tui.operations.deploy.probe import cross_cluster_checks
from bevel_tui.operations.deploy.readers.decide_again import decide_steps_again
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, TaskHold
from bevel_tui.plan.decide.absence.absent_steps import find_home
from bevel_tui.plan.decide.decision import will_change
from bevel_tui.plan.decide.steps.repair_only import is_beside_unfinished_change
from bevel_tui.plan.ownership import list_required_clusters
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.errors import BevelError, Code, StepDataError
from bevel_tui.records.events import CLUSTER_ABSENT
from bevel_tui.records.steps import ReleaseStep, Step

#: Errors caused by this machine, such as a full disk, too many open files or an unwritable temporary directory.
_LOCAL_REMEDIES = {
    **dict.fromkeys(
        (errno.ENOSPC, errno.EDQUOT), "Free up disk space or set TMPDIR to a folder with enough free space"
    ),
    **dict.fromkeys((errno.EROFS, errno.EACCES), "Make the folder writable or set TMPDIR to a writable folder"),
    **dict.fromkeys((errno.EMFILE, errno.ENFILE), "Raise the limit on open files (ulimit -n)"),
    errno.ENOMEM: "Free up memory",
}
#: The function for each kind of step. Releases are handled separately, because only they need their slot and timeout.
_PERFORMERS: Mapping[str, Callable[[RunContext, Any], Awaitable[Result]]] = {
    "namespace": object_steps.create_namespace,
    "secret": object_steps.write_secret,
    "keys": keys_step.perform,
    "handoff": handoff_step.perform,
    "address": gateway_step.perform,
    "dns": dns_step.perform,
    "check": cross_cluster_checks.perform,
}


async def run_step(ctx: RunContext, step: Step, hold: TaskHold, budget: float | None, *, again: bool = False) -> Result:
    """Run a step and return its result. Errors other than cancellation are reported in the result.

    `budget` is the step's timeout in seconds, which also limits Helm's hooks. Set `again` when retrying a failed step,
    so that the clusters are re-read first.
    """
    if (
        not step.managed
        and step.id not in ctx.handoffs.awaited_steps
        and find_home(step) in ctx.proposal.attendance.skipped_clusters
    ):
        is_pending = any(step.id in step_ids for step_ids in ctx.proposal.pending.values())
        note = f"cluster {find_home(step)} takes no part in this run"
        return Result("skipped", f"pending: {note}" if is_pending else note, is_foreign=True, code=CLUSTER_ABSENT)
    if not step.managed and step.id not in ctx.handoffs.awaited_steps:
        return Result("skipped", "run by another operator", is_foreign=True)
    started = asyncio.get_running_loop().time()

    async def attempt(after_outage: bool) -> Result:
        if _is_left_by_repair(ctx, step):
            return Result("ok" if await restore_labels(ctx, step) else "unchanged")
        if not step.managed:
            return await wait_for_operators.perform(ctx, step)
        if again or after_outage or _is_moved_with_node(ctx, step):
            await decide_steps_again(ctx, step.id)
        remaining_budget = None if budget is None else budget - (asyncio.get_running_loop().time() - started)
        if isinstance(step, ReleaseStep):
            return await _perform_release(ctx, step, hold, remaining_budget)
        is_relabelled = await restore_labels(ctx, step)
        result = await _PERFORMERS[step.kind](ctx, step)
        return replace(result, outcome="ok") if is_relabelled and result.outcome == "unchanged" else result

    try:
        result = await retry_after_outage(ctx, step, ctx.cancel, attempt)
    except BevelError as error:
        if error.code in {Code.CHART_MISSING, Code.CHART_RENDER, Code.ACCESS_DENIED}:
            ctx.progress.codes.add(error.code)
        access = CommandAccess(_get_context(ctx, step))
        remedy = error.advice.bind(access).spell() if isinstance(error, StepDataError) else error.remedy
        return Result.failed(" ".join((error.message, *error.details)), remedy, code=error.code)
    except ApiError as error:
        return _explain_api_error(ctx, step, error)
    except OSError as error:
        if error.errno not in _LOCAL_REMEDIES:  # the scheduler handles the rest, such as TimeoutError
            raise
        file_name = f"{error.filename}: " if error.filename else ""
        remedy = f"{_LOCAL_REMEDIES[error.errno]}, then run the same command again. Completed steps are skipped."
        return Result.failed(f"Error on this machine: {file_name}{error.strerror}", remedy)
    return _record_result(ctx, step, result)


def _is_left_by_repair(ctx: RunContext, step: Step) -> bool:
    """Return whether a repair skips a step, because running it could apply an edit or wait for one."""
    is_affected = is_beside_unfinished_change(ctx.proposal) or (ctx.options.repair and step.kind == "secret")
    return is_affected and not will_change(step, ctx.decisions)


def _is_moved_with_node(ctx: RunContext, step: Step) -> bool:
    return any(routes.id == step.id for routes in ctx.schedule.node_routes.values())


async def _perform_release(ctx: RunContext, step: ReleaseStep, hold: TaskHold, budget: float | None) -> Result:
    await mark_own_revision(ctx, step)
    decision = ctx.decisions[step.id]
    if decision.action == "none" and decision.unrepaired is not None:
        return Result.failed(decision.unrepaired.message, decision.unrepaired.remedy)
    if decision.action == "none" and decision.ready:
        is_changed = step.id in ctx.proposal.nodes.reclaiming or _is_moved_with_node(ctx, step)
        return Result("ok" if is_changed else "unchanged")
    return wait_for_operators.hold_vote(ctx, step) or await release_step.perform(ctx, step, hold, budget)


def _explain_api_error(ctx: RunContext, step: Step, error: ApiError) -> Result:
    if ctx.cancel.aborting.is_set():
        return Result("cancelled", "stopped")
    if error.status == 401:
        ctx.progress.codes.add(Code.ACCESS_DENIED)
    remedy = "Run the same command again when the cluster responds. Completed steps are skipped."
    if not error.is_transient:
        remedy = "Fix the cause, then run the same command again. Completed steps are skipped."
    return explain_api_error(_get_context(ctx, step), error, remedy)


def _record_result(ctx: RunContext, step: Step, result: Result) -> Result:
    """Record what the step changed, and return the result to report."""
    if result.outcome == "ok" and step.kind in {"namespace", "secret", "keys"}:
        ctx.record_change(step)
    if result.outcome == "unchanged" and gateway_step.is_gateway_new(ctx, step):
        result = replace(result, outcome="ok")
    return result


def _get_context(ctx: RunContext, step: Step) -> str:
    """Return the kubeconfig context of the first cluster that the step acts in."""
    return next(
        (ctx.clusters[name].context for name in list_required_clusters(step) if name in ctx.clusters), step.cluster
    )
