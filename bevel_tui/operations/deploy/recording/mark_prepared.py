"""Annotate the objects that the user has prepared, while they can still be told from those that the charts create."""

from __future__ import annotations

from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.records.labels import PREPARED


async def mark_prepared(run: Run, proposal: Proposal) -> None:
    """Annotate the proposal's prepared objects. Raises BevelError."""
    for cluster, ref in proposal.prepared:
        client = run.clusters[cluster].client
        with explain_api_errors(client):
            await client.patch(ref, {"metadata": {"annotations": {PREPARED: "true"}}})
