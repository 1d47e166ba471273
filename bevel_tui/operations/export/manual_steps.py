"""Releases that the tool must not start by itself, because they need a manual step or something that it cannot
observe.

The tool keeps the plan's order as far as it can (dependsOn within a cluster, waves over all clusters). All other
releases are held, and README.md says when to start them.
"""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.operations.export.handoffs import build_external_secrets
from bevel_tui.operations.export.releases import ExportPlan, ExportTarget
from bevel_tui.records.steps import HandoffStep, KeysStep, ReleaseStep


@dataclass(frozen=True, slots=True)
class ReleaseHold:
    """The reasons for holding a release: manual handoffs, keys that the user creates, and releases in other clusters."""

    step: ReleaseStep
    handoffs: tuple[HandoffStep, ...]
    keys: tuple[KeysStep, ...]
    releases: tuple[ReleaseStep, ...]


def by_hand(export_plan: ExportPlan, target: ExportTarget) -> list[HandoffStep]:
    """The handoffs that the user does."""
    if target.engine == "helmfile":
        return [h for h in export_plan.handoffs if h.crossing is not None]
    return [h for h in export_plan.handoffs if target.store is None or not build_external_secrets(h, target.store)]


def find_holds(export_plan: ExportPlan, target: ExportTarget) -> dict[str, ReleaseHold]:
    """The held releases by step id, in the plan's order. Empty for helmfile, which runs on one machine."""
    if target.engine == "helmfile":
        return {}
    manual = {handoff.id for handoff in by_hand(export_plan, target)}
    holds_by_step = {}
    for step in export_plan.releases:
        handoffs = tuple(handoff for handoff in export_plan.waits_for(step) if handoff.id in manual)
        # dependsOn of Flux works only within a cluster
        earlier = export_plan.before(step) if target.engine == "flux" else ()
        other_releases = tuple(release for release in earlier if release.cluster != step.cluster)
        keys = export_plan.keys_for(step)
        if handoffs or keys or other_releases:
            holds_by_step[step.id] = ReleaseHold(step, handoffs, keys, other_releases)
    return holds_by_step
