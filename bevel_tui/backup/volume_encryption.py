"""Encrypt volume archives to files, and decrypt them. Data is streamed in chunks, so memory use stays low for any
volume size.

pyrage reads and writes in a separate thread, while a container's streams run on the event loop, so this module bridges
the two.
"""

from __future__ import annotations

import asyncio
import hashlib
import os
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO, TypeVar

import pyrage

from bevel_tui.backup.key_files import parse_recipients, private_keys
from bevel_tui.records.errors import BevelError, Code

T = TypeVar("T")

#: size in bytes of the chunks exchanged with the event loop
_CHUNK_BYTES = 256 * 1024


@dataclass(frozen=True, slots=True)
class EncryptedFile:
    """The result of `encrypt`: the unencrypted `size` in bytes, and the SHA-256 `digest` of the encrypted file."""

    size: int
    digest: str


async def encrypt(read: Callable[[], Awaitable[bytes]], path: Path, recipients: Iterable[str]) -> EncryptedFile:
    """Call `read` until it returns no more data, and write the data to a file encrypted to `recipients`.

    The file is readable only by its owner, and is deleted on any error. Raises BevelError(usage) if the file cannot be
    written. Errors from `read` are propagated.
    """
    keys = parse_recipients(recipients)
    source = _InputFile(_LoopBridge(), read)
    try:
        await asyncio.to_thread(path.parent.mkdir, parents=True, exist_ok=True)
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
            target = _HashingFile(file)
            await _in_thread(source.loop, pyrage.encrypt_io, source, target, keys)
            file.flush()
            await asyncio.to_thread(os.fsync, file.fileno())
        return EncryptedFile(source.size, target.digest.hexdigest())
    except BaseException as error:
        with suppress(OSError):  # the directory itself may be unusable
            await asyncio.to_thread(path.unlink)
        if isinstance(error, OSError | pyrage.EncryptError):
            message = f"{path} cannot be written: {getattr(error, 'strerror', None) or error}."
            raise BevelError(Code.USAGE, message, remedy="Choose a directory with more free space.") from None
        raise


async def decrypt(path: Path, keys: Sequence[bytes], write: Callable[[bytes], Awaitable[None]]) -> None:
    """Decrypt a file and pass its contents to `write`.

    Raises BevelError(usage) if the key is wrong or the file is damaged. Errors from `write` are propagated.
    """
    loop = _LoopBridge()
    identities = [key for text in keys for key in private_keys(text)]
    target = _OutputFile(loop, write)
    try:
        with path.open("rb") as file:
            await _in_thread(loop, pyrage.decrypt_io, file, target, identities)
        await target.drain()
    except (OSError, pyrage.DecryptError) as error:
        raise BevelError(
            Code.USAGE, f"{path} cannot be decrypted: {error}.", remedy="Use a different backup."
        ) from None


def compute_digest(path: Path) -> str:
    """Return the SHA-256 digest of a file. Raises OSError."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


class _LoopBridge:
    """Lets a worker thread run coroutines on the event loop.

    Saves their exceptions, because pyrage replaces them with its own.
    """

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._waiting: Future[Any] | None = None
        self._stopped = False
        self.error: BaseException | None = None

    def wait(self, work: Coroutine[object, object, T]) -> T:
        self._waiting = asyncio.run_coroutine_threadsafe(work, self._loop)
        if self._stopped:
            self._waiting.cancel()
        try:
            result: T = self._waiting.result()
        except BaseException as error:
            self.error = error
            raise
        return result

    def stop(self) -> None:
        """Cancel the current coroutine so that the worker thread exits."""
        self._stopped = True
        if self._waiting is not None:
            self._waiting.cancel()


async def _in_thread(loop: _LoopBridge, work: Callable[..., None], *arguments: object) -> None:
    thread = asyncio.ensure_future(asyncio.to_thread(work, *arguments))
    try:
        await asyncio.shield(thread)
    except asyncio.CancelledError:
        loop.stop()
        await asyncio.wait({thread})
        raise
    except Exception:
        if loop.error is not None:
            raise loop.error from None
        raise


class _InputFile:
    """A blocking file-like object that lets pyrage read from an async source."""

    def __init__(self, loop: _LoopBridge, read: Callable[[], Awaitable[bytes]]) -> None:
        self.loop = loop
        self.size = 0
        self._read = read
        self._unread = memoryview(b"")

    def read(self, size: int = -1) -> bytes:
        if not self._unread:
            self._unread = memoryview(self.loop.wait(self._read_chunk()))
        chunk = bytes(self._unread if size < 0 else self._unread[:size])
        self._unread = self._unread[len(chunk) :]
        self.size += len(chunk)
        return chunk

    async def _read_chunk(self) -> bytes:
        chunks = []
        size = 0
        while size < _CHUNK_BYTES:
            chunk = await self._read()
            if not chunk:
                break
            chunks.append(chunk)
            size += len(chunk)
        return b"".join(chunks)


class _HashingFile:
    """A file wrapper that hashes the data written to it."""

    def __init__(self, file: BinaryIO) -> None:
        self.digest = hashlib.sha256()
        self._file = file

    def write(self, data: bytes) -> int:
        self.digest.update(data)
        return self._file.write(data)

    def flush(self) -> None:
        self._file.flush()


class _OutputFile:
    """A blocking file-like object that lets pyrage write to an async destination."""

    def __init__(self, loop: _LoopBridge, write: Callable[[bytes], Awaitable[None]]) -> None:
        self._loop = loop
        self._write = write
        self._buffer = bytearray()

    def write(self, data: bytes) -> int:
        self._buffer += data
        if len(self._buffer) >= _CHUNK_BYTES:
            self._loop.wait(self.drain())
        return len(data)

    def flush(self) -> None:
        """Do nothing. Buffered data is written by `drain`."""

    async def drain(self) -> None:
        """Write the buffered data."""
        data = bytes(self._buffer)
        self._buffer = bytearray()
        if data:
            await self._write(data)
