"""The answer to `exec`. The API server sends it, and the simulated containers make it."""

from __future__ import annotations

from typing import NamedTuple


class CommandResult(NamedTuple):
    """The result of a command: its exit code and its output."""

    code: int
    output: str = ""
    errors: str = ""
