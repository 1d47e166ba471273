"""Deliver a handoff whose sender is away from the material that the other clusters keep."""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.records.steps import HandoffStep, Step


def is_sender_away(proposal: PlannedProposal, step: Step) -> bool:
    """Return whether a step is a handoff that the run has to deliver without reading its source."""
    if not isinstance(step, HandoffStep):
        return False
    return step.managed and step.crossing is None and step.cluster in proposal.attendance.away_clusters


def find_stored_content(proposal: PlannedProposal, step: HandoffStep) -> bytes | None:
    """Return a handoff's chart file, or its object's data as JSON. Return None if no connected cluster has it."""
    return HandoffMaterial(proposal.network, proposal.plan.steps, proposal.running).find_content_to_deliver(step)
