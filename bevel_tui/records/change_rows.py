"""The list of changes that `plan --diff`, the prompts, the review and a run's summary all show."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict

#: the codes of the effects that say no more than the rows do, so that views of the rows can omit them
RESTATED_EFFECTS = frozenset({"nodes-add", "nodes-resume", "nodes-remove", "batch-changes"})


class ChangeRow(BaseModel):
    """Something that a deployment adds (`+`), changes (`~`) or removes (`-`), such as a node or a setting.

    `old` and `new` are a setting's values, with secrets masked. `restarts` names what the change restarts; it is empty
    if nothing restarts, and null if that is unknown or does not apply. `data` says what happens to the volumes and keys.
    `steps` lists the steps that carry out the change.
    """

    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True)

    sign: Literal["+", "~", "-"]
    subject: str
    old: str = ""
    new: str = ""
    detail: str = ""
    restarts: tuple[str, ...] | None = None
    data: Literal["deleted", "reused"] | None = None
    steps: tuple[str, ...] = ()
