"""Notice when this process is too busy, or gets too little CPU time, to read a response before its timeout expires."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

#: completes the sentence "It was not tested, because ..."
TOO_BUSY = "this machine was too busy to wait for a response"
_TICK_SECONDS = 0.25
#: A process on an ordinary machine is held up for less than this, such as by an import or the garbage collector.
_ORDINARY_SECONDS = 2.0


class LoopDelays:
    """The periods in which the event loop was late for a timer."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._periods: list[tuple[float, float]] = []
        self._timer = self._loop.call_later(_TICK_SECONDS, self._tick)

    def _tick(self) -> None:
        self._periods.append((self._timer.when(), self._loop.time()))
        self._timer = self._loop.call_later(_TICK_SECONDS, self._tick)

    def stop(self) -> None:
        """Stop measuring."""
        self._timer.cancel()
        self._periods.append((self._timer.when(), self._loop.time()))

    def could_cause_timeout(self, timeout: float, within: float = math.inf) -> bool:
        """Return whether the loop was late for most of any `timeout` seconds that ended in the last `within` seconds."""
        earliest = self._loop.time() - within
        ends = (end for _, end in self._periods if end >= earliest)
        return any(self._sum_delays(end - timeout, end) > max(timeout / 2, _ORDINARY_SECONDS) for end in ends)

    def _sum_delays(self, start: float, end: float) -> float:
        """Return the length of the periods that end in an interval."""
        return sum(max(last - first, 0.0) for first, last in self._periods if start <= last <= end)


@asynccontextmanager
async def measure_delays() -> AsyncIterator[LoopDelays]:
    """Measure the event loop's delays during the block."""
    delays = LoopDelays()
    try:
        yield delays
    finally:
        delays.stop()
