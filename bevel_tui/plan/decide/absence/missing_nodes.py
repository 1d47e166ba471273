"""Stop a deployment up front if it would wait in vain for nodes that are away, down or cut off.

The stop rule waits for missing nodes, because most come back within minutes. These rules cover the nodes that nothing in
the run would bring back.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from bevel_tui.network.changes.membership import require_participants
from bevel_tui.network.ledger import stop_rule
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.ledger.stop_rule import QuorumShortfall, State
from bevel_tui.network.model import Network
from bevel_tui.plan.corrections import has_only_jobs
from bevel_tui.plan.decide.decision import NOTHING, may_change, pair_releases
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, NodeWork, Proposal
from bevel_tui.plan.observed.observed_state import Question
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import Step
from bevel_tui.text.enumerations import join_names

#: the ``--allow-destructive`` value that allows restarts without a node to spare
LEDGER_PAUSE = "ledger-pause"
#: the `Effect.code` of such restarts
RESTART_BREAKS_QUORUM = "restart-breaks-quorum"
#: the `Effect.code` of an organization that the run would wait for in vain
ORGANIZATION_STALLED = "organization-stalled"
_APART: frozenset[State] = frozenset({"cut-off", "missing-turns"})

ServiceStates = Mapping[Service, Mapping[LedgerNode, State]]


@dataclass(frozen=True, slots=True)
class NodeStatesOf(Question[ServiceStates]):
    """Query for the state of each node in each of a running network's services."""

    network: Network = field(compare=False, repr=False)
    steps: tuple[Step, ...] = field(compare=False, repr=False)


def check_missing_nodes(proposal: Proposal) -> Additions:
    """Refuse steps that cannot succeed while nodes are missing, and require consent for restarts that stop a service.

    The stop rule does not hold such restarts back.
    """
    facts = proposal.former_state
    if facts is None or not proposal.last.is_installed or proposal.error is not None:
        return Additions()
    # after a failed run, the edit may be what brings the nodes back
    is_edit = facts.is_complete and bool(proposal.changes.steps)
    restarting_ids = {node.step for node in proposal.nodes.changes if node.action in ("restart", "may-restart")}
    down = list(_list_down_organizations(proposal)) if is_edit else []
    if down:
        return Additions(gated_effects=down)
    may_be_cut_off = is_edit and len(proposal.running.clusters) > 1
    gone = {str(step.organization) for step in proposal.former_steps if step.is_gone}
    if not (may_be_cut_off or ((proposal.attendance.absent_names or gone) and (is_edit or restarting_ids))):
        return Additions()
    states = proposal.running.answer(NodeStatesOf(facts.deployed, proposal.former_steps))
    cut_off = list_cut_off_names(states) if is_edit else set()
    stalled = [*_list_stalled_jobs(proposal, cut_off), *(_list_halt_needs(proposal, facts, states) if is_edit else ())]
    if stalled:
        return Additions(gated_effects=stalled)
    shortfalls = find_lasting_shortfalls(states, restarting_ids, {*proposal.attendance.absent_names, *cut_off})
    # a forgotten cluster's voters count until they are removed, which happens after the restarts
    voting = {service: own_states for service, own_states in states.items() if service.kind == "consensus"}
    shortfalls |= find_lasting_shortfalls(voting, restarting_ids, gone)
    effects = describe_pauses(shortfalls)
    nodes = NodeWork(unguarded_ids=frozenset(node.id for node in shortfalls))
    return Additions(effects=effects, gated_effects=effects, nodes=nodes)


def exempt_upgrades_in_place(proposal: Proposal) -> Additions:
    """Exempt the upgrades and restorations that keep a node's pod, such as for a new user, from the stop rule."""
    kept_ids = {node.step for node in proposal.nodes.changes if node.action == "keep"}
    decisions = {step_id: proposal.decisions[step_id] for step_id in kept_ids}
    upgraded_ids = frozenset(key for key, one in decisions.items() if one.action == "upgrade" or one.restores)
    return Additions(nodes=NodeWork(unguarded_ids=upgraded_ids))


def list_cut_off_names(states: ServiceStates) -> set[str]:
    """Return the organizations that have running nodes which the others cannot reach, and no voter that works."""
    apart = set()
    voting = set()
    for service, own_states in states.items():
        for node in service.quorum.list_nodes():
            if own_states.get(node) in _APART:
                apart.add(node.organization)
            elif own_states.get(node) == "working" and service.kind == "consensus":
                voting.add(node.organization)
    return apart - voting


