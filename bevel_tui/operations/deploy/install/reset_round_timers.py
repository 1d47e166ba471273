"""Restart the validators of a ledger that stays stopped after this run has brought its missing validators back.

The Job that admits validators needs blocks, so it cannot wait for the checks, which end grown timeouts in all other cases
(`operations.deploy.probe.grown_rounds`). The run itself knows that the quorum was lost.
"""

from __future__ import annotations

from bevel_tui.clusters.nodes.node_control import read_pods
from bevel_tui.clusters.nodes.node_pods import judge_pod
from bevel_tui.operations.deploy.probe.grown_rounds import (
    describe_validator,
    list_validators,
    restart_validators,
    wait_until,
)
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.tasks import gather_all


async def resume_ledger(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Restart the validators if `step` is the first to need blocks from returned ones. Returns a result if the user stops the run.

    Raises ApiError.
    """
    describe_timers = platform(ctx.network.platform.type).checks().round_timers
    if describe_timers is None or step.release != (timers := describe_timers(ctx.network)).release:
        return None
    validators = list_validators(ctx)
    returned = [node for node in validators if node.managed and not ctx.decisions[node.id].records]
    if not returned or returned[0].organization != step.organization:
        return None

    async def has_blocks() -> bool:
        return any(await gather_all(_is_working(ctx, node) for node in returned))

    had_lost_quorum = 0 < len(validators) - len(returned) < timers.needed_validators
    if not had_lost_quorum or await wait_until(ctx, has_blocks, timers.pause):
        return None
    await restart_validators(ctx, step, validators, has_blocks)
    return Result("cancelled", "stopped while the ledger made no blocks") if ctx.cancel.stopping.is_set() else None


async def _is_working(ctx: RunContext, validator: ReleaseStep) -> bool:
    """A validator that has just started only works when it has got or made a block."""
    node = describe_validator(ctx, validator)
    return "working" in [await judge_pod(node, pod, waited=0.0) for pod in await read_pods(node)]
