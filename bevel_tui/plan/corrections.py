"""The corrections that a running release lacks, from the revisions that it has stored.

A release stores the revision of each marked correction, and of each patch beyond revision 1. So a missing entry means
revision 1 for a patch, and "not there" for a correction. Releases of versions that stored nothing need no special case.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from bevel_tui.platforms.common.pod_policy import LONG_RUNNING
from bevel_tui.platforms.patch_catalogue import find_patch
from bevel_tui.records.steps import Correction, ReleaseStep

#: by the name of a patch or a correction
Revisions = Mapping[str, int]

_ABSENT = object()


@dataclass(frozen=True, slots=True)
class AvailableCorrection:
    """A correction, and the ids of the steps whose releases lack it."""

    name: str
    revision: int
    reason: str
    is_security: bool
    steps: tuple[str, ...]


def has_only_jobs(step: ReleaseStep) -> bool:
    """Whether a release runs Jobs, and no pod that keeps running."""
    kinds = {item.ref.kind for item in step.expects}
    return "Job" in kinds and kinds.isdisjoint(LONG_RUNNING)


def takes_corrections(step: ReleaseStep) -> bool:
    """Whether a correction may upgrade a release. It never repeats a genesis or a Job, and leaves adopted releases alone."""
    return not step.once and step.decided is None and not has_only_jobs(step)


def list_revisions(step: ReleaseStep) -> dict[str, int]:
    """Return the revisions that a release stores when it is installed as planned."""
    marked = (change.correction for change in step.corrections)
    return {correction.name: correction.revision for correction in (*_list_revised_patches(step), *marked)}


def list_missing_corrections(step: ReleaseStep, stored: Revisions) -> tuple[Correction, ...]:
    """Return the corrections that an installed release would get with an upgrade."""
    if not takes_corrections(step):
        return ()
    marked = (change.correction for change in step.corrections if change.has_effect)
    corrections = (*_list_revised_patches(step), *marked)
    return tuple(dict.fromkeys(one for one in corrections if stored.get(one.name, 0) < one.revision))


def _list_revised_patches(step: ReleaseStep) -> list[Correction]:
    if step.origin == "own":  # generated from manifests that have the changes already
        return []
    patches = (find_patch(name) for name in step.patches)
    return [Correction(one.name, one.reason, one.revision, one.is_security) for one in patches if one.revision > 1]


def group_corrections(missing_by_step: Mapping[str, Iterable[Correction]]) -> tuple[AvailableCorrection, ...]:
    """Return each correction once, those for security first."""
    steps_by_correction: dict[Correction, list[str]] = {}
    for step_id, corrections in missing_by_step.items():
        for correction in corrections:
            steps_by_correction.setdefault(correction, []).append(step_id)
    available = (
        AvailableCorrection(one.name, one.revision, one.reason, one.is_security, tuple(step_ids))
        for one, step_ids in steps_by_correction.items()
    )
    return tuple(sorted(available, key=lambda one: (not one.is_security, one.name)))


def take_back_corrections(step: ReleaseStep, stored: Revisions) -> ReleaseStep:
    """Return the values and patches that the preset gives a release with only the stored corrections."""
    missing = [change for change in step.corrections if change.correction.name not in stored]
    if not missing:
        return step
    values = step.values
    patches = step.patches
    for change in reversed(missing):
        values = _take_back(values, change.values_before, change.values_after)
        patches = tuple(name for name in patches if name not in change.added_patches)
    kept = tuple(change for change in step.corrections if change.correction.name in stored)
    return replace(step, values=values, patches=patches, corrections=kept)


def _take_back(current: object, before: object, after: object) -> Any:
    """Undo the change from `before` to `after`, and keep what the plan has changed since."""
    if current == after:
        return before
    if not isinstance(current, Mapping) or not isinstance(after, Mapping):
        return current
    former = before if isinstance(before, Mapping) else {}
    entries = {
        key: _take_back(current.get(key, _ABSENT), former.get(key, _ABSENT), after.get(key, _ABSENT))
        for key in (*current, *former)
    }
    return {key: value for key, value in entries.items() if value is not _ABSENT}
