"""The part of a proposal that is about nodes that return without the data of their volumes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.records.steps import ObjectRef, ReleaseStep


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
