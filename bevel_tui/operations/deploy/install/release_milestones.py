"""Parts of a release that other steps wait for instead of its end (`StepNeed`). Each is reported as soon as it exists.

Objects that existed before the installation do not count, because the release's Jobs may still change them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.operations.deploy.run.task_scheduler import TaskHold
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, StepNeed

#: returns the last observed state of an object, or None
Find = Callable[[ObjectRef], KubeObject | None]


@dataclass(slots=True)
class ReleaseParts:
    """Reports the `wanted` parts of one release to the scheduler."""

    wanted: tuple[StepNeed, ...] = ()
    hold: TaskHold | None = None
    #: data keys that are added after the creation of the object
    later: Mapping[ObjectRef, tuple[str, ...]] = field(default_factory=dict)
    _former: frozenset[str] = field(default_factory=frozenset)

    @property
    def objects(self) -> frozenset[ObjectRef]:
        """The objects to watch."""
        return frozenset(ref for need in self.wanted for ref in need.objects)

    def remember(self, find: Find) -> None:
        """Record the objects that existed before this installation."""
        existing_objects = [find(ref) for need in self.wanted if need.until == "made" for ref in need.objects]
        self._former = frozenset(obj.uid for obj in existing_objects if obj is not None)

    def reached(self, moment: Literal["begun", "applied"]) -> None:
        """Report that the installation begins, or that Helm has finished."""
        self._report_needs(need for need in self.wanted if need.until == moment)

    def report_existing(self, find: Find) -> None:
        """Report the parts that exist now."""
        self._report_needs(
            need for need in self.wanted if need.until in ("made", "ready") and self._is_reached(need, find)
        )

    def _is_reached(self, need: StepNeed, find: Find) -> bool:
        for ref in need.objects:
            existing_object = find(ref)
            if existing_object is None or existing_object.is_being_deleted:
                return False
            if set(self.later.get(ref, ())) - set(existing_object.data):
                return False
            if need.until == "made" and existing_object.uid in self._former:
                return False
            if need.until == "ready" and judge_readiness(ref.kind, existing_object).state != "ready":
                return False
        return True

    def _report_needs(self, needs: Iterable[StepNeed]) -> None:
        if self.hold is not None:
            for need in needs:
                self.hold.reached(need)
