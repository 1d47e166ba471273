"""Simulates the programs that work on the files of a mounted volume: tar, find, gzip and rm."""

from __future__ import annotations

import gzip
import io
import posixpath
import tarfile
from collections.abc import Awaitable, Callable, Mapping, Sequence

from bevel_tui.sandbox.apiserver.state import VolumeFiles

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
            return _pack(_select_existing(_unpack(volumes.read(volume)), paths))
        case ["find", *_]:
            return "".join(f"{root}/{name}\n" for name in _unpack(volumes.read(volume))).encode()
        case ["gzip", *_, path]:
            files = _select_existing(_unpack(volumes.read(volume)), [posixpath.relpath(path, root)])
            return gzip.compress(b"".join(files.values()), 1)
        case ["rm", "-rf", *paths]:
            files = _unpack(volumes.read(volume))
            for path in paths:
                for name in _select(files, posixpath.relpath(path, root)):
                    del files[name]
            volumes.write(volume, _pack(files))
        case ["sh", "-c", _, _, size, _]:
            volumes.write(volume, await read_input(int(size)))
        case ["sh", "-c", _, _, _]:
            received = _unpack(await _read_chunks(read_input))
            volumes.write(volume, _pack(_unpack(volumes.read(volume)) | received))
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


def _unpack(content: bytes) -> dict[str, bytes]:
    files = {}
    with tarfile.open(fileobj=io.BytesIO(content), mode="r:gz") as archive:
        for entry in archive:
            file = archive.extractfile(entry)
            if file is not None:
                files[posixpath.normpath(entry.name)] = file.read()
    return files


def _pack(files: Mapping[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()
