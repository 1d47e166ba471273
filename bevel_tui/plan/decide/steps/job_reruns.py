"""Decide whether the Job of an unchanged release must run again. Helm's record only shows that it once ran."""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.steps.peer_lists import find_peer_list_drift
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ReleaseStep


def explain_rerun(proposal: PlannedProposal, step: ReleaseStep) -> str:
    """Return why the Job's result is no longer on the ledger or in a list of peers, or "" if it need not run again."""
    facts = proposal.former_state
    kind = proposal.network.platform.type
    reason = ""
    if facts is not None and facts.founding.platform.type == kind:
        reason = platform(kind).history_hooks().explain_rerun(facts, proposal.network, step)
    return reason or find_peer_list_drift(proposal, step).repair
