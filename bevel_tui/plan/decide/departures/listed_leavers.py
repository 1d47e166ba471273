"""Find the nodes that a deployment is about to delete, although the ledger has yet to confirm that they have left.

A vote or a channel update that was accepted has not necessarily taken effect. So the ledger is asked once more after
all other steps, and the keys stay until it no longer lists them.
"""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.plan.decide.proposal import ReviewedProposal
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.membership import Member, Membership
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import NamespaceStep


class ListedLeaver(NamedTuple):
    """A node that may still be on one of the ledger's lists. `is_unread` means that the list could not be read."""

    member: Member
    membership: Membership
    is_unread: bool


def list_unconfirmed_leavers(proposal: ReviewedProposal) -> list[ListedLeaver]:
    """Return the deleted nodes that the deployment has set out to remove from a list, and that may still be on it."""
    facts = proposal.former_state
    if facts is None or "member_reader" not in platform(facts.applied.platform.type).modules:
        return []
    # a stopped node has no release to remove, but its keys are deleted with its namespace
    namespaces = {(step.cluster, step.namespace) for step in proposal.removed if isinstance(step, NamespaceStep)}
    late = [
        step
        for step in select_releases(proposal.removals.late)
        if step in proposal.removed or (step.cluster, step.namespace) in namespaces
    ]
    deleted = {(step.organization, step.release) for step in late if proposal.running.is_own(step)}
    leavers = [
        (member, membership)
        for membership in (list_memberships(facts, proposal.network) if deleted else ())
        if membership.readers != () and membership.consent not in proposal.command.allowed
        for member in membership.removed
        if member.node in deleted and not membership.is_interim
    ]
    if not leavers:
        return []
    try:
        listed = find_ledger_lists(proposal.running, facts, replace(proposal.plan, steps=proposal.all_steps))
    except NoAnswer:
        listed = LedgerLists()
    unconfirmed = []
    for member, membership in leavers:
        keys = listed.members.get(membership.list_name)
        if keys is None or listed.node_keys.get(member.node) in keys:
            unconfirmed.append(ListedLeaver(member, membership, is_unread=keys is None))
    return unconfirmed
