"""Final checks of a deployment: connections between the clusters, and agreement between the ledger's nodes.

These check steps run after the checks of the individual clusters, with any result. Together with those, they
distinguish general failures from failures in one cluster only. They are not part of a plan, because they do not change
the network.

Checks from inside a cluster need a Job. They only run if this run has changed something, or if an earlier run did but
ended before its checks (`interrupted_checks`). A run without changes thus writes nothing. `bevel-tui check` can run them at
any time.

The first deployment of a network also sends a transaction, as `bevel-tui check --transaction` does.

If nothing has failed so far, all questions are asked at the same time. An idle chain may create a block only once a
minute, and the transaction ends this wait. The pods start even earlier: when every component has answered, although
the last releases have not ended (`start_early_checks`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.operations.deploy.dns.addresses import find_gateway_step
from bevel_tui.operations.deploy.probe import check_step
from bevel_tui.operations.deploy.probe.check_step import STOPPED, choose_retry_time, summarize_results
from bevel_tui.operations.deploy.probe.ledger_verdict import find_first_cause, judge_ledger
from bevel_tui.operations.deploy.run.check_barriers import CheckProgress, CheckRounds
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import stored_records
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import CheckDone, FindingRaised
from bevel_tui.records.steps import CheckStep, Step
from bevel_tui.tasks import stop_tasks

#: nominal seconds for the checks from inside a cluster
SECONDS = 10.0
#: seconds after which a failed check is repeated before it fails the run. Pods and transactions can take minutes
_OLD = 15.0
WITHOUT = "this run changed nothing, so it started no pods; to test from inside the clusters, run bevel-tui check"


def final_check_steps(steps: Iterable[Step]) -> tuple[CheckStep, ...]:
    """Return the final check steps of a deployment with these steps: one for each managed cluster with checks."""
    checks = [step for step in steps if isinstance(step, CheckStep) and step.managed]
    everyone = tuple(step.id for step in checks)
    return tuple(
        replace(step, id=f"{step.cluster}/matrix", needs=everyone, endpoints=(), domain=None, estimate=SECONDS)
        for step in checks
    )


def plan_final_checks(proposal: Proposal, steps: Iterable[Step]) -> CheckProgress:
    """Return the final checks after `steps`, with those that earlier runs have not made."""
    final_steps = final_check_steps(steps)
    running = proposal.running
    marks = running.pending_checks if final_steps else {}
    is_first = not running.has_inventory and all(each.state == "new" for each in proposal.network.organizations)
    common_checks = platform(proposal.network.platform.type).checks().common
    return CheckProgress(
        final_steps=final_steps,
        pending_clusters=frozenset(marks),
        needs_transaction=bool(final_steps) and (is_first or stored_records.TRANSACTION in marks.values()),
        results=CheckRounds((step.id for step in final_steps), common_checks),
    )


def start_early_checks(ctx: RunContext, answered: CheckStep) -> None:
    """Start the checks from inside when the components of every cluster have answered this machine without a failure.

    Call it when this is true for the cluster of `answered`. `perform` uses the results, and `cancel_early_checks` ends the checks of
    a run that does not get that far.
    """
    ctx.checks.answered_clusters.add(answered.cluster)
    complete = {step.cluster for step in ctx.checks.final_steps} <= ctx.checks.answered_clusters
    if not complete or ctx.checks.early or not ctx.checks.results.well or not _should_check_inside(ctx):
        return
    for step in ctx.checks.final_steps:
        ctx.checks.early[step.cluster] = asyncio.ensure_future(_check_from_pod(ctx, step))


async def cancel_early_checks(ctx: RunContext) -> None:
    """Cancel the checks of `start_early_checks`, and wait until their pods are deleted."""
    await stop_tasks(*ctx.checks.early.values())


def _should_check_inside(ctx: RunContext) -> bool:
    vantage = ctx.options.vantage
    return vantage != "here" and (
        vantage is not None or bool(ctx.progress.changed or ctx.proposal.removed or ctx.checks.pending_clusters)
    )


def _has_final_answers(ctx: RunContext) -> bool:
    """Whether the nodes agreed in their first check, and no step can have changed their answers since."""
    for name, result in ctx.progress.results.items():
        if result.outcome != "unchanged" and not isinstance(ctx.progress.steps[name], CheckStep):
            return False
    rounds = ctx.checks.results
    return rounds.well and platform(ctx.network.platform.type).checks().is_synchronized(rounds.results)


async def _check_from_pod(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    inside = ctx.tools.reach.inside(ctx.access(step), step.id, ctx.checks.results, ctx.network.probe.retry)
    return [result async for result in inside]


async def _results_from_inside(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    """The results of the early checks from inside, or of new ones if there are none or one has failed."""
    early = ctx.checks.early.get(step.cluster)
    early_results = await early if early is not None else []
    if early_results and all(result.status != "failed" for result in early_results):
        return early_results
    return await _check_from_pod(ctx, step)


async def _check_after_closing(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    """The results of `Checks.after_closing` for one cluster."""
    check = platform(ctx.network.platform.type).checks().after_closing
    if check is None:
        return []
    unwanted = "" if ctx.network.probe.pods else "the preset disables pods for checks (probe.pods)"
    return await check(ctx.network, ClusterPods(ctx.network, {step.cluster: ctx.access(step)}, unwanted))


async def perform(ctx: RunContext, step: CheckStep) -> Result:
    """Run a check step of the plan, or one of the final ones. Raises ApiError."""
    if step in ctx.checks.final_steps:
        return await _FinalCheck(ctx, step).run()
    return await check_step.perform(ctx, step, start_early_checks)


class _FinalCheck:
    """The checks of one cluster that need the whole network. The steps of all clusters wait for each other between the rounds."""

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
        """Raises ApiError."""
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
        if rounds.well:
            self._start_early()
        if not _has_final_answers(ctx):
            await self._check_nodes(ctx.network.probe.retry)
        checked_at = loop.time()
        rounds.here.leave(step.id)
        await rounds.here.wait()
        self._add_results(self._reach.agreement(step.cluster, rounds))
        self._add_results(await self._check_further())
        rounds.end.leave(step.id)
        await rounds.end.wait()
        has_failed = any((result.status, result.vantage) == ("failed", "here") for result in self._results.values())
        if has_failed and loop.time() - checked_at > _OLD:
            await self._check_nodes(0.0)
        rounds.repeated.leave(step.id)
        await rounds.repeated.wait()
        if rounds.first(step.cluster) and (line := await _judge_ledger(ctx, step)) is not None:
            self._report(line)
        summary = summarize_results(list(self._results.values()))
        return summary if self._is_from_inside or summary.outcome != "ok" else Result("unchanged", WITHOUT)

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
            if result.id != "protocol":  # reported with the first check
                self._report(result)

    async def _check_further(self) -> list[CheckResult]:
        results = []
        if self._is_from_inside:
            results += await (self._early_pod or _results_from_inside(self._ctx, self._step))
        if self._sends_transaction:
            results += await _send_transactions(self._reach, self._rounds, self._early_transaction)
        if self._ctx.options.close:
            results += await _check_after_closing(self._ctx, self._step)
        return results

    def _add_results(self, results: Iterable[CheckResult]) -> None:
        for result in results:
            self._rounds.add_result(result)
            self._report(result)

    def _report(self, result: CheckResult) -> None:
        self._results[result.id, result.cluster, result.target, result.vantage] = result
        self._ctx.emit(CheckDone(step=self._step.id, result=result))


async def _judge_ledger(ctx: RunContext, step: CheckStep) -> CheckResult | None:
    total = ctx.checks.results.proof(step.cluster, ctx.plan.network_name)
    if total is None:
        return None
    results = [*ctx.checks.results.list_results(), total]
    retry = choose_retry_time(ctx.network)
    line = await judge_ledger(ctx.proposal, ctx.clusters, results, retry, holds_lease=True)
    if line.status == "failed" and (cause := await find_first_cause(ctx.proposal, ctx.clusters, results)):
        ctx.emit(FindingRaised(step=step.id, finding=cause))
    return line


async def _send_transactions(
    reach: Reachability, rounds: CheckRounds, early: asyncio.Future[list[CheckResult]] | None
) -> list[CheckResult]:
    """The results of the transactions that were sent early, or else of new ones.

    The nodes may have lacked peers then. So transactions that failed before the nodes were checked are sent again.
    """
    if early is None:
        return await reach.transactions(rounds)
    too_early = early.done()
    early_results = await early
    failed = any(result.status == "failed" for result in early_results)
    return await reach.transactions(rounds) if too_early and failed else early_results
