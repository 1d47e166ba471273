"""The file of a backup: opened by the right key only, with keys of age and SSH, and by `age` itself."""

from __future__ import annotations

import base64
import json
from dataclasses import replace
from pathlib import Path

import pyrage
import pytest
from click.testing import CliRunner
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from bevel_tui import api
from bevel_tui.backup.backup_file import Backup, SavedVolume, write_new_file
from bevel_tui.backup.key_files import unlock_key_file
from bevel_tui.cli import cli
from bevel_tui.records.errors import BevelError, Code

SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys"}, "data": {"nodekey": "c2VjcmV0"}}
BACKUP = Backup(
    network="net", organization="org", cluster="east", context="east", taken="2027-03-01T00:00:00Z", objects=(SECRET,)
)
#: a key file with the passphrase "secret" and a small scrypt work factor; the default factor takes seconds
LOCKED_KEY_FILE = base64.b64decode(
    "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IHNjcnlwdCBpY3hoZGxOc2d1VUtDaFJvNFdoZDNBIDEwCkUzaXZrK1ovMlVIKzM5aXE3"
    "TXFXL241cjNNeEpkWXY5NllBRWtudGltRW8KLS0tIFhBTzBDZkV2SU55aklYNENvdnNYUHdFekZEa3ZOS25NZ2dJTnQrVENoWFkK"
    "Nca3x7UjvRRwxmSWCxY1QJzNVelHQhh4Mc8kKZWCKayC5ABX3ugR2e7Sz5qhA+kjnxiILwkgOKlk3n1s5nYDKCM4gKlbI5h7CYpu"
    "B68DlxBOlUmMy1SwvogjRP4BBGl5DLz4qJfjkUgfcqGIu3ZbAdNXLU9SFUj8C/AC"
)
LOCKED_RECIPIENT = "age1acfjlss923u9wdjltwjs4thcm449u75wvwvdgdlqxx8ljg4x3shqry3z38"


def test_the_private_key_opens_it_and_another_one_does_not() -> None:
    mine, other = pyrage.x25519.Identity.generate(), pyrage.x25519.Identity.generate()
    sealed = api.seal_backup(BACKUP, [str(mine.to_public())])
    assert b"nodekey" not in sealed
    assert api.unseal_backup(sealed, [f"# created today\n{mine}\n".encode()]) == BACKUP
    with pytest.raises(BevelError) as refused:
        api.unseal_backup(sealed, [str(other).encode()])
    assert refused.value.code is Code.USAGE and "no matching keys" in refused.value.message.lower()  # age's message


def test_keys_of_ssh_serve_too() -> None:
    key = ed25519.Ed25519PrivateKey.generate()
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    private = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
    )
    assert api.unseal_backup(api.seal_backup(BACKUP, [public.decode()]), [private]) == BACKUP


@pytest.mark.parametrize("kind", [serialization.PrivateFormat.OpenSSH, serialization.PrivateFormat.PKCS8])
def test_an_ssh_key_with_a_passphrase_opens_a_backup(kind: serialization.PrivateFormat) -> None:
    key = ed25519.Ed25519PrivateKey.generate()
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    locked = key.private_bytes(serialization.Encoding.PEM, kind, serialization.BestAvailableEncryption(b"secret"))
    sealed = api.seal_backup(BACKUP, [public.decode()])
    assert api.unseal_backup(sealed, [unlock_key_file(locked, lambda: "secret")]) == BACKUP
    with pytest.raises(BevelError, match="cannot be decrypted"):
        unlock_key_file(locked, lambda: "wrong")
    if kind is serialization.PrivateFormat.OpenSSH:
        with pytest.raises(BevelError) as refused:
            api.unseal_backup(sealed, [locked])
        assert "passphrase" in refused.value.message and "ssh-keygen -p" in refused.value.remedy


def test_a_key_file_of_age_with_a_passphrase_opens_a_backup() -> None:
    sealed = api.seal_backup(BACKUP, [LOCKED_RECIPIENT])
    unlocked = unlock_key_file(LOCKED_KEY_FILE, lambda: "secret")
    assert api.unseal_backup(sealed, [unlocked]) == BACKUP
    assert unlock_key_file(unlocked, pytest.fail) == unlocked
    with pytest.raises(BevelError, match="encrypted with a passphrase"):
        api.unseal_backup(sealed, [LOCKED_KEY_FILE])


