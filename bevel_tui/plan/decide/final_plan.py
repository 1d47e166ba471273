"""Build a command's final plan from the preset and from information that is only available in the clusters.

That information is the ledger's permanent facts, the gateway addresses, and the other networks that share the gateways.
A change requires three plans: the preset's own, the last deployment's, and the final one. For an unchanged network, the
last deployment's plan serves as all three.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.network.changes.change_rules import allow_in_new_ledger, list_effects
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.changes.outside_validators import check_rule_changes, is_rule_change
from bevel_tui.network.changes.rpc_effects import list_rpc_effects
from bevel_tui.network.consortium.terms import keep_neighbours_settings
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.plan.build import refuse_new_network, refuse_rejected_values
from bevel_tui.plan.decide.absence.absent_steps import defer_removals, plan_present_steps
from bevel_tui.plan.decide.absence.missed_changes import record_pending_steps
from bevel_tui.plan.decide.attendance import find_attendance, refuse_forgotten_clusters
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.gate.destructive_changes import list_moved, starts_new_ledger
from bevel_tui.plan.decide.gateways import auto_domains
from bevel_tui.plan.decide.gateways.other_networks import find_other_networks
from bevel_tui.plan.decide.gateways.sandbox_ranges import fill_sandbox_ranges
from bevel_tui.plan.decide.identity import consortium
from bevel_tui.plan.decide.keys import lost_keys
from bevel_tui.plan.decide.last_deployment import find_last_deployment
from bevel_tui.plan.decide.ledger_lists import keeps_ledger
from bevel_tui.plan.decide.moves import cluster_rules
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps, find_removal_steps
from bevel_tui.plan.decide.proposal import NOT_DEPLOYED, DraftProposal, LastDeployment, PlannedProposal, plan_applied
from bevel_tui.plan.decide.recovery.second_ledger import list_lost_channels
from bevel_tui.plan.decide.single_node_clusters import choose_small_sizes
from bevel_tui.plan.decide.steps.repair_only import select_stored_preset
from bevel_tui.plan.decide.steps.revocations import drop_finished_revocations
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.genesis_chain_id import correct_chain_id, find_genesis_chain_id
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.other_clusters import find_newer_records
from bevel_tui.plan.observed.recorded_state_loader import (
    find_attempted_network,
    has_created_genesis,
    infer_defaults,
    infer_exposure,
    load_recorded_state,
    resolve_recorded,
    update_from_live_nodes,
)
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.plan.unapplied_changes import list_unapplied_changes
from bevel_tui.platforms.common.chain_id import fill_chain_id, is_chain_id_omitted, without_chain_id
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import DEPLOY
from bevel_tui.records.effects import GENESIS, SETTING_KEPT, SETTINGS_UNVERIFIED, Effect, Fact, format_value
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.remedy import advise

_NEW_LEDGER = "the ledger starts over from its genesis"
_NEW_RULE = "the new ledger starts with this value"


def plan_command(preset: Network, running: ObservedState, command: Command) -> PlannedProposal:
    """Return a proposal with the plan, its effects and its removals, before any refusals are evaluated.

    Raise BevelError if no plan can be built.
    """
    refuse_forgotten_clusters(preset, command)
    recorded_state = load_recorded_state(
        preset, running, find_newer_records(preset, running) if command.goal.runs_preset else ()
    )
    if command.only_repairs and command.goal.runs_preset:
        preset = select_stored_preset(preset, recorded_state, running)
    attendance = find_attendance(preset, recorded_state.applied if recorded_state else None, command)
    if recorded_state is not None:
        recorded_state = replace(recorded_state, absent=frozenset(attendance.absent_names))
        # while a run is replacing the ledger, the nodes still belong to the previous one
        if command.goal.changes_releases and find_attempted_network(running, recorded_state) is None:
            recorded_state = update_from_live_nodes(recorded_state, running)
        if command.goal.runs_preset:
            hooks = platform(recorded_state.founding.platform.type).history_hooks()
            preset = hooks.keep_versions(recorded_state, preset)
            if preset.consortium is not None:
                preset = keep_neighbours_settings(preset, recorded_state.applied)
    elif is_chain_id_omitted(preset):
        preset = fill_chain_id(preset, find_genesis_chain_id(preset, running))
    network, plan = _plan_provisionally(preset, recorded_state, running, command)
    proposal = DraftProposal(
        command=command,
        running=running,
        attendance=attendance,
        network=network,
        plan=plan,
        shared=find_other_networks(running, command.planner),
        downsized_clusters=frozenset(),
    )
    if recorded_state is None:
        proposal, recorded_state = _infer_recorded_state(proposal, preset)
    proposal = consortium.add_agreement(proposal)
    if recorded_state is None:
        return _plan_new_network(proposal)
    recorded_state = consortium.add_shared_histories(proposal, recorded_state)
    if command.goal.runs_preset:
        refuse_rejected_values(proposal.network, recorded_state.applied)
        proposal = proposal.add_notices(_report_retained_settings(preset, proposal.network, recorded_state))
    return _plan_existing_network(proposal, preset, recorded_state)


def plan_recorded(preset: Network, command: Command, running: ObservedState) -> Plan:
    """Return the plan of the last deployment, or the preset's plan for a new network.

    `decide` needs this plan anyway, so it costs nothing extra. Raise BevelError if it cannot be built.
    """
    if command.plan is not None:
        return command.plan
    recorded_state = load_recorded_state(preset, running)
    return command.planner(preset, None) if recorded_state is None else plan_applied(command, recorded_state)


def _plan_provisionally(
    preset: Network, recorded_state: RecordedState | None, running: ObservedState, command: Command
) -> tuple[Network, Plan]:
    """Return the preset with its defaults and domains filled in, and a provisional plan for the rules to refine."""
    network = resolve_recorded(preset, recorded_state, running)
    if recorded_state is not None and _is_unchanged(network, recorded_state, running, command):
        return use_recorded_domains(network, (recorded_state.applied,), command.allowed), plan_applied(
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
    if is_restored or not running.has_finished_deployment or recorded_state.applied.has_undecided_domains:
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


def _infer_recorded_state(proposal: DraftProposal, preset: Network) -> tuple[DraftProposal, RecordedState | None]:
    """Infer the recorded state of a network whose records are lost, if its data or releases show it was deployed."""
    running = proposal.running
    created = lost_keys.find_unrecorded(proposal)
    has_bevel_defaults = preset.defaults is None and lost_keys.has_unrecorded_bevel_defaults(proposal.network, running)
    is_running = bool(created or has_bevel_defaults)
    stated = preset.model_copy(update={"clusters": proposal.network.clusters})
    network = infer_defaults(stated, running) if is_running else proposal.network
    presumed = replace(RecordedState.infer(network, proposal.shared.list_used_ports()), created=created)
    recorded_state = update_from_live_nodes(presumed, running) if proposal.command.goal.changes_releases else presumed
    recorded_state = correct_chain_id(recorded_state, running)
    if recorded_state is not presumed:
        network = resolve_defaults(stated, recorded_state.running, recorded_state.founding)
    elif not is_running:
        return proposal, None
    return replace(proposal, network=network), infer_exposure(recorded_state, running)


def _plan_new_network(proposal: DraftProposal) -> PlannedProposal:
    command = proposal.command
    if command.close:
        raise BevelError(
            Code.USAGE,
            f"Network {proposal.network.name} is not deployed in these clusters, so there is nothing to close.",
            remedy=advise("New networks are closed from the start: ", DEPLOY),
        )
    if command.goal.runs_preset:
        proposal = choose_small_sizes(fill_sandbox_ranges(proposal))
        refuse_new_network(proposal.network, has_own_charts=command.has_own_charts)
    taken_ports = proposal.shared.list_used_ports()
    if _has_unrecorded_ledger(proposal):
        new_record = RecordedState.infer(proposal.network, taken_ports)
    else:
        proposal = replace(proposal, network=_choose_chain_id(proposal.network, command))
        new_record = RecordedState.of(proposal.network, taken_ports)
    _refuse_expired_partners(proposal, new_record)
    # a new network is only replanned if other networks use its ports, or if its platform plans from the recorded state
    is_changed = any(taken_ports.values()) or new_record.ledger is not None
    plan = command.planner(proposal.network, new_record) if is_changed else proposal.plan
    partner_effects = platform(proposal.network.platform.type).list_partner_effects(proposal.network, "create")
    effects = (*list_rpc_effects(None, proposal.network), *partner_effects)
    return _plan_run(replace(proposal, plan=plan), NOT_DEPLOYED, new_record, RemovalSteps()).add_effects(effects)


def _choose_chain_id(network: Network, command: Command) -> Network:
    """Give a new chain without an ID the one that the command has drawn, unless another operator creates the genesis."""
    return fill_chain_id(network, command.new_chain_id) if founder(network).managed else network


def _has_unrecorded_ledger(proposal: DraftProposal) -> bool:
    """Return whether a deployment finds a genesis without records, and so writes the first record of an older ledger."""
    is_founder_own = founder(proposal.network) in proposal.own_organizations
    return (
        proposal.command.goal.runs_preset and is_founder_own and has_created_genesis(proposal.network, proposal.running)
    )


def _plan_existing_network(proposal: DraftProposal, preset: Network, stored: RecordedState) -> PlannedProposal:
    """Plan the changes relative to the last deployment, and determine what they remove."""
    last, notices = find_last_deployment(proposal, stored)
    record = last.record or stored
    effects = _list_effects(proposal, last, record)
    network, new_record = _predict_record(proposal, preset, last, record, effects)
    edited = replace(proposal, network=network, plan=proposal.command.planner(network, new_record))
    is_verified = not any(notice.code == SETTINGS_UNVERIFIED for notice in notices)
    removals = _find_removals(edited, last, effects, is_verified=is_verified)
    if proposal.command.only_repairs:
        if removals.early and last.record is not None and last.record.attempted is None:
            remedy = advise("To start over with new keys or a new ledger, use an ordinary deployment: ", DEPLOY)
            raise BevelError(Code.USAGE, "A repair never removes a release.", remedy=remedy)
        removals = RemovalSteps()
    return _plan_run(edited, last, new_record, removals).add_effects(effects).add_notices(notices)


def _plan_run(
    proposal: DraftProposal, last: LastDeployment, new_record: RecordedState, removals: RemovalSteps
) -> PlannedProposal:
    """Plan this run's share of the work on the whole network, and record the rest as pending."""
    last = _mark_lost_steps(proposal, last)
    changes = proposal.compare_with(last)
    if not proposal.command.goal.runs_preset:
        return proposal.as_planned(last, changes, new_record, removals)
    plan = plan_present_steps(proposal.attendance, changes)
    removals = defer_removals(proposal.attendance, removals)
    if last.record is not None:
        new_record = record_pending_steps(proposal, last.record, new_record, changes, removals.deferred)
    return replace(proposal, plan=plan).as_planned(last, changes, new_record, removals)


