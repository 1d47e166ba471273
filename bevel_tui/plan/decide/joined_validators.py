"""Protect a joined chain from `destroy`, in case its operators have made our nodes validators."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from bevel_tui.network.membership import list_memberships
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.unknown_voters import list_possible_voters, list_unread_lists
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.platforms.common.membership import QUORUM
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.text.enumerations import join_names


def list_lost_validators(proposal: Proposal, recorded_state: PermanentFacts) -> list[Effect]:
    """Return an effect if the partners have voted our nodes in, or if a purge cannot rule that out."""
    with suppress(NoAnswer):
        listed = find_ledger_lists(
            proposal.running, recorded_state, replace(proposal.plan, steps=proposal.former_steps)
        )
        recorded_state = replace(recorded_state, listed=listed)
    memberships = list_memberships(recorded_state)
    own_nodes = list_possible_voters(recorded_state, proposal.all_steps)
    listed_nodes = {member.node for membership in memberships for member in membership.members}
    names = join_names([member for member in own_nodes if member.node in listed_nodes])
    sentence = f"the validators of the joined chain include {names}, so it may lose its quorum"
    effects = [make_effect("joined-as-validator", names, sentence, "warning")] if names else []
    if not proposal.command.purge:
        return effects
    risks = effects or list_unread_lists(proposal, recorded_state, own_nodes, memberships)
    return [
        replace(risk, kind="risk", action="delete-keys", name=QUORUM, consents=frozenset({QUORUM})) for risk in risks
    ]
