"""A restore finds every missing, changed or incomplete archive before it writes to a cluster."""

from dataclasses import replace

import pytest

from bevel_tui.backup.check_archives import find_damaged_archives, require_unchanged_files
from bevel_tui.records.errors import BevelError, Code
from tests.backup.backup_keys import ARCHIVE, OTHER_PRIVATE_KEY, PRIVATE_KEY, write_archive
from tests.backup.backup_model import catch_error, deploy


@pytest.fixture
async def backup(tmp_path):
    """Two archives and a snapshot."""
    backup = deploy("fabric").back_up(volumes=True)
    archives = [await write_archive(volume, tmp_path) for volume in backup.volumes[:2]]
    return replace(backup, volumes=(*archives, replace(backup.volumes[2], snapshot={"name": "saved"})))


async def check(backup, folder, key=PRIVATE_KEY):
    """Return the damaged archives, and the progress messages."""
    told = []
    return await find_damaged_archives(backup, folder, [key], told.append), told


def describe_missing(volume, folder):
    return f"{folder / volume.file}, which contains volume {volume.name}, cannot be read: No such file or directory."


def describe_changed(volume, folder):
    return f"{folder / volume.file} was cut off or corrupted after the backup, or belongs to another backup."


async def test_intact_archives_pass_silently(backup, tmp_path):
    require_unchanged_files(backup, tmp_path)
    assert await check(backup, tmp_path) == ({}, [])


@pytest.mark.parametrize("position", [0, 1])
async def test_one_missing_file_only_costs_its_own_volume(backup, tmp_path, position):
    volume = backup.volumes[position]
    (tmp_path / volume.file).unlink()

    assert await check(backup, tmp_path) == ({volume.name: describe_missing(volume, tmp_path)}, [])


async def test_a_changed_file_is_damaged(backup, tmp_path):
    volume = backup.volumes[1]
    path = tmp_path / volume.file
    path.write_bytes(path.read_bytes()[:-1])

    assert await check(backup, tmp_path) == ({volume.name: describe_changed(volume, tmp_path)}, [])
    assert catch_error(require_unchanged_files, backup, tmp_path).message == (
        f"{describe_changed(volume, tmp_path)} Nothing was changed."
    )


async def test_an_archive_that_was_written_without_its_end_is_damaged(backup, tmp_path):
    volume = await write_archive(backup.volumes[0], tmp_path, ARCHIVE[:-4])

    damaged, _ = await check(replace(backup, volumes=(volume,)), tmp_path)

    sentence = f"{tmp_path / volume.file} is incomplete: the archive was cut off while the backup was taken."
    assert damaged == {volume.name: sentence}


async def test_a_folder_without_any_of_the_files_is_a_mistake_and_not_damage(backup, tmp_path):
    folder = tmp_path / "other"
    first, second, _ = backup.volumes

    with pytest.raises(BevelError) as caught:
        await check(backup, folder)

    assert caught.value.message == f"{describe_missing(first, folder)} Nothing was changed."
    assert caught.value.details == (describe_missing(second, folder),)


async def test_snapshots_need_no_files(backup, tmp_path):
    assert await check(replace(backup, volumes=backup.volumes[2:]), tmp_path / "other") == ({}, [])


async def test_the_wrong_key_is_a_mistake_and_not_damage(backup, tmp_path):
    with pytest.raises(BevelError) as caught:
        await check(backup, tmp_path, OTHER_PRIVATE_KEY)
    assert caught.value.code == Code.USAGE


async def test_only_the_check_of_a_large_archive_is_announced(backup, tmp_path):
    small, large = (replace(volume, size=10**9 + extra) for extra, volume in enumerate(backup.volumes[:2]))

    _, told = await check(replace(backup, volumes=(small, large)), tmp_path)

    assert told == [f"{large.name}: checking the archive"]
