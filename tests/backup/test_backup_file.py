"""A backup file holds the whole backup, is checked when it is read, and never replaces another file."""

import json
from dataclasses import replace
from pathlib import Path

import pyrage
import pytest

from bevel_tui.backup.backup_file import file_stem, read_file, seal, unseal, write_new_file
from bevel_tui.backup.key_files import parse_recipients, private_keys
from bevel_tui.backup.save_volumes import publish
from bevel_tui.records.errors import Code
from bevel_tui.stored.formats import BACKUP
from tests.backup.backup_keys import OTHER_PRIVATE_KEY, PRIVATE_KEY, PUBLIC_KEY
from tests.backup.backup_model import catch_error, deploy
from tests.network.documents import with_values


@pytest.fixture
def backup():
    return replace(deploy("alone").back_up(volumes=True), vault={"node": {"key": "secret"}})


def test_any_matching_key_opens_the_whole_backup(backup):
    assert unseal(seal(backup, [PUBLIC_KEY]), [OTHER_PRIVATE_KEY, PRIVATE_KEY]) == backup


def test_neither_the_name_of_the_file_nor_the_representation_shows_content(backup):
    assert file_stem(backup) == "pay.bank.2026-03-02T000000Z"
    assert repr(backup) == f"<backup of bank, {len(backup.objects)} objects>"


def test_only_a_wrong_key_gets_advice_about_keys(backup):
    sealed = seal(backup, [PUBLIC_KEY])

    assert catch_error(unseal, sealed, [OTHER_PRIVATE_KEY]).remedy.startswith("Use a private key that matches")
    assert catch_error(unseal, sealed[:-1], [PRIVATE_KEY]).remedy.startswith("The file is incomplete, damaged")


def reseal(backup, path, value):
    document = json.loads(pyrage.decrypt(seal(backup, [PUBLIC_KEY]), private_keys(PRIVATE_KEY)))
    return pyrage.encrypt(json.dumps(with_values(document, (path, value))).encode(), parse_recipients([PUBLIC_KEY]))


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ("backup.format", "something else"),
        ("backup.network", ...),
        ("items.0.kind", ...),
        ("backup.volumes.0.claim.metadata.name", ...),
        ("backup.volumes.0.file", "../volume.age"),
    ],
)
def test_a_malformed_backup_is_refused(backup, path, value):
    error = catch_error(unseal, reseal(backup, path, value), [PRIVATE_KEY])
    assert (error.code, error.message) == (Code.USAGE, "The decrypted file is not a bevel-tui backup.")


def test_a_backup_of_a_newer_version_is_refused_as_such(backup):
    newer = BACKUP.mark.replace(str(BACKUP.number), "999")
    assert catch_error(unseal, reseal(backup, "backup.format", newer), [PRIVATE_KEY]).code == Code.NEWER_FORMAT


def test_a_missing_file_is_named(tmp_path):
    path = tmp_path / "backup.age"
    assert catch_error(read_file, path).message == f"{path} cannot be read: No such file or directory."


def read_folder(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.fixture(params=["with-hard-links", "without-hard-links"])
def folder(request, tmp_path, monkeypatch):
    def refuse_link(*_):
        raise PermissionError(1, "Operation not permitted")

    if request.param == "without-hard-links":  # as on exFAT
        monkeypatch.setattr(Path, "hardlink_to", refuse_link)
    return tmp_path / "backups"


def test_each_file_gets_a_name_of_its_own_and_is_private(folder):
    paths = [write_new_file(folder / "pay.age", content) for content in (b"first", b"second", b"third")]

    assert [path.name for path in paths] == ["pay.age", "pay-2.age", "pay-3.age"]
    assert read_folder(folder) == {"pay.age": b"first", "pay-2.age": b"second", "pay-3.age": b"third"}
    assert {path.stat().st_mode & 0o777 for path in paths} == {0o600}


def test_the_remains_of_an_interrupted_write_do_not_end_up_in_the_file(tmp_path):
    (tmp_path / ".pay.age.part").write_bytes(b"much longer content")
    assert write_new_file(tmp_path / "pay.age", b"short").read_bytes() == b"short"


def test_a_file_that_cannot_be_stored_leaves_nothing_behind(tmp_path, monkeypatch):
    def fail(_descriptor):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("os.fsync", fail)
    path = tmp_path / "backups" / "pay.age"

    assert catch_error(write_new_file, path, b"data").message == f"{path} cannot be written: No space left on device."
    assert read_folder(path.parent) == {}


def test_a_folder_that_is_a_file_is_reported(tmp_path):
    (tmp_path / "backups").touch()
    assert catch_error(write_new_file, tmp_path / "backups" / "pay.age", b"data").code == Code.USAGE


def test_an_archive_gets_its_name_unless_that_is_taken(backup, folder):
    (snapshot,) = backup.volumes
    volumes = [snapshot, replace(snapshot, file="volume.age")]
    write_new_file(folder / ".volume.age.part", b"first")
    publish(folder, volumes)
    write_new_file(folder / ".volume.age.part", b"second")

    error = catch_error(publish, folder, volumes)

    assert error.message == f"{folder / 'volume.age'} cannot be written: the file already exists."
    assert read_folder(folder) == {"volume.age": b"first", ".volume.age.part": b"second"}
