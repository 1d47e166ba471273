"""Check a backup's volume archives on this machine, before any of their data is written to a cluster.

A file's digest only shows that it is the one that `backup` wrote. Releases up to 0.9.0 could write an archive without
its end, so each one is also read up to its gzip trailer.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from pathlib import Path

from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.volume_encryption import compute_digest, decrypt
from bevel_tui.operations.volumes.copy_progress import CopyProgress
from bevel_tui.operations.volumes.gzip_reader import GzipReader
from bevel_tui.records.errors import BevelError, Code

#: size in bytes above which the digest takes long enough to be announced
_LARGE_ARCHIVE = 1_000_000_000


def require_unchanged_files(backup: Backup, folder: Path) -> None:
    """Raise BevelError(usage) unless every archive's file is the one that `backup` wrote."""
    problems = [_check_digest(volume, folder) for volume in _select_archives(backup)]
    _refuse([problem for problem in problems if problem])


def _require_some_file(backup: Backup, folder: Path) -> None:
    """Raise BevelError(usage) if no archive can be opened, because the files are then probably in another folder."""
    unreadable = []
    for volume in _select_archives(backup):
        try:
            (folder / volume.file).open("rb").close()
        except OSError as error:
            unreadable.append(_describe_unreadable(volume, folder, error))
        else:
            return
    _refuse(unreadable)


def _refuse(problems: Sequence[str]) -> None:
    if problems:
        raise BevelError(
            Code.USAGE,
            f"{problems[0]} Nothing was changed.",
            details=tuple(problems[1:]),
            remedy="Keep all of the backup's files in one directory. If they are lost, restore only the keys with --without-volumes.",
        )


async def find_damaged_archives(
    backup: Backup, folder: Path, keys: Sequence[bytes], tell: Callable[[str], None]
) -> dict[str, str]:
    """Return a sentence about each archive that cannot be restored, by the name of its volume.

    Raises BevelError(usage) if all files are missing or the keys are wrong.
    """
    await asyncio.to_thread(_require_some_file, backup, folder)
    damaged = {}
    for volume in _select_archives(backup):
        damage = await _find_damage(volume, folder, keys, tell)
        if damage:
            damaged[volume.name] = damage
    return damaged


async def _find_damage(volume: SavedVolume, folder: Path, keys: Sequence[bytes], tell: Callable[[str], None]) -> str:
    path = folder / volume.file
    if volume.size > _LARGE_ARCHIVE:
        tell(f"{volume.name}: checking the archive")
    problem = await asyncio.to_thread(_check_digest, volume, folder)
    if problem:
        return problem
    reader = GzipReader()
    progress = CopyProgress(volume.size, lambda text: tell(f"{volume.name}: checked {text}"))

    async def write(data: bytes) -> None:
        await asyncio.to_thread(reader.feed, data)
        progress.add(len(data))

    await decrypt(path, keys, write)
    return "" if reader.is_complete else f"{path} is incomplete: the archive was cut off while the backup was taken."


def _check_digest(volume: SavedVolume, folder: Path) -> str:
    """Return a sentence if an archive's file is missing or has changed."""
    path = folder / volume.file
    try:
        digest = compute_digest(path)
    except OSError as error:
        return _describe_unreadable(volume, folder, error)
    if digest != volume.digest:
        return f"{path} was cut off or corrupted after the backup, or belongs to another backup."
    return ""


def _select_archives(backup: Backup) -> list[SavedVolume]:
    return [volume for volume in backup.volumes if not volume.snapshot]


def _describe_unreadable(volume: SavedVolume, folder: Path, error: OSError) -> str:
    return f"{folder / volume.file}, which contains volume {volume.name}, cannot be read: {error.strerror}."
