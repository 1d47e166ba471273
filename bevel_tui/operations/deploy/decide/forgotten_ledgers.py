"""The nodes that return without the blocks that a Raft leader remembers. `reset_raft_leader` lets them rejoin."""

from __future__ import annotations

import re
from collections.abc import Container
from itertools import compress

from bevel_tui.operations.deploy.decide.questions import ContainerLog
from bevel_tui.plan.decide import lost_volumes
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.returning_nodes import ForgetfulNodes
from bevel_tui.plan.running.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.records.effects import Effect
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.steps import (
    ObjectRef,
    ReleaseStep,
)


def find_forgetful_nodes(
    proposal: Proposal, emptied: Container[tuple[str, ObjectRef]]
) -> tuple[ForgetfulNodes | None, list[Effect]]:
    """Return these nodes, or else the effect if they would begin a new ledger while other nodes have the old one.

    `emptied` are running StatefulSets with new volumes, each with its cluster.
    """
    running, orderers = proposal.running, lost_volumes.list_orderers(proposal)
    own_nodes = [step for step in orderers if step.managed]
    absent = list(
        compress(own_nodes, apply_to_each(lambda s: not running.revisions(s) and not running.claims_of(s), own_nodes))
    )
    present = [step for step in own_nodes if step not in absent]
    new = [step for step in present if any((step.cluster, ref) in emptied for ref in list_consensus_sets(step))]
    old = [step for step in present if step not in new]
    crashed = tuple(compress(old, apply_to_each(lambda step: _has_lost_blocks(running, step), old)))
    returning = (*absent, *new, *crashed)
    # Volumes without a release may come from a backup. Only a majority of running nodes can have kept a leader.
    restored = [step for step in present if step not in returning and not running.revisions(step)]
    if (len(returning) + len(restored)) * 2 < len(orderers):
        returning = (*returning, *restored)
    others = tuple(step for step in orderers if step not in returning)
    if returning and len(others) * 2 > len(orderers):
        return ForgetfulNodes(returning, others, crashed), []
    # together with nodes that run without their blocks, the absent ones are the majority
    return None, lost_volumes.list_lost_majority(proposal, absent, len(orderers)) if absent else []


def _has_lost_blocks(running: Running, step: ReleaseStep) -> bool:
    """Whether a node ended with the error that follows from lost blocks."""
    node = find_consensus_container(step.chart)
    if node is None or node.consensus is None or node.consensus.lost is None:
        return False
    for ref in list_consensus_sets(step):
        stateful_set = running.get(step.cluster, ref)
        if stateful_set is None or judge_readiness("StatefulSet", stateful_set).state == "ready":
            continue
        lines = running.answer(ContainerLog(step.cluster, str(step.namespace), f"{ref.name}-0", node.container))
        if any(re.search(node.consensus.lost, line) for line in lines):
            return True
    return False
