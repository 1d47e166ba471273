"""Track the material that the releases of a run hand to each other."""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import dataclass, field

from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.records.steps import HandoffStep, Step


@dataclass(slots=True)
class Handoffs:
    """Tracks the material that releases and operators hand to each other. Updated by `install.handoff_step`."""

    #: The contents of the chart files that this run has handed off, keyed by (release step, path in the chart).
    files: dict[tuple[str, str], bytes] = field(default_factory=dict)
    #: Maps other operators' steps to the local steps that directly depend on them.
    awaited_steps: Mapping[str, tuple[Step, ...]] = field(default_factory=dict)
    #: The keys of the `files` that trigger an upgrade of their release when they change.
    _followed: Container[tuple[str | None, str | None]] = ()
    #: The imports whose material was reported as unusable.
    rejected_ids: set[str] = field(default_factory=set)

    @classmethod
    def of(cls, plan: Plan) -> Handoffs:
        """Create the initial handoff state for a plan."""
        handoffs = (step for step in plan.steps if isinstance(step, HandoffStep))
        followed = {(step.target_step, step.target_file) for step in handoffs if step.policy == "follow"}
        return cls({}, awaited_steps(plan.steps), followed)

    def files_of(self, release: str) -> dict[str, bytes]:
        """Return the chart files that this run has handed off to a release, keyed by their path in the chart."""
        return {path: content for (target, path), content in self.files.items() if target == release}

    def followed_files(self, release: str) -> dict[str, bytes]:
        """Return the subset of `files_of` that triggers an upgrade of the release when it changes."""
        return {path: content for path, content in self.files_of(release).items() if (release, path) in self._followed}
