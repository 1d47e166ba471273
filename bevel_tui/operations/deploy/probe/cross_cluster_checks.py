"""A deployment's final checks, which test connectivity between clusters and agreement between the ledger's nodes.

These steps run after the per-cluster checks, whether those passed or not. Comparing the two distinguishes general
failures from failures that affect only one cluster. The steps are not part of the plan, because they do not change the
network.

In-cluster checks need a Job, so they only run if this run changed something, or if an earlier run did and its
checks failed or were interrupted (see `interrupted_checks`). That way, a run without changes writes nothing.
`bevel-tui check` can run them at any time.

A network's first deployment, and one that recovers it, also sends a test transaction like
`bevel-tui check --transaction`, unless the chain belongs to others.

If nothing has failed so far, all checks run concurrently. This saves time because an idle chain may produce only one
block per minute, and the transaction triggers a block. The pods start even earlier, as soon as every component has
responded, without waiting for the last releases (see `start_early_checks`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.clusters.endpoint_addresses import find_gateway_step
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.operations.deploy.probe import check_step
from bevel_tui.operations.deploy.probe.check_step import STOPPED, choose_retry_time, summarize_results
from bevel_tui.operations.deploy.probe.ledger_health import check_ledger_health, list_ledger_faults
from bevel_tui.operations.deploy.run.check_barriers import CheckProgress, CheckRounds
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.operations.deploy.run.wait_for_nodes import is_ledger_new, wait_until_caught_up
from bevel_tui.plan.decide.keys.reissued_certificates import REISSUED
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed import stored_records
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import CHECK
from bevel_tui.records.events import CheckDone, FindingRaised
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import CheckStep, ReleaseStep, Step
from bevel_tui.tasks import stop_tasks

#: The estimated duration of the in-cluster checks.
SECONDS = 10.0
#: A failed check older than this is repeated before it fails the run, because pods and transactions can take minutes.
_STALE_AFTER_SECONDS = 15.0
WITHOUT = advise("nothing changed, so no pods were started; to test from inside the clusters, run ", CHECK)


def final_check_steps(steps: Iterable[Step]) -> tuple[CheckStep, ...]:
    """Return a deployment's final check steps, one for each managed cluster that has a check step in `steps`."""
    checks = [step for step in steps if isinstance(step, CheckStep) and step.managed]
    check_ids = tuple(step.id for step in checks)
    return tuple(
        replace(step, id=f"{step.cluster}/matrix", needs=check_ids, endpoints=(), domain=None, estimate=SECONDS)
        for step in checks
    )


def plan_final_checks(proposal: Proposal, steps: Iterable[Step]) -> CheckProgress:
    """Plan the final checks that follow `steps`, including any that earlier runs left pending or failed."""
    final_steps = final_check_steps(steps)
    running = proposal.running
    marks = running.pending_checks if final_steps else {}
    is_first = not running.has_inventory and all(each.state == "new" for each in proposal.network.organizations)
    is_first = is_first or stored_records.TRANSACTION in marks.values()
    stored_marks = {step.cluster: running.records_in(step.cluster).failed_checks for step in final_steps}
    failed_marks = {name: mark for name, mark in stored_marks.items() if mark is not None}
    is_recovery = proposal.returning.has_returning_voters or any(one.is_restored for one in running.records.values())
    is_recovery = is_recovery or any(effect.code == REISSUED for effect in proposal.effects)
    is_owed = stored_records.LATER_TRANSACTION in marks.values() or stored_records.TRANSACTION in failed_marks.values()
    can_send = bool(final_steps) and not proposal.network.platform.joins_chain
    common_checks = platform(proposal.network.platform.type).checks().common
    return CheckProgress(
        final_steps=final_steps,
        pending_clusters=frozenset(marks),
        failed_marks=failed_marks,
        is_first_deployment=is_first,
        needs_transaction=can_send and (is_first or is_recovery or is_owed),
        results=CheckRounds((step.id for step in final_steps), common_checks),
    )


def start_early_checks(ctx: RunContext, answered: CheckStep) -> None:
    """Record that a cluster has passed the checks that run from this machine.

    Once all clusters have passed them, start the in-cluster checks. `perform` picks up the results. If the run does not
    get that far, `cancel_early_checks` cleans up.
    """
    ctx.checks.answered_clusters.add(answered.cluster)
    complete = {step.cluster for step in ctx.checks.final_steps} <= ctx.checks.answered_clusters
    if not complete or ctx.checks.early or not ctx.checks.results.well or not _should_check_inside(ctx):
        return
    for step in ctx.checks.final_steps:
        ctx.checks.early[step.cluster] = asyncio.ensure_future(_check_from_pod(ctx, step))


