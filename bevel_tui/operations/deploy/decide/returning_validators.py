"""Validators that return without the ledger must take it from the other nodes first.

A cluster with all validators may be lost and restored without its volumes. As soon as enough of them run, they make new
blocks from block 0. If they reach the other nodes too late, the new ledger can replace the old one.

So fewer validators start at a time than can make blocks. The next ones start when these have the ledger. If a single
validator can make blocks, the gate has refused the run (`lost_volumes`).
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.operations.deploy.decide.forgotten_ledgers import find_forgetful_nodes
from bevel_tui.operations.deploy.decide.lost_objects import find_lost_results
from bevel_tui.plan.decide import lost_volumes
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.returning_nodes import ReturningNodes
from bevel_tui.plan.running.questions import NewestBlocks
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep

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
    decisions, allowed = dict(proposal.decisions), proposal.command.allowed
    for step in proposal.plan.steps:
        decision = decisions.get(step.id)
        if not isinstance(step, ReleaseStep) or decision is None or decision.action != "none":
            continue
        if any(product.ref.kind == "Secret" and product.ref.name in allowed for product in step.produces):
            decisions[step.id] = replace(decision, ready=True)
    return decisions


def _order_validators(proposal: Proposal) -> Proposal:
    """Group the validators that would begin a new ledger although other nodes have the old one."""
    network, steps, decisions = proposal.network, proposal.plan.steps, proposal.decisions
    majority = platform(network.platform.type).checks().majority
    if majority is None or proposal.former_state is None or GENESIS in proposal.command.allowed:
        return proposal
    enough = majority(proposal.former_state.applied)
    nodes = lost_volumes.list_reachable_nodes(network, steps)
    validator_ids = lost_volumes.list_founder_validators(proposal.former_state.applied)
    validators = [step for step in nodes if step.id in validator_ids and step.managed]
    absent = [step for step in validators if _will_install(decisions[step.id])]
    other_nodes = [step for step in nodes if step not in absent and (not step.managed or decisions[step.id].records)]
    if not absent or not other_nodes or not lost_volumes.has_same_genesis(proposal, absent[0], other_nodes):
        return proposal
    newest = proposal.running.answer(NewestBlocks(tuple(step.id for step in other_nodes), network, steps))
    if not newest and len(absent) >= enough and any(step.cluster != absent[0].cluster for step in other_nodes):
        return replace(proposal, notices=(*proposal.notices, Notice(level="warning", text=_UNKNOWN)))
    height = max(newest.values(), default=0)
    holders = tuple(step for step in other_nodes if newest.get(step.id, 0) >= max(height - _LAG, 1))
    without_ledger = [step for step in validators if step not in absent and step not in holders]
    if not holders or len(without_ledger) + len(absent) < enough or enough == 1:
        return proposal
    order, size = [*without_ledger, *absent], enough - 1
    groups = [tuple(order[start : start + size]) for start in range(0, len(order), size)]
    after = {step.id: groups[i - 1] for i, group in enumerate(groups) if i for step in group if step in absent}
    return replace(proposal, returning=ReturningNodes(after, holders, height))


def _will_install(decision: Decision) -> bool:
    return decision.repair is not None and decision.repair.verb == "install"
