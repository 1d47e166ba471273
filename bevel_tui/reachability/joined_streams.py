"""Several asynchronous generators as one."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Iterable
from contextlib import aclosing
from dataclasses import dataclass
from typing import TypeVar

from bevel_tui.tasks import run_tasks

Item = TypeVar("Item")


@dataclass(frozen=True, slots=True)
class _End:
    """The end of one generator."""

    error: Exception | None = None


async def join_streams(streams: Iterable[AsyncGenerator[Item]]) -> AsyncGenerator[Item]:
    """Yield the items of all generators as they arrive, until all have ended.

    The first error of a generator ends the others and is raised. All are closed when this one is closed.
    """
    queue: asyncio.Queue[Item | _End] = asyncio.Queue(maxsize=100)

    async def forward(stream: AsyncGenerator[Item]) -> None:
        try:
            async with aclosing(stream):
                async for item in stream:
                    await queue.put(item)
        except Exception as error:  # raised by the reader of the queue
            await queue.put(_End(error))
        else:
            await queue.put(_End())

    async with run_tasks(*map(forward, streams)) as tasks:
        open_streams = len(tasks)
        while open_streams:
            item = await queue.get()
            if not isinstance(item, _End):
                yield item
                continue
            if item.error is not None:
                raise item.error
            open_streams -= 1
