"""Make validators that have lost their data sync the ledger from other nodes before they produce blocks.

A cluster that hosts all validators may be lost and then restored without its volumes. As soon as enough validators are
running, they produce new blocks starting from block 0. If they reach the other nodes too late, the new ledger can
replace the old one.

Validators are therefore started in groups that are too small to produce blocks, and each group waits until the previous
one has synced. This cannot work if a single validator can produce blocks, but in that case the loss gate has already
refused the run (see `lost_volumes`).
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
from bevel_tui.plan.decide.decision import Decision, OrderersWithLostBlocks, ReturningNodes, pair_releases
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.lost_objects import find_lost_results
from bevel_tui.plan.observed.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.observed.step_questions import LastLogLines
from bevel_tui.plan.step_queries import list_founder_ids
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import evaluate_readiness
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: the state of an ordering node's blocks
_BlockState = Literal["absent", "emptied", "crashed", "uninstalled", "intact"]
#: how many blocks a node may lag behind the others and still count as having the ledger
_MAX_LAG = 3
_UNREACHABLE_WARNING = (
    "No node in the other clusters is reachable from this machine, so bevel-tui cannot determine whether they "
    "have the ledger. If they do, reconnect them soon, because the validators will create a new ledger."
)


def plan_returns(proposal: Proposal) -> Proposal:
    """Record in the proposal which nodes will start without their previous data.

    Refuse the run if these nodes would start a new ledger.
    """
    decisions = _accept_lost_keys(proposal)
    lost = find_lost_results(proposal, decisions)
    for step_id in lost.jobs:  # these steps must run
        decisions[step_id] = replace(decisions[step_id], ready=False)
    forgetful, new_ledgers = find_orderers_with_lost_blocks(proposal, lost.emptied)
    proposal = replace(proposal, decisions=decisions).evaluate(new_ledgers)
    if forgetful is not None or lost.jobs:
        return replace(proposal, returning=ReturningNodes(forgetful=forgetful, lost=lost))
    return _order_validators(proposal)


def _accept_lost_keys(proposal: Proposal) -> dict[str, Decision]:
    """Return the decisions, adjusted so that the run does not wait for Secrets that the user accepts as lost."""
    decisions = dict(proposal.decisions)
    allowed = proposal.command.allowed
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        is_accepted = any(product.ref.kind == "Secret" and product.ref.name in allowed for product in step.produces)
        if decision.action == "none" and is_accepted:
            decisions[step.id] = replace(decision, ready=True)
    return decisions


def _order_validators(proposal: Proposal) -> Proposal:
    """Start validators in groups if they would otherwise create a new ledger while other nodes have the old one."""
    majority = platform(proposal.network.platform.type).checks().majority
    if majority is None or proposal.former_state is None or GENESIS in proposal.command.allowed:
        return proposal
    enough = majority(proposal.former_state.applied)
    validators, absent, other_nodes = _split_nodes(proposal, proposal.former_state.applied)
    newest = lost_volumes.read_newest_blocks(proposal, absent[0], other_nodes) if absent else None
    if newest is None:
        return proposal
    if not newest and len(absent) >= enough and any(step.cluster != absent[0].cluster for step in other_nodes):
        return proposal.add_notices([Notice(level="warning", text=_UNREACHABLE_WARNING)])
    height = max(newest.values(), default=0)
    holders = tuple(step for step in other_nodes if newest.get(step.id, 0) >= max(height - _MAX_LAG, 1))
    order = [*(step for step in validators if step not in (*absent, *holders)), *absent]
    if not holders or not 1 < enough <= len(order):
        return proposal
    return replace(proposal, returning=ReturningNodes(_chain_groups(order, absent, enough - 1), holders, height))


def _split_nodes(
    proposal: Proposal, applied: Network
) -> tuple[list[ReleaseStep], list[ReleaseStep], list[ReleaseStep]]:
    """Split the nodes into three lists.

    The first holds this operator's validators in the founding organization. The second holds those of them that this
    run installs. The third holds all other existing nodes.
    """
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
    """Split `order` into groups of `size`, and map each `absent` validator's step ID to the preceding group."""
    groups = [tuple(order[start : start + size]) for start in range(0, len(order), size)]
    return {step.id: earlier for earlier, group in pairwise(groups) for step in group if step in absent}


def _will_install(decision: Decision) -> bool:
    return decision.repair is not None and decision.repair.verb == "install"


def find_orderers_with_lost_blocks(
    proposal: Proposal, emptied: Container[tuple[str, ObjectRef]]
) -> tuple[OrderersWithLostBlocks | None, list[Effect]]:
    """Return the ordering nodes that have lost blocks and can safely rejoin, and a list of effects.

    If they would instead start a new ledger while other nodes have the old one, return None and the effect that
    describes this. `emptied` holds the running StatefulSets that have new volumes, each with its cluster.
    """
    running = proposal.running
    orderers = lost_volumes.list_orderers(proposal)
    own_nodes = [step for step in orderers if step.managed]
    nodes: defaultdict[_BlockState, list[ReleaseStep]] = defaultdict(list)
    for step, block_state in pair_each(lambda step: _classify_blocks(running, step, emptied), own_nodes):
        nodes[block_state].append(step)
    absent = nodes["absent"]
    returning = (*absent, *nodes["emptied"], *nodes["crashed"])
    # Volumes without a release may have been restored from a backup. A leader can only have survived if a majority kept
    # running.
    if (len(returning) + len(nodes["uninstalled"])) * 2 < len(orderers):
        returning = (*returning, *nodes["uninstalled"])
    others = tuple(step for step in orderers if step not in returning)
    if returning and len(others) * 2 > len(orderers):
        return OrderersWithLostBlocks(returning, others, tuple(nodes["crashed"])), []
    # the absent nodes and the nodes that are running without their blocks together form a majority
    return None, lost_volumes.list_lost_majority(proposal, absent, len(orderers)) if absent else []


def _classify_blocks(
    running: ObservedState, step: ReleaseStep, emptied: Container[tuple[str, ObjectRef]]
) -> _BlockState:
    if not running.revisions(step) and not running.claims_of(step):
        return "absent"
    if any((step.cluster, ref) in emptied for ref in list_consensus_sets(step)):
        return "emptied"
    if _has_lost_blocks(running, step):
        return "crashed"
    return "intact" if running.revisions(step) else "uninstalled"


def _has_lost_blocks(running: ObservedState, step: ReleaseStep) -> bool:
    """Return whether a node exited with the error that indicates lost blocks."""
    node = find_consensus_container(step.chart)
    pattern = lost_volumes.find_loss_pattern(step)
    if node is None or pattern is None:
        return False
    for ref in list_consensus_sets(step):
        stateful_set = running.get(step.cluster, ref)
        if stateful_set is None or evaluate_readiness("StatefulSet", stateful_set).state == "ready":
            continue
        lines = running.answer(LastLogLines(step.cluster, str(step.namespace), f"{ref.name}-0", node.container))
        if any(re.search(pattern, line) for line in lines):
            return True
    return False
