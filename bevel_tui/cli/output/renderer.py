"""The base class for displaying a run without the TUI, and the loop that feeds it events.

The loop always closes the renderer, so that the cursor is restored. The last event is always `run-finished`, even if
the run could not start.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from typing import Self

from bevel_tui.debugging.bug_reports import report_bug
from bevel_tui.records.errors import BevelError, ExitCode
from bevel_tui.records.events import AnyEvent, RunFinished
from bevel_tui.system.tasks import run_tasks
from bevel_tui.views.run_parts import make_last_event

#: seconds between ticks
TICK = 0.125


class Renderer:
    """Displays a run without the TUI. Enter this context manager before the first event, and exit it after the last."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    def handle(self, event: AnyEvent) -> None:
        """Handle an event."""
        raise NotImplementedError

    def tick(self, now: float) -> None:
        """Update the display periodically, even when there are no events. `now` is in seconds since the epoch."""

    def close(self) -> None:
        """Restore the terminal. This is safe to call twice."""


def make_aborted_event(exit_code: ExitCode, error: str | None = None, remedy: str | None = None) -> RunFinished:
    """Create a `run-finished` event for a run that was aborted before it could emit one."""
    return make_last_event(exit_code, error, remedy, time=time.time())


async def render(
    renderer: Renderer, events: AsyncIterator[AnyEvent], *, tick: float = TICK, clock: Callable[[], float] | None = None
) -> RunFinished:
    """Display a run and return its last event.

    If the event stream raises BevelError or is cancelled, the renderer receives a `run-finished` event with the reason,
    and the exception is re-raised.
    """
    finished: RunFinished | None = None

    async def keep_ticking() -> None:
        while True:
            await asyncio.sleep(tick)
            renderer.tick((clock or time.time)())

    with renderer:
        try:
            async with run_tasks(keep_ticking()) as (ticker,):
                async for event in events:
                    renderer.handle(event)
                    if isinstance(event, RunFinished):
                        finished = event
                if ticker.done():
                    ticker.result()  # the ticker only finishes if it raised an error
        except (Exception, asyncio.CancelledError, KeyboardInterrupt) as error:
            if finished is None:
                renderer.handle(_explain_end(error))
            raise
        if finished is None:
            finished = make_aborted_event(ExitCode.FAILED, "the run ended without a result")
            renderer.handle(finished)
        return finished


def _explain_end(error: BaseException) -> RunFinished:
    if isinstance(error, BevelError):
        return make_aborted_event(error.exit_code, error.message, error.remedy)
    if isinstance(error, OSError):  # usually the output itself has failed
        return make_aborted_event(ExitCode.FAILED, error.strerror or type(error).__name__)
    if isinstance(error, Exception):
        return make_aborted_event(ExitCode.FAILED, *report_bug(error))
    return make_aborted_event(ExitCode.INTERRUPTED, "interrupted")
