"""Reset the Raft leader's state before a node that has lost blocks rejoins.

A Raft leader remembers which blocks each node has. A node that comes back with an empty volume or an older copy cannot
follow that leader, and crashes every time it starts. A newly started leader asks the node which blocks it has, so the
other nodes are restarted one at a time before the node rejoins. As long as a majority is running, this only delays
transactions.
"""

from __future__ import annotations

from bevel_tui.clusters.nodes.node_control import delete_pods, read_pods, wait_until_working
from bevel_tui.operations.deploy.probe.round_timeouts import describe_voter
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import OrderersWithLostBlocks
from bevel_tui.plan.observed.node_roles import list_consensus_sets
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ReleaseStep

#: How long a restarted node may take to rejoin consensus.
_REJOIN_TIMEOUT_SECONDS = 300.0


async def restart_other_nodes(ctx: RunContext, nodes: OrderersWithLostBlocks, step: ReleaseStep) -> Result | None:
    """Restart the other nodes, at most once per run, before the node of `step` rejoins. Raises ApiError.

    Return None if the step can proceed, or its result otherwise.
    """
    if not _is_returning(nodes, step):
        return None
    async with ctx.schedule.leader_reset:
        if ctx.schedule.is_leader_reset:
            return None
        names = ", ".join(node.release for node in nodes.returning)
        unmanaged_names = [node.release for node in nodes.others if not node.managed]
        if unmanaged_names:
            text = (
                f"{names} may have lost blocks that the Raft leader expects it to have. If it crashes, ask the "
                f"other operators to restart {', '.join(unmanaged_names)}, one at a time."
            )
            ctx.warn(step, text)
        for other_node in nodes.others:
            if not other_node.managed:
                continue
            failure = await _restart_node(ctx, step, other_node, names)
            if failure is not None:
                return failure
        ctx.schedule.is_leader_reset = True
        for crashed in nodes.crashed:  # otherwise it would stay in back-off for minutes
            await delete_pods(ctx.access(crashed), await read_pods(describe_voter(ctx, crashed)))
    return None


def _is_returning(nodes: OrderersWithLostBlocks, step: ReleaseStep) -> bool:
    """Return whether the release is a rejoining node, or its Jobs store their result on such a node's volume."""
    sets = {ref for node in nodes.returning if node.cluster == step.cluster for ref in list_consensus_sets(node)}
    return step in nodes.returning or not sets.isdisjoint(step.stores_in)


async def _restart_node(ctx: RunContext, step: ReleaseStep, other_node: ReleaseStep, names: str) -> Result | None:
    """Restart a node and wait until it has rejoined consensus."""
    node = describe_voter(ctx, other_node)
    pods = await read_pods(node)
    if not pods:
        return None
    text = f"Restarting {node.name} so that the Raft leader no longer expects blocks that {names} may have lost."
    ctx.emit(Notice(step=step.id, cluster=other_node.cluster, text=text))
    previous_uids = await delete_pods(node.access, pods)
    pod_names = [pod.name for pod in map(Pod, pods)]
    ctx.report_wait(
        step, *(f"Pod {name} in {other_node.cluster} to participate in consensus again" for name in pod_names)
    )
    try:
        await ctx.cancel.unless_stopped(wait_until_working(node, _REJOIN_TIMEOUT_SECONDS, previous_uids))
    except BevelError:
        command = kubectl(node.namespace, f"logs {pod_names[0]}").for_context(node.access.context)
        return Result.failed(
            f"{node.name} has not participated in consensus since it restarted, so {names} cannot rejoin",
            f"Find the cause, then deploy again: {command.spell()}",
        )
    return Result("cancelled", f"stopped while {node.name} was restarting") if ctx.cancel.stopping.is_set() else None
