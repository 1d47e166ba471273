"""Refuse to delete the keys of a possible voter if reading the ledger's member list has failed.

The records do not show manual votes. They replace the list only where no read could succeed: the nodes have no API for
it, or are known to have no pods.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import replace

from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.network.model import Organization
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.plan.observed.other_clusters import observe_other_cluster
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.membership import Member, Membership, list_nodes_with_keys
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Step
from bevel_tui.text.enumerations import join_names

#: the value of `Effect.code`
UNKNOWN_VOTERS = "unknown-voters"


def list_unverified_removals(proposal: PlannedProposal, removed: Iterable[Step]) -> list[Effect]:
    """Return a risk for each unread member list that may need a node that the deployment removes."""
    recorded_state = proposal.former_state
    if recorded_state is None or any(effect.kind in {"found", "never"} for effect in proposal.effects):
        return []
    voters = list_possible_voters(recorded_state, removed)
    if not voters:
        return []
    # a list that the records already show to be at risk needs no second refusal
    refused = {effect.name for effect in proposal.effects if effect.is_guarded}
    memberships = list_memberships(recorded_state, proposal.network)
    return list_unread_lists(
        proposal, recorded_state, voters, (one for one in memberships if one.consent not in refused)
    )


def list_possible_voters(recorded_state: PermanentFacts, steps: Iterable[Step]) -> list[Member]:
    """Return this operator's nodes among `steps` that a member list could contain."""
    releases = {(step.organization, step.release) for step in select_releases(steps) if step.managed}
    kind = platform(recorded_state.founding.platform.type)
    module = kind.members() if releases and "member_reader" in kind.modules else None
    if module is None:
        return []
    nodes = (node for role in module.ROLES for node in list_nodes_with_keys(recorded_state, role))
    return [Member(*node) for node in nodes if node in releases]


def list_unread_lists(
    proposal: PlannedProposal,
    recorded_state: PermanentFacts,
    voters: Collection[Member],
    memberships: Iterable[Membership],
) -> list[Effect]:
    """Return a risk for each list in which a failed read keeps bevel-tui from looking up `voters`."""
    if not voters:
        return []
    try:
        listed = find_ledger_lists(
            proposal.running, recorded_state, replace(proposal.plan, steps=proposal.former_steps)
        )
    except NoAnswer:
        read_names: Collection[str] = ()
    else:
        if not listed.members:  # the ledger keeps no lists
            return []
        has_hidden_key = any(voter.organization in listed.forbidden_owners for voter in voters)
        read_names = () if has_hidden_key else listed.members
    effects = []
    for membership in memberships:
        if membership.is_interim or not membership.list_name or membership.list_name in read_names:
            continue
        readers = _list_readers(proposal, recorded_state, membership)
        if any(_may_have_nodes(proposal, recorded_state, organization) for organization in readers):
            effects.append(_describe_risk(membership, voters))
    return effects


def _list_readers(
    proposal: PlannedProposal, recorded_state: PermanentFacts, membership: Membership
) -> list[Organization]:
    """Return the organizations whose nodes this run can query for a list."""
    organizations = [
        one for one in recorded_state.applied.organizations if one.cluster not in proposal.attendance.lost_clusters
    ]
    if membership.readers is None:
        return organizations
    return [one for one in organizations if one.name in membership.readers and one.cluster in proposal.running.clusters]


def _may_have_nodes(proposal: PlannedProposal, recorded_state: PermanentFacts, organization: Organization) -> bool:
    """Return False only if the organization is known to have no unfinished pods, or no releases."""
    cluster = organization.cluster
    namespace = namespace_of(recorded_state.applied, organization)
    try:
        if cluster in proposal.running.clusters:
            pods = map(KubeObject, proposal.running.list(cluster, "v1", "Pod", namespace))
            return any(pod.phase not in {"Succeeded", "Failed"} for pod in pods)
        other = observe_other_cluster(proposal.running, recorded_state.applied, cluster, (namespace,))
        return other is None or bool(other.namespace(cluster, namespace).releases)
    except BevelError:
        return True


def _describe_risk(membership: Membership, voters: Collection[Member]) -> Effect:
    sentence = (
        f"without {join_names(voters)}, {membership.service} might stop permanently: its list of {membership.role}s "
        "cannot be checked, and may have been changed manually"
    )
    return make_effect(UNKNOWN_VOTERS, membership.service, sentence, "risk", membership.consent)
