"""Restart the pods whose retained volumes still need new claims, one at a time, after a deployment's other changes."""

from __future__ import annotations

from bevel_tui.clusters.nodes.node_control import delete_pods, wait_until_working
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.observed.held_claims import list_workloads_with_claims, read_claims_of_release, select_pods_of
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep


async def give_new_claims(ctx: RunContext) -> None:
    """Complete the rescues that the proposal announces. Raises BevelError."""
    stops = NodeStops(ctx.network, ctx.plan.steps, ctx.clusters)
    for step in select_releases(ctx.plan.steps):
        if step.id in ctx.proposal.nodes.reclaiming:
            with explain_api_errors(ctx.access(step).client):
                await _restart_holders(ctx, stops, step)


async def _restart_holders(ctx: RunContext, stops: NodeStops, step: ReleaseStep) -> None:
    claims = await ctx.evaluate(lambda now: read_claims_of_release(now.running, step))
    pods = list({one.pod.uid: one.pod for one in claims if one.is_kept}.values())
    if not pods:  # an upgrade has restarted them
        return
    node = stops.find_node(step.id)
    if node is not None:
        async for report in stops.wait_for_turn(node):
            if report.kind != "pauses":  # pauses were already announced as effects
                ctx.emit(Notice(level="warning", cluster=step.cluster, text=report.text))
    text = f"Restarting {step.organization}/{step.release} with a new claim for the same volume."
    ctx.emit(Notice(cluster=step.cluster, text=text))
    workloads = [ref for ref in list_workloads_with_claims(step) if any(map(select_pods_of([ref]), pods))]
    access = ctx.access(step)
    former_uids = await delete_pods(access, pods)
    await wait_until_working(NodePods.of_release(access, ctx.network, step, workloads), former_uids=former_uids)
    ctx.work.report_progress()
    stops.end_stop(step.id)
    stops.record_node_return(step.id)
