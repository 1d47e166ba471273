"""Protect a joined chain from losing our nodes, in case its operators have made our nodes validators."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.removals.unknown_voters import list_possible_voters, list_unread_lists
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.platforms.common.membership import OTHER_CHAIN, QUORUM
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.text.enumerations import join_names


def list_replaced_validators(proposal: PlannedProposal) -> list[Effect]:
    """Return the risks of a deployment that replaces all keys, or that moves all nodes to another chain."""
    recorded_state = proposal.former_state
    is_leaving = starts_new_ledger(proposal.effects) or any(effect.code == OTHER_CHAIN for effect in proposal.effects)
    if recorded_state is None or not recorded_state.applied.platform.joins_chain or not is_leaving:
        return []
    return list_lost_validators(proposal, recorded_state)


def list_lost_validators(proposal: PlannedProposal, recorded_state: PermanentFacts) -> list[Effect]:
    """Return an effect if the partners have voted our nodes in, or if keys are deleted and that is unknown."""
    with suppress(NoAnswer):
        listed = find_ledger_lists(
            proposal.running, recorded_state, replace(proposal.plan, steps=proposal.former_steps)
        )
        recorded_state = replace(recorded_state, listed=listed)
    memberships = list_memberships(recorded_state)
    own_nodes = list_possible_voters(
        recorded_state, proposal.former_steps if proposal.command.goal.runs_preset else proposal.all_steps
    )
    listed_nodes = {member.node for membership in memberships for member in membership.members}
    names = join_names([member for member in own_nodes if member.node in listed_nodes])
    sentence = f"the validators of the joined chain include {names}, so it may lose its quorum"
    effects = [make_effect("joined-as-validator", names, sentence, "warning")] if names else []
    if proposal.command.purge or (proposal.command.goal.runs_preset and starts_new_ledger(proposal.effects)):
        effects = effects or list_unread_lists(proposal, recorded_state, own_nodes, memberships)
    elif not proposal.command.goal.runs_preset:
        return effects
    return [
        replace(risk, kind="risk", action="delete-keys", name=QUORUM, consents=frozenset({QUORUM})) for risk in effects
    ]
