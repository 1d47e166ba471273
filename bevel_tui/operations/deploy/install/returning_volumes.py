"""Prepare the volumes of voters that have lost data, and record on their claims whether they have caught up."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.ledger_copies import CATCHING_UP, REWOUND_TO, list_ledger_claims
from bevel_tui.records.events import Notice


async def prepare_returning_volumes(ctx: RunContext) -> None:
    """Copy the newest blocks between volumes. Call it under the Leases, before any node starts. Raises BevelError."""
    returning = ctx.proposal.returning
    if returning.transfers:
        from bevel_tui.operations.volumes.transfer_chains import transfer_chains

        await transfer_chains(ctx.clusters, ctx.network, returning.transfers, lambda text: ctx.emit(Notice(text=text)))
    if returning.waits:
        await _annotate_claims(ctx, {CATCHING_UP: "true"})
    if returning.rewound_to:
        await _annotate_claims(ctx, {REWOUND_TO: returning.rewound_to})


async def mark_caught_up(ctx: RunContext) -> None:
    """Record that a deployment has completed the recovery."""
    await _annotate_claims(ctx, dict.fromkeys((CATCHING_UP, REWOUND_TO)))


async def _annotate_claims(ctx: RunContext, annotations: Mapping[str, str | None]) -> None:
    for step in ctx.proposal.returning.catching_up:
        for claim in list_ledger_claims(ctx.proposal.running, step):
            with contextlib.suppress(ApiError):  # the annotations only matter if this run is interrupted
                await ctx.access(step).client.patch(claim.ref, {"metadata": {"annotations": dict(annotations)}})
