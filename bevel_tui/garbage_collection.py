"""Fewer runs of Python's cycle collector.

Modules, plans and the objects of clusters are many small objects that stay in use. By default, Python searches them for
cycles after every 700 new ones and again at its exit. Each costs about a tenth of a process's time.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
from collections.abc import Iterator


def reduce_garbage_collection() -> None:
    """Collect less often in this process. Only an entry point calls this, before its imports."""
    gc.set_threshold(50_000, 20, 20)
    atexit.register(gc.freeze)


@contextlib.contextmanager
def pause_garbage_collection() -> Iterator[None]:
    """Pause the search for unused objects. A large plan has millions of objects, and all of them are used."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()
