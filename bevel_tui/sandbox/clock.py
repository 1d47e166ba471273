"""Simulated time. All waits in the sandbox use the same clock, so that --speed scales them equally."""

from __future__ import annotations

import asyncio
import time
from datetime import UTC, datetime


class Clock:
    """A clock that advances `speed` simulated seconds per real second, so 2.0 is twice as fast.

    The constructor raises ValueError unless `speed` is positive.
    """

    def __init__(self, speed: float = 1.0) -> None:
        if not speed > 0:
            raise ValueError("speed must be positive")
        self._speed = speed
        self._offset = 0.0

    @property
    def speed(self) -> float:
        """Simulated seconds per real second. Setting it needs a running event loop, and keeps the current time."""
        return self._speed

    @speed.setter
    def speed(self, speed: float) -> None:
        self._offset += asyncio.get_running_loop().time() * (self._speed - speed)
        self._speed = speed

    async def sleep(self, seconds: float) -> None:
        """Sleep for the given number of simulated seconds."""
        await asyncio.sleep(max(seconds, 0.0) / self.speed)

    def now(self) -> float:
        """Return the event loop's time in simulated seconds. Only differences between values are meaningful."""
        return asyncio.get_running_loop().time() * self.speed + self._offset


def timestamp() -> str:
    """Return the current time as a Kubernetes timestamp (RFC 3339, UTC, whole seconds)."""
    return moment().strftime("%Y-%m-%dT%H:%M:%SZ")


def moment() -> datetime:
    """Return the current time in UTC."""
    return datetime.fromtimestamp(time.time(), UTC)
