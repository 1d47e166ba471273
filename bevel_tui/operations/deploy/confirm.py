"""The second observation, under the Leases. Data may have appeared or vanished since the user saw the proposal."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.operations.deploy.propose import make_proposal
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.records.errors import BevelError, Code


async def confirm_proposal(run: Run, locked: Iterable[str]) -> None:
    """Observe and decide again, and take the new permit. `locked` are the clusters whose Lease the run holds.

    Raises BevelError if the command is refused now, or if another run has changed the network.
    """
    before = run.proposal.running
    fresh = await make_proposal(run.preset, run.clusters, run.command, run.options, run.backends)
    for name in locked:
        if fresh.running.records_in(name).founding != before.records_in(name).founding:
            raise BevelError(
                Code.LEASE_HELD,
                f"Another run has changed network {before.network} since this run read cluster {name}.",
                remedy="Run the same command again.",
            )
    fresh.enforce()
    run.proposal = replace(run.proposal, refusals=fresh.refusals, permit=fresh.permit)
