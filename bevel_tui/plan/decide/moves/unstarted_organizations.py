"""Find the new organizations that can still take another domain, because a blocked link has kept them from starting."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.network.changes.change_rules import is_in_genesis
from bevel_tui.plan.decide.proposal import DraftProposal
from bevel_tui.plan.observed.observed_state import select_each
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.organizations import domain_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.steps import Step


def find_unstarted_organizations(
    proposal: DraftProposal, facts: PermanentFacts, former_steps: Sequence[Step]
) -> frozenset[str]:
    """Return those organizations with a changed domain that have never had keys, and have no release or data."""
    if facts.is_complete or facts.completed is None:
        return frozenset()
    running = proposal.running
    established = facts.created | {organization.name for organization in facts.completed.organizations}
    domains = {one.name: domain_of(proposal.network, one) for one in proposal.network.organizations}
    names = set()
    for organization in facts.applied.organizations:
        name = organization.name
        is_new = organization.state == "new" and name not in established and not is_in_genesis(facts, name)
        is_changed = name in domains and domains[name] != domain_of(facts.applied, organization)
        if not (is_new and is_changed and organization.managed and organization.cluster in running.clusters):
            continue
        releases = [step for step in select_releases(former_steps, name) if step.origin == "ledger"]
        if not select_each(lambda step: bool(running.revisions(step)) or running.has_data(step), releases):
            names.add(name)
    return frozenset(names)
