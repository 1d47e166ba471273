"""Wait until the ledger commits a block without the validators that have lost data.

This is the only evidence about validators that we may not ask (see `plan.decide.start_rules.bft_rule`). A rising height is
not enough, because a node may be downloading old blocks. A recent block is not enough either, because the chain may
have stopped since. So a node must have a recent block, and then get a newer one.
"""

from __future__ import annotations

import asyncio
import math
from dataclasses import replace

from bevel_tui.clusters.nodes.newest_blocks import read_newest_blocks
from bevel_tui.operations.deploy.probe.check_step import choose_retry_time
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import LedgerWait
from bevel_tui.plan.decide.recovery.second_ledger import OLDER_VOLUME
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.platforms.common.node_metrics import BLOCK_AGE_TOLERANCE
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import CHECK
from bevel_tui.records.errors import Code
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names

_POLL_SECONDS = 2.0


async def wait_for_new_block(ctx: RunContext, step: ReleaseStep, wait: LedgerWait) -> Result | None:
    """Return None once an awaited node gets a new block, or at once if the stage needs none. Otherwise return a failure.

    Every block that a node downloads resets the timeout.
    """
    if not wait.needs_new_block:
        return None
    metrics = platform(ctx.network.platform.type).checks().node_metrics(ctx.network)
    pause = metrics.longest_pause if metrics else 0.0
    plan = replace(ctx.plan, steps=ctx.proposal.all_steps)
    question = NewestBlocks(tuple(copy.node.id for copy in wait.awaited), ctx.network, plan)
    ctx.report_wait(step, "a new block, which shows that the other validators have the whole ledger")
    loop = asyncio.get_running_loop()
    progressed_at = loop.time()
    heights: dict[str, int] = {}
    ages: dict[str, float] = {}
    recent_ids = set()
    while loop.time() - progressed_at <= pause + choose_retry_time(ctx.network):
        for node_id, channels in (await read_newest_blocks(ctx.clusters, question)).items():
            figures = channels[wait.verdict.service.channel]
            if figures.height is None or figures.block_age is None or figures.height <= heights.get(node_id, -1):
                continue
            if node_id in recent_ids and abs(figures.block_age) <= BLOCK_AGE_TOLERANCE:
                return None
            if abs(figures.block_age) <= pause + BLOCK_AGE_TOLERANCE:
                recent_ids.add(node_id)
            # A download brings ever younger blocks. With a wrong clock, new blocks all look equally old.
            if figures.block_age < ages.get(node_id, math.inf) - _POLL_SECONDS:
                ages[node_id] = figures.block_age
                progressed_at = loop.time()
                ctx.work.report_progress()
            heights[node_id] = figures.height
        if await ctx.cancel.pause(_POLL_SECONDS):
            return Result("cancelled", "stopped while waiting for a new block")
    return _describe_timeout(wait, max(heights.values(), default=wait.verdict.block))


def _describe_timeout(wait: LedgerWait, block: int) -> Result:
    observers = join_names([str(copy.node) for copy in wait.awaited])
    return Result.failed(
        f"No new block has reached {observers}, so a node that cannot be queried may have blocks after block {block}. "
        "Starting more validators now could start a second ledger.",
        f"Check whether the nodes can reach each other ({CHECK.spell()}) and whether this machine's clock is right, then "
        f"deploy again. If the other operators confirm that they have no later blocks, add: --allow-destructive {OLDER_VOLUME}",
        code=Code.DESTRUCTIVE,
    )
