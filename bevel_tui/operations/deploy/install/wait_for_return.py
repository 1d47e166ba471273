"""Wait until a restarted node takes part in the ledger again. Its pod is ready long before that."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.clusters.nodes.node_control import read_pods
from bevel_tui.clusters.nodes.node_pods import NodePods, judge_pod
from bevel_tui.operations.deploy.install.wait_until_ready import ReleaseWait, WaitResult
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.running.node_roles import find_consensus_container, find_endorser, list_consensus_sets
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import Pod
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two reads of a log
_AGAIN = 1.0


async def wait_for_return(ctx: RunContext, step: ReleaseStep, waiting: ReleaseWait) -> WaitResult:
    """Wait until the new pods report that they take part in consensus, or those of a peer that they have started. Raises ApiError."""
    is_voter = find_consensus_container(step.chart) is not None
    goal = "take part in consensus" if is_voter else "endorse transactions"
    sets = list_consensus_sets(step) or [item.ref for item in step.expects if item.ref.kind == "StatefulSet"]
    node = NodePods.of_release(ctx.access(step), ctx.network, step, sets)
    loop = asyncio.get_running_loop()
    began, is_reported = loop.time(), False
    while is_voter or find_endorser(step.chart) is not None:
        # the step itself does not wait for these; they are read first, so that the list has their new pods
        unready = await ctx.evaluate(lambda now: _list_unready_pods(now.running, step, sets))
        silent = await _list_silent_pods(node, waiting.objects.history, began, unready)
        if not silent:
            break
        if not is_reported:
            ctx.report_wait(step, *(f"Pod {name} to {goal} again" for name in silent))
            is_reported = True
        if await ctx.cancel.pause(_AGAIN):
            return WaitResult()
        verdict = await waiting.until()
        if not verdict.ready:
            return verdict
    if ctx.schedule.stops is not None:
        ctx.schedule.stops.note_return(step.id)
    return WaitResult(ready=True)


async def _list_silent_pods(node: NodePods, old_uids: frozenset[str], began: float, unready: list[str]) -> list[str]:
    """Return the `unready` pods, or else the new ones that do not work yet."""
    # list the pods again, because the watch of pods can be later than that of StatefulSets
    new_pods = [pod for pod in map(Pod, await read_pods(node)) if pod.uid not in old_uids]
    waited = asyncio.get_running_loop().time() - began
    return unready or [pod.name for pod in new_pods if await judge_pod(node, pod, waited) != "working"]


def _list_unready_pods(running: Running, step: ReleaseStep, sets: Iterable[ObjectRef]) -> list[str]:
    later = [ref for ref in sets if ref in step.later]
    found = apply_to_each(lambda ref: running.get(step.cluster, ref), later)
    return [
        f"{ref.name}-0"
        for ref, obj in zip(later, found, strict=True)
        if judge_readiness(ref.kind, obj).state != "ready"
    ]
