"""Find the nodes that return without the blocks that a Raft leader remembers. `reset_raft_leader` lets them rejoin."""

from __future__ import annotations

import re
from dataclasses import replace

from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.volume_claims import claims_of
from bevel_tui.deploy.run.returning_nodes import ForgottenLedgers
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.readiness import judge_readiness
from bevel_tui.plan.decide import lost_volumes
from bevel_tui.plan.running.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import (
    ObjectRef,
    ReleaseStep,
)

#: the number of log lines that are searched
_LINES = 200


async def find_forgotten_ledgers(
    ctx: RunContext, emptied: frozenset[tuple[str, ObjectRef]] = frozenset()
) -> tuple[ForgottenLedgers | None, list[Effect]]:
    """Find the nodes whose blocks a leader remembers and that have lost them. `emptied` are running StatefulSets with new
    volumes, each with its cluster.

    If they would begin a new ledger while other nodes have the old one, the result has that effect. Raises ApiError.
    """
    proposal = ctx.proposal
    if proposal.former_state is None:
        return None, []
    nodes = lost_volumes.list_orderers(proposal)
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
        return ForgottenLedgers(returning, other_nodes, tuple(crashed)), []
    if absent:  # together with nodes that run without their blocks, they are the majority
        return None, await evaluate(
            lambda now: lost_volumes.list_lost_majority(replace(proposal, running=now), absent, len(nodes)),
            proposal.running,
            ctx.clusters,
        )
    return None, []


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
