"""The stages of a network's record during a run: begun before the first change, then settled or complete."""

from __future__ import annotations

import contextlib
from dataclasses import replace

from bevel_tui.clusters.state import recorded_state
from bevel_tui.deploy.run.network_records import write_records
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.deploy.running import volumes
from bevel_tui.deploy.running.releases import settle_past
from bevel_tui.network.history import to_data
from bevel_tui.records.errors import BevelError


def begin_changes(run: Run, *, is_changing: bool) -> None:
    """Mark the past that the run will store as begun, unless the run only repairs or checks a complete deployment."""
    former, planned = run.history.former_state, run.history.new_state
    if planned is None:
        return
    if former is not None and former.stage == "complete":
        is_same = former.applied.model_dump() == planned.applied.model_dump() and to_data(former) == to_data(planned)
        if is_same or not is_changing:
            return
    run.history.new_state = planned.as_begun(former, was_deployed=run.history.was_deployed)


async def end_changes(run: Run, *, is_complete: bool) -> None:
    """Put what has happened into the past that the run stores. If a cluster fails, the next run does it."""
    begun = run.history.new_state
    if begun is None or begun.stage == "complete":
        return
    with contextlib.suppress(BevelError):
        settled = await settle_past(run, begun, run.plan.steps, "complete" if is_complete else "settled")
        # Jobs may still finish, and other operators need the plan of what remains
        run.history.new_state = settled if is_complete else replace(begun, ledger=settled.after(run.network).ledger)


async def settle_before_removal(run: Run) -> None:
    """Store what the pods and releases show, because `destroy` removes them and keeps the data. Raises BevelError."""
    await volumes.mark_after_changes(run, (*run.history.former_steps, *run.plan.steps), is_stopping=True)
    past = run.history.former_state
    if past is None or past.stage != "settled":
        return
    keys, uids = (
        recorded_state.recall_fingerprints(run.history.config_maps),
        recorded_state.recall_uids(run.history.config_maps),
    )
    for name in run.leases:
        stored = run.history.config_maps.get(name)
        if stored is not None and stored.inventory and stored.founding and not stored.founding_backup:
            await write_records(run.clusters[name], [recorded_state.document(past, run.plan.network_name, keys, uids)])
