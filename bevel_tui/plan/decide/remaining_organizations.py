"""What a run for some organizations does to the others. ``--as`` limits what is changed, not what is judged.

The rules compare the nodes that run and the keys that exist with those that would. An organization that cannot be seen counts
as the records describe it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.network.membership import list_memberships, needs_ledger_lists
from bevel_tui.network.model import Organization
from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.plan.decide.destructive_changes import is_harmless
from bevel_tui.plan.decide.lost_keys import has_keys
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import stored_records
from bevel_tui.plan.running.ledger_members import find_ledger_lists
from bevel_tui.plan.running.questions import OtherCluster
from bevel_tui.plan.running.running import NoAnswer, Running, apply_to_each
from bevel_tui.platforms.common.membership import QUORUM, QUORUM_LOST
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.records.text.enumerations import join_names

#: `Effect.code`: a service of the ledger lacks its quorum after the run
LEDGER_STOPS = "ledger-stops"


class Presence(NamedTuple):
    """What exists of an organization. `releases` is None if its namespace cannot be seen."""

    has_keys: bool
    releases: Collection[str] | None


def list_partial_changes(proposal: Proposal, removed: Iterable[Step]) -> list[Effect]:
    """Return the change that only some organizations would make, although it needs all. `removed` are the run's removals."""
    left_alone = proposal.command.left_alone
    others = [each.name for each in proposal.network.organizations if each.name in left_alone or not each.managed]
    change = "" if proposal.new_record is None else proposal.new_record.describe_joint_change()
    if left_alone and any(step.organization in left_alone or not is_harmless(step) for step in removed):
        change = change or "the removal of nodes"  # all organizations vote on it, or sign it
    is_refused = any(effect.kind in {"found", "never"} for effect in proposal.effects)
    if not change or not others or is_refused:
        return []
    words = {"network": proposal.network.name, "others": join_names(others)}
    return [Effect(action="change-part", subject=change, words=words)]


def list_lasting_stops(proposal: Proposal) -> list[Effect]:
    """Return a warning if a deployment starts this operator's nodes, but the ledger needs others that are stopped."""
    past, left_alone = proposal.former_state, proposal.command.left_alone
    if past is None or (proposal.was_deployed and not left_alone):
        return []
    names = {each.name for each in proposal.network.organizations if each.name in left_alone or not each.managed}
    others = [each for each in past.applied.organizations if each.name in names & past.created]
    found = apply_to_each(lambda each: _find_presence(proposal, past, each), others)
    presence = {each.name: one for each, one in zip(others, found, strict=True)}
    nodes = set(list_ledger_nodes(past.applied))
    running = _select_running(nodes, presence)
    if not (services := _list_stopping_services(past, nodes, running)):
        return []
    stopped = join_names(sorted({node.organization for node in nodes - running}))
    sentence = f"{join_names(services)} would stay stopped, because this run does not start the nodes of {stopped}"
    return [make_effect(LEDGER_STOPS, stopped, sentence, "warning")]


def list_departure_effects(proposal: Proposal) -> list[Effect]:
    """Return what the organizations that remain lose when this operator's stop, or are purged."""
    past = proposal.former_state or proposal.new_state  # without records, the preset is all that is known
    if past is None:
        return []
    leaving = {
        s.organization for s in proposal.all_steps if isinstance(s, ReleaseStep) and s.managed and s.organization
    }
    organizations = past.applied.organizations
    if all(each.name in leaving for each in organizations):
        return []
    found = apply_to_each(lambda each: _find_presence(proposal, past, each), organizations)
    presence = {each.name: one for each, one in zip(organizations, found, strict=True)}
    remaining = [name for name, one in presence.items() if one.has_keys and name not in leaving]
    if not remaining:
        return []
    gone = {name for name, one in presence.items() if not one.has_keys}
    losses = list(_list_lost_quorums(proposal, past, gone, leaving - gone)) if proposal.command.purge else []
    if losses:
        return losses
    before = _select_running(list_ledger_nodes(past.applied), presence)
    names = _list_stopping_services(past, before, {node for node in before if node.organization not in leaving})
    if not names:
        return []
    own = join_names([each.name for each in organizations if each.name in leaving])
    lasting = {node for node in list_ledger_nodes(past.applied) if node.organization in remaining}
    is_final = proposal.command.purge and _list_stopping_services(past, before, lasting)
    end = "for good" if is_final else "until the next deployment"
    sentence = f"without {own}, {join_names(names)} would stop for {join_names(remaining)} {end}"
    return [make_effect(LEDGER_STOPS, own, sentence, "warning")]


