"""Print a `BevelError` on stderr, with its code, message, details and remedy."""

from __future__ import annotations

import os
import sys
from typing import TextIO

from bevel_tui.cli.output.text_stream import TextStream, wants_colour
from bevel_tui.records.errors import BevelError, Code


def show(error: BevelError, stream: TextIO | None = None, *, colour: str = "auto", is_warning: bool = False) -> None:
    """Print the error. The caller sets the exit code."""
    from bevel_tui.views.findings.problems import from_error

    target = stream if stream is not None else sys.stderr
    printer = TextStream(target, wants_colour(colour, target, os.environ))
    heading = ("warning: ", "yellow") if is_warning else (f"error [{error.code}]: ", "bold red")
    if error.code == Code.INTERRUPTED and not error.remedy:  # the user chose to stop, and has nothing to fix
        heading = ("", "")
    printer.problem(from_error(error), heading=heading)
