"""Create deleted objects again whose content follows from Secrets that still exist."""

from __future__ import annotations

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.decide.lost_objects import find_derived_objects
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep


async def create_derived_objects(ctx: RunContext, step: ReleaseStep) -> None:
    """Create the missing objects of a release that the platform can derive. Raises ApiError."""
    for derived in await ctx.evaluate(lambda now: find_derived_objects(now.running, ctx.network.platform.type, step)):
        if await create_missing(ctx.access(step).client, derived.manifest()):
            name = f"{derived.ref.kind} {derived.ref.namespace}/{derived.ref.name}"
            text = f"{name} was deleted. bevel-tui is recreating it from {derived.source}."
            ctx.emit(Notice(cluster=step.cluster, step=step.id, text=text))
