"""Observations during an execution. Data may have appeared or vanished since the user saw the proposal."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.operations.deploy.propose import make_proposal
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.step_readers import list_step_readers
from bevel_tui.plan.decide.steps.adopted_release_values import list_kept_secrets
from bevel_tui.plan.decide.steps.step_actions import add_decisions
from bevel_tui.records.errors import BevelError, Code


async def confirm_proposal(run: Run, locked: Iterable[str]) -> None:
    """Observe and decide again, and take the new permit. `locked` are the clusters whose Lease the run holds.

    Raises BevelError if the command is refused now, or if another run has changed the network.
    """
    before = run.proposal.running
    fresh = await make_proposal(run.preset, run.clusters, replace(run.command, scope="plan"), run.options, run.backends)
    for name in locked:
        if fresh.running.records_in(name).founding != before.records_in(name).founding:
            raise BevelError(
                Code.LEASE_HELD,
                f"Another run has changed network {before.network} since this run read cluster {name}.",
                remedy="Run the same command again.",
            )
    fresh.enforce()
    run.proposal = replace(run.proposal, refusals=fresh.refusals, permit=fresh.permit)


async def decide_steps_again(ctx: RunContext, only: str | None = None) -> None:
    """Decide all steps again, or `only` one, after something has changed the clusters. Raises BevelError."""
    proposal = replace(ctx.proposal, running=begin_observation(ctx.network, ctx.clusters), decisions=ctx.decisions)
    rule = partial(add_decisions, only=only)
    decisions = (await apply_rule(rule, proposal, ctx.clusters, list_step_readers(ctx.tools))).decisions
    ctx.emit.hide(list_kept_secrets(decisions))
    if only is None:
        ctx.decisions = dict(decisions)
    elif only in decisions:
        ctx.decisions[only] = decisions[only]
