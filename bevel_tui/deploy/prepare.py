"""Preparation of a deployment: connect, plan, and decide what each step does. The clusters are only read."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.object_watches import Watcher
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.secret_references import Secrets, environment_without_secrets
from bevel_tui.clusters.state import interrupted_checks, inventory
from bevel_tui.deploy.admission.review import refuse_obstacles
from bevel_tui.deploy.compare import foreign_releases
from bevel_tui.deploy.compare.step_actions import decide_steps
from bevel_tui.deploy.decide import loss_gate
from bevel_tui.deploy.decide.decision import list_available_corrections
from bevel_tui.deploy.decide.destructive_changes import list_preset_changes
from bevel_tui.deploy.dns import external_dns_credentials
from bevel_tui.deploy.install import returning_validators
from bevel_tui.deploy.install.render_check import render_each_chart
from bevel_tui.deploy.install.terminating_objects import wait_for_namespaces
from bevel_tui.deploy.losses import irreversible_changes, lost_organization_keys
from bevel_tui.deploy.permission_review import review_permissions
from bevel_tui.deploy.probe.cross_cluster_checks import final_check_steps
from bevel_tui.deploy.remove.destroy import found_releases, is_present
from bevel_tui.deploy.replan import make_final_plan
from bevel_tui.deploy.revoke_users import plan_revocations
from bevel_tui.deploy.root_owned_volumes import warn_of_root_owned_volumes
from bevel_tui.deploy.run.check_barriers import CheckRounds
from bevel_tui.deploy.run.run_context import Checks, Handoffs, RunContext, Schedule, Tools
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.deploy.run_charts import report_placeholder_charts
from bevel_tui.deploy.running.nodes import read_node_effects
from bevel_tui.deploy.single_node_clusters import lift_budgets
from bevel_tui.kube.client import ApiError
from bevel_tui.plan.ownership import acting_in
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import HandoffStep, Step


async def prepare_run(run: Run, watcher: Watcher, work: Path) -> RunContext:
    """Prepare everything before the first change, and refuse what would fail or destroy data. Raises BevelError."""
    removal_steps = await _plan_run(run)
    loss_gate.enforce(run.history.verdicts)
    ctx = await _open_context(run, removal_steps, watcher, work)
    for text in loss_gate.describe_kept(run.history.verdicts):
        ctx.emit(Notice(level="warning", text=text))
    await wait_for_namespaces(ctx)
    ctx.decisions = await decide_steps(ctx, observe_clusters(run))
    await _judge_decisions(run, ctx)
    await _read_pending_checks(run, ctx)
    report_placeholder_charts(ctx)
    loss_gate.enforce(run.history.verdicts)
    await review_permissions(ctx, ctx.decisions)
    await external_dns_credentials.refuse(ctx)
    await refuse_obstacles(ctx, await render_each_chart(ctx))
    if run.history.former_state is not None:
        _announce_effects(run, ctx)
    return ctx


def _announce_effects(run: Run, ctx: RunContext) -> None:
    for effect in run.history.effects:
        level: Literal["info", "warning"] = "info" if effect.kind == "note" else "warning"
        ctx.emit(Notice(level=level, text=str(effect), code=effect.code or None, is_effect=True))
    if corrections := list_available_corrections(ctx.decisions):
        security = sum(correction.is_security for correction in corrections)
        text = (
            f"Corrections are available for this network: {len(corrections)}, {security} of them for security. "
            "`plan --diff` lists them, and `deploy --corrections` applies them."
        )
        ctx.emit(Notice(level="warning" if security else "info", text=text, code="corrections-available"))


async def _judge_decisions(run: Run, ctx: RunContext) -> None:
    """Add the verdicts that depend on what each step does. Raises ApiError."""
    ctx.schedule.returning = await returning_validators.find(run, ctx)
    run.history.verdicts += loss_gate.judge(foreign_releases.list_replacements(ctx))
    if run.planner is not None:
        node_effects = await read_node_effects(run, ctx)
        run.history.effects += tuple(node_effects)
        run.history.verdicts += loss_gate.judge(list_preset_changes(node_effects, ()), run.options.allow_destructive)
        await plan_revocations(run, ctx)


async def judge_again(run: Run, ctx: RunContext) -> None:
    """Judge all once more under the Leases, because data may have appeared or vanished meanwhile. Raises BevelError."""
    history = run.history
    if history.former_state is not None:
        history.losses = await lost_organization_keys.find(run, history.former_state, history.former_steps)
    changes = await irreversible_changes.list_for_deployment(run, ctx.schedule.removals)
    history.permit = loss_gate.issue_permit(changes, run.options.allow_destructive)


async def compare_run(run: Run, watcher: Watcher, work: Path) -> RunContext:
    """Decide what a deployment would do, without a refusal and without the rights to do it. Raises BevelError."""
    removal_steps = await _plan_run(run)
    ctx = await _open_context(run, removal_steps, watcher, work)
    ctx.decisions = await decide_steps(ctx, observe_clusters(run))
    if not any(verdict.is_about_state for verdict in run.history.verdicts):
        await _judge_decisions(run, ctx)
    return ctx


async def _plan_run(run: Run) -> tuple[Step, ...]:
    """Connect, make the final plan and judge it. Return the steps of an earlier plan to remove. Raises BevelError."""
    _resolve_secrets(run)  # a missing password is reported before any cluster is asked
    await run.open({cluster for step in run.plan.steps if step.managed for cluster in acting_in(step)})
    await make_final_plan(run)
    await lift_budgets(run)
    await warn_of_root_owned_volumes(run)
    obsolete_steps = run.history.removals.steps
    installed_releases = await found_releases(run, obsolete_steps)
    present = tuple([step for step in obsolete_steps if await is_present(run, step, installed_releases, purge=True)])
    changes = await irreversible_changes.list_for_deployment(run, present)
    run.history.verdicts = loss_gate.judge(changes, run.options.allow_destructive)
    if loss_gate.make_refusal(run.history.verdicts) is None:  # removals get their permit under the Leases
        uses = [change for change in changes if change.kind == "use-data"]
        run.history.permit = loss_gate.issue_permit(uses, run.options.allow_destructive)
    kept_ids = loss_gate.list_kept_steps(run.history.verdicts)
    return tuple(step for step in present if step.id not in kept_ids)


def _resolve_secrets(run: Run) -> Secrets:
    return Secrets.resolve([step for step in run.plan.steps if step.managed])


async def _open_context(run: Run, removal_steps: tuple[Step, ...], watcher: Watcher, work: Path) -> RunContext:
    """Start Helm's driver and the other tools, and report the start of the run. Raises BevelError."""
    final_checks = final_check_steps(run.chosen())
    for step in (*removal_steps, *final_checks):
        run.progress.steps[step.id] = step
    secrets = _resolve_secrets(run)
    run.emit.hide(secrets.values())
    driver = await run.backends.driver(run.options, environment_without_secrets(run.plan.steps))
    run.started((*run.chosen(), *removal_steps, *final_checks), helm=driver.name)
    ctx = RunContext(
        network=run.network,
        plan=run.plan,
        options=run.options,
        clusters=run.clusters,
        leases=run.leases,
        shared=run.shared,
        emit=run.emit,
        cancel=run.cancel,
        control=run.control,
        progress=run.progress,
        former_steps=run.history.former_steps,
        tools=Tools(
            driver=driver,
            charts=run.backends.charts(run.network, run.options, run.clusters),
            reach=run.backends.reach(run.network, run.options),
            secrets=secrets,
            watcher=watcher,
            folder=work,
        ),
        schedule=Schedule(removals=removal_steps),
        checks=Checks(
            final_steps=final_checks,
            results=CheckRounds(
                (step.id for step in final_checks), platform(run.network.platform.type).checks().common
            ),
        ),
        handoffs=Handoffs.of(run.network, run.plan, (access.client for access in run.clusters.values())),
    )
    await _open_inbox(ctx)
    return ctx


