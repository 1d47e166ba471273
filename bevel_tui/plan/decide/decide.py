"""Turn a preset and the observed state into a plan with its effects and refusals. Every command goes through here.

The command's `Goal` describes the resulting state. The rules compare that state with the observed state, and never
depend on which command is running. Rules that need charts and passwords run last, so that a refused deployment does not
fetch them.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.list_order import locate_in_preset
from bevel_tui.network.model import Network
from bevel_tui.plan.decide import network_state
from bevel_tui.plan.decide.absence.missed_changes import announce_absences
from bevel_tui.plan.decide.absence.needed_organizations import list_needs
from bevel_tui.plan.decide.absence.received_steps import omit_pending_changes
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.departures.review_departures import review_departures
from bevel_tui.plan.decide.final_plan import plan_command
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gateways.gateway_startup import correct_stuck_gateways
from bevel_tui.plan.decide.gateways.listener_names import name_listeners
from bevel_tui.plan.decide.moves import cluster_rules
from bevel_tui.plan.decide.moves.cluster_rules import list_wrong_clusters
from bevel_tui.plan.decide.moves.move_rules import check_moves
from bevel_tui.plan.decide.neighbours.share_clusters import share_clusters
from bevel_tui.plan.decide.option_effects import add_option_effects
from bevel_tui.plan.decide.proposal import PlannedProposal, Proposal, ReviewedProposal, propose_plan
from bevel_tui.plan.decide.recovery.forked_ledger import list_additions_to_forks
from bevel_tui.plan.decide.removals import decide_removals, remaining_organizations
from bevel_tui.plan.decide.removals.decide_removals import describe_staying_releases
from bevel_tui.plan.decide.removals.dropped_nodes import warn_about_dropped_nodes
from bevel_tui.plan.decide.removals.irreversible_stops import list_irreversible_stops
from bevel_tui.plan.decide.removals.joined_validators import list_replaced_validators
from bevel_tui.plan.decide.removals.lost_redundancy import warn_about_critical_clusters
from bevel_tui.plan.decide.removals.unknown_voters import list_unverified_removals
from bevel_tui.plan.decide.removals.unrecorded_nodes import list_forgotten_nodes
from bevel_tui.plan.decide.single_node_clusters import relax_budgets
from bevel_tui.plan.decide.steps.stopped_peers import check_stopped_peers
from bevel_tui.plan.decide.volumes.root_owned_volumes import warn_about_root_owned_volumes
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.deployed_domains import apply_deployed_domains
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState
from bevel_tui.plan.removal_order import removal_order
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep, Step


def decide(network: Network, running: ObservedState, command: Command) -> Proposal:
    """Return a proposal that describes what the command would do.

    `running` is the result of `observe` for the same command. Raise BevelError if no plan can be built because the
    preset is invalid, the records are unreadable, or a read was forbidden or got no response.
    """
    goal = command.goal
    planned = _plan(network, running, command)
    if not goal.uses_clusters or planned.conflict is not None:
        return planned.conclude()

    planned = _check_clusters(planned)
    if goal.uses_data and command.plan is None and not planned.refusals:
        planned = check_moves(planned)

    if goal.runs_preset:
        from bevel_tui.plan.decide.decide_steps import decide_steps  # `status` needs none of these rules

        return _refer_to_preset(decide_steps(_review_deployment(planned)), network)
    if goal.changes_releases and not planned.refusals:
        return _decide_destroy(planned)
    if goal.uses_data:
        planned = planned.evaluate(network_state.list_state_effects(planned))
    return planned.conclude()


def _plan(network: Network, running: ObservedState, command: Command) -> PlannedProposal:
    """Return what the command deploys or, if it deploys nothing, the running network that it acts on."""
    if command.plan is not None:
        return propose_plan(command, running, network, command.plan)
    if command.goal.runs_preset:
        proposal = correct_stuck_gateways(share_clusters(plan_command(network, running, command)))
        return announce_absences(proposal).add_effects(list_needs(proposal))
    proposal = share_clusters(plan_command(apply_deployed_domains(network, running), running, command))
    if command.goal.changes_releases:
        return proposal
    return replace(proposal, plan=omit_pending_changes(proposal.plan, proposal.former_state, command.planner))


def _refer_to_preset(proposal: Proposal, preset: Network) -> Proposal:
    """Number the list entries in the effects' paths as the user's file does. The rules see the running order."""

    def relocate(effect: Effect) -> Effect:
        return replace(effect, path=locate_in_preset(effect.path, proposal.network, preset))

    refusals = tuple(replace(refusal, effect=relocate(refusal.effect)) for refusal in proposal.refusals)
    return replace(proposal, effects=tuple(map(relocate, proposal.effects)), refusals=refusals)


def _check_clusters(proposal: PlannedProposal) -> PlannedProposal:
    """Refuse clusters that are not the recorded ones, including clusters that only the last deployment used."""
    recorded_state = proposal.former_state
    renamed = []
    if recorded_state is not None:
        renamed = cluster_rules.list_renamed_clusters(
            proposal.network, proposal.plan.steps, recorded_state, proposal.running
        )
        if not renamed and proposal.command.goal.changes_releases:
            cluster_rules.require_former_clusters(proposal, recorded_state, proposal.removals)
    return proposal.evaluate([*renamed, *list_wrong_clusters(proposal)])


def _review_deployment(proposal: PlannedProposal) -> ReviewedProposal:
    proposal = add_option_effects(name_listeners(relax_budgets(proposal)))
    proposal = proposal.add_effects(remaining_organizations.warn_about_stopped_services(proposal))
    present = decide_removals.select_present(proposal, proposal.removals.steps, purge=True)
    proposal = proposal.add_effects(list_unverified_removals(proposal, present))
    proposal = proposal.add_effects(list_replaced_validators(proposal))
    proposal = proposal.add_effects(warn_about_dropped_nodes(proposal, present))
    proposal = proposal.add_effects(warn_about_critical_clusters(proposal))
    proposal = proposal.add_effects(check_stopped_peers(proposal))
    proposal = review_departures(proposal, present)
    effects = [
        *network_state.list_state_effects(proposal),
        Effect(action="use-data", steps=tuple(step.id for step in proposal.plan.steps)),
        *proposal.effects,
        *decide_removals.list_for_deployment(proposal, present),
        *remaining_organizations.list_partial_changes(proposal),
        *list_forgotten_nodes(proposal),
        *list_additions_to_forks(proposal),
    ]
    proposal = proposal.evaluate(effects)
    kept_ids = loss_gate.list_kept_steps(proposal.refusals)
    removed = [step for step in present if step.id not in kept_ids]
    existing_ids = [step.id for step in proposal.former_steps if _is_existing(proposal.running, step)]
    proposal = proposal.add_notices(warn_about_root_owned_volumes(proposal))
    return proposal.as_reviewed(_issue_permit(proposal, effects), removed, staying=(), existing_ids=existing_ids)


def _is_existing(running: ObservedState, step: Step) -> bool:
    """Return whether a step's result already exists.

    This is only used for display, so it triggers no extra reads: any step other than a ledger release is assumed to
    exist if the network is running.
    """
    if isinstance(step, ReleaseStep) and step.origin == "ledger" and step.managed and step.cluster in running.clusters:
        return any(record.status in ("deployed", "superseded") for record in running.revisions(step))
    return running.has_inventory


def _decide_destroy(proposal: PlannedProposal) -> Proposal:
    present = decide_removals.select_present(proposal, removal_order(proposal.all_steps), purge=proposal.command.purge)
    other_ledger = cluster_rules.list_other_ledger(proposal)
    if other_ledger:
        return proposal.evaluate(other_ledger).conclude()
    effects = (
        *decide_removals.warn_about_unlisted_organizations(proposal, present),
        *remaining_organizations.list_departure_effects(proposal),
        *list_irreversible_stops(proposal, present),
    )
    gated_effects = [*effects, *decide_removals.list_for_destroy(proposal, present)]
    proposal = replace(proposal, effects=effects).evaluate(gated_effects)
    shared_ids = loss_gate.list_kept_steps(proposal.refusals, ["share"])
    removed = [step for step in present if step.id not in shared_ids]
    reviewed = proposal.as_reviewed(_issue_permit(proposal, gated_effects), removed, staying=(), existing_ids=())
    if proposal.command.scope == "plan" or proposal.error is not None:
        return reviewed.conclude()
    from bevel_tui.plan.decide.effects.removed_objects import add_removal_effects  # `status` needs no effects

    releases = describe_staying_releases(proposal, removal_order(proposal.all_steps))
    staying = (*releases, *loss_gate.describe_kept(proposal.refusals))
    return add_removal_effects(replace(reviewed, staying=staying)).conclude()


def _issue_permit(proposal: PlannedProposal, effects: Sequence[Effect]) -> Permit:
    return loss_gate.issue_permit(effects, proposal.command.allowed) if proposal.error is None else Permit()


def decide_operation(network: Network, running: ObservedState, command: Command) -> Proposal:
    """Run `decide` for a command that changes no gateway and whose user may have limited permissions.

    A backup must be possible even when a deployment is not. If the records cannot be read or planned, fall back to the
    preset's own plan and to the checks that the user's permissions allow.
    """
    try:
        proposal = decide(network, running, command)
        if proposal.conflict is None:
            return proposal
        proposal = replace(proposal, conflict=None)
    except BevelError:
        applied = None
        with contextlib.suppress(BevelError):
            applied = stored_records.find_applied_network(network.name, running.records.values())
        network = resolve_defaults(network, applied)
        proposal = propose_plan(command, running, network, command.planner(network, None)).conclude()
    with contextlib.suppress(Forbidden):
        return proposal.evaluate(list_wrong_clusters(proposal) if command.goal.uses_clusters else ())
    return proposal