async def cancel_early_checks(ctx: RunContext) -> None:
    """Cancel the checks started by `start_early_checks`, and wait until their pods are deleted."""
    await stop_tasks(*ctx.checks.early.values())


def _should_check_inside(ctx: RunContext) -> bool:
    vantage = ctx.options.vantage
    if vantage is not None:
        return vantage != "here"
    return bool(ctx.progress.changed or ctx.proposal.removed or ctx.checks.pending_clusters or ctx.checks.failed_marks)


def _list_awaited_nodes(ctx: RunContext) -> list[str]:
    """Return the nodes that must catch up before the final checks.

    These are all nodes if a test transaction must reach them, and otherwise those of the organizations that changed.
    """
    if is_ledger_new(ctx):
        return []
    changed = [ctx.progress.steps.get(name) for name in (*ctx.progress.changed, *ctx.proposal.repairs)]
    organizations = {step.organization for step in changed if isinstance(step, ReleaseStep)}
    if ctx.checks.needs_transaction or ctx.checks.pending_clusters:
        return [node.id for node in ctx.catch_up.nodes if node.managed or ctx.checks.needs_transaction]
    return [node.id for node in ctx.catch_up.nodes if node.organization in organizations] if organizations else []


def _has_final_results(ctx: RunContext) -> bool:
    """Return whether the nodes agreed in the first check and no step has changed anything, so no recheck is needed."""
    for name, result in ctx.progress.results.items():
        if result.outcome != "unchanged" and not isinstance(ctx.progress.steps[name], CheckStep):
            return False
    rounds = ctx.checks.results
    return rounds.well and platform(ctx.network.platform.type).checks().is_synchronized(rounds.results)


