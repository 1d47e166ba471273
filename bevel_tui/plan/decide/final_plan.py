"""Build a command's final plan from the preset and from information that is only available in the clusters.

That information is the ledger's permanent facts, the gateway addresses, and the other networks that share the gateways.
A change requires three plans: the preset's own, the last deployment's, and the final one. For an unchanged network, the
last deployment's plan serves as all three.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.network.change_rules import allow_in_new_ledger, list_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.history import RecordedState
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.outside_validators import check_rule_changes, is_rule_change
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.network.rpc_effects import list_rpc_effects
from bevel_tui.plan.build import refuse_new_network, refuse_rejected_values
from bevel_tui.plan.decide.absence.missed_changes import find_last_states, restore_last_steps
from bevel_tui.plan.decide.gate.destructive_changes import list_moved, starts_new_ledger
from bevel_tui.plan.decide.gateways import auto_domains
from bevel_tui.plan.decide.gateways.other_networks import find_other_networks
from bevel_tui.plan.decide.keys import lost_keys
from bevel_tui.plan.decide.ledger_lists import add_ledger_lists, keeps_ledger
from bevel_tui.plan.decide.moves import cluster_rules
from bevel_tui.plan.decide.moves.unstarted_organizations import find_unstarted_organizations
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps, find_removal_steps, list_added_steps
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.decide.recovery.second_ledger import list_lost_channels
from bevel_tui.plan.decide.removals.dropped_nodes import find_uninstalled_nodes
from bevel_tui.plan.decide.single_node_clusters import choose_small_sizes
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each
from bevel_tui.plan.observed.other_clusters import find_newer_records
from bevel_tui.plan.observed.questions import ChainHeight
from bevel_tui.plan.observed.recorded_state_loader import (
    infer_defaults,
    infer_exposure,
    load_recorded_state,
    resolve_recorded,
    update_from_live_nodes,
    update_step_progress,
)
from bevel_tui.plan.ownership import select_reachable
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.plan.unapplied_changes import list_unapplied_changes
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, SETTING_KEPT, Effect, Fact, format_value
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.network import Cluster
from bevel_tui.records.steps import Step

_NEW_LEDGER = "the ledger starts over from its genesis"
_ALLOWED_LEDGER = "you have allowed a new ledger. Without --allow-destructive genesis, bevel-tui would keep the ledger and apply this change to it"


def plan_command(preset: Network, running: ObservedState, command: Command) -> Proposal:
    """Return a proposal with the plan, its effects and its removals, before any refusals are evaluated.

    Raise BevelError if no plan can be built.
    """
    if command.goal.runs_preset:
        cluster_rules.refuse_forgotten_clusters(preset, command.forgotten)
    recorded_state = load_recorded_state(
        preset, running, find_newer_records(preset, running) if command.goal.runs_preset else ()
    )
    if recorded_state is not None:
        recorded_state = replace(recorded_state, absent=frozenset(command.left_alone))
    # while a run is replacing the ledger, the nodes still belong to the previous one
    if (
        recorded_state is not None
        and command.goal.changes_releases
        and _find_attempted_network(running, recorded_state) is None
    ):
        recorded_state = update_from_live_nodes(recorded_state, running)
    network, plan = _plan_provisionally(preset, recorded_state, running, command)
    shared = find_other_networks(running, command.planner)
    proposal = Proposal(command=command, running=running, network=network, plan=plan, shared=shared)
    if recorded_state is None:
        proposal, recorded_state = _infer_recorded_state(proposal, preset)
    if recorded_state is None:
        return _plan_new_network(proposal)
    if command.goal.runs_preset:
        refuse_rejected_values(proposal.network, recorded_state.applied)
        proposal = replace(proposal, notices=tuple(_report_retained_settings(preset, proposal.network, recorded_state)))
    return _plan_existing_network(proposal, recorded_state)


def plan_recorded(preset: Network, command: Command, running: ObservedState) -> Plan:
    """Return the plan of the last deployment, or the preset's plan for a new network.

    `decide` needs this plan anyway, so it costs nothing extra. Raise BevelError if it cannot be built.
    """
    if command.plan is not None:
        return command.plan
    recorded_state = load_recorded_state(preset, running)
    return command.planner(preset, None) if recorded_state is None else _plan_applied(command, recorded_state)


def _plan_provisionally(
    preset: Network, recorded_state: RecordedState | None, running: ObservedState, command: Command
) -> tuple[Network, Plan]:
    """Return the preset with its defaults and domains filled in, and a provisional plan for the rules to refine."""
    network = resolve_recorded(preset, recorded_state, running)
    if recorded_state is not None and _is_unchanged(network, recorded_state, running, command):
        return use_recorded_domains(network, (recorded_state.applied,), command.allowed), _plan_applied(
            command, recorded_state
        )
    plan = command.planner(preset, None)
    decided = auto_domains.decide_domains(network, plan, running, recorded_state, command.allowed)
    if decided is not network or (recorded_state is None and network != resolve_defaults(preset)):
        return decided, command.planner(decided, None)
    return network, plan


def _is_unchanged(network: Network, recorded_state: RecordedState, running: ObservedState, command: Command) -> bool:
    """Return whether the last deployment has finished and used the same settings as `network`.

    If so, its plan can be reused. Otherwise, the preset's own plan has to be built, because `lost_keys` needs it.
    """
    is_restored = any(stored.is_restored for stored in running.records.values())
    if (
        is_restored
        or not running.has_inventory
        or running.pending_checks
        or recorded_state.applied.has_undecided_domains
    ):
        return False
    return use_recorded_domains(network, (recorded_state.applied,), command.allowed) == recorded_state.applied


def _report_retained_settings(preset: Network, network: Network, recorded_state: RecordedState) -> Iterator[Notice]:
    """Yield a notice for each omitted setting that keeps its value from an earlier preset.

    Users might otherwise assume that deleting the line reverted the setting.
    """
    record = platform(preset.platform.type)
    if preset.earlier_settings is not None or preset.platform.type != recorded_state.founding.platform.type:
        return  # a built-in preset has not been edited
    without_edits = {name: getattr(recorded_state.founding.platform, name) for name in record.new_settings(preset)}
    without_edits |= {name: getattr(preset.platform, name) for name in record.kept_settings}
    for name, plain_value in without_edits.items():
        value = getattr(network.platform, name)
        if name not in preset.platform.model_fields_set and value != plain_value:
            text = f"The preset omits platform.{name}, so the network keeps {format_value(value)}. To change it, set it explicitly."
            yield Notice(text=text, code=SETTING_KEPT)


def _infer_recorded_state(proposal: Proposal, preset: Network) -> tuple[Proposal, RecordedState | None]:
    """Infer the recorded state of a network whose records are lost, if its data or releases show it was deployed."""
    running = proposal.running
    created = lost_keys.find_unrecorded(proposal)
    has_bevel_defaults = preset.defaults is None and lost_keys.has_unrecorded_bevel_defaults(proposal.network, running)
    is_running = bool(created or has_bevel_defaults)
    stated = preset.model_copy(update={"clusters": proposal.network.clusters})
    network = infer_defaults(stated, running) if is_running else proposal.network
    presumed = replace(RecordedState.of(network, proposal.shared.list_used_ports()), created=created)
    recorded_state = update_from_live_nodes(presumed, running) if proposal.command.goal.changes_releases else presumed
    if recorded_state is not presumed:
        network = resolve_defaults(stated, recorded_state.deployed, recorded_state.founding)
    elif not is_running:
        return proposal, None
    return replace(proposal, network=network), infer_exposure(recorded_state, running)


def _plan_new_network(proposal: Proposal) -> Proposal:
    command = proposal.command
    if command.close:
        raise BevelError(
            Code.USAGE,
            f"Network {proposal.network.name} is not deployed in these clusters, so there is nothing to close.",
            remedy="New networks are closed from the start: bevel-tui deploy --preset FILE",
        )
    if command.goal.runs_preset:
        proposal = choose_small_sizes(proposal)
        refuse_new_network(proposal.network, has_own_charts=command.has_own_charts)
    taken_ports = proposal.shared.list_used_ports()
    new_record = RecordedState.of(proposal.network, taken_ports)
    _refuse_expired_partners(proposal, new_record)
    # a new network is only replanned if other networks use its ports, or if its platform plans from the recorded state
    is_changed = any(taken_ports.values()) or new_record.ledger is not None
    plan = command.planner(proposal.network, new_record) if is_changed else proposal.plan
    partner_effects = platform(proposal.network.platform.type).list_partner_effects(proposal.network, "create")
    effects = (*list_rpc_effects(None, proposal.network), *partner_effects)
    return replace(proposal, plan=plan, new_record=new_record, effects=effects)


def _plan_existing_network(proposal: Proposal, recorded_state: RecordedState) -> Proposal:
    """Plan the changes relative to the recorded state, and determine what they remove."""
    command = proposal.command
    running = proposal.running
    attempted = _find_attempted_network(running, recorded_state)
    recorded = replace(recorded_state, applied=attempted or recorded_state.applied)
    recorded_steps = _plan_applied(command, recorded).steps
    if recorded.is_begun:
        recorded_state = replace(
            update_step_progress(recorded, recorded_steps, running), applied=recorded_state.applied
        )
    former_steps = recorded_steps if attempted is None else _plan_applied(command, recorded_state).steps
    last_states = find_last_states(proposal, recorded_state)
    former_steps = restore_last_steps(recorded_state, former_steps, last_states, partial(_plan_applied, command))
    if command.goal.uses_data and attempted is None:
        recorded_state = replace(
            recorded_state, created=recorded_state.created | lost_keys.find_bound_by_genesis(proposal, recorded_state)
        )
    # only the confirmations in all clusters show whether an interrupted joint change took effect
    if command.goal.runs_preset and not (command.away and recorded_state.describe_joint_change()):
        read_height = partial(running.answer, ChainHeight(recorded_state.deployed, former_steps))
        recorded_state = recorded_state.observe(proposal.network, running.time, running.get_if_connected, read_height)
    if command.goal.runs_preset:
        recorded_state = replace(recorded_state, leaving=_find_leaving_signers(proposal, recorded_state, former_steps))
        uninstalled = find_uninstalled_nodes(proposal, recorded_state, former_steps)
        unstarted = find_unstarted_organizations(proposal, recorded_state, former_steps)
        recorded_state = replace(recorded_state, uninstalled=uninstalled, unstarted=unstarted)
        recorded_state, notices = add_ledger_lists(proposal, recorded_state, former_steps)
        proposal = proposal.add_notices(notices)
    proposal = replace(
        proposal,
        former_record=recorded_state,
        former_steps=cluster_rules.mark_gone(former_steps, command.forgotten),
        losses=lost_keys.find_losses(proposal, recorded_state, former_steps) if command.goal.uses_data else (),
        was_deployed=command.goal.runs_preset and lost_keys.is_deployed(running, former_steps),
    )
    proposal = _plan_next_state(replace(proposal, effects=_list_effects(proposal, recorded_state)), recorded_state)
    tried_steps = tuple(select_reachable(list_added_steps(former_steps, recorded_steps), running.clusters))
    return replace(proposal, tried_steps=tried_steps, removals=_find_removals(proposal, (*former_steps, *tried_steps)))


def _plan_applied(command: Command, recorded_state: RecordedState) -> Plan:
    return command.planner(recorded_state.applied, recorded_state.after(recorded_state.applied))


def _find_attempted_network(running: ObservedState, recorded_state: RecordedState) -> Network | None:
    """Return the preset of an incomplete run that was going to remove something, or None.

    After such a run, `recorded_state.applied` is the preset from before it.
    """
    inventories = (stored.last_inventory for stored in stored_records.select_current(running.records.values()))
    data = next((data for data in inventories if stored_records.LEAVING_KEY in data), None)
    if data is None:
        return None
    attempted = stored_records.parse_inventory(running.network, data[stored_records.NETWORK_KEY])
    return attempted if attempted.platform.type == recorded_state.founding.platform.type else None


def _list_replaced(proposal: Proposal) -> list[Effect]:
    """Return the losses in which an organization has lost all of its keys and the user has allowed new ones."""
    return [loss for loss in proposal.losses if loss.action == "create-keys" and loss.name in proposal.command.allowed]


def _list_effects(proposal: Proposal, recorded_state: RecordedState) -> tuple[Effect, ...]:
    effects = list_effects(recorded_state, proposal.network)
    if not proposal.running.has_records and not any(effect.code.startswith("rpc-") for effect in effects):
        effects += tuple(list_rpc_effects(None, proposal.network))  # there is no record of who had access before
    if GENESIS in proposal.command.allowed:  # in earlier versions, this was the only way to change a rule of the ledger
        effects = tuple(
            replace(each, kind="found", name=GENESIS, reason=_ALLOWED_LEDGER)
            if is_rule_change(each) or (each.name == GENESIS and not each.is_guarded)
            else allow_in_new_ledger(each)
            for each in effects
        )
    losses = [loss for loss in _list_replaced(proposal) if loss.name == GENESIS]
    if GENESIS in proposal.command.allowed and proposal.command.goal.runs_preset and not losses:
        losses = list_lost_channels(proposal)  # peers that kept their blocks would reject those of the new channels
    effects += tuple(
        Effect(f"{loss.cluster}/{loss.namespace}", "deployed", "missing", "found", GENESIS, _NEW_LEDGER)
        for loss in losses
    )
    if proposal.command.goal.runs_preset and keeps_ledger(effects):
        effects = check_rule_changes(effects, recorded_state)
    if starts_new_ledger(effects) and GENESIS in proposal.command.allowed:
        former = recorded_state.applied
        effects += platform(former.platform.type).list_partner_effects(former, "purge")
        effects += platform(proposal.network.platform.type).list_partner_effects(proposal.network, "create")
    closed_state = recorded_state.with_exposure(_list_closing(proposal), "closed")
    return (*effects, *list_unapplied_changes(closed_state, proposal.network, effects, proposal.command.planner))


def _list_closing(proposal: Proposal) -> set[str]:
    """Return the organizations that `close` applies to. One whose cluster is silent is closed when it returns."""
    command = proposal.command
    own = [each for each in proposal.network.organizations if each.managed and command.close]
    return {each.name for each in own if each.cluster in command.silent or not proposal.is_absent(each.name)}


def _plan_next_state(proposal: Proposal, recorded_state: RecordedState) -> Proposal:
    network = proposal.network
    taken_ports = proposal.shared.list_used_ports()
    if starts_new_ledger(proposal.effects) and GENESIS in proposal.command.allowed:
        network = resolve_defaults(network, founding=network)
        new_record = replace(RecordedState.of(network, taken_ports), generation=recorded_state.generation)
    else:
        rebuilt = list_moved(proposal.effects) | {loss.organization for loss in _list_replaced(proposal)}
        new_record = recorded_state.after(network, taken_ports)
        new_record = replace(new_record, created=new_record.created - rebuilt, leaving=recorded_state.leaving)
    _refuse_expired_partners(proposal, replace(new_record, listed=recorded_state.listed))
    new_record = new_record.with_exposure(_list_closing(proposal), "closed")
    return replace(proposal, network=network, new_record=new_record, plan=proposal.command.planner(network, new_record))


def _refuse_expired_partners(proposal: Proposal, new_record: RecordedState) -> None:
    if proposal.command.goal.runs_preset:
        platform(proposal.network.platform.type).refuse_expired_partners(new_record, proposal.running.time)


def _find_removals(proposal: Proposal, former_steps: Sequence[Step]) -> RemovalSteps:
    rebuilt: set[str] | None = None  # all organizations
    if not starts_new_ledger(proposal.effects):
        rebuilt = list_moved(proposal.effects)
        rebuilt |= {loss.organization for loss in _list_replaced(proposal) if Fact.IN_VAULT not in loss.facts}
    replaced_nodes = {step for loss in proposal.losses if loss.name in proposal.command.allowed for step in loss.steps}
    return find_removal_steps(former_steps, proposal.plan.steps, afresh=rebuilt, nodes=replaced_nodes)


def _find_leaving_signers(
    proposal: Proposal, recorded_state: RecordedState, former_steps: Sequence[Step]
) -> tuple[tuple[Organization, Cluster], ...]:
    """Return the departing organizations that can still sign their own removal from the ledger.

    Their releases are removed after all other steps, so their keys and nodes are available for one last Job.
    """
    network = proposal.network
    leaving = _list_leaving_members(proposal, recorded_state)
    if not leaving or cluster_rules.list_renamed_clusters(
        network, proposal.plan.steps, recorded_state, proposal.running
    ):
        return ()
    removals = find_removal_steps(former_steps, proposal.command.planner(network, recorded_state.after(network)).steps)
    cluster_rules.require_former_clusters(proposal, recorded_state, removals)
    displaced = {step.organization for step in removals.early}
    return tuple(
        (each, recorded_state.applied.cluster(each.cluster))
        for each in leaving
        if each.name not in displaced and _can_sign(proposal.running, recorded_state.applied, each, former_steps)
    )


def _can_sign(running: ObservedState, network: Network, organization: Organization, steps: Sequence[Step]) -> bool:
    """Return whether the organization's first node is installed and has its keys, including the administrator's."""
    roles = find_roles(network)
    nodes = [step for step in select_releases(steps, organization.name) if roles.get(step.id) in {"orderer", "peer"}]
    if not nodes or organization.cluster not in running.clusters:
        return False
    refs = list_rendered(nodes[0], "StatefulSet") + [product.ref for product in nodes[0].produces if product.private]
    return all(apply_to_each(lambda ref: running.find(organization.cluster, ref), refs))


def _list_leaving_members(proposal: Proposal, recorded_state: RecordedState) -> list[Organization]:
    """Return this operator's departing organizations, if the ledger continues and keeps a list of its members."""
    staying = {organization.name for organization in proposal.network.organizations}
    kind = recorded_state.founding.platform.type
    is_same_ledger = proposal.network.platform.type == kind and founder(recorded_state.founding).name in staying
    if not is_same_ledger or not platform(kind).members_in_genesis:
        return []
    own = [
        org
        for org in recorded_state.applied.organizations
        if org.managed and org.cluster not in proposal.command.forgotten
    ]
    return [org for org in own if org.name not in staying]
