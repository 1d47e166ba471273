"""Compare the ledger's nodes once more before a new node is installed.

`plan.decide.recovery.forked_ledger` cannot ask a stopped node, but the run may start it. If that node is on another branch, the new
node could download the wrong blocks from it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import replace

from bevel_tui.clusters.nodes.compared_blocks import read_compared_blocks
from bevel_tui.clusters.nodes.newest_blocks import read_newest_blocks
from bevel_tui.network.ledger.ledger_forks import describe_timeouts, find_divergences, select_hashes
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, TaskHold
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.observed.questions import ComparedBlocks, NewestBlocks
from bevel_tui.plan.step_queries import add_dependent_ids, map_needs
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.errors import Code
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names

#: Seconds to wait for the nodes that the run starts. One that stays silent is unknown, which is no fork.
_START_TIMEOUT = 120.0
_POLL_SECONDS = 2.0


async def check_branches(ctx: RunContext, step: ReleaseStep, hold: TaskHold) -> Result | None:
    """Return a failure if `step` adds a node to a ledger that turns out to have forked, or None if it can proceed."""
    nodes = _list_existing_nodes(ctx, step)
    dependent_ids = add_dependent_ids(map_needs(ctx.plan.steps), [step.id]) if nodes else ()
    starting = [node for node in nodes if ctx.decisions[node.id].changes and node.id not in dependent_ids]
    if not starting:
        return None
    plan = replace(ctx.plan, steps=ctx.proposal.all_steps)
    question = NewestBlocks(tuple(node.id for node in nodes), ctx.network, plan)
    responding_ids = await _wait_for_responses(ctx, step, hold, question, starting)
    if responding_ids is None:
        return Result("cancelled", "stopped while waiting for the existing nodes")
    responding = tuple(node for node in nodes if node.id in responding_ids)
    hashes = await read_compared_blocks(ctx.clusters, ComparedBlocks(responding, ctx.network, plan))
    for channel, holders in hashes.items():
        for divergence in find_divergences(select_hashes(holders)):
            return Result.failed(
                f"The new node was not installed, because {divergence.describe(channel)}.",
                f"Repair the fork first, then deploy again. To see the steps, run: {bevel_tui_command(ctx.network.name, 'diagnose').spell()}",
                code=Code.DESTRUCTIVE,
            )
    for timeouts in filter(None, map(describe_timeouts, hashes.values())):
        return Result.failed(
            f"The new node was not installed, because {timeouts}.",
            "Deploy again. If the connection is slow, raise probe.timeout in the preset.",
        )
    return None


def _list_existing_nodes(ctx: RunContext, step: ReleaseStep) -> list[LedgerNode]:
    """Return this operator's nodes that remain from the last complete deployment, if `step` installs a further one."""
    facts = ctx.proposal.former_state
    if facts is None or ctx.decisions[step.id].action != "install" or starts_new_ledger(ctx.proposal.effects):
        return []
    reader = platform(ctx.network.platform.type).hash_reader()
    if reader is None or not (facts.is_complete or facts.completed):
        return []
    former_ids = {node.id for node in list_ledger_nodes(facts.deployed)}
    nodes = [node for node in list_ledger_nodes(ctx.network) if node.role in reader.PORTS and node.managed]
    if step.id in former_ids or all(node.id != step.id for node in nodes):
        return []
    return [node for node in nodes if node.id in former_ids and node.id in ctx.decisions]


async def _wait_for_responses(
    ctx: RunContext, step: ReleaseStep, hold: TaskHold, question: NewestBlocks, starting: Sequence[LedgerNode]
) -> Collection[str] | None:
    """Return the IDs of the responding nodes once the `starting` ones are among them, or None if the run is stopped."""
    loop = asyncio.get_running_loop()
    deadline = loop.time() + _START_TIMEOUT
    while True:
        readings = await read_newest_blocks(ctx.clusters, question)
        silent = [str(node) for node in starting if not readings.get(node.id)]
        # If no node responds, the whole network is stopped or we may not ask it.
        if not silent or not readings or loop.time() >= deadline:
            return readings.keys()
        hold.release()  # the awaited nodes' releases may need this Helm slot
        ctx.report_wait(step, f"{join_names(silent, most=3)} to start, so that the blocks can be compared")
        if await ctx.cancel.pause(_POLL_SECONDS):
            return None