def test_post_quantum_keys_are_refused_by_name_with_a_remedy_that_works() -> None:
    """age-keygen creates them by default from version 1.4 on."""
    for use in (
        lambda: api.seal_backup(BACKUP, ["age1pq1" + "q" * 1900]),
        lambda: api.unseal_backup(b"", [b"# public key: age1pq1qq\nAGE-SECRET-KEY-PQ-1QQQQ\n"]),
    ):
        with pytest.raises(BevelError, match="post-quantum") as refused:
            use()
        assert "age-keygen -pq=false" in refused.value.remedy


def test_a_changed_file_is_refused() -> None:
    mine = pyrage.x25519.Identity.generate()
    sealed = bytearray(api.seal_backup(BACKUP, [str(mine.to_public())]))
    sealed[-5] ^= 1
    with pytest.raises(BevelError):
        api.unseal_backup(bytes(sealed), [str(mine).encode()])


def test_error_does_not_repeat_a_private_key() -> None:
    private = str(pyrage.x25519.Identity.generate())
    with pytest.raises(BevelError) as refused:
        api.seal_backup(BACKUP, [private])
    assert private[:30] not in refused.value.message and refused.value.code is Code.USAGE


@pytest.mark.parametrize("content", [b"", b"no key", b"\xff\xfe", b"-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n"])
def test_bad_key_files_are_refused_with_a_sentence(content: bytes, tmp_path: Path) -> None:
    (tmp_path / "key").write_bytes(content)
    (tmp_path / "file").write_bytes(b"no backup")
    done = CliRunner().invoke(cli, ["restore", str(tmp_path / "file"), "--key", str(tmp_path / "key")])
    assert isinstance(done.exception, BevelError) and done.exception.remedy


@pytest.mark.parametrize("version", ["v1", "v2"])
def test_backups_of_every_released_format_open_whole(version: str) -> None:
    """The files of commit 671f0c7, without and with volumes. They must open for ever: never change these texts."""
    mine = pyrage.x25519.Identity.generate()
    header = {"network": "net", "organization": "org", "cluster": "east", "context": "east"}
    header |= {"taken": "2027-03-01T00:00:00Z", "format": f"bevel-tui/backup/{version}"}
    claim = {"kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": "org"}}
    storage_class = {"kind": "StorageClass", "metadata": {"name": "storage-ca"}, "provisioner": "ebs.csi.aws.com"}
    volume = {"release": "ca", "claim": claim, "storage_class": storage_class, "snapshot": None}
    volume |= {"file": "net.org.data.tar.gz.age", "size": 3, "digest": "abc"}
    if version == "v2":
        header |= {"volumes": [volume], "vault": {"ca": {"key": "PEM"}}}
    document = {"apiVersion": "v1", "kind": "List", "backup": header, "items": [SECRET]}
    opened = api.unseal_backup(pyrage.encrypt(json.dumps(document).encode(), [mine.to_public()]), [str(mine).encode()])
    more = {"volumes": (SavedVolume(**volume),), "vault": {"ca": {"key": "PEM"}}} if version == "v2" else {}
    assert opened == replace(BACKUP, **more)


def test_an_existing_backup_is_never_replaced(tmp_path: Path) -> None:
    written = [
        write_new_file(tmp_path / "backups" / "net.org.age", content) for content in (b"first", b"second", b"third")
    ]
    assert [path.read_bytes() for path in written] == [b"first", b"second", b"third"]
    assert sorted((tmp_path / "backups").iterdir()) == sorted(written) and written[0].stat().st_mode & 0o777 == 0o600


def test_only_a_wrong_key_gets_advice_about_keys() -> None:
    mine, other = pyrage.x25519.Identity.generate(), pyrage.x25519.Identity.generate()
    sealed = api.seal_backup(BACKUP, [str(mine.to_public())])
    nested = pyrage.encrypt(b"[" * 100_000, [mine.to_public()])
    for content, key in ((sealed, other), (sealed[:-20], mine), (sealed[:40], mine), (nested, mine)):
        with pytest.raises(BevelError) as refused:
            api.unseal_backup(content, [str(key).encode()])
        assert ("private key" in str(refused.value.remedy)) == (key is other)
