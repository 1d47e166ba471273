"""Run the check steps for deployed components, retrying failed checks for a while because ledgers start slowly.

Every step runs its checks from this machine. With `CheckSettings.together`, it also compares the results of all
clusters, and with `CheckSettings.inside`, a pod in the cluster checks every gateway. `bevel-tui check` does all of this
in one step per cluster, whereas a deployment uses separate steps (see `cross_cluster_checks`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass, replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.endpoint_addresses import find_gateway_step, locate_endpoints
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.probe.round_timeouts import reset_grown_round_timeouts
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.operations.deploy.run.wait_for_nodes import NodeWait, is_ledger_new, wait_until_caught_up
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.common.pod_commands import FailedNodes
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.checks import Ready
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.events import CheckDone, CheckRetried, FindingRaised, StepWaiting
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep
from bevel_tui.tasks import gather_or_stop, run_tasks

STOPPED = Result("cancelled", "stopped while checking")
_Report = Callable[[CheckResult], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckSettings:
    """The settings for a run's checks.

    - `hosts`: receives the addresses that were found, keyed by endpoint
    - `rounds`: receives the results
    - `retry`: how long to retry failed checks, in seconds
    - `together`: wait for the steps of all clusters and compare their results
    - `here`: report the results of checks from this machine
    - `inside`: also run checks from pods
    - `ready`: waits until an endpoint can be checked
    - `transaction`: if set, a test transaction is sent, which avoids the nodes that this function returns
    - `evaluate`: computes the final line from all results, replacing the default summary, and may revise some of them
    """

    reach: Reachability
    plan: Plan
    emit: Callable[[CheckDone], object]
    cancel: Cancellation
    hosts: dict[str, str]
    rounds: CheckRounds
    retry: float = 0.0
    together: bool = False
    here: bool = True
    inside: bool = False
    ready: Ready | None = None
    transaction: Callable[[Sequence[CheckResult]], Awaitable[FailedNodes]] | None = None
    evaluate: Callable[[Sequence[CheckResult], _Report], Awaitable[CheckResult | None]] | None = None


async def perform(ctx: RunContext, step: CheckStep, answered: Callable[[RunContext, CheckStep], None]) -> Result:
    """Check each component once its release has finished, retrying failed checks as configured in the preset.

    `answered` is called if all checks pass, which may be before the last releases have finished. Raises ApiError.
    """
    ctx.tools.reach.report_retry = lambda result, seconds: ctx.emit(CheckRetried(result=result, seconds_left=seconds))
    needs = ctx.progress.needs.get(step.id, ())
    releases = [each for each in ctx.plan.steps if isinstance(each, ReleaseStep) and each.id in needs]

    async def ready(endpoint: Endpoint | None) -> None:
        awaited_releases = needs if endpoint is None else [each.id for each in releases if is_served_by(endpoint, each)]
        missing = ctx.progress.find_unfinished(awaited_releases)
        if missing:
            waiting_for = tuple(f"{name} to finish" for name in missing)
            ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=waiting_for))
            await ctx.progress.wait_for_success(awaited_releases)
        await _wait_for_rebuilds(ctx, step, awaited_releases)

    settings = CheckSettings(
        reach=ctx.tools.reach,
        plan=ctx.plan,
        emit=ctx.emit,
        cancel=ctx.cancel,
        hosts=ctx.progress.hosts,
        rounds=ctx.checks.results,
        retry=choose_retry_time(ctx.network),
        ready=ready if ctx.progress.find_unfinished(needs) or _list_rebuilding_candidates(ctx, needs) else None,
    )

    async def skip_after_failure() -> Result:
        return skip_for(await ctx.progress.wait_for_failure(needs))

    async def check_unless_skipped() -> Result:
        async with run_tasks(_check_components(ctx, step, settings, answered), skip_after_failure()) as tasks:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            return next(task for task in tasks if task.done()).result()

    return await ctx.cancel.unless_stopped(check_unless_skipped()) or STOPPED


def _list_rebuilding_candidates(ctx: RunContext, step_ids: Collection[str]) -> list[str]:
    """Return the nodes among these steps that this run has started, if such nodes rebuild anything."""
    changed_ids = ctx.progress.changed.intersection(step_ids)
    recovery = platform(ctx.network.platform.type).checks().recovery
    if not changed_ids or is_ledger_new(ctx) or recovery is None or recovery.find_rebuild is None:
        return []
    return [node.id for node in ctx.catch_up.nodes if node.id in changed_ids]


async def _wait_for_rebuilds(ctx: RunContext, step: CheckStep, step_ids: Collection[str]) -> None:
    await NodeWait(ctx, step, (), _list_rebuilding_candidates(ctx, step_ids)).run()


async def _has_caught_up_since(ctx: RunContext, step: CheckStep) -> bool:
    """Wait for the cluster's nodes that are making progress, and return whether there were any."""
    await ctx.catch_up.refresh(0.0)
    node_ids = [node.id for node in ctx.catch_up.nodes if node.cluster == step.cluster]
    progressing_ids = [backlog.node.id for backlog in ctx.catch_up.list_progressing(node_ids)]
    return bool(progressing_ids) and await wait_until_caught_up(ctx, step, progressing_ids)


