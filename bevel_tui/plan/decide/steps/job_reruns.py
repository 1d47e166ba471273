"""Decide whether the Job of an unchanged release must run again. Helm's record only shows that it once ran."""

from __future__ import annotations

from bevel_tui.plan.decide.absence.needed_organizations import list_completed_jobs
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.steps.peer_lists import find_peer_list_drift
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ReleaseStep


def explain_rerun(proposal: PlannedProposal, step: ReleaseStep) -> str:
    """Return why the Job's result is no longer on the ledger or in a list of peers, or "" if it need not run again."""
    facts = proposal.former_state
    kind = proposal.network.platform.type
    reason = ""
    if facts is not None and facts.founding.platform.type == kind:
        reason = platform(kind).history_hooks().explain_rerun(facts, proposal.network, step)
    return reason or _explain_stale_output(proposal, step) or find_peer_list_drift(proposal, step).repair


def _explain_stale_output(proposal: PlannedProposal, step: ReleaseStep) -> str:
    """Return a reason if a later Job is installed again, and would get what this one made for an older ledger."""
    if not step.once:
        return ""
    namesakes = [one for one in select_releases(proposal.plan.steps) if one.release == step.release]
    for jobs in list_completed_jobs(proposal, namesakes):
        if step in jobs.steps and not any(map(proposal.attendance.is_absent, jobs.organizations)):
            for later in jobs.steps[jobs.steps.index(step) + 1 :]:
                if not proposal.running.revisions(later):
                    return f"{later.organization}'s Job runs again, and needs a current result from this one"
    return ""
