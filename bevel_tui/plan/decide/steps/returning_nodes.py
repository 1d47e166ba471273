"""Validators that return without the ledger must take it from the other nodes first.

A cluster with all validators may be lost and restored without its volumes. As soon as enough of them run, they make new
blocks from block 0. If they reach the other nodes too late, the new ledger can replace the old one.

So fewer validators start at a time than can make blocks. The next ones start when these have the ledger. If a single
validator can make blocks, the gate has refused the run (`lost_volumes`).
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Container, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Literal

from bevel_tui.network.model import Network
from bevel_tui.plan.decide import lost_volumes
from bevel_tui.plan.decide.decision import Decision, ForgetfulNodes, ReturningNodes, pair_releases
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.lost_objects import find_lost_results
from bevel_tui.plan.running.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.plan.running.running import Running, pair_each
from bevel_tui.plan.running.step_questions import LastLogLines
from bevel_tui.plan.step_queries import list_founder_ids
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: what has become of the blocks of a node that orders transactions
_Memory = Literal["absent", "emptied", "crashed", "uninstalled", "intact"]
#: blocks that a node may be behind the others although it has the ledger
_LAG = 3
_UNKNOWN = (
    "No node in the other clusters is reachable from this machine, so bevel-tui cannot determine whether they "
    "have the ledger. If they do, reconnect them soon, because the validators will create a new ledger."
)


def plan_returns(proposal: Proposal) -> Proposal:
    """Add the nodes that return without their data, and the refusal if they would begin a new ledger."""
    decisions = _accept_lost_keys(proposal)
    lost = find_lost_results(proposal, decisions)
    for step_id in lost.jobs:  # their steps must run
        decisions[step_id] = replace(decisions[step_id], ready=False)
    forgetful, new_ledgers = find_forgetful_nodes(proposal, lost.emptied)
    proposal = replace(proposal, decisions=decisions).judge(new_ledgers)
    if forgetful is not None or lost.jobs:
        return replace(proposal, returning=ReturningNodes(forgetful=forgetful, lost=lost))
    return _order_validators(proposal)


def _accept_lost_keys(proposal: Proposal) -> dict[str, Decision]:
    """Return decisions that do not wait for Secrets without which the user lets the network go on."""
    decisions = dict(proposal.decisions)
    allowed = proposal.command.allowed
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        is_accepted = any(product.ref.kind == "Secret" and product.ref.name in allowed for product in step.produces)
        if decision.action == "none" and is_accepted:
            decisions[step.id] = replace(decision, ready=True)
    return decisions


def _order_validators(proposal: Proposal) -> Proposal:
    """Group the validators that would begin a new ledger although other nodes have the old one."""
    majority = platform(proposal.network.platform.type).checks().majority
    if majority is None or proposal.former_state is None or GENESIS in proposal.command.allowed:
        return proposal
    enough = majority(proposal.former_state.applied)
    validators, absent, other_nodes = _divide_nodes(proposal, proposal.former_state.applied)
    newest = lost_volumes.read_newest_blocks(proposal, absent[0], other_nodes) if absent else None
    if newest is None:
        return proposal
    if not newest and len(absent) >= enough and any(step.cluster != absent[0].cluster for step in other_nodes):
        return proposal.add_notices([Notice(level="warning", text=_UNKNOWN)])
    height = max(newest.values(), default=0)
    holders = tuple(step for step in other_nodes if newest.get(step.id, 0) >= max(height - _LAG, 1))
    order = [*(step for step in validators if step not in (*absent, *holders)), *absent]
    if not holders or not 1 < enough <= len(order):
        return proposal
    return replace(proposal, returning=ReturningNodes(_chain_groups(order, absent, enough - 1), holders, height))


def _divide_nodes(
    proposal: Proposal, applied: Network
) -> tuple[list[ReleaseStep], list[ReleaseStep], list[ReleaseStep]]:
    """Return this operator's founding validators, those of them that will be installed, and the other existing nodes."""
    nodes = lost_volumes.list_reachable_nodes(proposal.network, proposal.plan.steps)
    decisions = proposal.decisions
    validator_ids = list_founder_ids(applied, "validator")
    validators = [step for step in nodes if step.id in validator_ids and step.managed]
    absent = [step for step in validators if _will_install(decisions[step.id])]
    other_nodes = [step for step in nodes if step not in absent and (not step.managed or decisions[step.id].records)]
    return validators, absent, other_nodes


def _chain_groups(
    order: Sequence[ReleaseStep], absent: Container[ReleaseStep], size: int
) -> dict[str, tuple[ReleaseStep, ...]]:
    """Cut `order` into groups of `size`, and return for each absent validator the group before its own."""
    groups = [tuple(order[start : start + size]) for start in range(0, len(order), size)]
    return {step.id: earlier for earlier, group in pairwise(groups) for step in group if step in absent}


def _will_install(decision: Decision) -> bool:
    return decision.repair is not None and decision.repair.verb == "install"


def find_forgetful_nodes(
    proposal: Proposal, emptied: Container[tuple[str, ObjectRef]]
) -> tuple[ForgetfulNodes | None, list[Effect]]:
    """Return these nodes, or else the effect if they would begin a new ledger while other nodes have the old one.

    `emptied` are running StatefulSets with new volumes, each with its cluster.
    """
    running = proposal.running
    orderers = lost_volumes.list_orderers(proposal)
    own_nodes = [step for step in orderers if step.managed]
    nodes: defaultdict[_Memory, list[ReleaseStep]] = defaultdict(list)
    for step, memory in pair_each(lambda step: _judge_memory(running, step, emptied), own_nodes):
        nodes[memory].append(step)
    absent = nodes["absent"]
    returning = (*absent, *nodes["emptied"], *nodes["crashed"])
    # Volumes without a release may come from a backup. Only a majority of running nodes can have kept a leader.
    if (len(returning) + len(nodes["uninstalled"])) * 2 < len(orderers):
        returning = (*returning, *nodes["uninstalled"])
    others = tuple(step for step in orderers if step not in returning)
    if returning and len(others) * 2 > len(orderers):
        return ForgetfulNodes(returning, others, tuple(nodes["crashed"])), []
    # together with nodes that run without their blocks, the absent ones are the majority
    return None, lost_volumes.list_lost_majority(proposal, absent, len(orderers)) if absent else []


def _judge_memory(running: Running, step: ReleaseStep, emptied: Container[tuple[str, ObjectRef]]) -> _Memory:
    if not running.revisions(step) and not running.claims_of(step):
        return "absent"
    if any((step.cluster, ref) in emptied for ref in list_consensus_sets(step)):
        return "emptied"
    if _has_lost_blocks(running, step):
        return "crashed"
    return "intact" if running.revisions(step) else "uninstalled"


def _has_lost_blocks(running: Running, step: ReleaseStep) -> bool:
    """Whether a node ended with the error that follows from lost blocks."""
    node = find_consensus_container(step.chart)
    pattern = lost_volumes.find_loss_pattern(step)
    if node is None or pattern is None:
        return False
    for ref in list_consensus_sets(step):
        stateful_set = running.get(step.cluster, ref)
        if stateful_set is None or judge_readiness("StatefulSet", stateful_set).state == "ready":
            continue
        lines = running.answer(LastLogLines(step.cluster, str(step.namespace), f"{ref.name}-0", node.container))
        if any(re.search(pattern, line) for line in lines):
            return True
    return False
