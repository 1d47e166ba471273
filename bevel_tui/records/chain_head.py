"""The latest block of a network's nodes."""

from __future__ import annotations

from typing import NamedTuple


class ChainHead(NamedTuple):
    """A block's number and Unix time."""

    number: int
    time: int = 0
