"""Count what passed, what failed and what was not tested, so that no summary gives a tick to an untested part."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple


class CheckTally(NamedTuple):
    """The outcomes of a group of checks or hostnames."""

    passed: int = 0
    failed: int = 0
    untested: int = 0

    @property
    def state(self) -> str:
        """The group's state in `state_labels`: ``unknown`` if only a part was tested, and ``skipped`` if nothing was."""
        if self.failed:
            return "failed"
        if not self.passed:
            return "skipped"
        return "unknown" if self.untested else "ok"


def count_outcomes(statuses: Iterable[str]) -> CheckTally:
    """Count check statuses. A check with a warning has passed."""
    counts = Counter(statuses)
    return CheckTally(counts["ok"] + counts["warning"], counts["failed"], counts["skipped"])
