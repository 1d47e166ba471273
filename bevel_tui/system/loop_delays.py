"""Notice when this process is too busy, or gets too little CPU time, to read a response before its timeout expires."""

from __future__ import annotations

import asyncio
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

    def sum_delays(self, seconds: float, age: float = 0.0) -> float:
        """Return for how long the loop was late during a wait of `seconds` that ended `age` seconds ago."""
        end = self._loop.time() - age
        overlaps = (min(last, end) - max(first, end - seconds) for first, last in self._periods)
        return sum(overlap for overlap in overlaps if overlap > 0)

    def could_cause_timeout(self, seconds: float, age: float) -> bool:
        """Return whether the loop was late for most of such a wait."""
        return self.sum_delays(seconds, age) > max(seconds / 2, _ORDINARY_SECONDS)

    def could_cause_any_timeout(self, seconds: float) -> bool:
        """Return whether the loop was late for most of any wait of `seconds`."""
        now = self._loop.time()
        return any(self.could_cause_timeout(seconds, now - last) for _, last in self._periods)


@asynccontextmanager
async def measure_delays() -> AsyncIterator[LoopDelays]:
    """Measure the event loop's delays during the block."""
    delays = LoopDelays()
    try:
        yield delays
    finally:
        delays.stop()
