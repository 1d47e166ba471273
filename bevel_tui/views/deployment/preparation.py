"""Work before a run, such as starting local clusters, as events for the same views.

The work reports through a callback, but views read a stream. This module joins the two.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import TYPE_CHECKING, Generic, TypeVar

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import AnyEvent
from bevel_tui.tasks import stop_tasks

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation

_T = TypeVar("_T")


class Preparation(Generic[_T]):
    """`work` gets a function that takes its events. `result` exists after `follow` has ended."""

    result: _T

    def __init__(self, work: Callable[[Callable[[AnyEvent], None]], Awaitable[_T]], cancel: Cancellation) -> None:
        self._work = work
        self._cancel = cancel

    async def follow(self) -> AsyncIterator[AnyEvent]:
        """Do the work, and yield its events. Raises what the work raises, and BevelError if the user stops it."""
        events: asyncio.Queue[AnyEvent | None] = asyncio.Queue()

        async def work() -> bool:
            self.result = await self._work(events.put_nowait)
            return True

        task = asyncio.create_task(self._cancel.unless_stopped(work()))
        task.add_done_callback(lambda _: events.put_nowait(None))
        try:
            while (event := await events.get()) is not None:
                yield event
            if not await task:
                raise BevelError(Code.INTERRUPTED, "Interrupted before the deployment began.")
        finally:
            await stop_tasks(task)
