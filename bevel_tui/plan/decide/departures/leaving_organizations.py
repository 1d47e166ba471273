"""Require consent whenever an organization leaves the ledger, whoever runs it.

Deleting an organization's data needs the same consent, so this rule is for those whose data the run doesn't see: other
operators' organizations, and those that have already lost it. ``--forget-cluster`` is the consent for the
organizations in that cluster.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.network.model import Organization
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.removals.decide_removals import list_for_deployment
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import Step

#: the `Effect.code`
ORGANIZATION_LEAVES = "organization-leaves"


def list_unconfirmed_departures(proposal: PlannedProposal, removed: Sequence[Step]) -> list[Effect]:
    """Return a risk for each leaving organization whose removal no other rule asks about."""
    facts = proposal.former_state
    if facts is None or any(effect.kind == "found" for effect in proposal.effects):
        return []
    staying = {organization.name for organization in proposal.network.organizations}
    leaving = [one for one in facts.applied.organizations if one.name not in staying and _has_joined(facts, one)]
    if not leaving:
        return []
    asked = {effect.name for effect in list_for_deployment(proposal, removed) if effect.action == "delete-data"}
    forgotten = proposal.attendance.lost_clusters
    return [_describe_departure(one) for one in leaving if one.name not in asked and one.cluster not in forgotten]


def _has_joined(facts: PermanentFacts, organization: Organization) -> bool:
    """Return whether the ledger may know the organization. Only our own clusters can show that one never had keys."""
    name = organization.name
    if organization.managed:
        return name in facts.created
    has_completed = facts.is_complete or facts.completed is not None
    established = facts.deployed if has_completed else facts.founding
    rules = platform(facts.founding.platform.type).change_rules()
    is_bound = rules is not None and rules.bound(facts, name) is not None
    return name in facts.created or is_bound or any(one.name == name for one in established.organizations)


def _describe_departure(organization: Organization) -> Effect:
    name = organization.name
    if organization.managed:
        sentence = f"{name} leaves the ledger for good, even if a backup of it exists"
    else:
        sentence = (
            f"{name} leaves the ledger for good. It is recorded as another operator's, so its nodes stay in place"
        )
    return make_effect(ORGANIZATION_LEAVES, name, sentence, "risk", name, result=f"{name} left the ledger")