def _mark_lost_steps(proposal: DraftProposal, last: LastDeployment) -> LastDeployment:
    return replace(last, steps=cluster_rules.mark_gone(last.steps, proposal.attendance.lost_clusters))


def _list_replaced(proposal: DraftProposal, last: LastDeployment) -> list[Effect]:
    """Return the losses in which an organization has lost all of its keys and the user has allowed new ones."""
    return [loss for loss in last.losses if loss.action == "create-keys" and loss.name in proposal.command.allowed]


def _list_effects(proposal: DraftProposal, last: LastDeployment, recorded_state: RecordedState) -> tuple[Effect, ...]:
    effects = list_effects(recorded_state, proposal.network)
    if not recorded_state.is_complete:
        effects = drop_finished_revocations(proposal, effects)
    if not proposal.running.has_records and not any(effect.code.startswith("rpc-") for effect in effects):
        effects += tuple(list_rpc_effects(None, proposal.network))  # there is no record of who had access before
    if GENESIS in proposal.command.allowed:
        effects = tuple(map(allow_in_new_ledger, effects))
    losses = [loss for loss in _list_replaced(proposal, last) if loss.name == GENESIS]
    if GENESIS in proposal.command.allowed and proposal.command.goal.runs_preset and not losses:
        # peers that kept their blocks would reject those of the new channels
        marked = _mark_lost_steps(proposal, last)
        same_ledger = proposal.as_planned(marked, proposal.compare_with(marked), recorded_state, RemovalSteps())
        losses = list_lost_channels(same_ledger)
    effects += tuple(
        Effect(f"{loss.cluster}/{loss.namespace}", "deployed", "missing", "found", GENESIS, _NEW_LEDGER)
        for loss in losses
    )
    if starts_new_ledger(effects) and GENESIS in proposal.command.allowed:
        effects = tuple(map(_put_in_genesis, effects))
    if proposal.command.goal.runs_preset and keeps_ledger(effects):
        effects = check_rule_changes(effects, recorded_state)
    if starts_new_ledger(effects) and GENESIS in proposal.command.allowed:
        former = recorded_state.applied
        effects += platform(former.platform.type).list_partner_effects(former, "purge")
        effects += platform(proposal.network.platform.type).list_partner_effects(proposal.network, "create")
    closed_state = recorded_state.with_exposure(_list_closing(proposal), "closed")
    read = proposal.running.get_if_connected
    return (*effects, *list_unapplied_changes(closed_state, proposal.network, effects, proposal.command.planner, read))


