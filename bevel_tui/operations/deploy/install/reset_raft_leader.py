"""Let a leader forget the blocks that a returning node has lost.

In Raft, the leader remembers which blocks each node has. A node that returns with an empty volume, or with an older copy,
cannot follow such a leader and ends with an error each time. A leader that has started since then asks the node for its
blocks. So the other nodes are restarted, one at a time, before the node returns. While most nodes run, this only delays
transactions.
"""

from __future__ import annotations

from bevel_tui.clusters.nodes.node_control import delete_pods, read_pods, wait_until_working
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import ForgetfulNodes
from bevel_tui.plan.running.node_roles import list_consensus_sets
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.shell import kubectl

#: seconds until a restarted node must take part again
_PATIENCE = 300.0


async def restart_other_nodes(ctx: RunContext, nodes: ForgetfulNodes, step: ReleaseStep) -> Result | None:
    """Restart the other nodes before `step` returns, once in a run. Return None if it may return. Raises ApiError."""
    if not _is_returning(nodes, step):
        return None
    async with ctx.schedule.leader_reset:
        if ctx.schedule.is_leader_reset:
            return None
        names = ", ".join(node.release for node in nodes.returning)
        foreign_names = [node.release for node in nodes.others if not node.managed]
        if foreign_names:
            text = (
                f"{names} lost blocks that the leader expects. Ask the other operators to restart "
                f"{', '.join(foreign_names)}, one at a time, if {names} stops with an error."
            )
            ctx.warn(step, text)
        for other_node in nodes.others:
            if other_node.managed and (ended := await _restart_node(ctx, step, other_node, names)) is not None:
                return ended
        ctx.schedule.is_leader_reset = True
        for crashed in nodes.crashed:  # it would wait for minutes until its next start
            await delete_pods(ctx.access(crashed), await read_pods(_find_pods(ctx, crashed)))
    return None


def _is_returning(nodes: ForgetfulNodes, step: ReleaseStep) -> bool:
    """Whether the release is one of the returning nodes, or stores its result in one."""
    sets = {ref for node in nodes.returning if node.cluster == step.cluster for ref in list_consensus_sets(node)}
    return step in nodes.returning or not sets.isdisjoint(step.stores_in)


def _find_pods(ctx: RunContext, step: ReleaseStep) -> NodePods:
    return NodePods.of_release(ctx.access(step), ctx.network, step, list_consensus_sets(step))


async def _restart_node(ctx: RunContext, step: ReleaseStep, other_node: ReleaseStep, names: str) -> Result | None:
    """Restart a node and wait until it takes part in consensus again."""
    node = _find_pods(ctx, other_node)
    pods = await read_pods(node)
    if not pods:
        return None
    text = f"bevel-tui is restarting {node.name} so that no leader expects the blocks that {names} lost."
    ctx.emit(Notice(step=step.id, cluster=other_node.cluster, text=text))
    former_uids = await delete_pods(node.access, pods)
    pod_names = [pod.name for pod in map(Pod, pods)]
    ctx.report_wait(
        step, *(f"Pod {name} in {other_node.cluster} to take part in consensus again" for name in pod_names)
    )
    try:
        await ctx.cancel.unless_stopped(wait_until_working(node, _PATIENCE, former_uids))
    except BevelError:
        return Result.failed(
            f"{node.name} has not participated in consensus since it restarted, so {names} cannot rejoin",
            f"Find the cause, then deploy again: {kubectl(node.access.context, node.namespace)} logs {pod_names[0]}",
        )
    return Result("cancelled", f"stopped while {node.name} was restarting") if ctx.cancel.stopping.is_set() else None
