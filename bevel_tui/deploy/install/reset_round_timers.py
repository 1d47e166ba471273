"""Restart the validators of a ledger that stays stopped after its missing validators have returned.

Validators without a quorum double their timeout in each round. Those that return begin with the first round, so they
meet the others only after about as long again as the outage has lasted. A restart of all validators resets the timers.
The ledger is stopped already, so they restart together.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.node_roles import find_consensus_container, list_consensus_sets, reports_consensus
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.deploy.run.task_scheduler import Result
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two reads of the logs
_AGAIN = 2.0
#: seconds for which restarted validators may make no block. The checks then report it
_PATIENCE = 420.0


async def resume_ledger(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Reset the timers if `step` is the first to need blocks from returned validators. Returns a result if the user stops the run.

    Raises ApiError.
    """
    describe_timers = platform(ctx.network.platform.type).checks().round_timers
    if describe_timers is None or step.release != (timers := describe_timers(ctx.network)).release:
        return None
    validator_ids = {step_id for step_id, role in find_roles(ctx.network).items() if role == "validator"}
    validators = [node for node in ctx.plan.steps if isinstance(node, ReleaseStep) and node.id in validator_ids]
    returned = [node for node in validators if node.managed and not ctx.decisions[node.id].records]
    if not returned or returned[0].organization != step.organization:
        return None
    if not 0 < len(validators) - len(returned) < timers.needed_validators or await _wait_for_block(
        ctx, returned, timers.pause
    ):
        return None
    if foreign_names := [node.release for node in validators if not node.managed]:
        text = f"The ledger makes no blocks. If that lasts, ask all operators to restart their validators together: {', '.join(foreign_names)}."
        ctx.emit(Notice(level="warning", step=step.id, cluster=step.cluster, text=text))
    elif not ctx.cancel.stopping.is_set():
        text = "bevel-tui is restarting all validators, because the timeouts of those that kept running have grown."
        ctx.emit(Notice(step=step.id, cluster=step.cluster, text=text))
        await gather_all(ctx.access(node).client.delete(_locate_pod(node)) for node in validators)
        ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=("the validators to make a block",)))
        await _wait_for_block(ctx, returned, _PATIENCE)
    return Result("cancelled", "stopped while the ledger made no blocks") if ctx.cancel.stopping.is_set() else None


def _locate_pod(node: ReleaseStep) -> ObjectRef:
    return ObjectRef("v1", "Pod", f"{list_consensus_sets(node)[0].name}-0", node.namespace)


async def _wait_for_block(ctx: RunContext, nodes: Sequence[ReleaseStep], seconds: float) -> bool:
    """Whether one of the nodes logs a new block in time."""
    loop = asyncio.get_running_loop()
    deadline = loop.time() + seconds
    while not any(await gather_all(_has_logged_block(ctx, node) for node in nodes)):
        if loop.time() > deadline or await ctx.cancel.pause(_AGAIN):
            return False
    return True


async def _has_logged_block(ctx: RunContext, node: ReleaseStep) -> bool:
    client, container = ctx.access(node).client, find_consensus_container(node.chart)
    pod = await client.get(_locate_pod(node))
    return pod is not None and container is not None and await reports_consensus(client, pod, container)
