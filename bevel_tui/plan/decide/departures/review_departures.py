"""Apply the rules in this folder to a deployment."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.plan.decide.departures.leaving_organizations import list_unconfirmed_departures
from bevel_tui.plan.decide.departures.lost_clusters import advise_without_lost_nodes
from bevel_tui.plan.decide.departures.owner_changes import list_owner_changes, offer_owner_change
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.records.steps import Step


def review_departures(proposal: PlannedProposal, removed: Sequence[Step]) -> PlannedProposal:
    """Return the proposal with the effects and notices of these rules. `removed` holds the steps that it removes."""
    effects = (
        *advise_without_lost_nodes(proposal),
        *list_unconfirmed_departures(proposal, removed),
        *list_owner_changes(proposal),
    )
    return replace(proposal, effects=effects).add_notices(offer_owner_change(proposal))
