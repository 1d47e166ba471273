"""Change nodes that take part in consensus one at a time. Each must take part again before the next one is changed.

Such a node has a single pod, which is unavailable while it is replaced. A ledger with three orderers or four
validators stops if two of them are unavailable. If at least half of the nodes are unavailable already, all are
changed at the same time, so that a correction can reach them.

Leaders are changed last, because each restart of a leader stops its channels until the others have elected one. The only
peers of organizations take turns too, so that at most one organization cannot endorse transactions. A peer's turn
ends when it has started, which is long after its pod is ready if it must wait for its database. The next peer
then waits a few seconds, because a gateway finds a peer later than its log reports the start.
"""

from __future__ import annotations

import asyncio
import graphlib
import math
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from itertools import pairwise

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.node_roles import (
    CLIENT_RETURN,
    count_led_channels,
    find_consensus_container,
    find_endorser,
    list_consensus_sets,
    reports_consensus,
    reports_start,
)
from bevel_tui.deploy.decide.decision import may_change
from bevel_tui.deploy.install.wait_until_ready import ReleaseWait, Verdict
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.records.events import StepWaiting
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two reads of a log
_AGAIN = 1.0
#: seconds after which a peer counts as started, because one with a higher log level does not report its start
_PEER_START = 120.0

#: by the id of a step, the steps that it waits for; these precede it
Needs = Mapping[str, tuple[str, ...]]


async def order_node_changes(ctx: RunContext, needs: Needs) -> Needs:
    """Return `needs` with the order in which running nodes are changed, and set `ctx.schedule.in_turn`. Raises ApiError."""
    only_peers = await _list_only_peers(ctx)
    nodes = await _list_consensus_nodes(ctx)
    peers = [step for step in _list_peers(ctx) if _is_installed(ctx, step)]
    ctx.schedule.in_turn = frozenset(step.id for step in (*nodes, *peers))
    needs = chain_steps(needs, only_peers)
    led_channels = await gather_all(_count_led_channels(ctx, step) for step in nodes)
    return chain_leaders_last(needs, {step.id: count for step, count in zip(nodes, led_channels, strict=True)})


def chain_leaders_last(needs: Needs, led_channels: Mapping[str, int]) -> Needs:
    """Chain running nodes by the number of channels that they lead, or in the given order if other steps require it."""
    leaders_last = chain_steps(needs, sorted(led_channels, key=led_channels.__getitem__))
    try:
        graphlib.TopologicalSorter(leaders_last).prepare()
    except graphlib.CycleError:
        return chain_steps(needs, list(led_channels))
    return _put_needs_first(leaders_last)


def _put_needs_first(needs: Needs) -> Needs:
    """Move each step before the first one that needs it. The others keep their order, which is their priority."""
    ordered_needs: dict[str, tuple[str, ...]] = {}

    def add_step(step_id: str) -> None:
        if step_id not in ordered_needs:
            for need in needs[step_id]:
                add_step(need)
            ordered_needs[step_id] = needs[step_id]

    for step_id in needs:
        add_step(step_id)
    return ordered_needs


def chain_steps(needs: Needs, step_ids: Sequence[str]) -> Needs:
    """Let each running node wait for the one before it, and for none after it.

    In the plan, a node waits for the scripts and certificates that another node's installation creates. These exist
    already.
    """
    chained_needs = dict(needs)
    for position, step_id in enumerate(step_ids):
        chained_needs[step_id] = tuple(need for need in needs[step_id] if need not in step_ids[position:])
    for earlier_id, later_id in pairwise(step_ids):
        chained_needs[later_id] = tuple(dict.fromkeys((*chained_needs[later_id], earlier_id)))
    return chained_needs


def _list_peers(ctx: RunContext) -> list[ReleaseStep]:
    return [step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and find_endorser(step.chart)]


async def _list_only_peers(ctx: RunContext) -> list[str]:
    """The steps that may change an organization's only peer while it works. The plan orders the peers within an
    organization."""
    peers = _list_peers(ctx)
    peer_counts = Counter(step.organization for step in peers)
    changing_ids = []
    for step in peers:
        if peer_counts[step.organization] > 1 or not _is_installed(ctx, step) or not may_change(ctx.decisions[step.id]):
            continue
        ref = next(item.ref for item in step.expects if item.ref.kind == "StatefulSet")
        if judge_readiness(ref.kind, await ctx.access(step).client.get(ref)).state == "ready":
            changing_ids.append(step.id)
    return changing_ids


async def _list_consensus_nodes(ctx: RunContext) -> list[ReleaseStep]:
    """The installed nodes that take part in consensus. Empty if they need not take turns."""
    nodes = [
        step
        for step in ctx.plan.steps
        if isinstance(step, ReleaseStep) and list_consensus_sets(step) and _is_installed(ctx, step)
    ]
    if len(nodes) < 2 or not any(may_change(ctx.decisions[step.id]) for step in nodes):
        return []
    stateful_sets = await gather_all(
        ctx.access(step).client.get(ref) for step in nodes for ref in list_consensus_sets(step)
    )
    ready_flags = [judge_readiness("StatefulSet", obj).state == "ready" for obj in stateful_sets]
    return nodes if sum(ready_flags) * 2 > len(ready_flags) else []


def _is_installed(ctx: RunContext, step: ReleaseStep) -> bool:
    return step.managed and step.id in ctx.decisions and bool(ctx.decisions[step.id].records)


async def _count_led_channels(ctx: RunContext, step: ReleaseStep) -> int:
    node = find_consensus_container(step.chart)
    return await count_led_channels(ctx.access(step).client, list_consensus_sets(step)[0], node) if node else 0


async def wait_for_clients(ctx: RunContext, step: ReleaseStep) -> bool:
    """Before a running peer is changed, let clients return to the peers that have just restarted. False if the run is stopped."""
    if step.id in ctx.schedule.in_turn and find_endorser(step.chart):
        while (seconds := ctx.schedule.next_peer_at - asyncio.get_running_loop().time()) > 0:
            if await ctx.cancel.pause(seconds):
                return False
    return True


async def wait_for_consensus(ctx: RunContext, step: ReleaseStep, waiting: ReleaseWait) -> Verdict:
    """Wait until the new pods report that they take part in consensus, or those of a peer that they have started. Raises ApiError."""
    node, peer = find_consensus_container(step.chart), find_endorser(step.chart)
    reports: Callable[[Cluster, Object, Behaviour], Awaitable[bool]]
    if node is not None:
        sets, reports, goal, seconds = list_consensus_sets(step), reports_consensus, "take part in consensus", math.inf
    else:
        sets = [item.ref for item in step.expects if item.ref.kind == "StatefulSet"]
        node, reports, goal, seconds = peer, reports_start, "endorse transactions", _PEER_START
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
    if peer is not None:
        ctx.schedule.next_peer_at = loop.time() + CLIENT_RETURN
    return Verdict(ready=True)


def _belongs_to(pod: Object, sets: list[ObjectRef]) -> bool:
    owners = pod["metadata"].get("ownerReferences") or ()
    return any(owner.get("name") == ref.name for owner in owners for ref in sets)
