"""Let planners declare corrections, which are improvements that a newer bevel-tui makes to a Helm release.

A planner builds the release as earlier versions did, changes it, and marks the change as a correction. The resulting
step includes the change, so exports, checks and new networks need no special handling. The change is left out only when
the step is compared with a running release (`plan.corrections`). As a result, the release counts as unchanged until its
owner requests the correction.

Once a correction has shipped, never change its values or its list of patches. Add another correction after it instead.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.records.steps import Correction, MarkedChange, ReleaseStep

__all__ = ["Correction", "mark_correction", "mark_revision"]


def mark_correction(correction: Correction, before: ReleaseStep, after: ReleaseStep) -> ReleaseStep:
    """Return `after`, with its changed values and added patches marked as `correction`.

    Call this even if the correction makes no difference for the current preset, so that `before` and `after` are equal.
    The release then records the correction, which takes effect as soon as a change to the preset makes it relevant.
    """
    added_patches = tuple(name for name in after.patches if name not in before.patches)
    has_effect = bool(added_patches) or before.values != after.values
    change = MarkedChange(correction, has_effect, before.values, after.values, added_patches)
    return replace(after, corrections=(*after.corrections, change))


def mark_revision(step: ReleaseStep, correction: Correction) -> ReleaseStep:
    """Return a copy of the step that is marked with a correction to one of bevel-tui's own charts.

    Use this for a correction that changes the chart's manifests but none of its values.
    """
    return replace(step, corrections=(*step.corrections, MarkedChange(correction, True, {}, {})))
