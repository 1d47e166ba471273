"""Run a plan's steps in parallel, subject to their dependencies, concurrency limits and decisions."""

from __future__ import annotations

import contextlib
from collections.abc import Hashable, Iterable, Mapping

from bevel_tui.operations.deploy.install.restore_release import restore_connections
from bevel_tui.operations.deploy.install.rolling_restart import order_node_changes
from bevel_tui.operations.deploy.install.rollout import report_held_change
from bevel_tui.operations.deploy.install.switch_routes import install_interim_forms
from bevel_tui.operations.deploy.links.link_step import choose_hold_limit, prepare_link_tests
from bevel_tui.operations.deploy.probe.cross_cluster_checks import plan_final_checks
from bevel_tui.operations.deploy.readers.decide_again import decide_steps_again
from bevel_tui.operations.deploy.run.handoffs import Handoffs
from bevel_tui.operations.deploy.run.run_context import ImageDigests, Rollout, RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, TaskHold, execute
from bevel_tui.operations.deploy.run_step import run_step
from bevel_tui.operations.deploy.stall_causes import StallCauses
from bevel_tui.plan.decide.decision import may_change
from bevel_tui.plan.decide.gateways.route_switch import plan_route_switch
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.early_start_conditions import collect_waits
from bevel_tui.plan.ownership import list_required_clusters, run_needs
from bevel_tui.records.steps import CheckStep, HandoffStep, LinkStep, ReleaseStep, Step, StepNeed

#: The milestone that every step reaches as soon as it starts.
BEGUN = "begun"


def create_run_context(run: Run, proposal: Proposal) -> RunContext:
    """Create the context that all steps of a proposal share."""
    return RunContext(
        proposal=proposal,
        network=proposal.reachable_network,
        plan=proposal.plan,
        decisions=dict(proposal.decisions),
        options=run.options,
        clusters=run.clusters,
        leases=run.leases,
        emit=run.emit,
        cancel=run.cancel,
        control=run.control,
        progress=run.progress,
        stalls=run.stalls,
        diagnose=run.backends.diagnose,
        work=run.work,
        tools=run.tools,
        images=ImageDigests(built=run.built_images),
        rollout=Rollout(marks=dict(proposal.nodes.marks)),
        checks=plan_final_checks(proposal, run.select_steps(proposal.plan.steps)),
        handoffs=Handoffs.of(proposal.plan),
    )


async def execute_plan(run: Run, ctx: RunContext, steps: tuple[Step, ...]) -> None:
    """Run `steps` and the tests of their new links, followed by the final checks."""
    await restore_connections(ctx, run.select_steps(steps))
    await _prepare_route_switch(ctx, steps)
    await _order_steps(ctx, steps)
    links = await prepare_link_tests(ctx, steps)
    causes = StallCauses(ctx, links.tester)
    run.stalls.find_causes = causes.find
    progress = run.progress
    options = run.options
    tasks = []
    positions = {name: position for position, name in enumerate(progress.needs)}
    for step in sorted((*run.select_steps(steps), *links.steps), key=lambda step: positions[step.id]):
        tasks.append(_make_task(ctx, step, progress.needs[step.id], progress.partial_needs.get(step.id, {})))
    for step in ctx.checks.final_steps:
        # Final checks also run after failures, because they compare their results with those of failed checks.
        tasks.append(Task(step.id, after=step.needs, budget=options.budget("check")))
    capacity = {"helm": options.helm_processes}
    capacity.update({f"helm/{name}": options.helm_per_cluster for name in ctx.clusters})

    async def perform(task: Task, hold: TaskHold) -> Result:
        hold.reached(BEGUN)
        is_retry = progress.attempts[task.id] > 1
        step = progress.steps[task.id]
        with contextlib.ExitStack() as permits:
            for name in ctx.clusters.keys() & list_required_clusters(step):
                permits.enter_context(run.proposal.permit.use(step.id, ctx.clusters[name].context))
            if isinstance(step, LinkStep):
                return await links.perform(step, hold)
            return await run_step(ctx, step, hold, task.budget, again=is_retry)

    async def investigate(task: Task, result: Result) -> Result:
        step = progress.steps[task.id]
        if isinstance(step, LinkStep):
            return links.end_hold(step) if result.outcome == "timed-out" else result
        if not isinstance(step, ReleaseStep) or step.id not in ctx.started_releases:
            return result
        return await causes.explain_failure(step, result)

    try:
        await execute(
            tasks,
            perform,
            capacity=capacity,
            cancel=run.cancel,
            observe=run.report_step,
            control=run.control,
            attend=run.attended,
            investigate=investigate,
            work=run.work,
        )
        report_held_change(ctx)
    finally:
        await run.stalls.stop_searches()
        await causes.close()
        await links.tester.close()


