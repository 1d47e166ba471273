"""What a run decides for one step, and for nodes that return without the data of their volumes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.plan.corrections import AvailableCorrection, group_corrections
from bevel_tui.plan.decide.repair_table import Repair
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import Correction, ObjectRef, ReleaseStep, Step

Action = Literal["none", "create", "update", "install", "upgrade", "adopt", "repair", "refuse"]


@dataclass(frozen=True, slots=True)
class Decision:
    """Decision for one step. `repair`, `records`, `located` and `digest` are for releases.

    `ready` means that the step need not wait either. `digest` is that of the installed release if its pods stay as
    they are.
    """

    action: Action
    cause: str
    ready: bool = True
    repair: Repair | None = None
    records: tuple[Record, ...] = ()
    located: LocatedChart | None = None
    digest: str | None = None
    #: the release to install, if it keeps values that the plan does not know; these may contain passwords
    form: ReleaseStep | None = field(default=None, repr=False)
    #: those that the installed release lacks. It gets them if it changes, unless `uncorrected` is installed instead
    corrections: tuple[Correction, ...] = ()
    uncorrected: ReleaseStep | None = field(default=None, repr=False)
    #: the followed files with which the installed release was compared
    files: Mapping[str, bytes] | None = field(default=None, repr=False)

    @property
    def changes(self) -> bool:
        """Whether the step would write to the cluster."""
        return self.action not in {"none", "refuse"}


NOTHING = Decision("none", "it matches the plan")


def pair_releases(steps: Iterable[Step], decisions: Mapping[str, Decision]) -> list[tuple[ReleaseStep, Decision]]:
    """Return the decided releases among the steps, each with its decision."""
    return [(step, decisions[step.id]) for step in select_releases(steps) if step.id in decisions]


def list_available_corrections(decisions: Mapping[str, Decision]) -> tuple[AvailableCorrection, ...]:
    """Return the corrections that releases still lack after a run with these decisions, those for security first."""
    return group_corrections(
        {
            step_id: decision.corrections
            for step_id, decision in decisions.items()
            if not decision.changes or decision.uncorrected is not None
        }
    )


def may_change(decision: Decision) -> bool:
    """Whether a decision changes something, or may do so when the handed-off files are known."""
    return decision.changes or (decision.located is not None and not decision.ready and decision.digest is None)


def list_unsettled(decisions: Mapping[str, Decision]) -> set[str]:
    """Return the ids of the steps that change something, or are not ready."""
    return {step_id for step_id, decision in decisions.items() if decision.changes or not decision.ready}


def will_change(step: Step | None, decisions: Mapping[str, Decision]) -> bool:
    """Whether there is such a step, and it is decided that it changes something."""
    return step is not None and decisions.get(step.id, NOTHING).changes


@dataclass(frozen=True, slots=True)
class LostResults:
    """The Jobs to repeat, by step, and the StatefulSets with new volumes, each with its cluster."""

    jobs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    emptied: frozenset[tuple[str, ObjectRef]] = frozenset()


@dataclass(frozen=True, slots=True)
class ForgetfulNodes:
    """The `returning` nodes have lost blocks, and the `crashed` ones among them have ended for it. The `others` have a leader."""

    returning: tuple[ReleaseStep, ...]
    others: tuple[ReleaseStep, ...]
    crashed: tuple[ReleaseStep, ...]


@dataclass(frozen=True, slots=True)
class ReturningNodes:
    """What must happen before such nodes start. The default value is for a deployment without any."""

    #: by the step of a validator, those that need the ledger before it may start
    after: Mapping[str, tuple[ReleaseStep, ...]] = field(default_factory=dict)
    #: the nodes that have the ledger, and their newest block
    holders: tuple[ReleaseStep, ...] = ()
    height: int = 0
    forgetful: ForgetfulNodes | None = None
    lost: LostResults = field(default_factory=LostResults)
