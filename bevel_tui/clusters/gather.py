"""Parallel requests. Unlike `asyncio.gather`, a failure leaves no request running against a closed client."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import Any


async def gather_all(parts: Iterable[Any]) -> list[Any]:
    """Await all parts. If some fail, raise the first error after all have ended, so that no task keeps running."""
    tasks = [asyncio.ensure_future(part) for part in parts]
    await asyncio.gather(*tasks, return_exceptions=True)
    return [task.result() for task in tasks]  # an error that a part returns is a result like any other
