"""Run the check steps for deployed components, retrying failed checks for a while because ledgers start slowly.

These steps check one cluster each, from this machine. The checks that involve all clusters follow in
`cross_cluster_checks`.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Collection
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.endpoint_addresses import find_gateway_step, locate_endpoints
from bevel_tui.clusters.shared_connections import get_shared_connections
from bevel_tui.diagnosis.diagnose import diagnose_objects
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.probe.ledger_health import read_health
from bevel_tui.operations.deploy.probe.round_timeouts import (
    list_timed_validators,
    may_need_reset,
    reset_grown_round_timeouts,
)
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.operations.deploy.run.wait_for_nodes import NodeWait, is_ledger_new, wait_until_caught_up
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.checks import Ready
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.events import CheckDone, CheckRetried, FindingRaised
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep
from bevel_tui.system.tasks import gather_or_stop, run_tasks

STOPPED = Result("cancelled", "stopped while checking")


async def perform(ctx: RunContext, step: CheckStep) -> Result:
    """Check each component once its release has finished, retrying failed checks as configured in the preset.

    Raises ApiError.
    """
    ctx.tools.reach.report_retry = lambda result, seconds: ctx.emit(CheckRetried(result=result, seconds_left=seconds))
    needs = ctx.progress.needs.get(step.id, ())

    async def skip_after_failure() -> Result:
        return skip_for(await ctx.progress.wait_for_failure(needs))

    async def check_unless_skipped() -> Result:
        async with run_tasks(_check_components(ctx, step), skip_after_failure()) as tasks:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            return next(task for task in tasks if task.done()).result()

    return await ctx.cancel.unless_stopped(check_unless_skipped()) or STOPPED


async def _wait_for_endpoint(ctx: RunContext, step: CheckStep, endpoint: Endpoint | None) -> None:
    """Wait until an endpoint can be checked, or until all can if `endpoint` is None."""
    needs = ctx.progress.needs.get(step.id, ())
    releases = [each for each in ctx.plan.steps if isinstance(each, ReleaseStep) and each.id in needs]
    awaited_releases = needs if endpoint is None else [each.id for each in releases if is_served_by(endpoint, each)]
    missing = ctx.progress.find_unfinished(awaited_releases)
    if missing:
        ctx.report_wait(step, *(f"{name} to finish" for name in missing))
        await ctx.progress.wait_for_success(awaited_releases)
    await NodeWait(ctx, step, (), _list_rebuilding_candidates(ctx, awaited_releases)).run()


def _list_rebuilding_candidates(ctx: RunContext, step_ids: Collection[str]) -> list[str]:
    """Return the nodes among these steps that this run has started, if such nodes rebuild anything."""
    changed_ids = ctx.progress.changed.intersection(step_ids)
    recovery = platform(ctx.network.platform.type).checks().recovery
    if not changed_ids or is_ledger_new(ctx) or recovery is None or recovery.find_rebuild is None:
        return []
    return [node.id for node in ctx.catch_up.nodes if node.id in changed_ids]


async def _has_caught_up_since(ctx: RunContext, step: CheckStep) -> bool:
    """Wait for the cluster's nodes that are making progress, and return whether there were any."""
    await ctx.catch_up.refresh(0.0)
    node_ids = [node.id for node in ctx.catch_up.nodes if node.cluster == step.cluster]
    progressing_ids = [backlog.node.id for backlog in ctx.catch_up.list_progressing(node_ids)]
    return bool(progressing_ids) and await wait_until_caught_up(ctx, step, progressing_ids)


async def _check_components(ctx: RunContext, step: CheckStep) -> Result:
    needs = ctx.progress.needs.get(step.id, ())
    retry = choose_retry_time(ctx.network)
    must_wait = ctx.progress.find_unfinished(needs) or _list_rebuilding_candidates(ctx, needs)
    check = partial(_check_once, ctx, step, retry, partial(_wait_for_endpoint, ctx, step) if must_wait else None)
    result = await _check_and_query_nodes(ctx, check) if _should_query_nodes(ctx, step) else None
    if result is None:
        await reset_grown_round_timeouts(ctx, step)
        result = await check()
    if result.outcome == "failed" and ctx.progress.find_unfinished(needs):
        await ctx.progress.wait_for_success(needs)  # they can take minutes, and may fix the failure
        result = await _check_once(ctx, step, 0.0)
    if result.outcome == "failed" and await _has_caught_up_since(ctx, step):
        result = await _check_once(ctx, step, retry)
    await ctx.progress.wait_for_success(needs)
    if result.outcome == "failed":
        await _report_crashing_pods(ctx, step)
    return result