def _put_in_genesis(effect: Effect) -> Effect:
    """Return a change of the chain's rules as it applies to a ledger that is replaced for another reason."""
    if is_rule_change(effect) or (effect.name == GENESIS and not effect.is_guarded):
        return replace(effect, kind="found", name=GENESIS, reason=_NEW_RULE)
    return effect


def _list_closing(proposal: DraftProposal) -> set[str]:
    """Return the organizations that `close` applies to. One whose cluster is silent is closed when it returns."""
    attendance = proposal.attendance
    if not proposal.command.close:
        return set()
    return {name for name in attendance.homes if attendance.is_present(name) or attendance.is_silent(name)}


def _predict_record(
    proposal: DraftProposal,
    preset: Network,
    last: LastDeployment,
    recorded_state: RecordedState,
    effects: tuple[Effect, ...],
) -> tuple[Network, RecordedState]:
    """Return the network and its record after the command. A new ledger gets the current defaults."""
    network = proposal.network
    taken_ports = proposal.shared.list_used_ports()
    if starts_new_ledger(effects) and GENESIS in proposal.command.allowed:
        consortium.refuse_new_ledger(network)
        if is_chain_id_omitted(preset) and proposal.command.new_chain_id is not None:
            network = without_chain_id(network)  # with the old ID, anyone could replay the old ledger's transactions
        network = _choose_chain_id(network, proposal.command)
        network = resolve_defaults(network, founding=network)
        new_record = replace(RecordedState.of(network, taken_ports), generation=recorded_state.generation)
    elif network.platform.type != recorded_state.founding.platform.type:
        # `change_rules` refuses this, but no planner can read another ledger's history
        new_record = RecordedState.of(network, taken_ports)
    else:
        rebuilt = list_moved(effects) | {loss.organization for loss in _list_replaced(proposal, last)}
        new_record = recorded_state.after(network, taken_ports)
        new_record = replace(new_record, created=new_record.created - rebuilt, leaving=recorded_state.leaving)
    _refuse_expired_partners(proposal, replace(new_record, listed=recorded_state.listed))
    return network, new_record.with_exposure(_list_closing(proposal), "closed")