async def _check_from_pod(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    inside = ctx.tools.reach.inside(ctx.access(step), step.id, ctx.checks.results, ctx.network.probe.retry)
    return [result async for result in inside]


async def _results_from_inside(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    """Return the results of the early in-cluster checks, rerunning them if they never ran or any of them failed."""
    early = ctx.checks.early.get(step.cluster)
    early_results = await early if early is not None else []
    if early_results and all(result.status != "failed" for result in early_results):
        return early_results
    return await _check_from_pod(ctx, step)


async def _check_after_closing(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    """List what outsiders may have obtained before `close` secured a cluster's organizations.

    This runs the platform's `Checks.after_closing`, if it has one, and returns the results.
    """
    check = platform(ctx.network.platform.type).checks().after_closing
    if check is None:
        return []
    unwanted = "" if ctx.network.probe.pods else "the preset disables pods for checks (probe.pods)"
    return await check(ctx.network, ClusterPods(ctx.network, {step.cluster: ctx.access(step)}, unwanted))


async def perform(ctx: RunContext, step: CheckStep) -> Result:
    """Run a check step, which is either part of the plan or a final check. Raises ApiError."""
    if step in ctx.checks.final_steps:
        return await _FinalCheck(ctx, step).run()
    return await check_step.perform(ctx, step, start_early_checks)


class _FinalCheck:
    """Runs one cluster's share of the network-wide checks, synchronizing with the other clusters between rounds."""

    def __init__(self, ctx: RunContext, step: CheckStep) -> None:
        self._ctx = ctx
        self._step = step
        self._rounds = ctx.checks.results
        self._reach = ctx.tools.reach
        self._is_from_inside = _should_check_inside(ctx)
        self._sends_transaction = ctx.checks.needs_transaction and self._rounds.first(step.cluster)
        self._results: dict[tuple[str, str, str, str], CheckResult] = {}
        self._early_transaction: asyncio.Future[list[CheckResult]] | None = None
        self._early_pod: asyncio.Future[list[CheckResult]] | None = None

    async def run(self) -> Result:
        """Run all rounds and return the step's result. Raises ApiError."""
        try:
            return await self._ctx.cancel.unless_stopped(self._run_rounds()) or STOPPED
        finally:
            self._rounds.leave(self._step.id)
            await stop_tasks(self._early_transaction, self._early_pod)

    async def _run_rounds(self) -> Result:
        ctx = self._ctx
        step = self._step
        rounds = self._rounds
        loop = asyncio.get_running_loop()
        await wait_until_caught_up(ctx, step, _list_awaited_nodes(ctx))
        if rounds.well:
            self._start_early()
        if not _has_final_results(ctx):
            await self._check_nodes(ctx.network.probe.retry)
        checked_at = loop.time()
        rounds.here.leave(step.id)
        await rounds.here.wait()
        self._add_results(self._reach.agreement(step.cluster, rounds))
        self._add_results(await self._run_extra_checks())
        rounds.end.leave(step.id)
        await rounds.end.wait()
        has_failed = any((result.status, result.vantage) == ("failed", "here") for result in self._results.values())
        if has_failed and loop.time() - checked_at > _STALE_AFTER_SECONDS:
            await self._check_nodes(0.0)
        rounds.repeated.leave(step.id)
        await rounds.repeated.wait()
        if rounds.first(step.cluster):
            line = await _check_ledger(ctx, step)
            if line is not None:
                self._report(line)
        summary = summarize_results(list(self._results.values()))
        return summary if self._is_from_inside or summary.outcome != "ok" else Result("unchanged", WITHOUT.spell())

    def _start_early(self) -> None:
        if self._sends_transaction:
            self._early_transaction = asyncio.ensure_future(self._reach.transactions(self._rounds))
        if self._is_from_inside:
            self._early_pod = asyncio.ensure_future(_results_from_inside(self._ctx, self._step))

    async def _check_nodes(self, retry: float) -> None:
        step = replace(self._step, endpoints=self._rounds.endpoints.get(self._step.cluster, ()))
        gateway = find_gateway_step(self._ctx.plan, step.cluster)
        async for result in self._reach.settled(self._ctx.access(step), step, gateway, retry):
            self._rounds.answered(result)
            if result.id != "protocol":  # already reported by the first check
                self._report(result)

    async def _run_extra_checks(self) -> list[CheckResult]:
        results = []
        if self._is_from_inside:
            results += await self._finish_inside_checks()
        if self._sends_transaction:
            results += await _send_transactions(self._reach, self._rounds, self._early_transaction)
        if self._ctx.options.close:
            results += await _check_after_closing(self._ctx, self._step)
        return results

    async def _finish_inside_checks(self) -> list[CheckResult]:
        """Return the in-cluster results, repeating the checks if they ran while the nodes were still connecting."""
        if self._early_pod is None:
            return await _results_from_inside(self._ctx, self._step)
        results = await self._early_pod
        if self._rounds.well and any(result.code == "ledger-missing-peers" for result in results):
            return await _check_from_pod(self._ctx, self._step)
        return results

    def _add_results(self, results: Iterable[CheckResult]) -> None:
        for result in results:
            self._rounds.add_result(result)
            self._report(result)

    def _report(self, result: CheckResult) -> None:
        self._results[result.id, result.cluster, result.target, result.vantage] = result
        self._ctx.emit(CheckDone(step=self._step.id, result=result))


async def _check_ledger(ctx: RunContext, step: CheckStep) -> CheckResult | None:
    total = ctx.checks.results.proof(step.cluster, ctx.plan.network_name)
    if total is None and not ctx.network.platform.joins_chain:
        return None
    results = [*ctx.checks.results.list_results(), *filter(None, [total])]
    retry = choose_retry_time(ctx.network)

    def revise(result: CheckResult) -> None:
        ctx.emit(CheckDone(step=step.id, result=result))

    is_unchanged = not (ctx.progress.changed or ctx.proposal.removed or ctx.proposal.repairs)
    is_unchanged = is_unchanged and not ctx.checks.pending_clusters
    line = await check_ledger_health(
        ctx.proposal, ctx.clusters, results, revise, retry, holds_lease=True, is_unchanged=is_unchanged
    )
    if line.status == "failed":
        for cause in await list_ledger_faults(ctx, results):
            ctx.emit(FindingRaised(step=step.id, finding=cause))
    return line


async def _send_transactions(
    reach: Reachability, rounds: CheckRounds, early: asyncio.Future[list[CheckResult]] | None
) -> list[CheckResult]:
    """Return the results of the test transactions, reusing those that were sent early if possible.

    A transaction that failed before the nodes were checked is sent again, because the nodes may have had no peers yet.
    """
    if early is None:
        return await reach.transactions(rounds)
    too_early = early.done()
    early_results = await early
    failed = any(result.status == "failed" for result in early_results)
    return await reach.transactions(rounds) if too_early and failed else early_results
