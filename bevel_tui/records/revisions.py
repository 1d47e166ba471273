"""The entries of a network's history, as `bevel-tui history` shows them and the clusters store them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple

from pydantic import BaseModel, ConfigDict

#: ``checks-failed``: every change was made, but a check failed. ``interrupted``: the run was stopped, or has not ended.
#: ``waiting``: this operator's part is done, and the rest needs other operators
RevisionOutcome = Literal["succeeded", "checks-failed", "failed", "waiting", "interrupted"]

#: what a revision's preset has in place of a secret
OMITTED_SECRET = "<secret not stored>"  # noqa: S105 - a placeholder


class Revision(BaseModel):
    """One change of a network's preset, and how its latest deployment has ended.

    `preset` is the resolved preset as YAML, without secrets. `time` is in seconds since the epoch. It is null, and `user`
    is empty, if that is unknown. `changes` describes the differences from the previous revision.
    """

    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True)

    number: int
    preset: str
    outcome: RevisionOutcome
    time: float | None = None
    user: str = ""
    changes: tuple[str, ...] = ()
    #: the revision that this one rolls back to
    restores: int | None = None
    #: the IDs of the steps that failed, or whose nodes had not returned when the run was stopped
    failed_steps: tuple[str, ...] = ()
    #: how often the outcome was updated. It identifies the newer of two copies without trusting any clock
    updates: int = 0

    @property
    def is_applied(self) -> bool:
        """Whether all of its changes were made."""
        return self.outcome in ("succeeded", "checks-failed")


def has_unfinished_change(revisions: Sequence[Revision]) -> bool:
    """Return whether the newest revision is unfinished, and there is a successful one to roll back to."""
    return any(revision.outcome == "succeeded" for revision in revisions) and not revisions[-1].is_applied


class KeptSetting(NamedTuple):
    """A setting that a rollback does not take back. With `is_access`, the consent ``access`` would take it back."""

    name: str
    reason: str
    is_access: bool = False
    #: whether the rollback leaves the setting out, instead of keeping today's value
    is_omitted: bool = False

    def __str__(self) -> str:
        if self.is_omitted:
            return f"{self.name} is left out: {self.reason}"
        return f"{self.name} stays as it is: {self.reason}"
