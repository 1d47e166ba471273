"""The one way to run and stop concurrent tasks.

`asyncio.gather` leaves tasks running after a failure, perhaps against a closed client. `asyncio.TaskGroup` wraps errors in
groups, which would hide their codes from callers. No function here returns while one of its tasks runs.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Iterable
from contextlib import asynccontextmanager
from typing import Any, TypeVar, overload

Result = TypeVar("Result")
Second = TypeVar("Second")
Third = TypeVar("Third")


async def gather_outcomes(parts: Iterable[Awaitable[Result]]) -> list[Result | BaseException]:
    """Await all parts, and return the result or the error of each."""
    return await asyncio.gather(*parts, return_exceptions=True)


async def gather_all(parts: Iterable[Awaitable[Result]]) -> list[Result]:
    """Await all parts. If some fail, raise the first error after all have ended."""
    tasks = [asyncio.ensure_future(part) for part in parts]
    await gather_outcomes(tasks)
    return [task.result() for task in tasks]  # an error that a part returns is a result like any other


async def stop_tasks(*tasks: asyncio.Future[Result] | None) -> None:
    """Cancel tasks, and wait until they have ended. Their errors are not raised."""
    started = [task for task in tasks if task is not None]
    for task in started:
        task.cancel()
    await gather_outcomes(started)


@asynccontextmanager
async def run_tasks(*parts: Awaitable[Result]) -> AsyncIterator[list[asyncio.Future[Result]]]:
    """Run parts beside the body of the `async with`, and then stop them, with those that the body has appended."""
    tasks: list[asyncio.Future[Result]] = [asyncio.ensure_future(part) for part in parts]
    try:
        yield tasks
    finally:
        await stop_tasks(*tasks)


@overload
async def gather_or_stop(first: Awaitable[Result], second: Awaitable[Second], /) -> tuple[Result, Second]: ...
@overload
async def gather_or_stop(
    first: Awaitable[Result], second: Awaitable[Second], third: Awaitable[Third], /
) -> tuple[Result, Second, Third]: ...
@overload
async def gather_or_stop(*parts: Awaitable[Result]) -> tuple[Result, ...]: ...
async def gather_or_stop(*parts: Awaitable[Any]) -> tuple[object, ...]:
    """Await all parts. The first error stops the others, so parts that change something belong in `gather_all`."""
    async with run_tasks(*parts) as tasks:
        return tuple(await asyncio.gather(*tasks))
