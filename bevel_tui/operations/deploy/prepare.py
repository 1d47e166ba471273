"""Preparation of a deployment: observe, decide, and compare each step with its cluster. The clusters are only read."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Literal

from bevel_tui.clusters.connect_clusters import (
    cluster_error,
)
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.object_watches import Watcher
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.secret_references import Secrets, environment_without_secrets
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.admission.review import refuse_obstacles
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.build_images import read_versions
from bevel_tui.operations.deploy.compare.compare_steps import compare_steps
from bevel_tui.operations.deploy.decide import foreign_releases
from bevel_tui.operations.deploy.dns import external_dns_credentials
from bevel_tui.operations.deploy.install import returning_validators
from bevel_tui.operations.deploy.install.render_check import render_each_chart
from bevel_tui.operations.deploy.install.terminating_objects import wait_for_namespaces
from bevel_tui.operations.deploy.permission_review import review_permissions
from bevel_tui.operations.deploy.probe.cross_cluster_checks import final_check_steps
from bevel_tui.operations.deploy.propose import list_used_clusters, make_proposal, propose
from bevel_tui.operations.deploy.revoke_users import plan_revocations
from bevel_tui.operations.deploy.run.backend_interface import BackendFactories
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.run_context import CheckProgress, Handoffs, RunContext, Schedule, StepTools
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.workdir import workdir
from bevel_tui.operations.deploy.run_charts import report_placeholder_charts
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.decision import list_available_corrections
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.step_effects import list_step_effects
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.running import stored_records
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import (
    CheckStep,
    HandoffStep,
)


async def prepare_run(run: Run, watcher: Watcher, work: Path) -> RunContext:
    """Prepare everything before the first change, and refuse what would fail or destroy data. Raises BevelError."""
    _resolve_secrets(run.plan)  # a missing password is reported before any cluster is asked
    await run.open(list_used_clusters(run.plan, run.command))
    run.adopt(await make_proposal(run.preset, run.clusters, run.command, run.options, run.backends))
    run.proposal.enforce()

    ctx = await _open_context(run.proposal, run.clusters, run.options, run.backends, watcher, work, run)
    run.started((*run.chosen(), *run.proposal.removed, *ctx.checks.final_steps), helm=ctx.tools.driver.name)
    for text in loss_gate.describe_kept(run.proposal.refusals):
        ctx.emit(Notice(level="warning", text=text))
    await wait_for_namespaces(ctx)
    await _judge_steps(ctx)
    run.proposal = ctx.proposal
    report_placeholder_charts(ctx)
    run.proposal.enforce()

    await review_permissions(ctx, ctx.decisions)
    await external_dns_credentials.refuse(ctx)
    await refuse_obstacles(ctx, await render_each_chart(ctx))
    if run.proposal.former_state is not None:
        _announce_effects(ctx)
    return ctx


@contextlib.asynccontextmanager
async def compare_deployment(
    network: Network, options: RunOptions, parts: Backends | None = None, plan: Plan | None = None
) -> AsyncIterator[RunContext]:
    """Yield what a deployment would do, without a run and without the rights to deploy. Raises BevelError.

    The gate's refusals are in the proposal. Only a conflict with another network is raised.
    """
    backends, watcher = parts or Backends(), Watcher()
    async with propose(network if plan else read_versions(network), options, "deploy", backends, plan) as (
        proposal,
        clusters,
    ):
        if proposal.conflict is not None:
            raise proposal.conflict
        with workdir() as work:
            try:
                ctx = await _open_context(proposal, clusters, options, backends, watcher, work)
                await _judge_steps(ctx)
                yield ctx
            finally:
                await watcher.close()


async def _judge_steps(ctx: RunContext) -> None:
    """Decide what each step does, and add the effects and refusals that follow to the proposal. Raises BevelError."""
    ctx.decisions = await compare_steps(ctx)
    if any(refusal.is_about_state for refusal in ctx.proposal.refusals):
        return
    ctx.schedule.returning, new_ledgers = await returning_validators.find(ctx)
    proposal = ctx.proposal.judge([*new_ledgers, *foreign_releases.list_replacements(ctx.proposal, ctx.decisions)])
    if proposal.command.plan is None:
        effects = await evaluate(
            lambda now: list_step_effects(replace(proposal, running=now), ctx.decisions), proposal.running, ctx.clusters
        )
        proposal = await plan_revocations(replace(proposal, effects=(*proposal.effects, *effects)).judge(effects), ctx)
    ctx.proposal = proposal


def _announce_effects(ctx: RunContext) -> None:
    for effect in ctx.proposal.effects:
        level: Literal["info", "warning"] = "info" if effect.kind == "note" else "warning"
        ctx.emit(Notice(level=level, text=str(effect), code=effect.code or None, is_effect=True))
    if corrections := list_available_corrections(ctx.decisions):
        security = sum(correction.is_security for correction in corrections)
        text = (
            f"Corrections are available for this network: {len(corrections)}, {security} of them for security. "
            "`plan --diff` lists them, and `deploy --corrections` applies them."
        )
        ctx.emit(Notice(level="warning" if security else "info", text=text, code="corrections-available"))


async def _open_inbox(ctx: RunContext) -> None:
    """Read the imported bundles of other operators, if the plan needs any. Raises BevelError."""
    if ctx.handoffs.awaited_steps or any(
        isinstance(step, HandoffStep) and step.crossing == "import" for step in ctx.plan.steps
    ):
        try:
            await ctx.handoffs.inbox.read()
        except ApiError as error:
            raise cluster_error(next(iter(ctx.clusters.values())).client, error) from None


def _resolve_secrets(plan: Plan) -> Secrets:
    return Secrets.resolve([step for step in plan.steps if step.managed])


async def _open_context(
    proposal: Proposal,
    clusters: Mapping[str, ConnectedCluster],
    options: RunOptions,
    backends: BackendFactories,
    watcher: Watcher,
    work: Path,
    run: Run | None = None,
) -> RunContext:
    """Start Helm's driver and the other tools. Without a run, nobody receives the events. Raises BevelError."""
    network, plan, secrets = proposal.network, proposal.plan, _resolve_secrets(proposal.plan)
    checks = _plan_checks(proposal, options)
    emit, progress = (run.emit, run.progress) if run else (Emitter("", journal=False), Progress(plan.steps))
    emit.hide(secrets.values())
    progress.steps.update({step.id: step for step in (*proposal.removed, *checks.final_steps)})
    ctx = RunContext(
        proposal=proposal,
        network=network,
        plan=plan,
        options=options,
        clusters=clusters,
        leases=run.leases if run else {},
        shared=proposal.shared,
        emit=emit,
        cancel=run.cancel if run else Cancellation(),
        control=run.control if run else None,
        progress=progress,
        former_steps=proposal.former_steps,
        tools=StepTools(
            driver=await backends.driver(options, environment_without_secrets(plan.steps)),
            charts=backends.charts(network, options, clusters),
            reach=backends.reach(network, options),
            secrets=secrets,
            watcher=watcher,
            folder=work,
        ),
        schedule=Schedule(removals=proposal.removed),
        checks=checks,
        handoffs=Handoffs.of(network, plan, (access.client for access in clusters.values())),
    )
    await _open_inbox(ctx)
    return ctx


def _plan_checks(proposal: Proposal, options: RunOptions) -> CheckProgress:
    """Return the final checks, with those that earlier runs have not made. A first deployment ends with a transaction."""
    steps = final_check_steps(
        tuple(step for step in proposal.plan.steps if options.check or not isinstance(step, CheckStep))
    )
    marks = proposal.running.pending_checks if steps else {}
    is_first = not proposal.running.has_inventory and all(
        each.state == "new" for each in proposal.network.organizations
    )
    return CheckProgress(
        final_steps=steps,
        pending_clusters=frozenset(marks),
        needs_transaction=bool(steps) and (is_first or stored_records.TRANSACTION in marks.values()),
        results=CheckRounds((step.id for step in steps), platform(proposal.network.platform.type).checks().common),
    )
