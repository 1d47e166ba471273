"""Simulates the programs that work on the files of a mounted volume: tar, find, gzip and rm."""

from __future__ import annotations

import gzip
import posixpath
from collections.abc import Awaitable, Callable, Mapping, Sequence

from bevel_tui.sandbox.apiserver.volume_files import VolumeFiles, pack_files, unpack_files

#: reads exactly this many bytes of a command's input
ReadInput = Callable[[int], Awaitable[bytes]]


def is_volume_command(command: Sequence[str]) -> bool:
    """Return whether `run_volume_command` simulates a command."""
    match command:
        case ["tar", *_] | ["find", _, "-name", "lost+found", *_] | ["gzip", "-1", "-c", _] | ["rm", "-rf", *_]:
            return True
        case _:
            return any("| tar " in argument for argument in command)


async def run_volume_command(
    volumes: VolumeFiles, volume: str, root: str, command: Sequence[str], read_input: ReadInput
) -> bytes:
    """Run a command on the volume that is mounted at `root`, and return its output. Raises ValueError if it fails."""
    match command:
        case ["tar", "-czf", "-", "-C", _, "."]:
            return volumes.read(volume)
        case ["tar", "-czf", "-", "-C", _, *paths]:
            return pack_files(_select_existing(volumes.read_files(volume), paths))
        case ["find", *_]:
            return "".join(f"{root}/{name}\n" for name in volumes.read_files(volume)).encode()
        case ["gzip", *_, path]:
            files = _select_existing(volumes.read_files(volume), [posixpath.relpath(path, root)])
            return gzip.compress(b"".join(files.values()), 1)
        case ["rm", "-rf", *paths]:
            files = volumes.read_files(volume)
            for path in paths:
                for name in _select(files, posixpath.relpath(path, root)):
                    del files[name]
            volumes.write_files(volume, files)
        case ["sh", "-c", _, _, size, _]:
            volumes.write(volume, await read_input(int(size)))
        case ["sh", "-c", _, _, _]:
            received = unpack_files(await _read_chunks(read_input))
            volumes.write_files(volume, volumes.read_files(volume) | received)
        case _:
            raise ValueError("these options are not simulated")
    return b""


async def _read_chunks(read_input: ReadInput) -> bytes:
    """Read chunks that each follow a line with their size, up to an empty one."""
    chunks = []
    while True:
        line = b""
        while not line.endswith(b"\n"):
            line += await read_input(1)
        chunks.append(await read_input(int(line)))
        if not chunks[-1]:
            return b"".join(chunks)


def _select(files: Mapping[str, bytes], path: str) -> dict[str, bytes]:
    prefix = f"{posixpath.normpath(path)}/"
    return {name: content for name, content in files.items() if f"{name}/".startswith(prefix)}


def _select_existing(files: Mapping[str, bytes], paths: Sequence[str]) -> dict[str, bytes]:
    selected: dict[str, bytes] = {}
    for path in paths:
        matches = _select(files, path)
        if not matches:
            raise ValueError(f"{path}: No such file or directory")
        selected |= matches
    return selected
