"""Determine how a run that deploys or removes only some organizations affects the others.

``--as`` limits what is changed, not what is checked. The rules compare the running nodes and existing keys before and
after the run. For a stop, an organization that cannot be read is assumed to match its records. A purge only relies on
it if one of its nodes responds.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from bevel_tui.network.changes.membership import list_memberships, needs_ledger_lists
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.decide.keys.lost_keys import has_keys
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.removals.joined_validators import list_lost_validators
from bevel_tui.plan.decide.removals.lost_redundancy import describe_stopped_voters
from bevel_tui.plan.decide.removals.seen_nodes import ask_nodes, observe_cluster
from bevel_tui.plan.decide.removals.unknown_voters import list_possible_voters, list_unread_lists
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer, pair_each
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.absence import make_need
from bevel_tui.platforms.common.membership import QUORUM, QUORUM_LOST, Departure, Member, Membership
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.errors import BevelError
from bevel_tui.text.enumerations import join_names

#: the `Effect.code` for a ledger service that has no quorum after the run
LEDGER_STOPS = "ledger-stops"
#: the `Effect.code` for a quorum that a purge leaves to voters that were not seen
UNSEEN_VOTERS = "unseen-voters"


class Presence(NamedTuple):
    """An organization's existing keys and releases. `releases` is None if its namespace cannot be read."""

    has_keys: bool
    releases: Collection[str] | None


def list_partial_changes(proposal: PlannedProposal) -> list[Effect]:
    """Return effects if the run makes a change that needs all organizations, but includes only some."""
    others = proposal.other_names
    if not others or any(effect.kind in {"found", "never"} for effect in proposal.effects):
        return []
    change = "" if proposal.new_record is None else proposal.new_record.describe_joint_change()
    if change and proposal.attendance.away_clusters:
        reason = f"all organizations must make {change} together, and a node that misses it leaves the chain"
        return [make_need(name, reason) for name in proposal.attendance.absent_names]
    words = {"network": proposal.network.name, "others": join_names(others)}
    return [Effect(action="change-part", subject=change, words=words)] if change else []


def warn_about_stopped_services(proposal: PlannedProposal) -> list[Effect]:
    """Return a warning if a ledger service will still be down after the deployment.

    This happens if the service needs stopped nodes of other organizations, which this run does not start.
    """
    recorded_state = proposal.former_state
    if recorded_state is None or (proposal.last.is_installed and not proposal.attendance.absent_names):
        return []
    nodes = set(list_ledger_nodes(recorded_state.applied))
    running = _select_running(
        nodes, _find_presences(proposal, recorded_state, recorded_state.created.intersection(proposal.other_names))
    )
    services = _list_stopping_services(recorded_state, nodes, running)
    if not services:
        return []
    stopped = join_names(sorted({node.organization for node in nodes - running}))
    sentence = f"{join_names(services)} would remain stopped, because this run does not start the nodes of {stopped}"
    result = f"{join_names(services)} remained stopped, because this run did not start the nodes of {stopped}"
    return [make_effect(LEDGER_STOPS, stopped, sentence, "warning", result=result)]


def list_departure_effects(proposal: PlannedProposal) -> list[Effect]:
    """Return the effects on other organizations and on partners when this operator's are stopped or purged."""
    network = proposal.former_state.applied if proposal.former_state else proposal.network
    effects = _list_effects_on_organizations(proposal)
    if proposal.former_state and (network.platform.joins_chain or _is_consensus_stopped(proposal, network)):
        kind = platform(network.platform.type)
        effects += kind.list_partner_effects(network, "purge" if proposal.command.purge else "stop")
    return effects


def _is_consensus_stopped(proposal: PlannedProposal, network: Network) -> bool:
    leaving = {step.organization for step in select_releases(proposal.all_steps) if step.managed}
    staying = {node for node in list_ledger_nodes(network) if node.organization not in leaving}
    return any(one.kind == "consensus" and not one.quorum.is_met(staying) for one in list_services(network))


