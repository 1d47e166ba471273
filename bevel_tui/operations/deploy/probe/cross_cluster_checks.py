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
from bevel_tui.operations.deploy.probe.ledger_verdict import judge_ledger
from bevel_tui.operations.deploy.run.check_barriers import CheckProgress, CheckRounds
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import stored_records
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import CheckDone
from bevel_tui.records.steps import CheckStep, Step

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
    final_steps, running = final_check_steps(steps), proposal.running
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
    for task in ctx.checks.early.values():
        task.cancel()
    await asyncio.gather(*ctx.checks.early.values(), return_exceptions=True)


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
    return (
        early_results
        if early_results and all(r.status != "failed" for r in early_results)
        else await _check_from_pod(ctx, step)
    )


async def _check_after_closing(ctx: RunContext, step: CheckStep) -> list[CheckResult]:
    """The results of `Checks.after_closing` for one cluster."""
    check = platform(ctx.network.platform.type).checks().after_closing
    unwanted = "" if ctx.network.probe.pods else "the preset disables pods for checks (probe.pods)"
    return (
        await check(ctx.network, ClusterPods(ctx.network, {step.cluster: ctx.access(step)}, unwanted)) if check else []
    )


async def perform(ctx: RunContext, step: CheckStep) -> Result:
    """Run a check step of the plan, or one of the final ones. Raises ApiError."""
    if step in ctx.checks.final_steps:
        return await _check_network(ctx, step)
    return await check_step.perform(ctx, step, start_early_checks)


async def _check_network(ctx: RunContext, step: CheckStep) -> Result:
    """Run the checks that need the whole network. Raises ApiError."""
    access, rounds, reach = ctx.access(step), ctx.checks.results, ctx.tools.reach
    from_inside = _should_check_inside(ctx)
    results: dict[tuple[str, str, str, str], CheckResult] = {}
    early: dict[str, asyncio.Future[list[CheckResult]]] = {}

    def report(result: CheckResult) -> None:
        results[result.id, result.cluster, result.target, result.vantage] = result
        ctx.emit(CheckDone(step=step.id, result=result))

    async def check_nodes(retry: float) -> None:
        step_with_endpoints = replace(step, endpoints=rounds.endpoints.get(step.cluster, ()))
        async for result in reach.settled(
            access, step_with_endpoints, find_gateway_step(ctx.plan, step.cluster), retry
        ):
            rounds.answered(result)
            if result.id != "protocol":  # reported with the first check
                report(result)

    async def questions() -> Result:
        sends_transaction = ctx.checks.needs_transaction and rounds.first(step.cluster)
        if rounds.well and sends_transaction:
            early["sent"] = asyncio.ensure_future(reach.transactions(rounds))
        if rounds.well and from_inside:
            early["inside"] = asyncio.ensure_future(_results_from_inside(ctx, step))
        if not _has_final_answers(ctx):
            await check_nodes(ctx.network.probe.retry)
        checked_at = asyncio.get_running_loop().time()
        rounds.here.leave(step.id)
        await rounds.here.wait()
        for result in reach.agreement(step.cluster, rounds):
            rounds.add_result(result)
            report(result)
        further = await (early.get("inside") or _results_from_inside(ctx, step)) if from_inside else []
        if sends_transaction:
            further += await _send_transactions(reach, rounds, early.get("sent"))
        if ctx.options.close:
            further += await _check_after_closing(ctx, step)
        for result in further:
            rounds.add_result(result)
            report(result)
        rounds.end.leave(step.id)
        await rounds.end.wait()
        has_failed = any(result.status == "failed" and result.vantage == "here" for result in results.values())
        if has_failed and asyncio.get_running_loop().time() - checked_at > _OLD:
            await check_nodes(0.0)
        rounds.repeated.leave(step.id)
        await rounds.repeated.wait()
        if rounds.first(step.cluster) and (line := await _judge_ledger(ctx, step)) is not None:
            report(line)
        combined_result = summarize_results(list(results.values()))
        return combined_result if from_inside or combined_result.outcome != "ok" else Result("unchanged", WITHOUT)

    try:
        return await ctx.cancel.unless_stopped(questions()) or STOPPED
    finally:
        rounds.leave(step.id)
        for task in early.values():
            task.cancel()
        await asyncio.gather(*early.values(), return_exceptions=True)


async def _judge_ledger(ctx: RunContext, step: CheckStep) -> CheckResult | None:
    total = ctx.checks.results.proof(step.cluster, ctx.plan.network_name)
    if total is None:
        return None
    results, retry = [*ctx.checks.results.list_results(), total], choose_retry_time(ctx.network)
    return await judge_ledger(ctx.proposal, ctx.clusters, results, retry, holds_lease=True) or total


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
