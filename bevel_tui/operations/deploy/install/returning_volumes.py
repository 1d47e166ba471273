"""Prepare the volumes of voters that have lost data, and record on their claims whether they have caught up."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.ledger_copies import CATCHING_UP, list_ledger_claims
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep


async def prepare_returning_volumes(ctx: RunContext) -> None:
    """Copy the newest blocks between volumes. Call it under the Leases, before any node starts. Raises BevelError."""
    returning = ctx.proposal.returning
    if returning.transfers:
        from bevel_tui.operations.volumes.transfer_chains import transfer_chains

        await transfer_chains(ctx.clusters, ctx.network, returning.transfers, lambda text: ctx.emit(Notice(text=text)))
    if returning.waits:
        await _annotate_claims(ctx, returning.catching_up, "true")


async def mark_caught_up(ctx: RunContext) -> None:
    """Record that all stages of a deployment have completed."""
    await _annotate_claims(ctx, ctx.proposal.returning.catching_up, None)


async def _annotate_claims(ctx: RunContext, steps: Iterable[ReleaseStep], value: str | None) -> None:
    for step in steps:
        for claim in list_ledger_claims(ctx.proposal.running, step):
            with contextlib.suppress(ApiError):  # a running node is also judged by its height
                await ctx.access(step).client.patch(claim.ref, {"metadata": {"annotations": {CATCHING_UP: value}}})
