"""Deliver a handoff from the material that the clusters keep, if its sender is away or out of date."""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import HandoffStep, Step


def is_sender_away(proposal: PlannedProposal, step: Step) -> bool:
    """Return whether a step is a handoff that the run has to deliver without reading its source."""
    if not isinstance(step, HandoffStep):
        return False
    return step.managed and step.crossing is None and step.cluster in proposal.attendance.away_clusters


def is_source_outdated(proposal: PlannedProposal, step: HandoffStep) -> bool:
    """Return whether a handoff would copy the peer list of a sender that has missed changes, such as a removal."""
    facts = proposal.former_state
    is_peer_list = step.source.name in platform(proposal.network.platform.type).rewritten_config_maps
    return is_peer_list and step.crossing is None and facts is not None and step.organization in facts.pending


def find_stored_content(proposal: PlannedProposal, step: HandoffStep) -> bytes | None:
    """Return a handoff's chart file, or its object's data as JSON. Return None if no connected cluster has it."""
    return HandoffMaterial(proposal.network, proposal.plan.steps, proposal.running).find_content_to_deliver(step)
