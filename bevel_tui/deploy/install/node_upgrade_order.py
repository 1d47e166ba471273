"""The former names of the waits around a node's restart."""

from __future__ import annotations

from bevel_tui.deploy.install.node_turns import wait_for_turn
from bevel_tui.deploy.install.wait_for_return import wait_for_return as wait_for_consensus
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.records.steps import ReleaseStep

__all__ = ["wait_for_clients", "wait_for_consensus"]


async def wait_for_clients(ctx: RunContext, step: ReleaseStep) -> bool:
    """Whether the release's node may stop."""
    return await wait_for_turn(ctx, step) is None
