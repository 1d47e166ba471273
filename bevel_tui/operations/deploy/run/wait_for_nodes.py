"""Hold a step back while the nodes that it needs are catching up, and keep the time limits from ending that work.

A Job has only a few attempts, and a check only a minute, so they start once their nodes are ready for them. The wait
itself never fails a step. If a node is stuck, the step goes ahead after a warning and reports its own result.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Collection, Sequence

from bevel_tui.clusters.nodes.catch_up_watch import IDLE_POLL_SECONDS, POLL_SECONDS
from bevel_tui.network.ledger.catch_up import STALL_SECONDS, Backlog, describe_stall, describe_wait
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.observed.node_roles import list_consensus_sets
from bevel_tui.plan.step_queries import add_needed_ids
from bevel_tui.platforms.common.checks import JobNeeds
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ReleaseStep, Step

#: Seconds until the second reading. On a busy ledger, it takes two to see that a node is keeping up.
_FIRST_PAUSE_SECONDS = 0.5
#: During a recovery, how long to keep asking a node that has never responded, since a busy one may miss a request.
_SILENCE_SECONDS = 20.0
#: How long a step of a first deployment runs before the nodes are read. Only data from an earlier one needs that.
_FIRST_DEPLOYMENT_DELAY = 300.0
_NOTICE_INTERVAL_SECONDS = 60.0


def is_ledger_new(ctx: RunContext) -> bool:
    """Return whether this run creates the ledger, so that no node can be far behind."""
    return ctx.checks.is_first_deployment and not ctx.proposal.returning.has_returning_voters


def choose_stall_time(network: Network) -> float:
    """Return how many seconds a node that is behind may go without progress."""
    return network.probe.retry if "retry" in network.probe.model_fields_set else STALL_SECONDS


async def follow_nodes(ctx: RunContext) -> None:
    """Keep reading the nodes once the calling step turns out to be slow. Runs until it is cancelled."""
    await asyncio.sleep(_FIRST_DEPLOYMENT_DELAY if is_ledger_new(ctx) else IDLE_POLL_SECONDS)
    while True:
        await ctx.catch_up.refresh_if_due()
        await asyncio.sleep(POLL_SECONDS)


def list_needed_nodes(ctx: RunContext, step: ReleaseStep) -> list[LedgerNode]:
    """Return a release's own node, or else the voters and the nodes of its organization that it depends on."""
    nodes = ctx.catch_up.nodes
    own = [node for node in nodes if node.id == step.id]
    if own:
        return own
    needed_ids = add_needed_ids({one.id: one.needs for one in ctx.plan.steps}, [step.id])
    needed = [node for node in nodes if node.id in needed_ids]
    needed = [node for node in needed if _is_voter(ctx, node) or node.organization == step.organization]
    needs = _find_job_needs(ctx, step)
    return [node for node in needed if needs is None or node.role in (*needs.caught_up, *needs.serving)]


def list_needed_backlogs(ctx: RunContext, step: ReleaseStep, nodes: Sequence[LedgerNode]) -> list[Backlog]:
    """Return the backlogs that may be holding a release up, and on which its `nodes` are making progress."""
    needs = _find_job_needs(ctx, step) or JobNeeds()
    backlogs = []
    for backlog in ctx.catch_up.list_progressing(node.id for node in nodes):
        if backlog.is_rebuild or backlog.node.role in needs.caught_up or _is_voter(ctx, backlog.node):
            backlogs.append(backlog)
    return backlogs


def _is_voter(ctx: RunContext, node: LedgerNode) -> bool:
    release = ctx.progress.steps.get(node.id)
    return isinstance(release, ReleaseStep) and bool(list_consensus_sets(release))


def _find_job_needs(ctx: RunContext, step: ReleaseStep) -> JobNeeds | None:
    recovery = platform(ctx.network.platform.type).checks().recovery
    return recovery.job_needs.get(step.chart) if recovery else None


def report_progress(ctx: RunContext, step: Step, backlogs: Sequence[Backlog], *others: str) -> None:
    """Report that a step is waiting for these backlogs, and for the `others`."""
    nodes = tuple(backlog.progress for backlog in backlogs)
    reasons = (*map(describe_wait, nodes), *others)
    ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=reasons, nodes=nodes))


def plan_job_wait(ctx: RunContext, step: ReleaseStep) -> NodeWait | None:
    """Return the wait that must precede a release's Jobs, or None if they need no node."""
    needs = _find_job_needs(ctx, step)
    if needs is None or is_ledger_new(ctx):
        return None
    nodes = list_needed_nodes(ctx, step)
    caught_up = [node.id for node in nodes if node.role in needs.caught_up]
    return NodeWait(ctx, step, caught_up, [node.id for node in nodes])


