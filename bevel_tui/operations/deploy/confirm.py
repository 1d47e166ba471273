"""Re-read the clusters during execution, because data may have appeared or disappeared since the user confirmed."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.clusters.observe import observe
from bevel_tui.operations.deploy.readers.decide_again import decide_steps_again
from bevel_tui.operations.deploy.readers.plan_readers import list_readers
from bevel_tui.operations.deploy.readers.step_readers import list_step_readers
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.consent import require_consent
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.effects.permanence.way_back import announce_permanent_changes
from bevel_tui.plan.decide.effects.step_effects import describe_steps
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.questions import ImportedBundles
from bevel_tui.plan.observed.stored_records import NETWORK_KEY
from bevel_tui.records.errors import BevelError, Code


async def confirm_proposal(run: Run, locked: Iterable[str]) -> None:
    """Recompute the proposal from the current cluster state, and update the run's `Permit` to match.

    `locked` lists the clusters whose Lease the run holds. Raises BevelError in the same cases as `merge_decisions`.
    """
    command = replace(run.command, scope="plan")
    readers = dict(list_readers(run.clusters, run.options, run.backends))
    if command.goal.runs_preset:  # like the first decision, which has also read the exchange
        readers[ImportedBundles] = lambda _question: run.tools.inbox.summarize()
    fresh = decide(run.preset, await observe(run.preset, run.clusters, command, readers), command)
    run.proposal = merge_decisions(run.proposal, fresh, locked)


def merge_decisions(first: Proposal, fresh: Proposal, locked: Iterable[str]) -> Proposal:
    """Return `first` with the permit and refusals of `fresh`, the proposal computed while holding the Leases.

    Raises BevelError if the command is now refused, if it would do more than the user confirmed, or if another run has
    changed the network.
    """
    require_consent(fresh)
    for name in locked:
        before = first.running.records_in(name)
        now = fresh.running.records_in(name)
        if (now.founding, now.inventory.get(NETWORK_KEY)) != (before.founding, before.inventory.get(NETWORK_KEY)):
            raise BevelError(
                Code.LEASE_HELD,
                f"Another run has changed network {first.running.network} since this run read cluster {name}.",
                remedy="Run the same command again.",
            )
    fresh.enforce()
    return replace(first, refusals=fresh.refusals, permit=fresh.permit)


async def confirm_steps(ctx: RunContext) -> None:
    """Re-evaluate the steps after taking over a Lease, because its previous holder may have changed releases.

    Raises BevelError if the steps are now refused or would do more than the user confirmed.
    """
    await decide_steps_again(ctx)
    if ctx.proposal.command.plan is not None:  # effects are not computed for a caller-supplied plan
        return

    def check_effects(current: Proposal) -> None:
        with_effects = current.add(describe_steps(current))
        with_effects = with_effects.add(announce_permanent_changes(with_effects))
        with_effects.enforce()
        require_consent(with_effects)

    await ctx.evaluate(check_effects, list_step_readers(ctx.tools))
