"""Let steps that ask the same question at about the same time share one answer."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Hashable
from typing import Generic, TypeVar

from bevel_tui.tasks import gather_outcomes, stop_tasks

T = TypeVar("T")


class SharedResults(Generic[T]):
    """Runs one piece of work per key, and reuses its result for `seconds` after it has finished."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._tasks: dict[Hashable, asyncio.Future[T]] = {}
        self._finished_at: dict[Hashable, float] = {}

    async def get(self, key: Hashable, work: Callable[[], Awaitable[T]]) -> T:
        """Return a recent result, or else that of `work`. A caller that is cancelled leaves the work running."""
        loop = asyncio.get_running_loop()

        async def run() -> T:
            try:
                return await work()
            finally:
                self._finished_at[key] = loop.time()

        task = self._tasks.get(key)
        if task is None or (task.done() and loop.time() - self._finished_at[key] >= self._seconds):
            task = self._tasks[key] = asyncio.ensure_future(run())
        return await asyncio.shield(task)

    async def wait_for_all(self) -> None:
        """Wait for the work that is running now, ignoring its errors."""
        await gather_outcomes([asyncio.shield(task) for task in self._tasks.values()])

    async def close(self) -> None:
        """Cancel all work."""
        await stop_tasks(*self._tasks.values())
        self._tasks.clear()
