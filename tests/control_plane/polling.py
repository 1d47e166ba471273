"""Polls a real API server until a condition holds or a request is rejected."""

from __future__ import annotations

import contextlib
import time
import urllib.request
from collections.abc import Callable
from typing import Any


def until(condition: Callable[[], Any], seconds: float = 60.0) -> None:
    """Wait for it. Raises AssertionError when it does not come."""
    deadline = time.monotonic() + seconds
    while True:
        with contextlib.suppress(OSError):
            if condition():
                return
        assert time.monotonic() < deadline, "it did not come about"
        time.sleep(0.05)


def refused(request: Callable[[], None], status: int = 500) -> None:
    """Wait until the API server refuses a request with this HTTP status or a higher one (5xx: an error of its own, or of
    what it asks): admission learns of what it must know through watches."""

    def is_refused() -> bool:
        try:
            request()
        except urllib.error.HTTPError as error:
            return error.code >= status
        return False

    until(is_refused)