async def _check_components(
    ctx: RunContext, step: CheckStep, settings: CheckSettings, answered: Callable[[RunContext, CheckStep], None]
) -> Result:
    needs = ctx.progress.needs.get(step.id, ())
    await reset_grown_round_timeouts(ctx, step)
    result = await run_checks(settings, ctx.access(step), step)
    if result.outcome == "failed" and ctx.progress.find_unfinished(needs):
        await ctx.progress.wait_for_success(needs)  # they can take minutes, and may fix the failure
        result = await run_checks(replace(settings, ready=None, retry=0.0), ctx.access(step), step)
    if result.outcome == "failed" and await _has_caught_up_since(ctx, step):
        result = await run_checks(replace(settings, ready=None), ctx.access(step), step)
    if result.outcome == "ok":
        answered(ctx, step)
    await ctx.progress.wait_for_success(needs)
    if result.outcome == "failed":
        await _report_crashing_pods(ctx, step)
    return result


async def _report_crashing_pods(ctx: RunContext, step: CheckStep) -> None:
    """Emit a finding for each crashing pod in the checked releases.

    Some charts have no readiness probe, so their releases count as ready as soon as the container starts. A later crash
    would otherwise only show up as an address that does not respond.
    """
    from bevel_tui.diagnosis.diagnose import diagnose_objects  # imported lazily: only needed on failure
    from bevel_tui.diagnosis.finish import finish_finding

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


async def run_checks(settings: CheckSettings, access: ConnectedCluster, step: CheckStep) -> Result:
    """Run a step's checks, reporting each result as it arrives, until they finish or the run is stopped.

    Addresses that were unknown at planning time are looked up first. Raises ApiError.
    """
    step = replace(step, endpoints=await locate_endpoints(step.endpoints, access.client, settings.plan))
    settings.hosts.update({endpoint.id: endpoint.host for endpoint in step.endpoints})
    results: list[CheckResult] = []

    def report(result: CheckResult) -> None:
        results.append(result)
        settings.emit(CheckDone(step=step.id, result=result))

    async def check_all() -> Result:
        await _check_from_here(settings, access, step, report if settings.here else lambda result: None)
        if settings.together:
            await _check_with_others(settings, access, step, report)
        return summarize_results(results)

    try:
        return await settings.cancel.unless_stopped(check_all()) or STOPPED
    finally:
        if settings.together:
            settings.rounds.leave(step.id)


async def _check_from_here(settings: CheckSettings, access: ConnectedCluster, step: CheckStep, report: _Report) -> None:
    rounds = settings.rounds
    reach = settings.reach
    gateway = find_gateway_step(settings.plan, step.cluster)
    rounds.forget(step.cluster)
    rounds.endpoints[step.cluster] = tuple(one for one in step.endpoints if one.id not in reach.uninstalled_ids)
    async for result in reach.check(
        access, step, gateway, settings.retry, settled=settings.together, ready=settings.ready
    ):
        rounds.answered(result)
        report(result)
    if settings.together:
        rounds.here.leave(step.id)
        await rounds.here.wait()
        for result in reach.agreement(step.cluster, rounds):
            rounds.add_result(result)
            report(result)


async def _check_with_others(
    settings: CheckSettings, access: ConnectedCluster, step: CheckStep, report: _Report
) -> None:
    """Run the checks that involve all clusters: the in-cluster checks, the test transaction and the ledger summary."""
    rounds = settings.rounds

    def revise(result: CheckResult) -> None:
        if settings.here:
            settings.emit(CheckDone(step=step.id, result=result))

    if settings.inside:
        async for result in settings.reach.inside(access, step.id, rounds, settings.retry):
            rounds.add_result(result)
            report(result)
    if settings.transaction and rounds.first(step.cluster):
        failed = await settings.transaction(rounds.list_results())
        for result in await settings.reach.transactions(rounds, failed):
            rounds.add_result(result)
            report(result)
    rounds.end.leave(step.id)
    await rounds.end.wait()
    line = rounds.proof(step.cluster, settings.plan.network_name)
    if settings.evaluate is not None and rounds.first(step.cluster):
        line = await settings.evaluate([*rounds.list_results(), *([line] if line else [])], revise) or line
    if line is not None:
        report(line)


async def check_unmanaged_cluster(
    reach: Reachability, near: ConnectedCluster, step: CheckStep, emit: Emitter
) -> Result:
    """Check the hostnames and services of another operator's cluster from this machine. Raises ApiError.

    Endpoints whose addresses only that operator can look up are skipped.
    """
    visible_step = replace(step, endpoints=tuple(e for e in step.endpoints if e.address is None and not e.node_port))
    async for result in reach.elsewhere(near, visible_step):
        emit(CheckDone(step=step.id, result=result))
    return Result("ok")


def summarize_results(results: list[CheckResult]) -> Result:
    """Combine individual check results into the result of the step."""
    failed = [result for result in results if result.status == "failed"]
    if not failed:
        return Result("ok")
    first = failed[0]
    more = f" ({len(failed)} of {len(results)} checks failed)" if len(failed) > 1 else ""
    return Result("failed", problem=Problem(f"{first.target}: {first.summary}{more}", first.remedy or ""))
