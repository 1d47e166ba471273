"""Simulates the programs that work on the files of a mounted volume: tar, find, gzip, rm, du and df."""

from __future__ import annotations

import gzip
import posixpath
from collections.abc import Mapping, Sequence
from fnmatch import fnmatch

from bevel_tui.sandbox.apiserver.volume_files import VolumeFiles, pack_files, unpack_files


def is_volume_command(command: Sequence[str]) -> bool:
    """Return whether `run_volume_command` simulates a command. du and df are only simulated in bevel-tui's own pods."""
    match command:
        case ["tar", *_] | ["gzip", "-1", "-c", _] | ["rm", "-rf", *_]:
            return True
    return any(argument.startswith("/volumes/") for argument in command)


def run_volume_command(volumes: VolumeFiles, volume: str, root: str, command: Sequence[str], data: bytes) -> bytes:
    """Run a command with the input `data` on the volume that is mounted at `root`, and return its output.

    Raises ValueError if it fails.
    """
    files = volumes.read_files(volume)
    match command:
        case ["tar", "-czf", "-", "-C", _, "."]:
            return pack_files(files)
        case ["tar", "-czf", "-", "-C", _, *paths]:
            return pack_files(_select_existing(files, paths))
        case ["find", _, "-name", "lost+found", *_]:
            return "".join(f"{root}/{name}\n" for name in files).encode()
        case ["gzip", *_, path]:
            return gzip.compress(b"".join(_select_existing(files, [posixpath.relpath(path, root)]).values()), 1)
        case ["du", "-sk", *paths]:
            sizes = {path: _add_sizes(_select(files, posixpath.relpath(path, root))) for path in paths}
            return "".join(f"{size // 1024}\t{path}\n" for path, size in sizes.items()).encode()
        case ["df", "-Pk", _]:
            used = _add_sizes(files) // 1024
            total = volumes.capacity // 1024
            header = "Filesystem 1024-blocks Used Available Capacity Mounted on"
            return f"{header}\n/dev/vdb {total} {used} {total - used} {100 * used // total}% {root}\n".encode()
    changed_files = _change_files(files, root, command, data)
    if _add_sizes(changed_files) > max(volumes.capacity, _add_sizes(files)):
        raise ValueError("No space left on device")
    volumes.write_files(volume, changed_files)
    return b""


def _change_files(files: dict[str, bytes], root: str, command: Sequence[str], data: bytes) -> dict[str, bytes]:
    match command:
        case ["rm", "-rf", *paths]:
            return _remove(files, [posixpath.relpath(path, root) for path in paths])
        case ["find", _, "-mindepth", "1", "-maxdepth", "1", "-name", pattern, "-exec", "rm", *_]:
            return {name: content for name, content in files.items() if not fnmatch(name.partition("/")[0], pattern)}
        case ["sh", "-c", _, "unpack", directory]:
            for name, content in unpack_files(data).items():
                files[posixpath.relpath(f"{directory}/{name}", root)] = content
            return files
        case ["sh", "-c", _, "move", directory, *paths]:
            staging = posixpath.relpath(directory, root)
            staged = {posixpath.relpath(name, staging): content for name, content in _select(files, staging).items()}
            return _remove(files, [staging, *paths]) | (_select_existing(staged, paths) if paths else staged)
    raise ValueError("these options are not simulated")


def _add_sizes(files: Mapping[str, bytes]) -> int:
    return sum(map(len, files.values()))


def _remove(files: dict[str, bytes], paths: Sequence[str]) -> dict[str, bytes]:
    for path in paths:
        for name in _select(files, path):
            del files[name]
    return files


def _select(files: Mapping[str, bytes], path: str) -> dict[str, bytes]:
    prefix = f"{posixpath.normpath(path)}/".removeprefix("./")
    return {name: content for name, content in files.items() if f"{name}/".startswith(prefix)}


def _select_existing(files: Mapping[str, bytes], paths: Sequence[str]) -> dict[str, bytes]:
    selected: dict[str, bytes] = {}
    for path in paths:
        matches = _select(files, path)
        if not matches:
            raise ValueError(f"{path}: No such file or directory")
        selected |= matches
    return selected
