"""Returns what a deployment prints into a pipe, as lines that tests can compare."""

from __future__ import annotations

import io

from bevel_tui.cli.output import summary
from bevel_tui.cli.output.brief_lines import BriefRenderer
from bevel_tui.cli.output.text_stream import TextStream


def print_lines(*run, until=0, **options) -> list[str]:
    """Return the brief lines of a run, without their times and padding."""
    stream = io.StringIO()
    renderer = BriefRenderer(stream, **options)
    for event in run:
        renderer.handle(event)
    renderer.tick(until)
    return [" ".join(line[8:].split()) for line in stream.getvalue().splitlines()[1:]]


def print_summary(view, *steps, **options) -> list[str]:
    stream = io.StringIO()
    summary.write(TextStream(stream, width=80), view, steps, **options)
    return stream.getvalue().splitlines()
