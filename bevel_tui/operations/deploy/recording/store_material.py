"""Keep the handoff stores current, so that the network can start without any one of its clusters.

This is bookkeeping, like the founding record: it is no step, and no plan counts it as a change.
"""

from __future__ import annotations

import contextlib
from functools import partial

from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.state.stored_material import describe_store_failure, write_stores
from bevel_tui.operations.deploy.run.network_leases import hold_leases
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.removals.decide_removals import list_home_clusters
from bevel_tui.plan.decide.removals.irreversible_stops import NO_RESUME
from bevel_tui.plan.observed.handoff_material import HandoffMaterial, StoreUpdates
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.operators import find_own_names
from bevel_tui.records.errors import BevelError


async def reset_for_new_ledger(run: Run) -> None:
    """Empty the stores if the run creates a ledger. Raises BevelError."""
    proposal = run.proposal
    if not _creates_ledger(run) or run.command.plan is not None:
        return

    def plan_reset(running: ObservedState) -> StoreUpdates:
        return HandoffMaterial(proposal.network, (), running).plan_reset()

    await write_stores(run.clusters, await evaluate(plan_reset, proposal.running, run.clusters))


def _creates_ledger(run: Run) -> bool:
    return run.proposal.former_state is None or starts_new_ledger(run.proposal.effects)


async def refresh_after_deployment(run: Run, *, is_complete: bool) -> None:
    """Update the stores after a deployment, or warn if that fails.

    A run that holds no Lease has changed nothing, so it only takes one if a store is out of date.
    """
    proposal = run.proposal
    if run.command.plan is not None:
        return
    if not is_complete and _creates_ledger(run):  # the sources may still be those of the earlier ledger
        return

    def plan_refresh(running: ObservedState) -> StoreUpdates:
        material = HandoffMaterial(proposal.network, proposal.plan.steps, running)
        updates = material.plan_refresh(drops_unused=is_changing and is_complete)
        return {name: parts for name, parts in updates.items() if name in list_home_clusters(proposal)}

    is_changing = bool(run.leases)
    try:
        if not is_changing:
            outdated = await evaluate(plan_refresh, proposal.running, run.clusters)
            if not outdated:
                return
        async with contextlib.nullcontext() if is_changing else hold_leases(run, run.clusters):
            await write_stores(run.clusters, await run.evaluate(plan_refresh))
    except BevelError as error:
        run.emit(describe_store_failure(error))


async def refresh_before_stop(run: Run) -> None:
    """Update the stores while the releases still exist.

    A failure is only a warning if the stop uses all of the operator's clusters, because they suffice to undo it, or if
    it has the consent. Otherwise, raises BevelError.
    """
    proposal = run.proposal
    if proposal.former_state is None:
        return
    network = proposal.network
    try:
        updates = await run.evaluate(lambda now: HandoffMaterial(network, proposal.former_steps, now).plan_refresh())
        await write_stores({name: run.clusters[name] for name in run.leases}, updates)
    except BevelError as error:
        if NO_RESUME not in run.command.allowed and not await _uses_all_clusters(run):
            raise BevelError(
                error.code,
                "The certificates and genesis files could not be stored, so the nodes might not start again "
                f"without your other clusters. {error.message}",
                remedy=f"Fix the cause and run the same command again, or add --allow-destructive {NO_RESUME}",
                details=error.details,
            ) from None
        run.emit(describe_store_failure(error))


async def _uses_all_clusters(run: Run) -> bool:
    network = run.proposal.network
    own_names = await evaluate(partial(find_own_names, network), run.proposal.running, run.clusters)
    return all(one.cluster in run.clusters for one in network.organizations if one.name in own_names)
