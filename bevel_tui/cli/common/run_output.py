"""Show a run's events and summary. Shared by all commands that start a run."""

from __future__ import annotations

import asyncio
import os
import shutil
import sys
from collections.abc import AsyncIterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.commands import retry_command
from bevel_tui.records.invocation import RETRY_OPTIONS, get_invocation
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.records.network import Network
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
    command = f'export PATH={quoted(program.absolute().parent)}:"$PATH"'
    return (NextStep("Add bevel-tui to this shell's PATH", command, is_main=True),)


async def show_run(
    events: AsyncIterator[AnyEvent],
    output: str,
    color: str,
    network: Network | None = None,
    *,
    has_shown_plan: bool = False,
) -> tuple[int, RunView]:
    """Show a run and save its report. For `network` and `has_shown_plan`, see `choose`."""
    from bevel_tui.cli.output.choose_renderer import choose
    from bevel_tui.cli.output.renderer import render
    from bevel_tui.views.report.saved_runs import save
    from bevel_tui.views.state import RunView

    view = RunView()

    async def track_events() -> AsyncIterator[AnyEvent]:
        async for event in events:
            view.apply(event)
            yield event

    renderer = choose(output, colour=color, network=network, has_shown_plan=has_shown_plan)
    finished = await render(renderer, track_events())
    await asyncio.to_thread(save, view, print_warning)
    return finished.exit_code, view


def print_warning(text: str) -> None:
    """Print a warning on stderr, where it cannot follow the last event of `-o jsonl`."""
    TextStream(sys.stderr).line(f"warning: {text}")


def write_summary(view: RunView, color: str, steps: Sequence[NextStep] = (), *, is_wide: bool = False) -> None:
    """Print the end of a run. After an interruption, the next step is by default to repeat the command."""
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.cli.output.summary import write
    from bevel_tui.views.deployment.next_steps import NextStep

    is_interrupted = view.finished is not None and view.finished.outcome == "interrupted"
    if is_interrupted and not steps and get_invocation().subcommand in RETRY_OPTIONS:
        steps = [NextStep("Continue where this run stopped", retry_command().spell())]
    write(results(colour=color), view, steps, is_wide=is_wide)
