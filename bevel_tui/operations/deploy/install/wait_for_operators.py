"""Wait for other operators: for material in their bundles, or for the result of one of their steps.

The ledger is asked about a step if it can tell, and only otherwise does a bundle report it. A run that is not meant to
wait (`RunOptions.waits_for_others`) skips the step instead, and with it everything that depends on it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from bevel_tui.clusters.exchange.inbox import POLL_SECONDS
from bevel_tui.clusters.nodes.cluster_ledger import ClusterLedger
from bevel_tui.clusters.object_watches import ObjectCache
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.plan.decide.identity.consortium import find_preset_wait
from bevel_tui.plan.ownership import describe_awaited, senders
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.common.ledger_questions import LedgerQuestion
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.system.tasks import gather_or_stop, run_tasks

#: No ledger can be watched for the results of steps.
_QUESTION_PAUSE_SECONDS = 2.0
#: How often the ledger must fail to answer before the dependent steps start without an answer.
_QUESTION_ATTEMPTS = 3


async def perform(ctx: RunContext, step: Step) -> Result:
    """Wait until another operator's step is done, unless no dependent step still needs it. Raises ApiError."""
    decisions = [ctx.decisions.get(dependant.id) for dependant in ctx.handoffs.awaited_steps[step.id]]
    if all(decision is not None and decision.action == "none" and decision.ready for decision in decisions):
        return Result("unchanged")
    question = platform(ctx.network.platform.type).checks().find_question(ctx.network, ctx.plan.steps, step)
    if question is not None:
        return await _wait_for_ledger(ctx, step, question)
    owners = senders(ctx.network, step)
    return await wait_for_content(ctx, step, lambda received: received.is_done(step.id, owners)) or Result("unchanged")


def hold_vote(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Return the result for a release that would sign for a preset which may be outdated, or None for any other."""
    agreement = ctx.proposal.agreement
    is_vote = platform(ctx.network.platform.type).history_hooks().is_vote(step)
    if agreement is None or agreement.may_sign or not is_vote:
        return None
    wait = find_preset_wait(agreement)
    if wait is None:
        return Result.failed("Nothing is signed while the exchange cannot be read.", code=Code.EXCHANGE_UNAVAILABLE)
    return ctx.await_operators(step, wait)


async def _wait_for_ledger(ctx: RunContext, step: Step, question: LedgerQuestion) -> Result:
    await ctx.progress.wait_for_end(question.after)
    if unfinished_ids := ctx.progress.find_unfinished(question.after):
        return skip_for(ctx.progress.results[unfinished_ids[0]].blocked_by or unfinished_ids[0])
    access = ClusterLedger(ctx.network, ctx.plan, ctx.clusters)
    clock = asyncio.get_running_loop().time
    is_settling = not ctx.progress.changed.isdisjoint(question.after)
    settled_at = clock() + (question.settles_within if is_settling else 0.0)
    reported: OperatorWait | None = None
    failures = 0
    while True:
        try:
            wait = await question.ask(access)
        except (LedgerUnreadable, BevelError):
            failures += 1
            if failures >= _QUESTION_ATTEMPTS and reported is None and clock() >= settled_at:
                return Result("unchanged", "the ledger could not be asked from this machine")
        else:
            if wait is None:
                return Result("unchanged")
            if clock() >= settled_at and wait != reported:
                if postponed := ctx.await_operators(step, wait):
                    return postponed
                reported = wait
        if await ctx.cancel.pause(_QUESTION_PAUSE_SECONDS):
            return _describe_stop(reported)


async def wait_for_content(ctx: RunContext, step: Step, is_present: Callable[[ReceivedContent], bool]) -> Result | None:
    """Wait until `is_present` accepts the received content. Return None when it does, or else the step's result.

    Raises ApiError.
    """
    if is_present(ctx.tools.inbox.received):
        return None
    wait = OperatorWait(organizations=senders(ctx.network, step), subject=describe_awaited(step), source="bundle")
    object_caches = [ctx.tools.watcher.object_cache(name, access.client, HOME) for name, access in ctx.clusters.items()]
    await gather_or_stop(*(object_cache.follow(("ConfigMap",)) for object_cache in object_caches))
    is_reported = False
    is_forced = True
    while not ctx.cancel.stopping.is_set():
        stamps = tuple(object_cache.stamp for object_cache in object_caches)
        await ctx.tools.inbox.refresh(stamps, anyway=is_forced)
        if is_present(ctx.tools.inbox.received):
            return None
        if not is_reported and (postponed := ctx.await_operators(step, wait)):
            return postponed
        is_reported = True
        is_forced = not await _wait_for_change(ctx, object_caches, stamps)
    return _describe_stop(wait)


async def _wait_for_change(ctx: RunContext, object_caches: Sequence[ObjectCache], stamps: tuple[int, ...]) -> bool:
    """Wait for a cache to change. Return False if the run is stopped or the refresh interval passes first."""
    changes = [cache.changed(stamp, POLL_SECONDS) for cache, stamp in zip(object_caches, stamps, strict=True)]
    async with run_tasks(*changes, ctx.cancel.stopping.wait()) as waits:
        await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    return tuple(object_cache.stamp for object_cache in object_caches) != stamps


def _describe_stop(wait: OperatorWait | None) -> Result:
    return Result("cancelled", f"stopped while waiting for {wait or 'the ledger'}")
