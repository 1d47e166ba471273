"""Install one release and wait until it is ready.

Helm only applies the objects, and bevel-tui watches their state in the cluster. It also watches while Helm runs hooks,
so that a hook that cannot succeed fails the step without waiting for Helm's timeout.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.nodes.keep_volumes import keep_volumes, read_workload_pods
from bevel_tui.clusters.nodes.node_control import read_pods
from bevel_tui.clusters.nodes.node_pods import NodePods, has_started
from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.operations.deploy.dns.wait_cluster_dns import wait_for_names
from bevel_tui.operations.deploy.install.apply_release import apply_release
from bevel_tui.operations.deploy.install.begin_catch_up import begin_catch_up
from bevel_tui.operations.deploy.install.check_branches import check_branches
from bevel_tui.operations.deploy.install.image_pulls import require_images_of
from bevel_tui.operations.deploy.install.outdated_peers import restart_outdated_peers
from bevel_tui.operations.deploy.install.pin_images import choose_digest
from bevel_tui.operations.deploy.install.release_milestones import ReleaseMilestones
from bevel_tui.operations.deploy.install.reset_round_timers import resume_ledger
from bevel_tui.operations.deploy.install.rolling_restart import wait_for_turn
from bevel_tui.operations.deploy.install.rollout import begin_restart, end_restart, wait_for_changed_nodes
from bevel_tui.operations.deploy.install.switch_routes import move_routes
from bevel_tui.operations.deploy.install.terminating_objects import wait_for_deleted_objects
from bevel_tui.operations.deploy.install.wait_for_ledger import select_first_joins, wait_for_ledger_sync
from bevel_tui.operations.deploy.install.wait_until_ready import STOPPED_WAIT, ReleaseWait
from bevel_tui.operations.deploy.recording.mark_volumes import mark_before_start
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, TaskHold
from bevel_tui.operations.deploy.run.wait_for_nodes import follow_nodes, plan_job_wait
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gateways import gateway_users
from bevel_tui.plan.decide.repair_table import TABLE, hooks_of
from bevel_tui.plan.observed.held_claims import list_workloads_with_claims
from bevel_tui.plan.observed.node_roles import find_consensus_container, find_endorser, list_consensus_sets
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.effects import locate_in_cluster
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.system.tasks import run_tasks

#: Helm's hook timeout is this many seconds shorter than the time left for the step.
_TIMEOUT_MARGIN_SECONDS = 10.0
#: Seconds added to Helm's timeout if the user can extend the step, so that only the step's own deadline applies.
_TIMEOUT_EXTENSION_SECONDS = 86400.0
#: The hook timeout, in seconds, for a step that has no timeout.
_HOOK_TIMEOUT = 900
#: How long a step retains its slot while it waits for nodes.
_SLOT_SECONDS = 30.0
#: Seconds between reads of a restarted node's log.
_POLL_INTERVAL_SECONDS = 1.0


async def perform(ctx: RunContext, step: ReleaseStep, hold: TaskHold, budget: float | None) -> Result:
    """Apply the release's decision and wait until it is ready.

    `budget` is in seconds. Raises ApiError or BevelError.
    """
    async with run_tasks(follow_nodes(ctx)):
        try:
            return await _apply_decision(ctx, step, hold, budget)
        finally:
            end_restart(ctx, step)
            if ctx.schedule.stops is not None:
                ctx.schedule.stops.end_stop(step.id)


async def _apply_decision(ctx: RunContext, step: ReleaseStep, hold: TaskHold, budget: float | None) -> Result:
    deadline = partial(_find_deadline, ctx, asyncio.get_running_loop().time(), budget)
    decision = _decide_with_files(ctx, step, ctx.decisions[step.id])
    if decision.action == "refuse":
        return _describe_refusal(ctx, step, decision)
    if not await _wait_for_nodes(ctx, step, hold):
        return Result("cancelled", "stopped while waiting for nodes to catch up")
    failure = await check_branches(ctx, step, hold) or await restart_outdated_peers(ctx, step, hold)
    if failure:
        return failure
    first_joins = select_first_joins(ctx, step)
    if first_joins is not None:
        failure = await _install_first_joins(ctx, first_joins, decision, deadline)
        if failure:
            return failure
        records = await ctx.evaluate(lambda now: now.running.revisions(first_joins))
        decision = ctx.decisions[step.id] = _require_upgrade(step, replace(decision, records=records))
    ledger_result = await wait_for_ledger_sync(ctx, step) or await resume_ledger(ctx, step)
    if ledger_result:
        return ledger_result
    step = decision.form or step
    if decision.waits_for_job:
        step = replace(step, later=())
    waiting = ReleaseWait.of(ctx, step)
    if decision.action == "install":
        later = {product.ref: product.awaited for product in step.produces}
        waiting.parts = ReleaseMilestones(tuple(ctx.schedule.parts.get(step.id, ())), hold, later)
        waiting.parts.reached("begun")
    await waiting.follow()
    if decision.action != "none":
        await ctx.cancel.unless_stopped(require_images_of(ctx, step.id))
        if not await choose_digest(ctx, step, decision):
            return Result("cancelled", "stopped while pulling the image")
        failure = await wait_for_changed_nodes(ctx, step, hold)
        failure = failure or await _install(ctx, step, decision, waiting, deadline)
        if failure:
            return failure
    hold.release()
    if decision.unrepaired is not None:
        return Result.failed(decision.unrepaired.message, decision.unrepaired.remedy)
    await begin_catch_up(ctx, step)
    waiting.parts.reached("applied")
    unfinished = await waiting.until()
    if unfinished is None and decision.action != "none" and step.id in ctx.schedule.in_turn:
        unfinished = await _wait_for_rejoin(ctx, step, waiting)
    is_changed = decision.action != "none" or step.id in ctx.proposal.repairs
    return unfinished or Result("ok" if is_changed else "unchanged")


def _find_deadline(ctx: RunContext, started: float, budget: float | None) -> float | None:
    """Return when the step times out, unless more progress is made."""
    return None if budget is None else max(started, ctx.work.progressed_at) + budget


async def _wait_for_nodes(ctx: RunContext, step: ReleaseStep, hold: TaskHold) -> bool:
    """Wait for the nodes that the release's Jobs need. Return False if the run is stopped meanwhile."""
    wait = plan_job_wait(ctx, step)
    if wait is None:
        return True
    # A long wait must not keep other releases from using Helm.
    timer = asyncio.get_running_loop().call_later(_SLOT_SECONDS, hold.release)
    try:
        return await wait.run() or not ctx.cancel.stopping.is_set()
    finally:
        timer.cancel()


