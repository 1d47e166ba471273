"""Fewer runs of Python's cycle collector.

Modules, plans and the objects of clusters are many small objects that stay in use. By default, Python searches them for
cycles after every 700 new ones and again at its exit. Each costs about a tenth of a process's time.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
from collections.abc import Iterator

#: new objects before the first search, which are about those of a command's imports, and before each later search
_FIRST_THRESHOLD = 500_000
_THRESHOLD = 50_000


def reduce_garbage_collection() -> None:
    """Collect less often in this process. Only an entry point calls this, before its imports."""
    gc.set_threshold(_FIRST_THRESHOLD, 20, 20)
    gc.callbacks.append(_lower_threshold)
    atexit.register(gc.freeze)


def _lower_threshold(*_: object) -> None:
    gc.set_threshold(_THRESHOLD)
    gc.callbacks.remove(_lower_threshold)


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


@contextlib.contextmanager
def exempt_from_garbage_collection() -> Iterator[None]:
    """Never search the objects that exist at the end of the block for cycles.

    Textual's modules stay in use until the program ends. One search among them delays the first frame by about 15 ms.
    """
    with pause_garbage_collection():
        yield
        gc.freeze()
