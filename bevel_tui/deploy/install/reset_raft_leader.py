"""Let a leader forget the blocks that a returning node has lost.

In Raft, the leader remembers which blocks each node has. A node that returns with an empty volume, or with an older copy,
cannot follow such a leader and ends with an error each time. A leader that has started since then asks the node for its
blocks. So the other nodes are restarted, one at a time, before the node returns. While most nodes run, this only delays
transactions.

If most nodes return with empty volumes, they elect one of them, and a new ledger begins. The run stops before that.
"""

from __future__ import annotations

import asyncio
import re

from bevel_tui.clusters.node_roles import find_consensus_container, list_consensus_sets, reports_consensus
from bevel_tui.clusters.volume_claims import claims_of
from bevel_tui.deploy.decide import loss_gate
from bevel_tui.deploy.losses import lost_volumes
from bevel_tui.deploy.run.returning_nodes import ForgottenLedgers
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.deploy.run.task_scheduler import Result
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.objects import has_ready_condition
from bevel_tui.records.pod_behaviour import Behaviour
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: seconds between two looks at a restarted node, and until it must take part again
_AGAIN, _PATIENCE = 1.0, 300.0
_LINES = 200


async def find(
    run: Run, ctx: RunContext, emptied: frozenset[tuple[str, ObjectRef]] = frozenset()
) -> ForgottenLedgers | None:
    """Find the nodes whose blocks a leader remembers and that have lost them. `emptied` are running StatefulSets with new
    volumes, each with its cluster.

    If they would begin a new ledger while other nodes have the old one, the run gets a verdict. Raises ApiError.
    """
    if run.history.former_state is None:
        return None
    nodes = lost_volumes.list_orderers(run)
    own_nodes = [step for step in nodes if step.managed]
    absent = [step for step in own_nodes if await _is_absent(ctx, step)]
    present = [step for step in own_nodes if step not in absent]
    new = [step for step in present if any((step.cluster, ref) in emptied for ref in list_consensus_sets(step))]
    crashed = [step for step in present if step not in new and await _has_lost_blocks(ctx, step)]
    returning = (*absent, *new, *crashed)
    # Volumes without a release may come from a backup. Only a majority of running nodes can have kept a leader.
    restored = [step for step in present if step not in returning and not ctx.decisions[step.id].records]
    if (len(returning) + len(restored)) * 2 < len(nodes):
        returning = (*returning, *restored)
    other_nodes = tuple(step for step in nodes if step not in returning)
    if returning and len(other_nodes) * 2 > len(nodes):
        return ForgottenLedgers(returning, other_nodes, tuple(crashed))
    if absent:  # together with nodes that run without their blocks, they are the majority
        changes = await lost_volumes.list_lost_majority(run, absent, len(nodes))
        run.history.verdicts += loss_gate.judge(changes, run.options.allow_destructive)
    return None


async def _is_absent(ctx: RunContext, step: ReleaseStep) -> bool:
    return not ctx.decisions[step.id].records and not await claims_of(ctx.access(step).client, step)


async def _has_lost_blocks(ctx: RunContext, step: ReleaseStep) -> bool:
    """Whether a node ended with the error that follows from lost blocks."""
    client, node = ctx.access(step).client, find_consensus_container(step.chart)
    if node is None or node.consensus is None or node.consensus.lost is None:
        return False
    for ref in list_consensus_sets(step):
        stateful_set = await client.get(ref)
        if stateful_set is None or judge_readiness("StatefulSet", stateful_set).state == "ready":
            continue
        for previous in (False, True):
            try:
                lines = await client.logs(
                    str(step.namespace), f"{ref.name}-0", node.container, previous=previous, tail=_LINES
                )
            except ApiError as error:
                if error.status == 0:
                    raise
                continue
            if any(re.search(node.consensus.lost, line) for line in lines):
                return True
    return False


async def restart_other_nodes(ctx: RunContext, ledgers: ForgottenLedgers, step: ReleaseStep) -> Result | None:
    """Restart the other nodes before `step` returns, once in a run. Return None if it may return. Raises ApiError."""
    sets = {ref for node in ledgers.returning if node.cluster == step.cluster for ref in list_consensus_sets(node)}
    if step not in ledgers.returning and sets.isdisjoint(step.stores_in):
        return None
    async with ledgers.lock:
        if ledgers.forgotten:
            return None
        names = ", ".join(node.release for node in ledgers.returning)
        foreign_names = [node.release for node in ledgers.others if not node.managed]
        if foreign_names:
            text = (
                f"{names} lost blocks that the leader expects. Ask the other operators to restart "
                f"{', '.join(foreign_names)}, one at a time, if {names} stops with an error."
            )
            ctx.emit(Notice(level="warning", step=step.id, cluster=step.cluster, text=text))
        for other_node in ledgers.others:
            if other_node.managed and (ended := await _restart_node(ctx, step, other_node, names)) is not None:
                return ended
        ledgers.forgotten = True
        for crashed in ledgers.crashed:  # it would wait for minutes until its next start
            for ref in list_consensus_sets(crashed):
                await ctx.access(crashed).client.delete(_first_pod(ref))
    return None


def _first_pod(ref: ObjectRef) -> ObjectRef:
    return ObjectRef("v1", "Pod", f"{ref.name}-0", ref.namespace)


async def _restart_node(ctx: RunContext, step: ReleaseStep, other_node: ReleaseStep, names: str) -> Result | None:
    """Restart a node and wait until it takes part in consensus again."""
    client, node = ctx.access(other_node).client, find_consensus_container(other_node.chart)
    loop = asyncio.get_running_loop()
    for ref in list_consensus_sets(other_node):
        former = await client.get(_first_pod(ref))
        if former is None or node is None:
            continue
        text = f"bevel-tui is restarting {other_node.release} so that no leader expects the blocks that {names} lost."
        ctx.emit(Notice(step=step.id, cluster=other_node.cluster, text=text))
        uid = str(former["metadata"]["uid"])
        await client.delete(_first_pod(ref), uid=uid)
        ctx.emit(
            StepWaiting(
                step=step.id,
                cluster=step.cluster,
                waiting_for=(f"Pod {ref.name}-0 in {other_node.cluster} to take part in consensus again",),
            )
        )
        began = loop.time()
        while not await _takes_part(ctx, other_node, ref, uid, node):
            if loop.time() - began > _PATIENCE:
                command = f"{kubectl(ctx.access(other_node).context, other_node.namespace)} logs {ref.name}-0"
                return Result(
                    "failed",
                    f"{other_node.release} has not participated in consensus since it restarted, so {names} cannot rejoin",
                    f"Find the cause, then deploy again: {command}",
                )
            if await ctx.cancel.pause(_AGAIN):
                return Result("cancelled", f"stopped while {other_node.release} was restarting")
    return None


async def _takes_part(ctx: RunContext, step: ReleaseStep, ref: ObjectRef, former: str, node: Behaviour) -> bool:
    client = ctx.access(step).client
    pod = await client.get(_first_pod(ref))
    if pod is None or pod["metadata"]["uid"] == former or not has_ready_condition(pod):
        return False
    return await reports_consensus(client, pod, node)