def _decide_with_files(ctx: RunContext, step: ReleaseStep, decision: Decision) -> Decision:
    """Return the decision, changed to an upgrade if the release's handoff files changed during this run.

    This only applies to a release that is otherwise unchanged, and to the files in `Handoffs.followed_files`.
    """
    if decision.uses_helm or decision.action == "refuse" or decision.digest is not None or decision.located is None:
        return decision
    if ctx.handoffs.followed_files(step.id) == decision.files:
        return decision
    return _require_upgrade(step, decision)


def _require_upgrade(step: ReleaseStep, decision: Decision) -> Decision:
    repair = TABLE["different", hooks_of(step.expects)]
    return replace(decision, action=repair.action, cause=repair.cause, repair=repair)


async def _install_first_joins(
    ctx: RunContext, step: ReleaseStep, decision: Decision, deadline: Callable[[], float | None]
) -> Result | None:
    """Join only some orderers to a channel. Return None when they have joined, or the step's result otherwise."""
    if not decision.uses_helm:
        decision = _require_upgrade(step, decision)
    waiting = ReleaseWait.of(ctx, step)
    await waiting.follow()
    return await _install(ctx, step, decision, waiting, deadline) or await waiting.until()


async def _install(
    ctx: RunContext, step: ReleaseStep, decision: Decision, waiting: ReleaseWait, deadline: Callable[[], float | None]
) -> Result | None:
    """Install, upgrade or repair the release with Helm. Return None on success, or the step's result otherwise."""
    if not await wait_for_names(ctx, step):
        return Result("cancelled", "stopped while waiting for hostnames to resolve inside the cluster")
    unfinished = None if step.id in ctx.proposal.nodes.unguarded_ids else await wait_for_turn(ctx, step)
    if unfinished is not None:
        return unfinished
    await begin_restart(ctx, step)
    await mark_before_start(ctx, step, decision)
    hook_timeout = _choose_hook_timeout(deadline(), extendable=ctx.control is not None)
    ctx.progress.changed.add(step.id)
    await wait_for_deleted_objects(ctx, step, waiting.objects.object_cache, repaired=decision.action == "repair")
    if decision.action == "install":
        ctx.progress.created.add(step.id)
        if await ctx.evaluate(lambda now: now.running.has_data(step)):
            ctx.progress.inherited.add(step.id)
    access = ctx.access(step)
    changes = []
    if decision.repair is not None and decision.repair.uninstall:
        steps = [other for other in ctx.plan.steps if other.cluster == step.cluster]
        changes.append(await ctx.evaluate(lambda now: gateway_users.describe_reinstallation(now.running, step, steps)))
    async with keep_volumes(access, await read_workload_pods(access, _list_stopping_workloads(ctx, step))):
        unfinished = await move_routes(ctx, step)  # last, because the node has no route from here until it is back
        if unfinished is not None:
            return unfinished
        with loss_gate.issue_permit(changes).use(step.id, access.context, step.namespace):
            return await apply_release(ctx, step, decision, waiting, hook_timeout)


