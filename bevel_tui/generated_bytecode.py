"""A bytecode cache for the methods that `dataclasses` generates.

Python keeps the bytecode of modules, but compiles about six methods for each dataclass at every start. That takes a
quarter of the time of a command's imports. The cache is a file in this package's `__pycache__`, so the same users can
write it as the modules' bytecode. Its keys are the complete source texts, so an entry is never out of date.
"""

from __future__ import annotations

import atexit
import contextlib
import marshal
import os
import sys
import zlib
from functools import cached_property
from importlib.util import MAGIC_NUMBER, cache_from_source
from pathlib import Path
from typing import Any

#: A file with more entries starts again with those that this process has used.
MOST_ENTRIES = 10_000


class BytecodeCache:
    """Marshalled code by its source text. A file that is missing, damaged or from another Python counts as empty."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._used: dict[str, bytes] = {}

    @cached_property
    def _stored(self) -> dict[str, bytes]:
        return _read_entries(self.path)

    def execute(self, source: str, *namespaces: dict[str, Any] | None) -> None:
        """Run a source text, like `exec`."""
        bytecode = self._stored.get(source) or self._used.get(source)
        if bytecode is None:
            bytecode = marshal.dumps(compile(source, "<string>", "exec", dont_inherit=True))
        self._used[source] = bytecode
        exec(marshal.loads(bytecode), *namespaces)  # noqa: S102, S302 - the code that the caller would have run

    def save(self) -> None:
        """Write the file if there are new entries, and if Python would write bytecode there."""
        if sys.dont_write_bytecode or not self._used or self._used.keys() <= self._stored.keys():
            return
        content = marshal.dumps(self._stored | self._used if len(self._stored) < MOST_ENTRIES else self._used)
        temporary = self.path.with_suffix(f".{os.getpid()}")
        try:
            temporary.write_bytes(_make_header(content) + content)
            temporary.replace(self.path)
        except OSError:
            with contextlib.suppress(OSError):
                temporary.unlink()


def cache_dataclass_methods() -> None:
    """Use the cache in this process. Only an entry point calls this, before its imports."""
    import dataclasses

    cache = BytecodeCache(Path(cache_from_source(__file__)).with_suffix(".dataclasses"))
    # `dataclasses` has no option for this. If a later Python does not call `exec` there, it compiles as before.
    vars(dataclasses)["exec"] = cache.execute
    atexit.register(cache.save)


def _make_header(content: bytes) -> bytes:
    return MAGIC_NUMBER + zlib.crc32(content).to_bytes(4)


def _read_entries(path: Path) -> dict[str, bytes]:
    try:
        data = path.read_bytes()
    except OSError:
        return {}
    header, content = data[:8], data[8:]
    if header != _make_header(content):
        return {}
    entries: dict[str, bytes] = marshal.loads(content)  # noqa: S302 - as trusted as the bytecode beside it
    return entries
