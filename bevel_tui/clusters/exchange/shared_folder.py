"""A shared folder as the exchange. Others can put links and pipes there, so only regular files are ever opened."""

from __future__ import annotations

import asyncio
import os
import stat
import tempfile
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from bevel_tui.clusters.exchange.exchange_store import MAX_FILE_BYTES, Files
from bevel_tui.records.errors import BevelError, Code


@dataclass(frozen=True, slots=True)
class SharedFolder:
    """An `ExchangeStore` in a folder. It is never created, because a missing one is usually a share that is not mounted."""

    path: Path

    async def read_files(self, suffix: str, names: frozenset[str]) -> Files:
        """See `ExchangeStore.read_files`."""
        try:
            return await asyncio.to_thread(self._read_files, suffix, names)
        except OSError as error:
            raise self._describe_failure("read", error) from None

    async def write_files(self, texts: Mapping[str, str], author: str) -> None:
        """See `ExchangeStore.write_files`."""
        try:
            for name, text in texts.items():
                await asyncio.to_thread(self._replace_file, name, text)
        except OSError as error:
            raise self._describe_failure("written", error) from None

    def _read_files(self, suffix: str, names: frozenset[str]) -> Files:
        paths = (path for path in self.path.iterdir() if path.name.endswith(suffix))
        return {path.name: _read_regular_file(path) if path.name in names else None for path in paths}

    def _replace_file(self, name: str, text: str) -> None:
        with tempfile.TemporaryDirectory(dir=self.path, prefix=".writing-") as folder:
            partial = Path(folder, name)
            with partial.open("xb") as file:
                file.write(text.encode())
                file.flush()
                os.fsync(file.fileno())
                os.fchmod(file.fileno(), 0o644)  # the other operators may be other users
            target = self.path / name
            if target.is_dir() and not target.is_symlink():  # a file cannot replace it
                target.rename(self.path / f"{name}.{uuid.uuid4().hex}")
            partial.replace(target)

    def _describe_failure(self, verb: str, error: OSError) -> BevelError:
        message = f"The exchange folder {self.path} cannot be {verb}: {error.strerror or error}."
        return BevelError(Code.EXCHANGE_UNAVAILABLE, message)


def _read_regular_file(path: Path) -> bytes | None:
    try:
        with os.fdopen(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
            status = os.fstat(file.fileno())
            is_usable = stat.S_ISREG(status.st_mode) and status.st_size <= MAX_FILE_BYTES
            return file.read(MAX_FILE_BYTES) if is_usable else None
    except OSError:
        return None
