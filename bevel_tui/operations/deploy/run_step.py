"""Execution of one step, by its kind. Errors become results, so a failed step does not end the run."""

from __future__ import annotations

import asyncio
import errno
from dataclasses import replace

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.compare.compare_steps import compare_again
from bevel_tui.operations.deploy.dns import dns_step, gateway_step
from bevel_tui.operations.deploy.install import (
    handoff_step,
    keys_step,
    namespace_step,
    passwords_step,
    release_step,
    secret_step,
    wait_for_bundle,
)
from bevel_tui.operations.deploy.install.api_outage import describe_error, remedy_for, retry_after_outage
from bevel_tui.operations.deploy.probe import check_step, cross_cluster_checks
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import DONE, Hold, Result
from bevel_tui.plan.ownership import acting_in
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    PasswordsStep,
    ReleaseStep,
    SecretStep,
    Step,
)
from bevel_tui.records.text.shell import in_context

#: errors of this machine: no disk space, too many open files, no permissions for the temporary folder
_HERE = frozenset({errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EMFILE, errno.ENFILE, errno.EACCES, errno.ENOMEM})
_ROOM = "Free up disk space or set TMPDIR to a folder with enough free space, then run the same command again. Completed steps are skipped."


async def carry_out(ctx: RunContext, step: Step, hold: Hold, budget: float | None, *, again: bool = False) -> Result:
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
            await compare_again(ctx, step.id)
        remaining_budget = None if budget is None else budget - (asyncio.get_running_loop().time() - began)
        return await _perform_by_kind(ctx, step, hold, remaining_budget)

    try:
        result = await retry_after_outage(ctx, step, ctx.cancel, attempt)
    except BevelError as error:
        if error.code in {Code.CHART_MISSING, Code.CHART_RENDER, Code.ACCESS_DENIED}:
            ctx.progress.codes.add(error.code)
        return Result(
            "failed",
            problem=Problem(
                " ".join((error.message, *error.details)),
                in_context(error.remedy, _context_of(ctx, step)),
                code=str(error.code),
            ),
        )
    except ApiError as error:
        if ctx.cancel.aborting.is_set():
            return Result("cancelled", "stopped")
        if error.status == 401:
            ctx.progress.codes.add(Code.ACCESS_DENIED)
        later = "Run the same command again when the cluster responds. Completed steps are skipped."
        return Result(
            "failed", problem=Problem(describe_error(_context_of(ctx, step), error), remedy_for(error, later))
        )
    except OSError as error:
        if error.errno not in _HERE:  # other errors, such as TimeoutError, are handled by the executor
            raise
        file_name = f"{error.filename}: " if error.filename else ""
        return Result("failed", problem=Problem(f"This machine: {file_name}{error.strerror}", _ROOM))
    if result.outcome == "ok" and isinstance(step, NamespaceStep | SecretStep | KeysStep):
        ctx.progress.changed.add(step.id)
        if step.id in ctx.decisions and ctx.decisions[step.id].action == "create":
            ctx.progress.created.add(step.id)
    if result.outcome == "unchanged" and isinstance(step, AddressStep | DnsStep) and _is_gateway_new(ctx, step):
        result = replace(result, outcome="ok")
    if step.managed and result.outcome in DONE:
        _report_ready_handoffs(ctx, step)
    return result


def _is_gateway_new(ctx: RunContext, step: AddressStep | DnsStep) -> bool:
    """Whether this run has installed the gateway, so that its address and names are new although nothing had to wait."""
    address_step = step if isinstance(step, AddressStep) else ctx.progress.steps.get(step.address_step)
    return address_step is not None and not ctx.progress.created.isdisjoint(address_step.needs)


def _context_of(ctx: RunContext, step: Step) -> str:
    """Return the context of the first cluster in which the step acts."""
    return next((ctx.clusters[name].context for name in acting_in(step) if name in ctx.clusters), step.cluster)


def _report_ready_handoffs(ctx: RunContext, step: Step) -> None:
    """Notify the user of handoffs that are now ready for other operators.

    A run without changes need not repeat the notice.
    """
    for name in ctx.handoffs.notices.finished(step.id):
        if ctx.progress.changed:
            ctx.emit(Notice(text=f"Ready for {name}: bevel-tui handoff export --for {name}"))


async def _perform_by_kind(ctx: RunContext, step: Step, hold: Hold, budget: float | None) -> Result:
    match step:
        case NamespaceStep():
            return await namespace_step.perform(ctx, step)
        case SecretStep():
            return await secret_step.perform(ctx, step)
        case PasswordsStep():
            return await passwords_step.perform(ctx, step)
        case KeysStep():
            return await keys_step.perform(ctx, step)
        case ReleaseStep():
            return await release_step.perform(ctx, step, hold, budget)
        case HandoffStep():
            return await handoff_step.perform(ctx, step)
        case AddressStep():
            return await gateway_step.perform(ctx, step)
        case DnsStep():
            return await dns_step.perform(ctx, step)
        case CheckStep():
            if step in ctx.checks.final_steps:
                return await cross_cluster_checks.perform(ctx, step)
            return await check_step.perform(ctx, step, cross_cluster_checks.start_early_checks)
    return Result("failed", problem=Problem(f"steps of kind {step.kind} are not supported"))
