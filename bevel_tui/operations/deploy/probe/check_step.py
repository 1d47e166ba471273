"""Run the check steps for deployed components. Failed checks are repeated for a while, because a ledger needs time to
start.

Each step checks from this machine. With `together` it also compares the answers of all clusters, and with `inside` a
pod of the cluster checks every gateway. `bevel-tui check` does all this in one step for each cluster, a deployment in
separate steps (`cross_cluster_checks`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.dns.addresses import find_gateway_step, locate_endpoints
from bevel_tui.operations.deploy.probe.grown_rounds import end_grown_rounds
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.checks import Ready
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import CheckDone, CheckRetried, FindingRaised, StepWaiting
from bevel_tui.records.findings import insert_context
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep
from bevel_tui.tasks import gather_or_stop, run_tasks

STOPPED = Result("cancelled", "stopped while checking")
_Tell = Callable[[CheckResult], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckSettings:
    """The settings of a run's checks.

    - `hosts`: filled with the addresses that were found, by endpoint
    - `rounds`: filled with the answers
    - `retry`: seconds for which failed checks are repeated
    - `together`: wait for the steps of all clusters and compare their answers
    - `here`: report the results from this machine
    - `inside`: also check from pods
    - `ready`: returns when an endpoint can be checked
    - `transaction`: send a transaction
    - `judge`: returns the last line for all results, in place of their summary
    """

    reach: Reachability
    plan: Plan
    emit: Emitter
    cancel: Cancellation
    hosts: dict[str, str]
    rounds: CheckRounds
    retry: float = 0.0
    together: bool = False
    here: bool = True
    inside: bool = False
    ready: Ready | None = None
    transaction: bool = False
    judge: Callable[[Sequence[CheckResult]], Awaitable[CheckResult | None]] | None = None


async def perform(ctx: RunContext, step: CheckStep, answered: Callable[[RunContext, CheckStep], None]) -> Result:
    """Check each component after its release has ended, and repeat failed checks as set in the preset.

    `answered` is called when no check has failed, perhaps before the last releases have ended. Raises ApiError.
    """
    ctx.tools.reach.report_retry = lambda result, seconds: ctx.emit(CheckRetried(result=result, seconds_left=seconds))
    needs = ctx.progress.needs.get(step.id, ())
    releases = [each for each in ctx.plan.steps if isinstance(each, ReleaseStep) and each.id in needs]

    async def ready(endpoint: Endpoint | None) -> None:
        awaited_releases = needs if endpoint is None else [each.id for each in releases if _serves(each, endpoint)]
        missing = ctx.progress.find_unfinished(awaited_releases)
        if missing:
            waiting_for = tuple(f"{name} to finish" for name in missing)
            ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=waiting_for))
            await ctx.progress.wait_for_success(awaited_releases)

    asking = CheckSettings(
        reach=ctx.tools.reach,
        plan=ctx.plan,
        emit=ctx.emit,
        cancel=ctx.cancel,
        hosts=ctx.progress.hosts,
        rounds=ctx.checks.results,
        retry=choose_retry_time(ctx.network),
        ready=ready if ctx.progress.find_unfinished(needs) else None,
    )

    async def skip_after_failure() -> Result:
        return skip_for(await ctx.progress.wait_for_failure(needs))

    async def check_unless_skipped() -> Result:
        async with run_tasks(_check_components(ctx, step, asking, answered), skip_after_failure()) as tasks:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            return next(task for task in tasks if task.done()).result()

    return await ctx.cancel.unless_stopped(check_unless_skipped()) or STOPPED


async def _check_components(
    ctx: RunContext, step: CheckStep, asking: CheckSettings, answered: Callable[[RunContext, CheckStep], None]
) -> Result:
    needs = ctx.progress.needs.get(step.id, ())
    await end_grown_rounds(ctx, step)
    result = await run_checks(asking, ctx.access(step), step)
    if result.outcome == "failed" and ctx.progress.find_unfinished(needs):
        await ctx.progress.wait_for_success(needs)  # the last releases can take minutes, and may end the failure
        result = await run_checks(replace(asking, ready=None, retry=0.0), ctx.access(step), step)
    if result.outcome == "ok":
        answered(ctx, step)
    await ctx.progress.wait_for_success(needs)
    if result.outcome == "failed":
        await _report_crashing_pods(ctx, step)
    return result


async def _report_crashing_pods(ctx: RunContext, step: CheckStep) -> None:
    """Emit a finding for each pod of the checked releases that ends with errors.

    Some charts give their nodes no readiness probe. Their releases are complete as soon as the program starts, and an error
    that ends it later only shows as an address without an answer.
    """
    from bevel_tui.diagnosis.diagnose import diagnose_objects  # a run whose checks pass needs no rules

    own = _list_checked_objects(ctx, step)
    access = ctx.access(step)
    namespaces = sorted({namespace for namespace, _, _ in own})
    object_caches = [ctx.tools.watcher.object_cache(step.cluster, access.client, namespace) for namespace in namespaces]
    await gather_or_stop(*(object_cache.follow(("Pod", "ReplicaSet", "Event")) for object_cache in object_caches))
    snapshot = ctx.tools.watcher.snapshot(step.cluster, object_caches, ctx.failure_logs.get(step.cluster, {}))
    for finding in diagnose_objects(snapshot, ctx.pending(step.cluster)):
        pod = snapshot.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
        if pod and finding.severity == "error" and (pod.namespace, *workload_of(snapshot, pod, "Pod")) in own:
            ctx.emit(FindingRaised(step=step.id, finding=insert_context(finding, access.context)))


def _list_checked_objects(ctx: RunContext, step: CheckStep) -> set[tuple[str, str, str]]:
    """Namespace, kind and name of the objects in the releases with endpoints."""
    needed = (ctx.progress.steps.get(name) for name in ctx.progress.needs.get(step.id, ()))
    releases = (release for release in needed if isinstance(release, ReleaseStep) and release.endpoints)
    refs = (item.ref for release in releases for item in release.expects)
    return {(ref.namespace, ref.kind, ref.name) for ref in refs if ref.namespace is not None}


def _serves(release: ReleaseStep, endpoint: Endpoint) -> bool:
    """Whether an endpoint needs a release. Its route and its component can be in different releases."""
    is_component = (release.organization, release.release) == (endpoint.organization, endpoint.release)
    return is_component or any(own.id == endpoint.id for own in release.endpoints)


def choose_retry_time(network: Network) -> float:
    """Seconds for which failed checks are repeated after a deployment."""
    if "retry" in network.probe.model_fields_set:
        return network.probe.retry
    return max(network.probe.retry, platform(network.platform.type).checks().start)


async def run_checks(asking: CheckSettings, access: ConnectedCluster, step: CheckStep) -> Result:
    """Run all checks and report each result immediately. Ends early if the run is stopped. Raises ApiError.

    First looks up addresses that were unknown when the plan was made.
    """
    step = replace(step, endpoints=await locate_endpoints(step.endpoints, access.client, asking.plan))
    asking.hosts.update({endpoint.id: endpoint.host for endpoint in step.endpoints})
    results: list[CheckResult] = []

    def tell(result: CheckResult) -> None:
        results.append(result)
        asking.emit(CheckDone(step=step.id, result=result))

    async def check_all() -> Result:
        await _check_from_here(asking, access, step, tell if asking.here else lambda result: None)
        if asking.together:
            await _check_with_others(asking, access, step, tell)
        return summarize_results(results)

    try:
        return await asking.cancel.unless_stopped(check_all()) or STOPPED
    finally:
        if asking.together:
            asking.rounds.leave(step.id)


async def _check_from_here(asking: CheckSettings, access: ConnectedCluster, step: CheckStep, tell: _Tell) -> None:
    rounds = asking.rounds
    reach = asking.reach
    gateway = find_gateway_step(asking.plan, step.cluster)
    rounds.forget(step.cluster)
    rounds.endpoints[step.cluster] = step.endpoints
    async for result in reach.check(access, step, gateway, asking.retry, settled=asking.together, ready=asking.ready):
        rounds.answered(result)
        tell(result)
    if asking.together:
        rounds.here.leave(step.id)
        await rounds.here.wait()
        for result in reach.agreement(step.cluster, rounds):
            rounds.add_result(result)
            tell(result)


async def _check_with_others(asking: CheckSettings, access: ConnectedCluster, step: CheckStep, tell: _Tell) -> None:
    """The checks from pods, the transaction and the Ledger line, which need the steps of all clusters."""
    rounds = asking.rounds
    if asking.inside:
        async for result in asking.reach.inside(access, step.id, rounds, asking.retry):
            rounds.add_result(result)
            tell(result)
    if asking.transaction and rounds.first(step.cluster):
        for result in await asking.reach.transactions(rounds):
            rounds.add_result(result)
            tell(result)
    rounds.end.leave(step.id)
    await rounds.end.wait()
    line = rounds.proof(step.cluster, asking.plan.network_name)
    if asking.judge is not None and rounds.first(step.cluster):
        line = await asking.judge([*rounds.list_results(), *([line] if line else [])]) or line
    if line is not None:
        tell(line)


async def ask_elsewhere(reach: Reachability, near: ConnectedCluster, step: CheckStep, emit: Emitter) -> Result:
    """Check another operator's cluster from here: its names, and the services behind them. Raises ApiError.

    Endpoints whose addresses only that operator can look up are left out.
    """
    visible_step = replace(step, endpoints=tuple(e for e in step.endpoints if e.address is None and not e.node_port))
    async for result in reach.elsewhere(near, visible_step):
        emit(CheckDone(step=step.id, result=result))
    return Result("ok")


def summarize_results(results: list[CheckResult]) -> Result:
    """The result of a step with these answers."""
    failed = [result for result in results if result.status == "failed"]
    if not failed:
        return Result("ok")
    first = failed[0]
    more = f" (and {len(failed) - 1} more of {len(results)} checks)" if len(failed) > 1 else ""
    return Result("failed", problem=Problem(f"{first.target}: {first.summary}{more}", first.remedy or ""))
