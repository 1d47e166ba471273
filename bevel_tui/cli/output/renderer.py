"""The base of all views without a screen, and the loop that feeds them.

The loop always closes the view, so that the cursor returns. The last event is always `run-finished`, even if the run
could not start.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Callable
from types import TracebackType
from typing import Self

from bevel_tui.records.errors import BevelError, ExitCode
from bevel_tui.records.events import AnyEvent, RunFinished, RunOutcome

#: seconds between ticks
TICK = 0.125

_OUTCOMES: dict[ExitCode, RunOutcome] = {
    ExitCode.OK: "ok",
    ExitCode.FAILED: "failed",
    ExitCode.USAGE: "unusable",
    ExitCode.CLUSTER: "unusable",
    ExitCode.TIMEOUT: "timed-out",
    ExitCode.UNREACHABLE: "unreachable",
    ExitCode.CHANGES: "ok",
    ExitCode.INTERRUPTED: "interrupted",
}


class Renderer:
    """A view without a screen. It is entered before the first event and left after the last."""

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def handle(self, event: AnyEvent) -> None:
        """Handle an event."""
        raise NotImplementedError

    def tick(self, now: float) -> None:
        """Called regularly, also without events. `now` is seconds since the epoch."""

    def close(self) -> None:
        """Restore the terminal. May be called twice."""


def broken_off(exit_code: ExitCode, error: str | None = None, remedy: str | None = None) -> RunFinished:
    """The last event of a run that ended without one."""
    return RunFinished(
        time=time.time(),
        outcome=_OUTCOMES[exit_code],
        exit_code=int(exit_code),
        duration=0.0,
        error=error,
        remedy=remedy,
    )


async def render(
    renderer: Renderer,
    events: AsyncIterator[AnyEvent],
    *,
    tick: float = TICK,
    clock: Callable[[], float] = time.time,
) -> RunFinished:
    """Show a run and return its last event.

    If the stream of events ends with a BevelError or a cancellation, the view gets a `run-finished` with the reason,
    and the exception is raised again.
    """
    finished: RunFinished | None = None

    async def ticking() -> None:
        while True:
            await asyncio.sleep(tick)
            renderer.tick(clock())

    with renderer:
        ticker = asyncio.create_task(ticking())
        try:
            async for event in events:
                renderer.handle(event)
                if isinstance(event, RunFinished):
                    finished = event
        except BevelError as error:
            if finished is None:
                renderer.handle(broken_off(error.exit_code, error.message, error.remedy))
            raise
        except (asyncio.CancelledError, KeyboardInterrupt):
            if finished is None:
                renderer.handle(broken_off(ExitCode.INTERRUPTED, "interrupted"))
            raise
        except Exception as error:
            if finished is None:
                renderer.handle(broken_off(ExitCode.FAILED, f"internal error: {type(error).__name__}"))
            raise
        finally:
            ticker.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await ticker
        if finished is None:
            finished = broken_off(ExitCode.FAILED, "the run ended without a result")
            renderer.handle(finished)
        return finished
