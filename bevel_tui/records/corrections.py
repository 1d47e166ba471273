"""Let planners declare corrections, which are improvements to a release since an earlier version of bevel-tui.

A planner builds the release as before, changes it, and marks the change as a correction. The resulting step includes
the change, so exports, checks and new networks need no special handling. A marked change is reverted only when the step
is compared with a running release (`plan.corrections`), so that the release counts as unchanged until its owner
requests the correction.

Once a correction has shipped, never change its values or its list of patches. Add another correction after it instead.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.records.steps import Correction, MarkedChange, ReleaseStep

__all__ = ["Correction", "mark_correction", "mark_revision"]


def mark_correction(correction: Correction, before: ReleaseStep, after: ReleaseStep) -> ReleaseStep:
    """Return `after`, with its changed values and added patches marked as `correction`.

    Call this even if `before` and `after` are equal. The release then records the correction, which takes effect as
    soon as a change to the preset makes it necessary.
    """
    added_patches = tuple(name for name in after.patches if name not in before.patches)
    has_effect = bool(added_patches) or before.values != after.values
    change = MarkedChange(correction, has_effect, before.values, after.values, added_patches)
    return replace(after, corrections=(*after.corrections, change))


def mark_revision(step: ReleaseStep, correction: Correction) -> ReleaseStep:
    """Return the step, marked with a correction that changes the manifests of one of bevel-tui's own charts but no
    values.
    """
    return replace(step, corrections=(*step.corrections, MarkedChange(correction, True, {}, {})))
