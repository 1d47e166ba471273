"""Choose how to display a run: as JSON lines, a live view or plain lines."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, TextIO

from rich.console import Console

from bevel_tui.cli.output.jsonl import JsonLines
from bevel_tui.cli.output.text_stream import TextStream, is_dumb, is_terminal, wants_colour

if TYPE_CHECKING:  # this imports the events, which `results` does not need
    from bevel_tui.cli.output.renderer import Renderer
    from bevel_tui.records.network import Network


def choose(
    output: str = "text",
    *,
    colour: str = "auto",
    network: Network | None = None,
    has_shown_plan: bool = False,
    stdout: TextIO | None = None,
    stderr: TextIO | None = None,
    environ: Mapping[str, str] | None = None,
) -> Renderer:
    """Return the renderer for ``-o text|wide|plain|jsonl``. The `network` orders the rows, and names other operators.

    The live view requires both stdout and stderr to be terminals that support cursor movement. Progress goes to stderr,
    and JSON lines go to stdout. NO_COLOR only disables colors. With `has_shown_plan`, a prompt has listed the changes.
    """
    out = stdout or sys.stdout
    err = stderr or sys.stderr
    env = os.environ if environ is None else environ
    if output == "jsonl":
        return JsonLines(out)
    coloured = wants_colour(colour, err, env)
    if output != "plain" and is_terminal(out) and is_terminal(err) and not is_dumb(env):
        from bevel_tui.cli.output.live import LiveView

        # Color is decided above, so rich only needs to detect the size.
        size = {name: env[name] for name in ("COLUMNS", "LINES") if name in env}
        console = Console(
            file=err,
            force_terminal=True,
            no_color=not coloured,
            highlight=False,
            _environ={**size, "TERM": env.get("TERM", "")},
        )
        return LiveView(console, unicode=TextStream(err).unicode, network=network)
    from bevel_tui.cli.output.brief_lines import BriefRenderer
    from bevel_tui.cli.output.lines import LineRenderer

    if output in ("plain", "wide"):
        return LineRenderer(err, colour=coloured, network=network)
    return BriefRenderer(err, colour=coloured, network=network, has_shown_plan=has_shown_plan)


def is_plan_in_log(stdout: TextIO | None = None, stderr: TextIO | None = None) -> bool:
    """Return whether a run's plan and its summary go to the same pipe or file, as they do with ``2>&1``."""
    out = stdout or sys.stdout
    try:
        return not is_terminal(out) and os.path.sameopenfile(out.fileno(), (stderr or sys.stderr).fileno())
    except (AttributeError, OSError, ValueError):  # a stream without a file
        return False


def results(
    *, colour: str = "auto", stdout: TextIO | None = None, environ: Mapping[str, str] | None = None
) -> TextStream:
    """Return the stdout stream for results, such as a summary, checks or a plan."""
    out = stdout or sys.stdout
    return TextStream(out, wants_colour(colour, out, os.environ if environ is None else environ))
