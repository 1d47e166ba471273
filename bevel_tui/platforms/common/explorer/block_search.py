"""Find the block at which a ledger reached a point in time."""

from __future__ import annotations

from collections.abc import Awaitable, Callable


async def find_first_block(read_time: Callable[[int], Awaitable[float]], newest: int, since: float) -> int:
    """Return the number of the first block at or after the time `since`, or `newest` if there is none.

    `read_time` returns a block's time in seconds since the epoch, and is called about log2(newest) times.
    """
    low = 0
    high = newest
    while low < high:
        middle = (low + high) // 2
        if await read_time(middle) < since:
            low = middle + 1
        else:
            high = middle
    return low
