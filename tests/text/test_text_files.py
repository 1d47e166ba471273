"""Reading and replacing files: encodings, size limits, compression and failed writes."""

from __future__ import annotations

import gzip
import os
import resource
import threading
from pathlib import Path

import pytest

from bevel_tui.text.text_files import NotTextError, TooLargeError, decode, decompress, read_bytes, replace_file

TEXT = "name: Zürich\n"
MIB = 1 << 20


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_every_unicode_encoding_gives_the_same_text(encoding: str) -> None:
    assert decode(TEXT.encode(encoding)) == TEXT


def test_other_encodings_are_refused_at_their_line_and_column() -> None:
    with pytest.raises(NotTextError, match="save the file with UTF-8 encoding") as caught:
        decode(("a: 1\n" + TEXT).encode("cp1252"))
    assert (caught.value.line, caught.value.column) == (2, 8)  # the ü


def test_file_of_exactly_the_size_limit_is_read(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"x" * 2048)
    assert len(read_bytes(tmp_path / "a", 2048)) == 2048


def test_file_over_the_size_limit_is_refused(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"x" * 2048)
    with pytest.raises(TooLargeError, match="larger than 1 KiB"):
        read_bytes(tmp_path / "a", 1024)


def test_pipes_are_read(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    writer = threading.Thread(target=(tmp_path / "pipe").write_text, args=[TEXT])
    writer.start()
    assert decode(read_bytes(tmp_path / "pipe", 1024)) == TEXT
    writer.join(timeout=10)


@pytest.fixture(scope="module")
def two_member_archive() -> bytes:
    return gzip.compress(bytes(MIB)) + gzip.compress(b"end")


def test_all_members_of_an_archive_are_decompressed(two_member_archive: bytes) -> None:
    assert len(decompress(two_member_archive, 2 * MIB)) == MIB + len(b"end")


def test_archive_that_expands_beyond_the_limit_is_refused(two_member_archive: bytes) -> None:
    with pytest.raises(TooLargeError):
        decompress(two_member_archive, MIB)


@pytest.mark.parametrize(
    "damage",
    [
        pytest.param(lambda data: data[:-9], id="truncated"),
        pytest.param(lambda data: data[:12] + b"\xff" * 9 + data[21:], id="corrupted"),
    ],
)
def test_damaged_archives_are_refused(damage: object) -> None:
    with pytest.raises(ValueError, match=r"incomplete|corrupted"):
        decompress(damage(gzip.compress(os.urandom(99))), MIB)  # type: ignore[operator]


def test_failed_write_leaves_the_original_file_intact(tmp_path: Path) -> None:
    path = tmp_path / "preset.yaml"
    path.write_text("former")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (16 * MIB, limits[1]))
    try:
        with pytest.raises(OSError, match="too large"):
            replace_file(path, bytes(32 * MIB))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert [file.read_text() for file in tmp_path.glob("*preset*")] == ["former"]


def test_a_replaced_file_keeps_its_link_and_permissions(tmp_path: Path) -> None:
    path, link = tmp_path / "preset.yaml", tmp_path / "link.yaml"
    path.touch()
    path.chmod(0o640)
    link.symlink_to(path)
    replace_file(link, "new")
    assert (link.is_symlink(), path.read_text(), path.stat().st_mode & 0o777) == (True, "new", 0o640)


def test_a_file_replaced_as_private_is_readable_only_by_its_owner(tmp_path: Path) -> None:
    path = tmp_path / "preset.yaml"
    path.touch()
    path.chmod(0o640)
    replace_file(path, "secret", is_private=True)
    assert path.stat().st_mode & 0o777 == 0o600
