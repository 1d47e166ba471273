"""Print an error on stderr, in the same form as a finding."""

from __future__ import annotations

import os
import sys
from dataclasses import replace
from typing import TextIO

from bevel_tui.cli.output.text_stream import TextStream, wants_colour
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.problem import Problem


def show(error: BevelError, stream: TextIO | None = None, *, colour: str = "auto", is_warning: bool = False) -> None:
    """Print the error. The caller sets the exit code."""
    from bevel_tui.views.findings.problems import from_error

    if error.code == Code.INTERRUPTED and not error.remedy:  # the user chose to stop, and has nothing to fix
        TextStream(stream or sys.stderr).line(error.message)
        return
    show_problem(replace(from_error(error), severity="warning" if is_warning else "error"), stream, colour=colour)


def show_problem(problem: Problem, stream: TextIO | None = None, *, colour: str = "auto") -> None:
    """Print a problem, by default on stderr."""
    target = stream or sys.stderr
    TextStream(target, wants_colour(colour, target, os.environ)).problem(problem)
