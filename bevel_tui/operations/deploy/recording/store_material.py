"""Keep the handoff stores current, so that the network can start without any one of its clusters.

This is bookkeeping, like the founding record: it is no step, and no plan counts it as a change.
"""

from __future__ import annotations

import contextlib

from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.state.stored_material import write_stores
from bevel_tui.operations.deploy.run.network_leases import hold_leases
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.removals.decide_removals import list_home_clusters
from bevel_tui.plan.observed.handoff_material import HandoffMaterial, StoreUpdates
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice


async def reset_for_new_ledger(run: Run) -> None:
    """Empty the stores if the run creates a ledger. Raises BevelError."""
    proposal = run.proposal
    is_new = proposal.former_state is None or starts_new_ledger(proposal.effects)
    if not is_new or run.command.plan is not None:
        return

    def plan_reset(running: ObservedState) -> StoreUpdates:
        return HandoffMaterial(proposal.network, (), running).plan_reset()

    await write_stores(run.clusters, await evaluate(plan_reset, proposal.running, run.clusters))


async def refresh_after_deployment(run: Run) -> None:
    """Update the stores after a complete deployment, or warn if that fails.

    A run that holds no Lease has changed nothing, so it only takes one if a store is out of date.
    """
    proposal = run.proposal
    if run.command.plan is not None:
        return

    def plan_refresh(running: ObservedState) -> StoreUpdates:
        material = HandoffMaterial(proposal.network, proposal.plan.steps, running)
        updates = material.plan_refresh(drops_unused=is_changing)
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
        text = (
            "The certificates and genesis files could not be copied to all clusters. "
            f"The next deployment or stop tries again. {error.message}"
        )
        run.emit(Notice(level="warning", text=text, code="material-not-stored"))


async def refresh_before_stop(run: Run) -> None:
    """Update the stores while the releases still exist. Raises BevelError."""
    proposal = run.proposal
    if proposal.former_state is None:
        return
    network = proposal.network
    updates = await run.evaluate(lambda now: HandoffMaterial(network, proposal.former_steps, now).plan_refresh())
    await write_stores({name: run.clusters[name] for name in run.leases}, updates)
