"""Polls a real API server until a condition holds."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import Any


def wait_until(condition: Callable[[], Any], seconds: float = 60.0) -> None:
    """Wait until a condition is true. Raises AssertionError on timeout."""
    deadline = time.monotonic() + seconds
    while True:
        with contextlib.suppress(OSError):
            if condition():
                return
        assert time.monotonic() < deadline, "it did not come about"
        time.sleep(0.05)