async def _prepare_route_switch(ctx: RunContext, steps: tuple[Step, ...]) -> None:
    """Keep the routes of running nodes working while they move to a token. Raises ApiError or BevelError."""
    switch = plan_route_switch(steps, ctx.decisions)
    ctx.schedule.route_order = switch.order
    ctx.schedule.node_routes = switch.node_routes
    if switch.interim:
        await install_interim_forms(ctx, switch.interim)
        for form in switch.interim:
            await decide_steps_again(ctx, form.id)


async def _order_steps(ctx: RunContext, steps: tuple[Step, ...]) -> None:
    """Compute each step's dependencies for this run, including the release milestones it waits for. Raises ApiError."""
    needs, partial_needs = list_needs_and_milestones(steps)
    for name, earlier_steps in ctx.proposal.returning.after.items():
        # These validators must not start together, so each waits for the earlier ones to finish.
        earlier_ids = [step.id for step in earlier_steps if may_change(ctx.decisions[step.id])]
        needs[name] = tuple(dict.fromkeys((*needs[name], *earlier_ids)))
        partial_needs[name] = {
            need: part for need, part in partial_needs.get(name, {}).items() if need not in earlier_ids
        }
    ctx.schedule.parts = _collect_awaited_parts(partial_needs.values())
    ordered_needs = await order_node_changes(ctx, needs)
    ctx.progress.partial_needs = {
        name: {need: part for need, part in parts.items() if need in ordered_needs[name]}
        for name, parts in partial_needs.items()
    }
    ctx.progress.needs = {**ordered_needs, **{step.id: step.needs for step in ctx.checks.final_steps}}


def _collect_awaited_parts(partial_needs: Iterable[Mapping[str, Hashable]]) -> dict[str, set[StepNeed]]:
    """Return the milestones that other steps wait for, keyed by release."""
    awaited: dict[str, set[StepNeed]] = {}
    for parts in partial_needs:
        for need, part in parts.items():
            awaited.setdefault(need, set())
            if isinstance(part, StepNeed):
                awaited[need].add(part)
    return awaited


def list_needs_and_milestones(
    steps: tuple[Step, ...],
) -> tuple[dict[str, tuple[str, ...]], dict[str, dict[str, Hashable]]]:
    """Return each step's dependencies, and the milestones that the step waits for in them.

    A step that only needs a milestone of a dependency can start before that dependency has finished. For example,
    checks wait for each component individually, so they can start together with the last releases. Other operators'
    steps and handoffs through bundles have no milestones, because only their completion is visible.
    """
    by_id = {step.id: step for step in steps}
    managed_releases = {step.id: step for step in steps if isinstance(step, ReleaseStep) and step.managed}
    needs = run_needs(steps)
    parts = dict[str, dict[str, Hashable]]()
    for name, all_waits in collect_waits(steps).items():
        if needs[name]:
            waits = {need: wait for need, wait in all_waits.items() if need in managed_releases}
            needs[name] += tuple(need for need in waits if need not in needs[name])
            parts[name] = _choose_parts(
                by_id[name], [managed_releases[need] for need in needs[name] if need in managed_releases], waits
            )
    return needs, parts


def _choose_parts(
    step: Step, needed: Iterable[ReleaseStep], waits: Mapping[str, StepNeed | None]
) -> dict[str, Hashable]:
    if isinstance(step, CheckStep):
        return {release.id: BEGUN for release in needed if release.origin == "ledger"}
    # A bundle only offers what finished steps have made.
    must_finish = step.needs if isinstance(step, HandoffStep) and step.crossing == "export" else ()
    return {need: wait for need, wait in waits.items() if wait is not None and need not in must_finish}


def _make_task(ctx: RunContext, step: Step, needs: tuple[str, ...], parts: Mapping[str, Hashable]) -> Task:
    slots: tuple[str, ...] = ()
    if isinstance(step, ReleaseStep) and step.id in ctx.decisions and may_change(ctx.decisions[step.id]):
        slots = ("helm", f"helm/{step.cluster}")
        if step.lane:
            slots = (*slots, f"lane/{step.cluster}/{step.lane}")
    after = ctx.schedule.after.get(step.id, ())
    budget = _choose_timeout(ctx, step, starts_early=bool(parts))
    return Task(step.id, tuple(need for need in needs if need not in after), slots, budget, after, parts)


def _choose_timeout(ctx: RunContext, step: Step, *, starts_early: bool) -> float | None:
    """Return a step's timeout in seconds, or None if only the run's overall timeout applies."""
    if not step.managed or (isinstance(step, HandoffStep) and step.crossing == "import"):
        return None  # another operator can take arbitrarily long
    if isinstance(step, LinkStep):
        return choose_hold_limit(ctx, step)
    budget = ctx.options.budget(step.kind)
    if budget is not None and isinstance(step, ReleaseStep):
        budget += step.waits_up_to
    if budget is None or not isinstance(step, CheckStep) or not starts_early:
        return budget
    release_budget = ctx.options.budget("release")  # the check starts before the last releases finish
    return None if release_budget is None else budget + release_budget