def _list_effects_on_organizations(proposal: PlannedProposal) -> list[Effect]:
    recorded_state = proposal.former_state or proposal.new_state  # without records, the preset is all that is known
    if recorded_state is None:
        return []
    if recorded_state.applied.platform.joins_chain:
        return list_lost_validators(proposal, recorded_state) if proposal.former_steps else []
    names = {org.name for org in recorded_state.applied.organizations}
    leaving = names.intersection(step.organization for step in select_releases(proposal.all_steps) if step.managed)
    if leaving == names:
        return []
    presence = _find_presences(proposal, recorded_state, names)
    gone = {name for name in names if not presence[name].has_keys}
    if names <= gone | leaving:
        return []
    losses = []
    if proposal.command.purge:
        unread = {name for name in names - leaving if presence[name].releases is None}
        departure = Departure(leaving - gone, gone=gone, unseen=_select_unseen(proposal, recorded_state, unread))
        losses = _list_lost_quorums(proposal, recorded_state, departure)
    return losses or _warn_about_stopping_services(recorded_state, presence, leaving, is_purged=proposal.command.purge)


def _select_unseen(proposal: PlannedProposal, recorded_state: PermanentFacts, unread: set[str]) -> set[str]:
    """Return those of the `unread` organizations of which no node responds."""
    node_ids = {node.id for node in list_ledger_nodes(recorded_state.applied) if node.organization in unread}
    steps = [step for step in select_releases(proposal.former_steps or proposal.plan.steps) if step.id in node_ids]
    readings = ask_nodes(proposal, recorded_state.applied, steps)
    return unread - {step.organization for step in steps if step.id in readings}


def list_unfinished_departures(proposal: PlannedProposal) -> list[Effect]:
    """Return the risks of a deployment that drops organizations, but cannot remove them from their channels.

    One that has lost its keys, or its cluster, has nothing left to sign with, so dropping it loses nothing more.
    """
    facts = proposal.former_state
    if facts is None or any(effect.kind in {"found", "never"} for effect in proposal.effects):
        return []
    list_risks = platform(facts.applied.platform.type).list_departure_risks
    former = {one.name: one for one in (*facts.deployed.organizations, *facts.applied.organizations)}
    names = former.keys() - {one.name for one in proposal.network.organizations}
    if list_risks is None or not names or not any(list_risks(facts, Departure(names, proposal.network))):
        return []
    presences = pair_each(partial(_find_presence, proposal, facts), (former[name] for name in sorted(names)))
    gone = {organization.name for organization, presence in presences if not presence.has_keys}
    if names - gone:  # an interrupted run may have removed them without recording it
        facts = _add_ledger_lists(proposal, facts)
    asked = {effect.name for effect in proposal.effects if effect.is_guarded}
    return [one for one in list_risks(facts, Departure(names - gone, proposal.network, gone)) if one.name not in asked]


def _warn_about_stopping_services(
    recorded_state: PermanentFacts, presence: Mapping[str, Presence], leaving: Collection[str], *, is_purged: bool
) -> list[Effect]:
    """Return a warning if stopping the nodes of the `leaving` organizations also stops ledger services."""
    nodes = list_ledger_nodes(recorded_state.applied)
    before = _select_running(nodes, presence)
    services = _list_stopping_services(
        recorded_state, before, {node for node in before if node.organization not in leaving}
    )
    if not services:
        unread = [name for name, one in presence.items() if one.releases is None]
        return describe_stopped_voters(recorded_state.applied, before, leaving, unread)
    own = join_names(name for name in presence if name in leaving)
    remaining = [name for name in presence if presence[name].has_keys and name not in leaving]
    lasting = {node for node in nodes if node.organization in remaining}
    end = (
        "permanently"
        if is_purged and _list_stopping_services(recorded_state, before, lasting)
        else "until the next deployment"
    )
    sentence = f"without {own}, {join_names(services)} would stop for {join_names(remaining)} {end}"
    result = f"without {own}, {join_names(services)} stopped for {join_names(remaining)} {end}"
    return [make_effect(LEDGER_STOPS, own, sentence, "warning", result=result)]


def _find_presences(
    proposal: PlannedProposal, recorded_state: PermanentFacts, names: Collection[str]
) -> dict[str, Presence]:
    organizations = [org for org in recorded_state.applied.organizations if org.name in names]
    return {
        org.name: presence
        for org, presence in pair_each(partial(_find_presence, proposal, recorded_state), organizations)
    }


