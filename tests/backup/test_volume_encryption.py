"""An archive is streamed to and from its encrypted file, and a failure leaves no file behind."""

import asyncio
import hashlib
import random

import pyrage
import pytest

from bevel_tui.backup.key_files import private_keys
from bevel_tui.backup.volume_encryption import EncryptedFile, compute_digest, decrypt, encrypt
from bevel_tui.records.errors import BevelError, Code
from tests.backup.backup_keys import OTHER_PRIVATE_KEY, PRIVATE_KEY, PUBLIC_KEY, make_reader

KIB = 1024


async def read_chunks(path, key=PRIVATE_KEY):
    chunks = []

    async def write(data):
        chunks.append(data)

    await decrypt(path, [key], write)
    return chunks


@pytest.mark.parametrize(("size", "chunk_sizes"), [(0, []), (1, [1]), (256, [256]), (600, [256, 256, 88])])
async def test_data_comes_back_in_chunks_of_bounded_size(tmp_path, size, chunk_sizes):
    content = random.Random(size).randbytes(size * KIB)
    pieces = [content[start : start + 100_000] for start in range(0, len(content), 100_000)]
    path = tmp_path / "new" / "volume.age"

    written = await encrypt(make_reader(*pieces), path, [PUBLIC_KEY])

    chunks = await read_chunks(path)
    assert b"".join(chunks) == content == pyrage.decrypt(path.read_bytes(), private_keys(PRIVATE_KEY))
    assert [len(chunk) for chunk in chunks] == [each * KIB for each in chunk_sizes]
    assert written == EncryptedFile(len(content), hashlib.sha256(path.read_bytes()).hexdigest())
    assert compute_digest(path) == written.digest


async def test_a_leftover_file_is_replaced_entirely_and_a_new_one_is_private(tmp_path):
    path = tmp_path / "volume.age"
    await encrypt(make_reader(b"long" * KIB), path, [PUBLIC_KEY])
    await encrypt(make_reader(b"short"), path, [PUBLIC_KEY])

    assert await read_chunks(path) == [b"short"]
    assert path.stat().st_mode & 0o777 == 0o600


async def test_data_is_written_before_all_of_it_has_been_read(tmp_path):
    path = tmp_path / "volume.age"
    sizes = []

    async def read():
        sizes.append(path.stat().st_size)
        return bytes(256 * KIB) if len(sizes) == 1 else b""

    await encrypt(read, path, [PUBLIC_KEY])

    assert sizes[1] > 128 * KIB


async def test_an_error_of_the_source_is_passed_on_and_the_file_is_deleted(tmp_path):
    with pytest.raises(LookupError, match="the stream broke"):
        await encrypt(make_reader(b"data", LookupError("the stream broke")), tmp_path / "volume.age", [PUBLIC_KEY])
    assert not (tmp_path / "volume.age").exists()


async def test_a_full_disk_is_reported_with_the_file(tmp_path):
    path = tmp_path / "volume.age"

    with pytest.raises(BevelError) as caught:
        await encrypt(make_reader(OSError(28, "No space left on device")), path, [PUBLIC_KEY])

    assert (caught.value.code, caught.value.message) == (
        Code.USAGE,
        f"{path} cannot be written: No space left on device.",
    )


async def test_an_error_without_a_number_is_quoted(tmp_path):
    with pytest.raises(BevelError, match=r"cannot be written: the share is gone\.$"):
        await encrypt(make_reader(OSError("the share is gone")), tmp_path / "volume.age", [PUBLIC_KEY])


async def test_a_cancelled_copy_stops_reading_and_leaves_no_file(tmp_path):
    is_reading, has_stopped = asyncio.Event(), asyncio.Event()

    async def read():
        is_reading.set()
        try:
            await asyncio.Event().wait()
        finally:
            has_stopped.set()

    copying = asyncio.ensure_future(encrypt(read, tmp_path / "volume.age", [PUBLIC_KEY]))
    await is_reading.wait()
    copying.cancel()
    await asyncio.wait([copying], timeout=20)

    assert copying.cancelled() and has_stopped.is_set()
    assert not (tmp_path / "volume.age").exists()


async def test_an_error_of_the_destination_is_passed_on(tmp_path):
    await encrypt(make_reader(bytes(300 * KIB)), tmp_path / "volume.age", [PUBLIC_KEY])

    async def write(_data):
        raise LookupError("the pod is gone")

    with pytest.raises(LookupError, match="the pod is gone"):
        await decrypt(tmp_path / "volume.age", [PRIVATE_KEY], write)


@pytest.mark.parametrize("fault", ["wrong-key", "cut-off", "missing"])
async def test_a_file_that_cannot_be_decrypted_is_named(tmp_path, fault):
    path = tmp_path / "volume.age"
    if fault != "missing":
        await encrypt(make_reader(b"data"), path, [PUBLIC_KEY])
    if fault == "cut-off":
        path.write_bytes(path.read_bytes()[:-1])

    with pytest.raises(BevelError) as caught:
        await read_chunks(path, OTHER_PRIVATE_KEY if fault == "wrong-key" else PRIVATE_KEY)

    assert caught.value.message.startswith(f"{path} cannot be decrypted: ")


async def test_a_folder_that_is_a_file_is_reported(tmp_path):
    (tmp_path / "backups").touch()

    with pytest.raises(BevelError) as caught:
        await encrypt(make_reader(b"data"), tmp_path / "backups" / "volume.age", [PUBLIC_KEY])

    assert caught.value.code == Code.USAGE
