"""The result of an `exec` request, which a simulated container produces and the API server sends to the client."""

from __future__ import annotations

from typing import NamedTuple


class CommandResult(NamedTuple):
    """A command's exit code, stdout and stderr."""

    code: int
    output: str = ""
    errors: str = ""
