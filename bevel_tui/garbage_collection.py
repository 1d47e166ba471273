"""Make Python's cyclic garbage collector run less often.

Modules, plans and cluster data consist of many small, long-lived objects. By default, Python scans them for cycles
after every 700 allocations, and again at exit. The periodic scans cost about a tenth of the process's run time, and so
does the final scan.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
from collections.abc import Iterator

#: Allocations before the first collection (roughly what a command's imports need), and between later ones.
_FIRST_THRESHOLD = 500_000
_THRESHOLD = 50_000
#: The thresholds of all three generations while a dashboard is open.
_LONG_RUNNING_THRESHOLDS = (5_000, 5, 5)
_is_reduced = False


def reduce_garbage_collection() -> None:
    """Raise the collection thresholds for this process. Call this only from an entry point, before its imports."""
    global _is_reduced  # noqa: PLW0603 - the collector belongs to the whole process
    _is_reduced = True
    gc.set_threshold(_FIRST_THRESHOLD, 20, 20)
    gc.callbacks.append(_lower_threshold)
    atexit.register(gc.freeze)


def _lower_threshold(*_: object) -> None:
    gc.set_threshold(_THRESHOLD)
    gc.callbacks.remove(_lower_threshold)


def collect_garbage_sooner() -> None:
    """Lower the thresholds for a process that runs for hours, in which old snapshots and connections would pile up.

    This has no effect unless the process has called `reduce_garbage_collection`.
    """
    if not _is_reduced:
        return
    if _lower_threshold in gc.callbacks:
        gc.callbacks.remove(_lower_threshold)
    gc.set_threshold(*_LONG_RUNNING_THRESHOLDS)


@contextlib.contextmanager
def pause_garbage_collection() -> Iterator[None]:
    """Disable garbage collection during the block. A large plan has millions of objects, none of which are garbage."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


@contextlib.contextmanager
def exempt_from_garbage_collection() -> Iterator[None]:
    """Exclude all objects that exist at the end of the block from future garbage collections.

    Textual's modules stay in use until the process exits, and scanning them once delays the first frame by about 15 ms.
    """
    with pause_garbage_collection():
        yield
        gc.freeze()
