"""What a deployment waits for from other operators. A run reports it, and stores it for `status`."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Literal

from pydantic import BaseModel, ConfigDict

from bevel_tui.text.enumerations import join_names

#: the key of the `OpenWork` of each organization, in the ConfigMap that holds a network's bundles
OPEN_WORK_KEY = "open-work.json"

_CONFIG = ConfigDict(frozen=True, extra="forbid", defer_build=True)


class OperatorWait(BaseModel):
    """Something that the operators of `organizations` must do before this one's deployment can finish.

    `subject` is a noun phrase, such as ``the genesis block of channel orders``. `source` tells how it arrives: in a
    `bundle`, on the `ledger` when they deploy, or as a newer `preset` that they have already deployed.
    """

    model_config = _CONFIG

    organizations: tuple[str, ...]
    subject: str
    source: Literal["bundle", "ledger", "preset"]

    def __str__(self) -> str:
        return f"{join_names(self.organizations)} ({self.subject})"


class OpenWork(BaseModel):
    """What an organization's last deployment has left to do. `time` is when it noted that, in seconds since the epoch.

    `unsent` lists the organizations that need a bundle from this one. It is empty if an exchange delivers them.
    """

    model_config = _CONFIG

    time: float = 0.0
    waits: tuple[OperatorWait, ...] = ()
    unsent: tuple[str, ...] = ()


def merge_waits(waits: Iterable[OperatorWait]) -> tuple[OperatorWait, ...]:
    """Return one wait for each group of organizations and source, with all of their subjects."""
    subjects: dict[tuple[tuple[str, ...], Literal["bundle", "ledger", "preset"]], dict[str, None]] = {}
    for wait in waits:
        subjects.setdefault((wait.organizations, wait.source), {})[wait.subject] = None
    return tuple(
        OperatorWait(organizations=names, subject=join_names(list(own), most=3), source=source)
        for (names, source), own in sorted(subjects.items())
    )


def read_open_work(data: Mapping[str, str]) -> dict[str, OpenWork]:
    """Return the open work by organization from the ConfigMap's data. Unreadable data counts as none."""
    try:
        return {name: OpenWork.model_validate(work) for name, work in json.loads(data.get(OPEN_WORK_KEY, "{}")).items()}
    except (ValueError, AttributeError):
        return {}
