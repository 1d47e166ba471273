"""Postpone the Jobs that a resumption would only repeat, while an organization that they need is absent.

Nothing is recorded: their releases stay uninstalled, so the first deployment with that organization installs them.
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.plan.decide.absence.needed_organizations import list_completed_jobs
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import ReviewedProposal
from bevel_tui.plan.decide.steps.returning_nodes import is_rewinding
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.events import Notice
from bevel_tui.text.enumerations import join_names

POSTPONED = Decision("none", "its Job has already run, and cannot run again while an organization is absent")


def list_postponed_ids(proposal: ReviewedProposal) -> set[str]:
    """Return the IDs of the postponed releases, and of the handoffs between them."""
    attendance = proposal.attendance
    if not attendance.absent_names or any(refusal.is_about_state for refusal in proposal.refusals):
        return set()
    steps = proposal.changes.plan.steps
    step_ids: set[str] = set()
    for jobs in list_completed_jobs(proposal, list(select_releases(steps))):
        if jobs.can_wait and any(map(attendance.is_absent, jobs.organizations)):
            present = [step for step in jobs.steps if attendance.is_present(step.organization)]
            if not all(map(proposal.running.revisions, present)):
                step_ids.update(step.id for step in jobs.steps)
    if not step_ids or is_rewinding(proposal):  # a backup may be older than their results
        return set()
    return step_ids | {step.id for step in steps if step.kind == "handoff" and not step_ids.isdisjoint(step.needs)}


def announce_postponed(proposal: ReviewedProposal, decisions: Mapping[str, Decision]) -> list[Notice]:
    """Return a notice that names the postponed releases, if there are any."""
    steps = [step for step in select_releases(proposal.plan.steps) if decisions.get(step.id) is POSTPONED]
    if not steps:
        return []
    names = join_names([f"{step.organization}/{step.release}" for step in steps], most=3)
    absent = join_names(proposal.attendance.absent_names)
    text = f"These Jobs have already run, and are not repeated until a deployment includes {absent}: {names}."
    return [Notice(text=text, code="jobs-postponed")]
