"""Find the material of a handoff whose sender is away, in the Helm records of the releases that have received it."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.proposal import (
    PlannedProposal,
)
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.release_records import list_chart_files, unpacked
from bevel_tui.records.objects import JsonView
from bevel_tui.records.steps import HandoffStep, ReleaseStep


def is_sender_away(proposal: PlannedProposal, step: HandoffStep) -> bool:
    """Return whether the run has to deliver a handoff without reading its source."""
    return step.managed and step.crossing is None and step.cluster in proposal.attendance.away_clusters


def find_stored_file(proposal: PlannedProposal, step: HandoffStep) -> bytes | None:
    """Return the chart file that a handoff would deliver, or None if no release in the connected clusters has it.

    A frozen file is only taken from its own receiver, because each receiver has the version from when it joined.
    """
    candidates = [step]
    if step.policy == "follow":
        handoffs = [other for other in proposal.plan.steps if isinstance(other, HandoffStep)]
        candidates += [other for other in handoffs if other.id != step.id and _has_same_material(step, other)]
    for handoff in candidates:
        content = _read_received_file(proposal, handoff)
        if content is not None:
            return content
    return None


def _has_same_material(step: HandoffStep, other: HandoffStep) -> bool:
    redirected = replace(
        other,
        id=step.id,
        needs=step.needs,
        waits=step.waits,
        target_cluster=step.target_cluster,
        target_step=step.target_step,
        target_file=step.target_file,
    )
    return redirected == step


def _read_received_file(proposal: PlannedProposal, handoff: HandoffStep) -> bytes | None:
    running = proposal.running
    target = proposal.plan.step(handoff.target_step) if handoff.target_step else None
    if not isinstance(target, ReleaseStep) or not running.is_own(target):
        return None
    for record in reversed(running.revisions(target)):
        try:
            release = ObservedClusterView(running, target.cluster).unpack(target, record, unpacked)
        except ValueError:
            continue
        content = list_chart_files(JsonView(release)).get(str(handoff.target_file))
        if content is not None:
            return content
    return None