def _find_presence(proposal: Proposal, past: PermanentFacts, organization: Organization) -> Presence:
    if organization.cluster in proposal.command.forgotten:
        return Presence(has_keys=False, releases=())
    name = namespace_of(past.applied, organization)
    try:
        running = _observe_cluster(proposal, past, organization.cluster)
        if running is not None:
            namespace = running.namespace(organization.cluster, name)
            steps = (*proposal.former_steps, *proposal.plan.steps)
            return Presence(has_keys(namespace, organization.name, steps), namespace.releases.keys())
    except BevelError:
        pass
    return Presence(has_keys=True, releases=None)


def _observe_cluster(proposal: Proposal, past: PermanentFacts, cluster: str) -> Running | None:
    """Return the answers of a cluster. One that the run does not change counts only with its recorded identity."""
    running = proposal.running
    if cluster in running.clusters:
        return running
    uid = stored_records.recall_uids(running.records).get(cluster)
    if uid is None:  # another operator's
        return None
    is_listed = any(each.name == cluster for each in proposal.network.clusters)
    namespaces = tuple(namespace_of(past.applied, o) for o in past.applied.organizations if o.cluster == cluster)
    other = running.answer(OtherCluster(cluster, namespaces, proposal.network if is_listed else past.applied))
    return other if other.identity(cluster) == uid else None


def _select_running(nodes: Iterable[LedgerNode], presence: Mapping[str, Presence]) -> set[LedgerNode]:
    """Return the nodes that are not known to be uninstalled."""
    known = {name: one.releases for name, one in presence.items() if one.releases is not None}
    return {node for node in nodes if node.organization not in known or node.release in known[node.organization]}


def _list_stopping_services(past: PermanentFacts, before: set[LedgerNode], after: set[LedgerNode]) -> list[str]:
    """Return the names of the shared services that have their quorum with the nodes `before`, but not with those `after`."""
    shared = [service for service in list_services(past.applied) if service.kind != "access"]
    names = [service.name for service in shared if service.quorum.is_met(before) and not service.quorum.is_met(after)]
    return list(dict.fromkeys(names))


def _list_lost_quorums(
    proposal: Proposal, past: PermanentFacts, gone: Collection[str], purged: set[str]
) -> Iterator[Effect]:
    """Yield the lists of the ledger that have enough keys now, and would not. A purge takes nobody out of a list."""
    if proposal.former_steps and needs_ledger_lists(past, past.applied, purged):
        try:
            former_plan = replace(proposal.plan, steps=proposal.former_steps)
            past = replace(past, listed=find_ledger_lists(proposal.running, past, former_plan))
        except NoAnswer:
            pass  # the records count
    for membership in list_memberships(past):
        present = [one for one in membership.members if one.has_key and one.organization not in gone]
        leaving = [one for one in present if one.organization in purged]
        staying_count = sum(bool(one.organization) and one not in leaving for one in present)
        if leaving and not membership.is_interim and staying_count < membership.needed <= len(present):
            sentence = (
                f"without {join_names(leaving)}, {membership.service} would stop for good: it needs {membership.needed} of the "
                f"{len(membership.members)} {membership.role}s that the ledger lists, and {staying_count} would remain"
            )
            effect = make_effect(QUORUM_LOST, membership.service, sentence, "risk", QUORUM)
            yield replace(effect, action="delete-keys", consents=frozenset({QUORUM}))