async def wait_until_caught_up(ctx: RunContext, step: Step | None, node_ids: Collection[str]) -> bool:
    """Wait until none of the nodes is known to be behind. Return False if the run is stopped or one makes no progress.

    Without a `step`, the progress is shown in notices.
    """
    return await NodeWait(ctx, step, node_ids).run()


class NodeWait:
    """One wait for the nodes in `caught_up` to have the newest blocks, and for those in `serving` to end any rebuild."""

    def __init__(
        self, ctx: RunContext, step: Step | None, caught_up: Collection[str], serving: Collection[str] = ()
    ) -> None:
        self._ctx = ctx
        self._step = step
        self._caught_up = set(caught_up)
        self._node_ids = {*caught_up, *serving}
        self._is_recovery = ctx.checks.needs_transaction and not is_ledger_new(ctx)
        self._reported: list[str] = []
        self._noticed_at = -math.inf

    async def run(self) -> bool:
        """Return True once the nodes are ready, or False if the run is stopped or a node makes no progress."""
        return not self._node_ids or bool(await self._ctx.cancel.unless_stopped(self._poll()))

    async def _poll(self) -> bool:
        ctx = self._ctx
        loop = asyncio.get_running_loop()
        started = progressed_at = loop.time()
        pause = _FIRST_PAUSE_SECONDS
        await ctx.catch_up.refresh(0.0)
        while True:
            backlogs = [one for one in ctx.catch_up.list_backlogs(self._node_ids) if self._is_needed(one)]
            awaited = [one for one in backlogs if one.progressed_at >= ctx.stalled_nodes.get(one.node.id, -math.inf)]
            starting = self._describe_starting_nodes(loop.time() - started)
            if not awaited and not starting:
                return not backlogs
            progressed_at = max([progressed_at, *(one.progressed_at for one in awaited)])
            if loop.time() - progressed_at > choose_stall_time(ctx.network):
                self._give_up(awaited, starting)
                return False
            if pause > _FIRST_PAUSE_SECONDS:
                self._report(awaited, list(starting.values()))
            await asyncio.sleep(pause)
            await ctx.catch_up.refresh(pause)
            pause = min(2 * pause, POLL_SECONDS)

    def _is_needed(self, backlog: Backlog) -> bool:
        return backlog.is_rebuild or backlog.node.id in self._caught_up

    def _describe_starting_nodes(self, waited: float) -> dict[str, str]:
        """Return what else a recovery waits for, by node ID: a first response, or an election."""
        ctx = self._ctx
        readings = ctx.catch_up.tracker.readings
        if not self._is_recovery or not readings:
            return {}
        reasons = {}
        for node in filter(ctx.catch_up.is_installed, ctx.catch_up.nodes):
            if node.id not in self._caught_up or node.id in ctx.stalled_nodes or not node.managed:
                continue
            if node not in readings and waited < _SILENCE_SECONDS:
                reasons[node.id] = f"{node} to report its newest block"
            elif node in readings and readings[node].is_leaderless:
                reasons[node.id] = f"{node} to find a leader"
        return reasons

    def _report(self, backlogs: Sequence[Backlog], others: Sequence[str]) -> None:
        now = asyncio.get_running_loop().time()
        reasons = [*(describe_wait(backlog.progress) for backlog in backlogs), *others]
        if self._step is not None and reasons != self._reported:
            report_progress(self._ctx, self._step, backlogs, *others)
        elif self._step is None and now - self._noticed_at >= _NOTICE_INTERVAL_SECONDS:
            self._noticed_at = now
            self._ctx.emit(Notice(text=f"Waiting for {'; '.join(reasons)}."))
        self._reported = reasons

    def _give_up(self, backlogs: Sequence[Backlog], starting_ids: Collection[str]) -> None:
        """Warn about the nodes, and keep other steps from waiting for them unless they make progress again."""
        ctx = self._ctx
        now = asyncio.get_running_loop().time()
        step_id = self._step.id if self._step else None
        for backlog in backlogs:
            text = describe_stall(backlog, now)
            ctx.emit(
                Notice(level="warning", cluster=backlog.node.cluster, step=step_id, text=text, code="node-stalled")
            )
        for node_id in (*(backlog.node.id for backlog in backlogs), *starting_ids):
            ctx.stalled_nodes[node_id] = now
