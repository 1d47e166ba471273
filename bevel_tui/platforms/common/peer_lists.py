"""The result of comparing an organization's live list of peers with the preset."""

from __future__ import annotations

from typing import NamedTuple


class PeerListDrift(NamedTuple):
    """How a list differs from what a Job wrote.

    `repair` is the reason to run the Job again. `unknown` describes the entries that the Job would leave alone.
    """

    config_map: str = ""
    repair: str = ""
    unknown: tuple[str, ...] = ()
