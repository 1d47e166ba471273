"""Let validators that return without the ledger take it from the other nodes first.

A cluster with all validators may be lost and restored without its volumes. As soon as enough of them run, they make new
blocks from block 0. If they reach the other nodes too late, the new ledger can replace the old one.

So fewer validators start at a time than can make blocks. The next ones start when these have the ledger. If a single
validator can make blocks, the gate has refused the run (`lost_volumes`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_roles import list_consensus_sets
from bevel_tui.clusters.observe import Readers, evaluate
from bevel_tui.operations.deploy.decide.forgotten_ledgers import find_forgetful_nodes
from bevel_tui.operations.deploy.decide.questions import ContainerLog
from bevel_tui.operations.deploy.install import rerun_jobs_after_volume_loss, reset_raft_leader
from bevel_tui.operations.deploy.losses import mounted_objects
from bevel_tui.operations.deploy.losses.derived_objects import create_derived_objects
from bevel_tui.operations.deploy.losses.lost_volumes import read_newest_blocks
from bevel_tui.operations.deploy.probe.check_step import choose_retry_time
from bevel_tui.operations.deploy.run.returning_nodes import ForgottenLedgers, ReturningValidators
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide import lost_volumes
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.errors import Code
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: seconds between two requests for the newest blocks
_AGAIN = 2.0
#: blocks that a node may be behind the others although it has the ledger
_LAG = 3
#: the number of log lines that are searched
_LINES = 200
_UNKNOWN = (
    "No node in the other clusters is reachable from this machine, so bevel-tui cannot determine whether they "
    "have the ledger. If they do, reconnect them soon, because the validators will create a new ledger."
)


async def find(ctx: RunContext) -> tuple[ReturningValidators | None, list[Effect]]:
    """Find the nodes that return without their ledger, and the effect if they would begin a new one. Raises ApiError."""
    _accept_lost_keys(ctx)
    lost = await rerun_jobs_after_volume_loss.find(ctx)
    readers: Readers = {ContainerLog: partial(_read_log, ctx)}
    forgetful, new_ledgers = await ctx.evaluate(lambda now: find_forgetful_nodes(now, lost.emptied), readers)
    forgotten = None if forgetful is None else ForgottenLedgers(*forgetful)
    if forgotten is not None or lost.jobs:
        return ReturningValidators(0, (), {}, forgotten, lost), new_ledgers
    return await _order_validators(ctx), new_ledgers


async def _read_log(ctx: RunContext, question: ContainerLog) -> tuple[str, ...]:
    client, lines = ctx.clusters[question.cluster].client, list[str]()
    for previous in (False, True):
        try:
            lines += await client.logs(
                question.namespace, question.pod, question.container, previous=previous, tail=_LINES
            )
        except ApiError as error:
            if error.status == 0:
                raise
    return tuple(lines)


async def _order_validators(ctx: RunContext) -> ReturningValidators | None:
    """Group the validators that would begin a new ledger although other nodes have the old one."""
    proposal = ctx.proposal
    majority = platform(ctx.network.platform.type).checks().majority
    if majority is None or proposal.former_state is None or GENESIS in ctx.options.allow_destructive:
        return None
    enough = majority(proposal.former_state.applied)
    nodes = lost_volumes.list_reachable_nodes(ctx.network, ctx.plan.steps)
    validator_ids = lost_volumes.list_founder_validators(proposal.former_state.applied)
    validators = [step for step in nodes if step.id in validator_ids and step.managed]
    absent = [step for step in validators if _will_install(ctx, step)]
    other_nodes = [
        step for step in nodes if step not in absent and (not step.managed or ctx.decisions[step.id].records)
    ]

    def has_same_genesis(running: Running) -> bool:
        return lost_volumes.has_same_genesis(replace(proposal, running=running), absent[0], other_nodes)

    if not absent or not other_nodes or not await evaluate(has_same_genesis, proposal.running, ctx.clusters):
        return None
    newest = await _read_newest_blocks(ctx, other_nodes)
    if not newest and len(absent) >= enough and any(step.cluster != absent[0].cluster for step in other_nodes):
        ctx.emit(Notice(level="warning", text=_UNKNOWN))
    height = max(newest.values(), default=0)
    holders = tuple(step for step in other_nodes if newest.get(step.id, 0) >= max(height - _LAG, 1))
    without_ledger = [step for step in validators if step not in absent and step not in holders]
    if not holders or len(without_ledger) + len(absent) < enough or enough == 1:
        return None
    order, size = [*without_ledger, *absent], enough - 1
    groups = [tuple(order[start : start + size]) for start in range(0, len(order), size)]
    after = {step.id: groups[i - 1] for i, group in enumerate(groups) if i for step in group if step in absent}
    return ReturningValidators(height, holders, after)


def _accept_lost_keys(ctx: RunContext) -> None:
    """Do not wait for Secrets without which the user lets the network go on."""
    allowed = set(ctx.options.allow_destructive)
    for step in ctx.plan.steps:
        decision = ctx.decisions.get(step.id)
        if not isinstance(step, ReleaseStep) or decision is None or decision.action != "none":
            continue
        if any(product.ref.kind == "Secret" and product.ref.name in allowed for product in step.produces):
            ctx.decisions[step.id] = replace(decision, ready=True)


async def take_ledger(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Wait until the validators before `step` have the ledger. Return None then, or else the result of the step.

    Deleted objects that a running pod still has are created again first.
    """
    if ctx.decisions[step.id].action == "none":
        await mounted_objects.create_deleted(ctx, step)
    await create_derived_objects(ctx, step)
    if ctx.schedule.returning is not None and ctx.schedule.returning.forgotten is not None:
        ended = await reset_raft_leader.restart_other_nodes(ctx, ctx.schedule.returning.forgotten, step)
        if ended is not None:
            return ended
    if ctx.schedule.returning is not None and step.id in ctx.schedule.returning.lost.jobs:
        return await rerun_jobs_after_volume_loss.repeat_jobs(ctx, step, ctx.schedule.returning.lost.jobs[step.id])
    if ctx.schedule.returning is None or step.id not in ctx.schedule.returning.after:
        return None
    earlier, height = ctx.schedule.returning.after[step.id], ctx.schedule.returning.height
    loop = asyncio.get_running_loop()
    began = loop.time()
    reported_blocks: dict[str, int] | None = None
    while True:
        newest = await _read_newest_blocks(ctx, earlier)
        late = [validator for validator in earlier if newest.get(validator.id, -1) < height]
        if not late:
            return None
        if newest != reported_blocks:
            progress = (
                f"{validator.release} to download the ledger: block {newest.get(validator.id, 0)} of {height}"
                for validator in late
            )
            ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=tuple(progress)))
        if sum(newest.values()) > sum((reported_blocks or {}).values()):
            began = loop.time()
        reported_blocks = newest
        if loop.time() - began > choose_retry_time(ctx.network):
            return _no_blocks_result(ctx, ctx.schedule.returning, late)
        if await ctx.cancel.pause(_AGAIN):
            return Result("cancelled", "stopped while other validators were downloading the ledger")


