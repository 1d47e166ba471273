"""Refuse a deployment that leaves a way in that nobody chose, and ask for consent before access widens.

An unchanged preset is never refused, so repairs, resumptions and recoveries of an open network go on.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.access.ways import advise_on_ways, describe_ways, list_unchosen_ways, omit_unread_gateways
from bevel_tui.network.access.widening import list_widenings
from bevel_tui.network.changes.permanent_facts import resolve_exposure
from bevel_tui.network.shipped_advice import advise_on_new_network
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.gateway_ranges import read_existing_ranges
from bevel_tui.records.effects import ACCESS_UNCHOSEN, Effect
from bevel_tui.records.remedy import advise


def list_access_effects(proposal: PlannedProposal) -> list[Effect]:
    """Return the refusal of unchosen ways, or else the changes that need the consent ``access``."""
    if proposal.new_state is None:  # the caller has supplied the plan
        return []
    wanted = resolve_exposure(proposal.network, proposal.new_state)
    existing_ranges = read_existing_ranges(wanted, proposal.running)
    ways = list_unchosen_ways(wanted, existing_ranges) if _must_choose(proposal) else []
    # an existing gateway in a cluster that this run skips is judged by the run that includes it
    ways = omit_unread_gateways(wanted, ways, proposal.running.clusters)
    if ways:
        reason = " ".join(describe_ways(ways)).removesuffix(".")
        is_new = proposal.former_state is None
        remedy = advise(advise_on_new_network(wanted, ways) if is_new else advise_on_ways(wanted, ways))
        return [Effect(reason=reason, code=ACCESS_UNCHOSEN, subject=wanted.name, action="leave-open", remedy=remedy)]
    facts = proposal.former_state
    if facts is None or facts.deployed.platform.type != wanted.platform.type:
        return []
    effects = list_widenings(resolve_exposure(facts.deployed, facts), wanted, existing_ranges)
    # after an incomplete run, some nodes already have its restrictions
    for stored in proposal.stored_presets:
        subjects = {effect.subject for effect in effects}
        for effect in list_widenings(resolve_exposure(stored, facts), wanted, existing_ranges):
            if effect.subject not in subjects:
                effects.append(replace(effect, reason=f"compared with the unfinished deployment, {effect.reason}"))
    return effects


def _must_choose(proposal: PlannedProposal) -> bool:
    """Return whether the run creates a ledger or edits a network, instead of continuing what runs."""
    if proposal.former_state is None:
        is_unrecorded = proposal.new_state is not None and proposal.new_state.is_inferred
        return proposal.network.access is not None and not is_unrecorded  # an adopted network has None
    # resuming an incomplete run and going back to the last complete one are no edits
    is_edit = bool(proposal.changes.edits and proposal.changes.unstored_edits)
    return is_edit or starts_new_ledger(proposal.effects)