def _find_presence(proposal: PlannedProposal, recorded_state: PermanentFacts, organization: Organization) -> Presence:
    if organization.cluster in proposal.attendance.lost_clusters:
        return Presence(has_keys=False, releases=())
    name = namespace_of(recorded_state.applied, organization)
    try:
        running = observe_cluster(proposal, recorded_state.applied, organization.cluster)
        if running is not None:
            namespace = running.namespace(organization.cluster, name)
            steps = (*proposal.former_steps, *proposal.plan.steps)
            return Presence(has_keys(namespace, organization.name, steps), namespace.releases.keys())
    except BevelError:
        pass
    return Presence(has_keys=True, releases=None)


def _select_running(nodes: Iterable[LedgerNode], presence: Mapping[str, Presence]) -> set[LedgerNode]:
    """Return the nodes that are not known to be uninstalled."""
    known = {name: one.releases for name, one in presence.items() if one.releases is not None}
    return {node for node in nodes if node.organization not in known or node.release in known[node.organization]}


def _list_stopping_services(
    recorded_state: PermanentFacts, before: set[LedgerNode], after: set[LedgerNode]
) -> list[str]:
    """Return the names of the shared services that lose their quorum between `before` and `after`.

    Both arguments are sets of running nodes.
    """
    shared = [service for service in list_services(recorded_state.applied) if service.kind != "access"]
    names = [service.name for service in shared if service.quorum.is_met(before) and not service.quorum.is_met(after)]
    return list(dict.fromkeys(names))


def _list_lost_quorums(proposal: PlannedProposal, recorded_state: PermanentFacts, departure: Departure) -> list[Effect]:
    """Return an effect for each group of members that would no longer have a quorum after the purge.

    A purge deletes the members' keys, but does not remove the members from the ledger's configuration.
    """
    purged = departure.names
    list_risks = platform(recorded_state.applied.platform.type).list_departure_risks
    if proposal.former_steps and (list_risks or needs_ledger_lists(recorded_state, recorded_state.applied, purged)):
        recorded_state = _add_ledger_lists(proposal, recorded_state)  # `list_unread_lists` handles a failure
    lasting = [membership for membership in list_memberships(recorded_state) if not membership.is_interim]
    effects = (_evaluate_purge(membership, departure) for membership in lasting)
    risks = [effect for effect in effects if effect]
    if proposal.former_steps and not risks:
        voters = list_possible_voters(
            recorded_state, (step for step in proposal.all_steps if step.organization in purged)
        )
        working = (one for one in lasting if len(_list_present(one, departure.gone)) >= one.needed)
        risks = list_unread_lists(proposal, recorded_state, voters, working)
    if list_risks and not risks:
        return list(list_risks(recorded_state, departure))
    return [replace(risk, action="delete-keys", name=QUORUM, consents=frozenset({QUORUM})) for risk in risks]


def _add_ledger_lists(proposal: PlannedProposal, recorded_state: PermanentFacts) -> PermanentFacts:
    """Return the facts with the ledger's own member lists, or unchanged if no node responds."""
    try:
        listed = find_ledger_lists(
            proposal.running, recorded_state, replace(proposal.plan, steps=proposal.former_steps)
        )
    except NoAnswer:
        return recorded_state
    return replace(recorded_state, listed=listed)


def _list_present(membership: Membership, gone: Collection[str]) -> list[Member]:
    return [member for member in membership.members if member.has_key and member.organization not in gone]


def _evaluate_purge(membership: Membership, departure: Departure) -> Effect | None:
    present = _list_present(membership, departure.gone)
    leaving = [member for member in present if member.organization in departure.names]
    staying = [member for member in present if member.organization and member not in leaving]
    unseen = [member for member in staying if member.organization in departure.unseen]
    if not leaving or not len(staying) - len(unseen) < membership.needed <= len(present):
        return None
    if len(staying) >= membership.needed:
        sentence = (
            f"without {join_names(leaving)}, {membership.service} might stop permanently: it needs {membership.needed} "
            f"of its {len(membership.members)} {membership.role}s, and {join_names(unseen)} cannot be seen from here"
        )
        return make_effect(UNSEEN_VOTERS, membership.service, sentence, "risk", QUORUM)
    sentence = (
        f"without {join_names(leaving)}, {membership.service} would stop permanently: it needs {membership.needed} of the "
        f"{len(membership.members)} {membership.role}s listed on the ledger, and {len(staying)} would remain"
    )
    result = f"without {join_names(leaving)}, {membership.service} has stopped permanently"
    return make_effect(QUORUM_LOST, membership.service, sentence, "risk", QUORUM, result=result)