def _refuse_expired_partners(proposal: DraftProposal, new_record: RecordedState) -> None:
    if proposal.command.goal.runs_preset:
        platform(proposal.network.platform.type).refuse_expired_partners(new_record, proposal.running.time)


def _find_removals(
    proposal: DraftProposal, last: LastDeployment, effects: tuple[Effect, ...], *, is_verified: bool
) -> RemovalSteps:
    """Return what the run removes. `is_verified` tells whether the record has been compared with the ledger."""
    rebuilt: set[str] | None = None  # all organizations
    if not starts_new_ledger(effects):
        rebuilt = list_moved(effects)
        rebuilt |= {loss.organization for loss in _list_replaced(proposal, last) if Fact.IN_VAULT not in loss.facts}
    replaced_nodes = {step for loss in last.losses if loss.name in proposal.command.allowed for step in loss.steps}
    # A Job that has published a node's key, as for an allowlist, must publish the new one.
    replaced_nodes |= {
        step.id for step in select_releases(proposal.plan.steps) if replaced_nodes.intersection(step.finishes_after)
    }
    earlier = (*last.steps, *last.tried_steps)
    if last.record is not None and rebuilt is not None:
        hooks = platform(last.record.founding.platform.type).history_hooks()
        ledger = last.record.listed if is_verified else None
        used_ids = hooks.list_used_ids(last.record, ledger, proposal.network, earlier)
        earlier = tuple(step for step in earlier if step.id not in used_ids or step.organization in rebuilt)
    return find_removal_steps(earlier, proposal.plan.steps, afresh=rebuilt, nodes=replaced_nodes)
