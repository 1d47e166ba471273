"""Control of a run by the user: pause it, retry a failed step, extend a timeout, stop it.

A screen creates a `RunControl` and passes it to `api.deploy`. The run is then *attended*: if steps have failed and no
other step can run, the run is held (`run-held`) until a step is retried or the user ends the run (`finish`, `stop`).
The run keeps its Leases meanwhile, and its total timeout does not count, as during a pause. A run without a
`RunControl` ends as soon as no step can run.

The return value of each method shows whether it had an effect. Events report the consequences.

A run stops in two stages, as users expect of Ctrl-C. After the first request, operations in progress are completed (a
Helm operation, a handoff), waits end, and no new step starts. After the second request, the run ends within two
seconds. The total timeout ends a run in the same way, but with another outcome.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from typing import Literal, NamedTuple, TypeVar

from bevel_tui.tasks import run_tasks

T = TypeVar("T")

#: seconds for running steps to end cleanly after the second request
GRACE = 1.5


@asynccontextmanager
async def limit_time(seconds: float) -> AsyncIterator[None]:
    """Like `asyncio.timeout`, but the block ends without an error."""
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            yield


class Cancellation:
    """Stop requests for a run. A signal handler or a screen sends them. Use it in one event loop only."""

    def __init__(self) -> None:
        self.stage = 0
        #: set at the first request: no step starts, and waits end
        self.stopping = asyncio.Event()
        #: set at the second request or at the total timeout: the run ends immediately
        self.aborting = asyncio.Event()
        #: whether the total timeout ended the run
        self.expired = False

    def request(self) -> int:
        """Request a stop. A second call requests an immediate one. Return the stage (1 or 2)."""
        self.stage = min(self.stage + 1, 2)
        self.stopping.set()
        if self.stage == 2:
            self.aborting.set()
        return self.stage

    def expire(self) -> None:
        """Stop immediately, because the total timeout has passed."""
        self.expired = True
        self.stopping.set()
        self.aborting.set()

    async def unless_stopped(self, work: Awaitable[T], within: float | None = None) -> T | None:
        """Return the result of `work`; None if a stop is requested, or `within` seconds pass, before it is done.

        `work` is then cancelled, so it must not make changes.
        """
        doing = asyncio.ensure_future(work)
        async with run_tasks(doing, self.stopping.wait()) as tasks:
            await asyncio.wait(tasks, timeout=within, return_when=asyncio.FIRST_COMPLETED)
            return doing.result() if doing.done() else None

    async def pause(self, seconds: float) -> bool:
        """Wait for some seconds, or until a stop is requested. Return whether one is requested."""
        async with limit_time(seconds):
            return await self.stopping.wait()
        return False


class ControlCommand(NamedTuple):
    """One command of the user. `seconds` is set for ``extend`` only."""

    what: Literal["pause", "resume", "retry", "extend", "finish"]
    step: str | None = None
    seconds: float = 0.0


class RunControl:
    """Channel for commands from a screen to a run. Use it in one event loop only, like `Cancellation`.

    `watched` is the step whose container logs are read every few seconds. It is None if the user has selected no step.
    """

    def __init__(self, cancel: Cancellation | None = None) -> None:
        self.cancel = cancel or Cancellation()
        self.paused = False
        #: whether the run removes the objects that it created when it stops
        self.rollback = False
        self.watched: str | None = None
        #: set when there are new commands
        self.ordered = asyncio.Event()
        self._orders: list[ControlCommand] = []

    def pause(self) -> None:
        """Start no further steps. Running steps continue."""
        if not self.paused:
            self.paused = True
            self._add_order(ControlCommand("pause"))

    def resume(self) -> None:
        """Continue after a pause."""
        if self.paused:
            self.paused = False
            self._add_order(ControlCommand("resume"))

    def retry(self, step: str) -> None:
        """Run a failed step again, and then the steps that were skipped because of it."""
        self._add_order(ControlCommand("retry", step))

    def extend(self, step: str | None, seconds: float) -> None:
        """Extend the timeout of a running step; None: of the whole run. Raises ValueError unless `seconds` is positive."""
        if seconds <= 0:
            raise ValueError("a budget must be extended by more than 0 seconds")
        self._add_order(ControlCommand("extend", step, seconds))

    def finish(self) -> None:
        """End a held run as failed, without a retry."""
        self._add_order(ControlCommand("finish"))

    def stop(self, *, rollback: bool = False) -> int:
        """Stop the run like `Cancellation.request`. Return the stage (1 or 2).

        With `rollback`, the run then removes the objects that it created, and no others. A second stop also ends the
        removal.
        """
        if self.cancel.stage == 0:
            self.rollback = rollback
        return self.cancel.request()

    def taken(self) -> tuple[ControlCommand, ...]:
        """Return the commands since the last call. Only the run calls this method."""
        orders = tuple(self._orders)
        self._orders.clear()
        self.ordered.clear()
        return orders

    def _add_order(self, order: ControlCommand) -> None:
        self._orders.append(order)
        self.ordered.set()


class TimeBudget:
    """Timeout of a whole run. It can be extended, and does not count while the run is paused or held."""

    def __init__(self, seconds: float | None, expire: Callable[[], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._expire = expire
        self._left = seconds
        self._began = self._loop.time()
        self._handle: asyncio.TimerHandle | None = None
        self.resume()

    def resume(self) -> None:
        """Start or continue the countdown."""
        if self._handle is None and self._left is not None:
            self._began = self._loop.time()
            self._handle = self._loop.call_later(self._left, self._expire)

    def pause(self) -> None:
        """Interrupt the countdown until `resume`."""
        if self._handle is not None and self._left is not None:
            self._handle.cancel()
            self._handle = None
            self._left = max(0.0, self._left - (self._loop.time() - self._began))

    def add(self, seconds: float) -> bool:
        """Extend the timeout. Return False for a run without one."""
        if self._left is None:
            return False
        was_paused = self._handle is None
        self.pause()
        self._left += seconds
        if not was_paused:
            self.resume()
        return True
