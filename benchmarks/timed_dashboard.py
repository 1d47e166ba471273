"""Run bevel-tui for `memory.py`, and log the CPU seconds that its dashboard has spent on drawing.

    python benchmarks/timed_dashboard.py LOG dashboard [OPTIONS]

Every callback of the event loop counts as drawing, unless it descends from the tasks that watch, check and sample the
clusters. That includes Textual's timers, layout and rendering, and reading the log that is shown.
"""

from __future__ import annotations

import asyncio
import runpy
import sys
import time
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from pathlib import Path
from typing import TextIO

from bevel_tui.ui.dashboard.pulse_feed import PulseFeed
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource

IS_COLLECTING: ContextVar[bool] = ContextVar("is_collecting")
LOG_STEP_SECONDS = 0.01


def mark_as_collecting(run: Callable[..., Awaitable[None]]) -> Callable[..., Awaitable[None]]:
    """Exclude a coroutine function, and all that it starts, from the drawing time."""

    async def run_marked(*arguments: object) -> None:
        IS_COLLECTING.set(True)
        await run(*arguments)

    return run_marked


def log_drawing_time(log: TextIO) -> None:
    """Time the event loop's callbacks from now on, and keep appending their total to `log`."""
    run_callback = asyncio.Handle._run
    total = logged = 0.0

    def run_timed(handle: asyncio.Handle) -> None:
        nonlocal total, logged
        began = time.thread_time()
        run_callback(handle)
        if IS_COLLECTING not in handle._context:
            total += time.thread_time() - began
        if total - logged > LOG_STEP_SECONDS:
            logged = total
            print(total, file=log, flush=True)

    asyncio.Handle._run = run_timed


if __name__ == "__main__":
    SnapshotSource.run = mark_as_collecting(SnapshotSource.run)
    PulseFeed.run = mark_as_collecting(PulseFeed.run)
    with Path(sys.argv.pop(1)).open("w") as drawing_log:
        log_drawing_time(drawing_log)
        runpy.run_module("bevel_tui", run_name="__main__")
