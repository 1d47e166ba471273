"""Nodes that return without the data of their volumes, as `returning_validators.find` reports them."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field

from bevel_tui.operations.deploy.decide.lost_objects import LostResults
from bevel_tui.records.steps import ReleaseStep


@dataclass(slots=True)
class ForgottenLedgers:
    """`returning` are the nodes without their blocks, `others` those to restart before. `crashed` are those among the
    former that already ended with an error."""

    returning: tuple[ReleaseStep, ...]
    others: tuple[ReleaseStep, ...]
    crashed: tuple[ReleaseStep, ...]
    #: whether the others have been restarted
    forgotten: bool = False
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


@dataclass(frozen=True, slots=True)
class ReturningValidators:
    """Validators that must not start together. `after` has the steps of those that need the ledger before each one.

    `height` is the newest block of the nodes that have the ledger, and `holders` are their steps. `forgotten` has other
    nodes that lost their blocks, and `lost` has Jobs to repeat.
    """

    height: int
    holders: tuple[ReleaseStep, ...]
    after: Mapping[str, tuple[ReleaseStep, ...]]
    forgotten: ForgottenLedgers | None = None
    lost: LostResults = field(default_factory=LostResults)