def find_lasting_shortfalls(
    states: ServiceStates, restarting_ids: Collection[str], missing_names: Collection[str]
) -> dict[LedgerNode, QuorumShortfall]:
    """Return why each restarting node cannot be spared for as long as the named organizations are missing."""
    shortfalls: dict[LedgerNode, QuorumShortfall] = {}
    for service, own_states in states.items():
        nodes = list(dict.fromkeys(service.quorum.list_nodes()))
        for node in (node for node in nodes if node.id in restarting_ids and stop_rule.is_stoppable(node)):
            shortfall = stop_rule.find_quorum_shortfall([service], node, own_states)
            lasting = {one for one in shortfall.missing if one.organization in missing_names} if shortfall else set()
            if shortfall and lasting and not service.quorum.is_met(set(nodes) - lasting - {node}):
                shortfalls.setdefault(node, shortfall)
    return shortfalls


def describe_pauses(shortfalls: Mapping[LedgerNode, QuorumShortfall]) -> list[Effect]:
    """Return an effect that needs consent for each service that the restarts would stop."""
    nodes_by_service: dict[Service, list[LedgerNode]] = {}
    for node, shortfall in shortfalls.items():
        nodes_by_service.setdefault(shortfall.service, []).append(node)
    effects = []
    for service, nodes in nodes_by_service.items():
        missing = join_names(dict.fromkeys(one.organization for one in shortfalls[nodes[0]].missing))
        sentence = f"without {missing}, {stop_rule.describe_pause([service], nodes)}"
        result = f"{service.name} paused while {join_names(nodes)} restarted"
        effects.append(make_effect(RESTART_BREAKS_QUORUM, service.name, sentence, "risk", LEDGER_PAUSE, result=result))
    return effects


def _list_down_organizations(proposal: DecidedProposal) -> Iterator[Effect]:
    """Yield a refusal for each organization that has no ready node, if the run changes nothing in its cluster."""
    decisions = proposal.decisions
    changing = {step.cluster for step in proposal.plan.steps if may_change(decisions.get(step.id, NOTHING))}
    nodes = [node for node in list_ledger_nodes(proposal.network) if stop_rule.is_stoppable(node)]
    for organization in proposal.own_organizations:
        own = [decisions.get(node.id, NOTHING) for node in nodes if node.organization == organization.name]
        if own and changing and organization.cluster not in changing and not any(one.ready for one in own):
            left_out = {organization.name, *proposal.attendance.absent_names}
            yield describe_stall(proposal.network, organization.name, "none of its nodes is ready", left_out)


def _list_stalled_jobs(proposal: DecidedProposal, cut_off: Collection[str]) -> Iterator[Effect]:
    """Yield a refusal for each organization that is cut off, and would have to reach the ledger with a Job or a new node."""
    names: dict[str, None] = {}
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        needs_ledger = has_only_jobs(step) or (bool(step.endpoints) and not decision.records)
        if step.organization in cut_off and decision.changes and needs_ledger:
            names[str(step.organization)] = None
    for name in names:
        left_out = {*cut_off, *proposal.attendance.absent_names}
        yield describe_stall(proposal.network, name, "its nodes are cut off from the others", left_out)


def _list_halt_needs(proposal: DecidedProposal, facts: PermanentFacts, states: ServiceStates) -> list[Effect]:
    """Return a need for each absent organization without whose voters the ledger cannot accept a Job's transactions."""
    decided = pair_releases(proposal.plan.steps, proposal.decisions)
    has_jobs = any(decision.changes and has_only_jobs(step) for step, decision in decided)
    is_halted = any(
        "working" not in map(own_states.get, service.quorum.list_nodes())
        for service, own_states in states.items()
        if service.kind == "consensus"
    )
    return require_participants(facts, proposal.network) if has_jobs and is_halted else []


def describe_stall(network: Network, name: str, reason: str, left_out: Collection[str]) -> Effect:
    """Return an effect that refuses to wait for an organization, and suggests a run without those in `left_out`."""
    flags = " ".join(f"--as {one.name}" for one in network.organizations if one.managed and one.name not in left_out)
    alternative = f" To continue without {name} for now, add: {flags}" if flags else ""
    words = {"network": network.name, "alternative": alternative}
    sentence = f"the run would have to wait for {name}, but {reason}"
    return Effect(action="change-part", code=ORGANIZATION_STALLED, organization=name, reason=sentence, words=words)
