"""A deployment's final checks, which test connectivity between clusters and agreement between the ledger's nodes.

These steps run after the per-cluster checks, whether those passed or not. Comparing the two distinguishes general
failures from failures that affect only one cluster. The steps are not part of the plan, because they do not change the
network.

In-cluster checks need a Job, so they only run if this run changed something, or if an earlier run did and its
checks failed or were interrupted (see `interrupted_checks`). That way, a run without changes writes nothing.
`bevel-tui check` can run them at any time. If it has found a link blocked, the next run tests the links too.

A network's first deployment, and one that recovers it, also sends a test transaction like
`bevel-tui check --transaction`, unless the chain belongs to others.

If nothing has failed so far, all checks run concurrently. This saves time because an idle chain may produce only one
block per minute, and the transaction triggers a block.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.endpoint_addresses import find_gateway_step
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.clusters.state.link_test_store import store_link_tests
from bevel_tui.operations.deploy.probe import check_step
from bevel_tui.operations.deploy.probe.check_step import STOPPED, choose_retry_time, summarize_results
from bevel_tui.operations.deploy.probe.ledger_health import STALE_AFTER_SECONDS, check_ledger_health, list_ledger_faults
from bevel_tui.operations.deploy.run.check_results import CheckResults, select_latest
from bevel_tui.operations.deploy.run.check_round import CheckRound
from bevel_tui.operations.deploy.run.gateway_endpoints import list_foreign_endpoints
from bevel_tui.operations.deploy.run.reachability_interface import PodVerdict
from bevel_tui.operations.deploy.run.run_context import CheckProgress, RunContext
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
from bevel_tui.system.tasks import stop_tasks

#: The estimated duration of the in-cluster checks.
SECONDS = 10.0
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
        results=CheckResults(common_checks, list_foreign_endpoints(proposal)),
    )


def _should_check_inside(ctx: RunContext) -> bool:
    vantage = ctx.options.vantage
    if vantage is not None:
        return vantage != "here"
    clusters = {cluster.name for cluster in ctx.proposal.network.clusters}
    if any(records.blocked_targets & clusters for records in ctx.proposal.running.records.values()):
        return True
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
    results = ctx.checks.results
    return not results.has_local_failure and platform(ctx.network.platform.type).checks().is_synchronized(results.local)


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
    if step not in ctx.checks.final_steps:
        return await check_step.perform(ctx, step)
    ctx.checks.final_round = ctx.checks.final_round or _FinalRound(ctx)
    results = await ctx.cancel.unless_stopped(ctx.checks.final_round.run_share(step))
    if results is None:
        return STOPPED
    summary = summarize_results(select_latest(results))
    return summary if _should_check_inside(ctx) or summary.outcome != "ok" else Result("unchanged", WITHOUT.spell())


class _FinalRound(CheckRound):
    """The round at the end of a deployment. It builds on the results of the plan's check steps."""

    def __init__(self, ctx: RunContext) -> None:
        super().__init__(ctx.plan.network_name, ctx.tools.reach, ctx.checks.results)
        self._ctx = ctx
        #: By cluster: what its step has started ahead of its turn, and when it has checked the nodes.
        self._early_pods: dict[str, asyncio.Future[PodVerdict]] = {}
        self._early_transactions: dict[str, asyncio.Future[list[CheckResult]]] = {}
        self._checked_at: dict[str, float] = {}

    async def run_share(self, step: CheckStep) -> list[CheckResult]:
        try:
            return await super().run_share(step)
        finally:  # a retry must not reuse the work that this attempt has started early
            await stop_tasks(self._early_pods.pop(step.cluster, None))
            await stop_tasks(self._early_transactions.pop(step.cluster, None))

    def report(self, step: CheckStep, result: CheckResult) -> None:
        super().report(step, result)
        self._emit(step, result)

    def _emit(self, step: CheckStep, result: CheckResult) -> None:
        self._ctx.emit(CheckDone(step=step.id, result=result))

    async def check_from_here(self, step: CheckStep) -> None:
        ctx = self._ctx
        await wait_until_caught_up(ctx, step, _list_awaited_nodes(ctx))
        if ctx.checks.needs_transaction and self.is_first(step) and not self.results.has_local_failure:
            self._early_transactions[step.cluster] = asyncio.ensure_future(self.reach.transactions(self.results))
        if _should_check_inside(ctx) and not self.results.has_local_failure:
            self._early_pods[step.cluster] = asyncio.ensure_future(self._run_pod(step))
        if not _has_final_results(ctx):
            await self._check_nodes(step, ctx.network.probe.retry)
        self._checked_at[step.cluster] = asyncio.get_running_loop().time()

    async def _check_nodes(self, step: CheckStep, retry: float) -> None:
        step = replace(step, endpoints=self.results.endpoints.get(step.cluster, ()))
        gateway = find_gateway_step(self._ctx.plan, step.cluster)
        async for result in self.reach.settled(self._ctx.access(step), step, gateway, retry):
            self.results.add_local(result)
            if result.id != "protocol":  # already reported by the first check
                self.report(step, result)

    async def probe_from_pod(self, step: CheckStep) -> PodVerdict | None:
        """Use the early pod's report, unless it shows a problem, because the nodes may still have been connecting."""
        if step.cluster in self._early_pods:
            evaluate_pod = await self._early_pods[step.cluster]
            await asyncio.wait(self._early_pods.values())  # only the other reports show which peers are missing
            if not any(map(self._may_be_premature, evaluate_pod())):
                return evaluate_pod
        return await self._run_pod(step) if _should_check_inside(self._ctx) else None

    async def _run_pod(self, step: CheckStep) -> PodVerdict:
        return await self.reach.inside(self._ctx.access(step), self.results, self._ctx.network.probe.retry)

    def _may_be_premature(self, result: CheckResult) -> bool:
        is_connecting = result.code == "ledger-missing-peers" and not self.results.has_local_failure
        return result.status == "failed" or is_connecting

    async def send_transactions(self, step: CheckStep) -> list[CheckResult]:
        """Use the early transactions, unless one has failed already, because the nodes may have had no peers yet."""
        early = self._early_transactions.get(step.cluster)
        if early is not None and not (early.done() and any(one.status == "failed" for one in early.result())):
            return await early
        return await self.reach.transactions(self.results) if self._ctx.checks.needs_transaction else []

    async def follow_up(self, step: CheckStep) -> None:
        if self._ctx.options.close:
            self.add_results(step, await _check_after_closing(self._ctx, step))
        has_failed = any((one.status, one.vantage) == ("failed", "here") for one in self.reported[step.cluster])
        if has_failed and asyncio.get_running_loop().time() - self._checked_at[step.cluster] > STALE_AFTER_SECONDS:
            await self._check_nodes(step, 0.0)

    async def report_ledger(self, step: CheckStep, summary: CheckResult | None) -> None:
        ctx = self._ctx
        if summary is None and not ctx.network.platform.joins_chain:
            await store_link_tests(ctx.plan, ctx.clusters, self.results.list_all())
            return
        results = [*self.results.list_all(), *filter(None, [summary])]
        revise = partial(self._emit, step)
        retry = choose_retry_time(ctx.network)
        has_changed = (
            ctx.progress.changed or ctx.proposal.removed or ctx.proposal.repairs or ctx.checks.pending_clusters
        )
        line = await check_ledger_health(
            ctx.proposal,
            ctx.clusters,
            results,
            revise,
            retry,
            holds_lease=True,
            is_unchanged=not has_changed,
            early=ctx.checks.early_snapshot,
        )
        await store_link_tests(ctx.plan, ctx.clusters, results, was_ledger_impaired=line.status == "failed")
        if line.status == "failed":
            for cause in await list_ledger_faults(ctx, results):
                ctx.emit(FindingRaised(step=step.id, finding=cause))
        self.report(step, line)
