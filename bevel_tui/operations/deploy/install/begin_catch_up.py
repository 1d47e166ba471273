"""Give a peer that starts behind the others the settings that `plan.decide.steps.catching_up_peers` has planned."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.clusters.nodes.node_control import delete_pods, read_pods
from bevel_tui.clusters.nodes.node_pods import NodePods
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.observed.catch_up_records import CatchUp, build_patch
from bevel_tui.plan.observed.node_roles import list_ledger_sets
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ReleaseStep


async def begin_catch_up(ctx: RunContext, step: ReleaseStep) -> None:
    """Add the settings to the ConfigMap of a release that Helm has just applied, if it needs them. Raises ApiError.

    A new pod usually reads them in time, because its init container runs first. Any other pod is replaced. The stop rule
    does not apply, because a peer that is behind cannot endorse valid transactions yet.
    """
    catch_up = ctx.proposal.nodes.catch_ups.get(step.id)
    if catch_up is None or catch_up.record.phase != "starting":
        return
    access = ctx.access(step)
    await access.client.patch(catch_up.config_map, build_patch(catch_up.record, catch_up.variables))
    node = find_pods(ctx, catch_up)
    started = [pod for pod in await read_pods(node) if pod.condition("Initialized").is_true]
    if started and catch_up.variables:
        uids = await delete_pods(access, started)
        replaced = wait_for_pods(access.client, node.namespace, node.owns, lambda pods: _are_new(pods, uids))
        await ctx.cancel.unless_stopped(replaced)
    await access.client.patch(catch_up.config_map, build_patch(replace(catch_up.record, phase="running"), {}))


def find_pods(ctx: RunContext, catch_up: CatchUp) -> NodePods:
    """Identify the pods of a peer that is catching up."""
    return NodePods.of_release(ctx.access(catch_up.step), ctx.network, catch_up.step, list_ledger_sets(catch_up.step))


def _are_new(pods: list[Pod], former_uids: set[str]) -> bool:
    return bool(pods) and all(pod.uid not in former_uids for pod in pods)
