"""Execution of one step, by its kind. Errors become results, so a failed step does not end the run."""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.confirm import decide_steps_again
from bevel_tui.operations.deploy.dns import dns_step, first_node, gateway_step
from bevel_tui.operations.deploy.install import handoff_step, keys_step, object_steps, wait_for_bundle
from bevel_tui.operations.deploy.install.api_outage import (
    explain_api_error,
    retry_after_outage,
)
from bevel_tui.operations.deploy.probe import cross_cluster_checks
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result, TaskHold
from bevel_tui.plan.ownership import acting_in
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.records.text.shell import in_context

#: errors of this machine: no disk space, too many open files, no permissions for the temporary folder
_HERE = frozenset({errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EMFILE, errno.ENFILE, errno.EACCES, errno.ENOMEM})
_ROOM = "Free up disk space or set TMPDIR to a folder with enough free space, then run the same command again. Completed steps are skipped."
#: by the kind of a step, its function. Only a release holds a slot and needs to know its timeout
_PERFORMERS: Mapping[str, Callable[[RunContext, Any], Awaitable[Result]]] = {
    "namespace": object_steps.create_namespace,
    "secret": object_steps.write_secret,
    "keys": keys_step.perform,
    "handoff": handoff_step.perform,
    "address": first_node.wait_for_address,
    "dns": dns_step.perform,
    "check": cross_cluster_checks.perform,
}


async def carry_out(
    ctx: RunContext, step: Step, hold: TaskHold, budget: float | None, *, again: bool = False
) -> Result:
    """Carry out a step.

    `budget` is its timeout in seconds, which also limits Helm's hooks. `again` means that the step has failed before,
    so the clusters are read again first. Raises only cancellation errors.
    """
    if not step.managed and step.id not in ctx.handoffs.awaited_steps:
        return Result("skipped", "run by its owner", is_foreign=True)
    began = asyncio.get_running_loop().time()

    async def attempt(after_silence: bool) -> Result:
        if not step.managed:
            return await wait_for_bundle.perform(ctx, step)
        if again or after_silence:
            await decide_steps_again(ctx, step.id)
        remaining_budget = None if budget is None else budget - (asyncio.get_running_loop().time() - began)
        if isinstance(step, ReleaseStep):
            return await _perform_release(ctx, step, hold, remaining_budget)
        return await _PERFORMERS[step.kind](ctx, step)

    try:
        result = await retry_after_outage(ctx, step, ctx.cancel, attempt)
    except BevelError as error:
        if error.code in {Code.CHART_MISSING, Code.CHART_RENDER, Code.ACCESS_DENIED}:
            ctx.progress.codes.add(error.code)
        remedy = in_context(error.remedy, _context_of(ctx, step))
        return Result.failed(" ".join((error.message, *error.details)), remedy, code=error.code)
    except ApiError as error:
        return _explain_api_error(ctx, step, error)
    except OSError as error:
        if error.errno not in _HERE:  # other errors, such as TimeoutError, are handled by the executor
            raise
        file_name = f"{error.filename}: " if error.filename else ""
        return Result.failed(f"This machine: {file_name}{error.strerror}", _ROOM)
    return _record_result(ctx, step, result)


async def _perform_release(ctx: RunContext, step: ReleaseStep, hold: TaskHold, budget: float | None) -> Result:
    if ctx.decisions[step.id].action == "none" and ctx.decisions[step.id].ready:
        return Result("unchanged")
    from bevel_tui.operations.deploy.install import release_step  # a run without changes needs none of its modules

    return await release_step.perform(ctx, step, hold, budget)


def _explain_api_error(ctx: RunContext, step: Step, error: ApiError) -> Result:
    if ctx.cancel.aborting.is_set():
        return Result("cancelled", "stopped")
    if error.status == 401:
        ctx.progress.codes.add(Code.ACCESS_DENIED)
    later = "Run the same command again when the cluster responds. Completed steps are skipped."
    return explain_api_error(_context_of(ctx, step), error, later)


def _record_result(ctx: RunContext, step: Step, result: Result) -> Result:
    """Note what the step has changed, and return the result that the run reports."""
    if result.outcome == "ok" and step.kind in {"namespace", "secret", "keys"}:
        ctx.record_change(step)
    if result.outcome == "unchanged" and gateway_step.is_gateway_new(ctx, step):
        result = replace(result, outcome="ok")
    if step.managed and result.outcome in DONE:
        _report_ready_handoffs(ctx, step)
    return result


def _context_of(ctx: RunContext, step: Step) -> str:
    """Return the context of the first cluster in which the step acts."""
    return next((ctx.clusters[name].context for name in acting_in(step) if name in ctx.clusters), step.cluster)


def _report_ready_handoffs(ctx: RunContext, step: Step) -> None:
    """Notify the user of handoffs that are now ready for other operators. A run without changes need not repeat that."""
    for name in ctx.handoffs.notices.finished(step.id):
        if ctx.progress.changed:
            ctx.emit(Notice(text=f"Ready for {name}: bevel-tui handoff export --for {name}"))
