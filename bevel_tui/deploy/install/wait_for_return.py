"""Wait until a restarted node takes part in the ledger again. Its pod is ready long before that."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable

from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.node_roles import (
    START_REPORT,
    find_consensus_container,
    find_endorser,
    list_consensus_sets,
    reports_consensus,
    reports_start,
)
from bevel_tui.deploy.install.wait_until_ready import ReleaseWait, Verdict
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.records.events import StepWaiting
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two reads of a log
_AGAIN = 1.0


async def wait_for_return(ctx: RunContext, step: ReleaseStep, waiting: ReleaseWait) -> Verdict:
    """Wait until the new pods report that they take part in consensus, or those of a peer that they have started. Raises ApiError."""
    node, peer = find_consensus_container(step.chart), find_endorser(step.chart)
    reports: Callable[[Cluster, Object, Behaviour], Awaitable[bool]]
    if node is not None:
        sets, reports, goal, seconds = list_consensus_sets(step), reports_consensus, "take part in consensus", math.inf
    else:
        sets = [item.ref for item in step.expects if item.ref.kind == "StatefulSet"]
        node, reports, goal, seconds = peer, reports_start, "endorse transactions", START_REPORT
    client, loop = ctx.access(step).client, asyncio.get_running_loop()
    deadline = loop.time() + seconds
    is_reported = False
    while node is not None and loop.time() < deadline:
        # the step itself does not wait for these; they are read first, so that the list has their new pods
        later_sets = [(ref, await client.get(ref)) for ref in sets if ref in step.later]
        unready = [f"{ref.name}-0" for ref, obj in later_sets if judge_readiness(ref.kind, obj).state != "ready"]
        # list the pods again, because the watch of pods can be later than that of StatefulSets
        pods = await client.list("v1", "Pod", step.namespace)
        new = [
            pod
            for pod in pods
            if _belongs_to(pod, sets) and str(pod["metadata"].get("uid")) not in waiting.objects.history
        ]
        silent = unready or [str(pod["metadata"]["name"]) for pod in new if not await reports(client, pod, node)]
        if not silent:
            break
        if not is_reported:
            awaited_pods = tuple(f"Pod {name} to {goal} again" for name in silent)
            ctx.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=awaited_pods))
            is_reported = True
        if await ctx.cancel.pause(_AGAIN):
            return Verdict()
        verdict = await waiting.until()
        if not verdict.ready:
            return verdict
    if ctx.schedule.stops is not None:
        ctx.schedule.stops.note_return(step.id)
    return Verdict(ready=True)


def _belongs_to(pod: Object, sets: list[ObjectRef]) -> bool:
    owners = pod["metadata"].get("ownerReferences") or ()
    return any(owner.get("name") == ref.name for owner in owners for ref in sets)