async def _open_inbox(ctx: RunContext) -> None:
    """Read the imported bundles of other operators, if the plan needs any. Raises BevelError."""
    if ctx.handoffs.awaited_steps or any(
        isinstance(step, HandoffStep) and step.crossing == "import" for step in ctx.plan.steps
    ):
        try:
            await ctx.handoffs.inbox.read()
        except ApiError as error:
            raise cluster_error(next(iter(ctx.clusters.values())).client, error) from None


async def _read_pending_checks(run: Run, ctx: RunContext) -> None:
    """Find out which checks earlier runs have not made."""
    if ctx.checks.final_steps:
        marks = await interrupted_checks.read_marks(run.clusters, run.plan.network_name)
        ctx.checks.pending_clusters = frozenset(marks)
        ctx.checks.needs_transaction = inventory.TRANSACTION in marks.values() or _is_first(run)


def _is_first(run: Run) -> bool:
    """Whether this is the first deployment of a network. It ends with a transaction that proves the ledger."""
    deployed = any(stored.inventory for stored in run.history.config_maps.values())
    return not deployed and all(organization.state == "new" for organization in run.network.organizations)


def observe_clusters(run: Run) -> dict[str, CachedCluster]:
    """Return the observed state of every cluster, to be read again."""
    return {name: CachedCluster(access.client) for name, access in run.clusters.items()}
