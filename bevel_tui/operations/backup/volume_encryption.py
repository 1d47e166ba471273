"""Encrypt archives of volumes into files, and decrypt them. Both work in pieces, so that memory use stays small for
volumes of any size.

The library for age reads and writes in a separate thread, but a container's streams belong to the event loop.
"""

from __future__ import annotations

import asyncio
import hashlib
import os
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO, TypeVar

from bevel_tui.operations.backup.key_files import parse_recipients, private_keys
from bevel_tui.records.errors import BevelError, Code

T = TypeVar("T")

#: size in bytes of the pieces that are passed to the event loop
_PIECE = 256 * 1024


@dataclass(frozen=True, slots=True)
class EncryptedFile:
    """The result of `encrypt`. `size` is the archive's size in bytes, `digest` the SHA-256 of the encrypted file."""

    size: int
    digest: str


async def encrypt(read: Callable[[], Awaitable[bytes]], path: Path, recipients: Iterable[str]) -> EncryptedFile:
    """Write the output of `read` to a file, encrypted to public keys, until `read` returns no more data. Only the
    file's owner can read it.

    Raises BevelError(usage) if the file cannot be written, and the errors of `read`. The file is deleted then.
    """
    import pyrage

    keys = parse_recipients(recipients)
    source = _InputFile(_Loop(), read)
    try:
        await asyncio.to_thread(path.parent.mkdir, parents=True, exist_ok=True)
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
            target = _HashingFile(file)
            await _in_thread(source.loop, pyrage.encrypt_io, source, target, keys)
            await asyncio.to_thread(os.fsync, file.fileno())
        return EncryptedFile(source.size, target.digest.hexdigest())
    except BaseException as error:
        await asyncio.to_thread(path.unlink, missing_ok=True)
        if isinstance(error, OSError | pyrage.EncryptError):
            message = f"{path} cannot be written: {getattr(error, 'strerror', None) or error}."
            raise BevelError(Code.USAGE, message, remedy="Choose a folder with more free space.") from None
        raise


async def decrypt(path: Path, keys: Sequence[bytes], write: Callable[[bytes], Awaitable[None]]) -> None:
    """Decrypt a file and pass its content to `write`. Raises BevelError(usage) for a wrong key or a damaged file, and
    the errors of `write`."""
    import pyrage

    loop = _Loop()
    opened = [key for text in keys for key in private_keys(text)]
    target = _OutputFile(loop, write)
    try:
        with path.open("rb") as file:
            await _in_thread(loop, pyrage.decrypt_io, file, target, opened)
        await target.rest()
    except (OSError, pyrage.DecryptError) as error:
        raise BevelError(Code.USAGE, f"{path} cannot be decrypted: {error}.", remedy="Name another backup.") from None


def compute_digest(path: Path) -> str:
    """The SHA-256 of a file. Raises OSError."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


class _Loop:
    """Runs coroutines on the event loop for a thread. It keeps their exceptions, because the library replaces them."""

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
        """Cancel the current coroutine, so that the thread ends."""
        self._stopped = True
        if self._waiting is not None:
            self._waiting.cancel()


async def _in_thread(loop: _Loop, work: Callable[..., None], *arguments: object) -> None:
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
    """The input file object for the library."""

    def __init__(self, loop: _Loop, read: Callable[[], Awaitable[bytes]]) -> None:
        self.loop = loop
        self.size = 0
        self._read = read
        self._left = memoryview(b"")

    def read(self, size: int = -1) -> bytes:
        if not self._left:
            self._left = memoryview(self.loop.wait(self._read_piece()))
        piece = bytes(self._left if size < 0 else self._left[:size])
        self._left = self._left[len(piece) :]
        self.size += len(piece)
        return piece

    async def _read_piece(self) -> bytes:
        pieces = []
        size = 0
        while size < _PIECE and (piece := await self._read()):
            pieces.append(piece)
            size += len(piece)
        return b"".join(pieces)


class _HashingFile:
    """An output file that computes its digest."""

    def __init__(self, file: BinaryIO) -> None:
        self.digest = hashlib.sha256()
        self._file = file

    def write(self, data: bytes) -> int:
        self.digest.update(data)
        return self._file.write(data)

    def flush(self) -> None:
        self._file.flush()


class _OutputFile:
    """The output file object for the library."""

    def __init__(self, loop: _Loop, write: Callable[[bytes], Awaitable[None]]) -> None:
        self._loop = loop
        self._write = write
        self._gathered = bytearray()

    def write(self, data: bytes) -> int:
        self._gathered += data
        if len(self._gathered) >= _PIECE:
            self._loop.wait(self.rest())
        return len(data)

    def flush(self) -> None:
        """Do nothing. `rest` writes the remaining data."""

    async def rest(self) -> None:
        """Write the buffered data."""
        data = bytes(self._gathered)
        self._gathered = bytearray()
        if data:
            await self._write(data)
