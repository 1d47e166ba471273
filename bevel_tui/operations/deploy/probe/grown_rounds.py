"""Reset the round timeouts of validators that have regained their quorum. A stall without a known loss of quorum is left alone.

Validators without a quorum double their timeout in each round. Those that return begin with the first round, so they
meet the others only after longer than the outage has lasted. A restart of all validators resets the timers. The ledger
is stopped already, so they restart together.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence

from bevel_tui.clusters.nodes.node_control import delete_pods, read_pods
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.operations.deploy.probe.ledger_verdict import read_health
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.running.node_roles import list_consensus_sets
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import locate_in_cluster
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.tasks import gather_all

#: seconds between two readings
_AGAIN = 2.0
#: seconds for which restarted validators may make no block. The checks then report it
_TIMEOUT_SECONDS = 420.0


async def end_grown_rounds(ctx: RunContext, step: Step) -> None:
    """Restart the validators of a running network if their timeouts have grown. Raises ApiError.

    Only the step in the cluster of the first validator acts, so that they restart once.
    """
    validators = list_validators(ctx) if platform(ctx.network.platform.type).checks().round_timers else []
    running = [node for node in validators if _was_installed(ctx, node)]
    if not running or running[0].cluster != step.cluster:
        return
    await ctx.progress.wait_for_success([node.id for node in running if node.cluster == step.cluster])
    health = Health("unknown")

    async def is_decided() -> bool:
        nonlocal health
        health = await read_health(ctx.proposal, ctx.clusters)
        return not _may_still_change(health)

    async def has_blocks() -> bool:
        return (await read_health(ctx.proposal, ctx.clusters)).answer == "yes"

    await wait_until(ctx, is_decided, _TIMEOUT_SECONDS)
    if health.has_grown_rounds:
        await restart_validators(ctx, step, validators, has_blocks)


def _was_installed(ctx: RunContext, node: ReleaseStep) -> bool:
    return node.managed and node.id in ctx.decisions and bool(ctx.decisions[node.id].records)


def _may_still_change(health: Health) -> bool:
    """Whether nodes that have just started may yet end a halt, or show its cause."""
    if health.answer == "yes" or health.culprits or health.has_grown_rounds:
        return False
    return any(state.figures and state.settled > time.time() for state in health.nodes)


def list_validators(ctx: RunContext) -> list[ReleaseStep]:
    """The releases of all validators, those of other operators included."""
    validator_ids = {step_id for step_id, role in find_roles(ctx.network).items() if role == "validator"}
    return [node for node in ctx.plan.steps if isinstance(node, ReleaseStep) and node.id in validator_ids]


async def restart_validators(
    ctx: RunContext, step: Step, validators: Sequence[ReleaseStep], has_blocks: Callable[[], Awaitable[bool]]
) -> None:
    """Delete the pods of all validators and wait for a block. If other operators have some, only warn. Raises ApiError."""
    foreign_names = [node.release for node in validators if not node.managed]
    if foreign_names:
        text = f"The ledger makes no blocks. If that lasts, ask all operators to restart their validators together: {', '.join(foreign_names)}."
        ctx.emit(Notice(level="warning", step=step.id, cluster=step.cluster, text=text))
    elif not ctx.cancel.stopping.is_set():
        text = "bevel-tui is restarting all validators, because their round timeouts have grown."
        sets = tuple(locate_in_cluster(node.cluster, ref) for node in validators for ref in list_consensus_sets(node))
        ctx.emit(
            Notice(step=step.id, cluster=step.cluster, text=text, code="nodes-restart", is_effect=True, objects=sets)
        )
        await gather_all(_delete_pods(describe_validator(ctx, node)) for node in validators)
        ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=("the validators to make a block",)))
        await wait_until(ctx, has_blocks, _TIMEOUT_SECONDS)


async def _delete_pods(node: NodePods) -> None:
    await delete_pods(node.access, await read_pods(node))


def describe_validator(ctx: RunContext, validator: ReleaseStep) -> NodePods:
    """The pods of one of this operator's validators."""
    return NodePods.of_release(ctx.access(validator), ctx.network, validator, list_consensus_sets(validator))


async def wait_until(ctx: RunContext, is_reached: Callable[[], Awaitable[bool]], seconds: float) -> bool:
    """Whether a state is reached in time, and before the user stops the run."""
    loop = asyncio.get_running_loop()
    deadline = loop.time() + seconds
    while not await is_reached():
        if loop.time() > deadline or await ctx.cancel.pause(_AGAIN):
            return False
    return True