def _list_stopping_workloads(ctx: RunContext, step: ReleaseStep) -> list[ObjectRef]:
    """Return the workloads with volumes whose pods Helm may stop. For a caller-supplied plan, that is not known."""
    workloads = list_workloads_with_claims(step)
    if ctx.proposal.command.plan is not None:
        return workloads
    return [ref for ref in workloads if locate_in_cluster(step.cluster, ref) in ctx.proposal.nodes.stopped]


def _choose_hook_timeout(deadline: float | None, *, extendable: bool) -> int:
    """Return Helm's timeout for hooks, in seconds."""
    if deadline is None:
        return _HOOK_TIMEOUT
    seconds_left = deadline - asyncio.get_running_loop().time() - _TIMEOUT_MARGIN_SECONDS
    if extendable:
        seconds_left += _TIMEOUT_EXTENSION_SECONDS
    return max(10, int(seconds_left))


def _describe_refusal(ctx: RunContext, step: ReleaseStep, decision: Decision) -> Result:
    context = ctx.access(step).context
    message = f"bevel-tui will not change release {step.namespace}/{step.release}: {decision.explanation.spell()}."
    if decision.repair is not TABLE["unknown", "none"]:
        return Result.failed(message, "Change the preset as shown, then run the same command again.")
    command = ShellCommand("helm", ("status", step.release), step.namespace).for_context(context)
    return Result.failed(
        message,
        "After ten minutes, bevel-tui treats a pending operation as interrupted. "
        f"Check the release status: {command.spell()}",
    )


async def _wait_for_rejoin(ctx: RunContext, step: ReleaseStep, waiting: ReleaseWait) -> Result | None:
    """Wait until a restarted node has rejoined consensus or, for a peer, has started up.

    Pod readiness is not enough, because the pod becomes ready long before that.
    """
    is_voter = find_consensus_container(step.chart) is not None
    goal = "participate in consensus" if is_voter else "endorse transactions"
    sets = list_consensus_sets(step) or list_rendered(step, "StatefulSet")
    node = NodePods.of_release(ctx.access(step), ctx.network, step, sets)
    loop = asyncio.get_running_loop()
    started = loop.time()
    is_reported = False
    while is_voter or find_endorser(step.chart) is not None:
        # The step does not otherwise wait for these StatefulSets. Read them first, so that the pod list includes their
        # new pods.
        unready = await ctx.evaluate(lambda now: _list_unready_pods(now.running, step, sets))
        starting = await _list_starting_pods(node, waiting.objects.history, started, unready)
        if not starting:
            break
        if not is_reported:
            ctx.report_wait(step, *(f"Pod {name} to {goal} again" for name in starting))
            is_reported = True
        if await ctx.cancel.pause(_POLL_INTERVAL_SECONDS):
            return STOPPED_WAIT
        unfinished = await waiting.until()
        if unfinished:
            return unfinished
    if ctx.schedule.stops is not None:
        ctx.schedule.stops.record_node_return(step.id)
    return None


async def _list_starting_pods(
    node: NodePods, old_uids: frozenset[str], started: float, unready: list[str]
) -> list[str]:
    """Return the `unready` pods if there are any, or else the new pods that are not working yet."""
    # List the pods directly, because the pod watch can lag behind the StatefulSet watch.
    new_pods = [pod for pod in map(Pod, await read_pods(node)) if pod.uid not in old_uids]
    waited = asyncio.get_running_loop().time() - started
    return unready or [pod.name for pod in new_pods if not await has_started(node, pod, waited)]


def _list_unready_pods(running: ObservedState, step: ReleaseStep, sets: Iterable[ObjectRef]) -> list[str]:
    later = pair_each(partial(running.get, step.cluster), (ref for ref in sets if ref in step.later))
    return [ref.first_pod for ref, obj in later if evaluate_readiness(ref.kind, obj).state != "ready"]
