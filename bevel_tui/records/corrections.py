"""How a planner declares that a release has become better since an earlier version of bevel-tui.

The planner makes the release as before, changes it, and marks the change. The step is then the corrected one, so
exports, checks and new networks know nothing of this. Only the comparison with a running release takes a marked change
back (`plan.corrections`), so that the release counts as unchanged until its owner asks for the correction.

A released correction never changes its values or its list of patches again. Mark a further one after it.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.records.steps import Correction, MarkedChange, ReleaseStep

__all__ = ["Correction", "mark_correction", "mark_revision"]


def mark_correction(correction: Correction, before: ReleaseStep, after: ReleaseStep) -> ReleaseStep:
    """Return `after`, with its other values and its added patches marked as this correction.

    Call it even if the two are equal. The release then stores the correction, and gets it with the change of the preset
    that makes it necessary.
    """
    added_patches = tuple(name for name in after.patches if name not in before.patches)
    has_effect = bool(added_patches) or before.values != after.values
    change = MarkedChange(correction, has_effect, before.values, after.values, added_patches)
    return replace(after, corrections=(*after.corrections, change))


def mark_revision(step: ReleaseStep, correction: Correction) -> ReleaseStep:
    """Return the step of one of bevel-tui's own charts, whose manifests have changed although its values have not."""
    return replace(step, corrections=(*step.corrections, MarkedChange(correction, True, {}, {})))