def _no_blocks_result(ctx: RunContext, returning: ReturningValidators, late: list[ReleaseStep]) -> Result:
    restarts = [
        f"{kubectl(ctx.access(node).context, node.namespace)} delete pod {ref.name}-0"
        for node in returning.holders
        if node.managed
        for ref in list_consensus_sets(node)
    ]
    retry_remedy = (
        f"restart the nodes that have the ledger, then deploy again: {' && '.join(restarts)}"
        if restarts
        else "ask the other operators to restart their nodes, then deploy again."
    )
    return Result(
        "failed",
        f"{', '.join(node.release for node in late)} received no blocks from the nodes that have the ledger up to block "
        f"{returning.height}. If one more validator started, the validators would create a new ledger.",
        "Check whether the nodes can reach each other (bevel-tui check). A node never dials a peer whose name had no "
        f"record when the node started. In that case, {retry_remedy}",
        code=str(Code.DESTRUCTIVE),
    )


async def _read_newest_blocks(ctx: RunContext, nodes: Iterable[ReleaseStep]) -> dict[str, int]:
    return await read_newest_blocks(ctx.tools.reach, ctx.network, ctx.plan.steps, ctx.clusters, nodes)


def _will_install(ctx: RunContext, step: ReleaseStep) -> bool:
    repair = ctx.decisions[step.id].repair
    return repair is not None and repair.verb == "install"
