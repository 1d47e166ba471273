"""Show a run's events and summary. Shared by all commands that start a run."""

from __future__ import annotations

import asyncio
import os
import shutil
import sys
from collections.abc import AsyncIterator
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.records.commands import retry_command
from bevel_tui.records.invocation import RETRY_OPTIONS, get_invocation
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.cli.output.open_items import OpenSteps
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.views.deployment.next_steps import NextStep
    from bevel_tui.views.state import RunView


def suggest_path_export() -> tuple[NextStep, ...]:
    """Return a next step that adds bevel-tui to PATH, or nothing if it is already there.

    Without that step, the other suggested commands would not be found.
    """
    from bevel_tui.views.deployment.next_steps import NextStep

    program = Path(sys.argv[0])
    if os.name == "nt" or program.name != "bevel-tui" or shutil.which(program.name):
        return ()
    return (NextStep("Add bevel-tui to this shell's PATH", f'export PATH={quoted(program.absolute().parent)}:"$PATH"'),)


async def show_run(events: AsyncIterator[AnyEvent], output: str, color: str) -> tuple[int, RunView]:
    from bevel_tui.cli.output.choose_renderer import choose
    from bevel_tui.cli.output.renderer import render
    from bevel_tui.views.report.saved_runs import save
    from bevel_tui.views.state import RunView

    view = RunView()

    async def track_events() -> AsyncIterator[AnyEvent]:
        async for event in events:
            view.apply(event)
            yield event

    finished = await render(choose(output, colour=color), track_events())
    await asyncio.to_thread(save, view, print_warning)
    return finished.exit_code, view


def print_warning(text: str) -> None:
    """Print a warning on stderr, where it cannot follow the last event of `-o jsonl`."""
    from bevel_tui.cli.output.text_stream import TextStream

    TextStream(sys.stderr).line(f"warning: {text}")


def write_summary(
    view: RunView,
    color: str,
    next_steps: tuple[str, ...],
    *,
    is_short: bool = False,
    open_steps: OpenSteps | None = None,
) -> None:
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.cli.output.summary import write
    from bevel_tui.views.deployment.next_steps import NextStep, lines

    is_interrupted = view.finished is not None and view.finished.outcome == "interrupted"
    if is_interrupted and not next_steps and get_invocation().subcommand in RETRY_OPTIONS:
        next_steps = lines([NextStep("Continue where this run stopped", retry_command().spell())])
    write(results(colour=color), view, next_steps=next_steps, is_short=is_short, open_steps=open_steps)