def _should_query_nodes(ctx: RunContext, step: CheckStep) -> bool:
    """Return whether this step queries the nodes for the whole run, which needs a run that leaves them as they are."""
    if ctx.leases or get_shared_connections() is None:
        return False
    validators = list_timed_validators(ctx)
    if validators:
        return step.cluster == validators[0].cluster
    has_metrics = platform(ctx.network.platform.type).checks().node_metrics(ctx.network) is not None
    return has_metrics and step.cluster == min(final.cluster for final in ctx.checks.final_steps)


async def _check_and_query_nodes(ctx: RunContext, check: Callable[[], Awaitable[Result]]) -> Result | None:
    """Query the nodes during `check`, as `status` does. Return None if the validators may have to restart first."""
    async with run_tasks(check()) as (checking,):
        snapshot, health = await read_health(ctx.proposal, ctx.clusters, (), holds_lease=True)
        if may_need_reset(health):
            return None
        ctx.checks.early_snapshot = snapshot
        return await checking


async def _check_once(ctx: RunContext, step: CheckStep, retry: float, ready: Ready | None = None) -> Result:
    results = []
    async for result in check_endpoints(ctx, ctx.tools.reach, ctx.checks.results, step, retry, ready=ready):
        results.append(result)
        ctx.emit(CheckDone(step=step.id, result=result))
    return summarize_results(results)


async def _report_crashing_pods(ctx: RunContext, step: CheckStep) -> None:
    """Emit a finding for each crashing pod in the checked releases.

    Some charts have no readiness probe, so their releases count as ready as soon as the container starts. A later crash
    would otherwise only show up as an address that does not respond.
    """
    own = _list_checked_objects(ctx, step)
    access = ctx.access(step)
    namespaces = sorted({namespace for namespace, _, _ in own})
    object_caches = [ctx.tools.watcher.object_cache(step.cluster, access.client, namespace) for namespace in namespaces]
    await gather_or_stop(*(object_cache.follow(("Pod", "ReplicaSet", "Event")) for object_cache in object_caches))
    snapshot = ctx.tools.watcher.snapshot(step.cluster, object_caches, ctx.failure_logs.get(step.cluster, {}))
    for finding in diagnose_objects(snapshot, ctx.pending(step.cluster)):
        pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
        if pod and finding.severity == "error" and (pod.namespace, *workload_of(snapshot, pod, "Pod")) in own:
            ctx.emit(FindingRaised(step=step.id, finding=finish_finding(finding, CommandAccess(access.context))))


def _list_checked_objects(ctx: RunContext, step: CheckStep) -> set[tuple[str, str, str]]:
    """Return the namespace, kind and name of every object in the checked releases that have endpoints."""
    needed = (ctx.progress.steps.get(name) for name in ctx.progress.needs.get(step.id, ()))
    releases = (release for release in needed if isinstance(release, ReleaseStep) and release.endpoints)
    refs = (item.ref for release in releases for item in release.expects)
    return {(ref.namespace, ref.kind, ref.name) for ref in refs if ref.namespace is not None}


def is_served_by(endpoint: Endpoint, release: ReleaseStep) -> bool:
    """Return whether an endpoint depends on a release. Its route and its component can be in different releases."""
    is_component = (release.organization, release.release) == (endpoint.organization, endpoint.release)
    return is_component or any(own.id == endpoint.id for own in release.endpoints)


def choose_retry_time(network: Network) -> float:
    """Return how long to retry failed checks after a deployment, in seconds."""
    if "retry" in network.probe.model_fields_set:
        return network.probe.retry
    return max(network.probe.retry, platform(network.platform.type).checks().start)


async def check_endpoints(
    run: Run | RunContext,
    reach: Reachability,
    results: CheckResults,
    step: CheckStep,
    retry: float,
    *,
    settled: bool = False,
    ready: Ready | None = None,
) -> AsyncIterator[CheckResult]:
    """Run `Reachability.check` for a step, and record and yield each result as it arrives. Raises ApiError.

    Addresses that were unknown at planning time are looked up first.
    """
    access = run.clusters[step.cluster]
    step = replace(step, endpoints=await locate_endpoints(step.endpoints, access.client, run.plan))
    run.progress.hosts.update({endpoint.id: endpoint.host for endpoint in step.endpoints})
    results.reset_local(step.cluster, (one for one in step.endpoints if one.id not in reach.uninstalled_ids))
    gateway = find_gateway_step(run.plan, step.cluster)
    async for result in reach.check(access, step, gateway, retry, settled=settled, ready=ready):
        yield results.add_local(result)


def summarize_results(results: list[CheckResult]) -> Result:
    """Combine individual check results into the result of the step."""
    failed = [result for result in results if result.status == "failed"]
    if not failed:
        return Result("ok")
    first = failed[0]
    more = f" ({len(failed)} of {len(results)} checks failed)" if len(failed) > 1 else ""
    return Result("failed", problem=Problem(f"{first.target}: {first.summary}{more}", first.remedy or ""))
