"""The result of a connection that was opened from a ledger node's own container."""

from __future__ import annotations

from dataclasses import dataclass

from pydantic import ConfigDict, with_config

from bevel_tui.records.trace import HopOutcome


@with_config(ConfigDict(extra="forbid"))
@dataclass(frozen=True, slots=True)
class NodeDial:
    """A connection to the peer port of the node `release` in `cluster`.

    `outcome` is None if the connection could not be tried, and `detail` then says why.
    """

    cluster: str
    release: str
    host: str = ""
    port: int = 0
    outcome: HopOutcome | None = None
    detail: str = ""
