"""What the checks of this package find."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A reason why a cluster would refuse a part of the plan. `code` is that of the diagnosis for the same problem.

    `step` is the first step that it affects. One that is not `certain` only causes a warning.
    """

    code: str
    cluster: str
    step: str
    cause: str
    remedy: str
    is_certain: bool = True

    def __str__(self) -> str:
        return f"{self.cause} [{self.code}]. {self.remedy}"
