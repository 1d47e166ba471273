"""Restart the peers that still send transactions to a removed orderer, and only those.

Each peer is tested after the removal, because the answer depends on when it last started and on whether that orderer
still responds. A peer that cannot be tested is restarted.
"""

from __future__ import annotations

from bevel_tui.clusters.nodes.node_control import restart_node
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.clusters.nodes.node_sessions import open_release
from bevel_tui.clusters.nodes.node_states import list_workloads
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, TaskHold
from bevel_tui.plan.decide.departures.running_orderers import PEERS_USE_LEAVER
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep


async def restart_outdated_peers(ctx: RunContext, step: ReleaseStep, hold: TaskHold) -> Result | None:
    """Test the `ReleaseStep.tests_peers`. Return None if the step can proceed. Raises ApiError or BevelError."""
    trial = platform(ctx.network.platform.type).orderer_trial() if step.tests_peers else None
    if trial is None or ctx.decisions[step.id].records:
        return None
    for peer in (one for one in select_releases(ctx.plan.steps) if one.id in step.tests_peers):
        async with open_release(ctx.network, peer, ctx.access(peer).client) as session:
            if await trial.uses_only_consenters(session):
                continue
        hold.lift_time_limit()  # the stop and the start have their own limits
        await ctx.cancel.unless_stopped(_restart_peer(ctx, step, peer))
        if ctx.cancel.stopping.is_set():
            return Result("cancelled", f"stopped while {peer.organization}/{peer.release} was restarting")
    return None


async def _restart_peer(ctx: RunContext, step: ReleaseStep, peer: ReleaseStep) -> None:
    stops = ctx.schedule.stops = ctx.schedule.stops or NodeStops(ctx.network, ctx.plan.steps, ctx.clusters)
    async with stops.unordered_turn:
        node = stops.find_node(peer.id)
        if node is not None:
            async for report in stops.wait_for_turn(node):
                ctx.emit(Notice(level="warning", step=step.id, cluster=peer.cluster, text=report.text))
        text = f"Restarting {peer.organization}/{peer.release}, so that it sends no transactions to a removed orderer."
        ctx.emit(Notice(step=step.id, cluster=peer.cluster, text=text, code=PEERS_USE_LEAVER))
        await restart_node(NodePods.of_release(ctx.access(peer), ctx.network, peer, list_workloads(peer)[:1]))
        ctx.work.report_progress()
        stops.end_stop(peer.id)
        stops.record_node_return(peer.id)
