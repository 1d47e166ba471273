"""Polls a real API server until a condition holds or a request is rejected."""

from __future__ import annotations

import contextlib
import time
import urllib.request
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


def wait_until_rejected(request: Callable[[], None], status: int = 500) -> None:
    """Wait until the API server rejects a request with this HTTP status or a higher one.

    Admission plugins learn about changes through watches, so a rejection can be delayed.
    """

    def is_refused() -> bool:
        try:
            request()
        except urllib.error.HTTPError as error:
            return error.code >= status
        return False

    wait_until(is_refused)
