"""Which public and private keys a backup accepts, and what it says about the others without showing a secret."""

import pyrage
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)

from bevel_tui.backup.backup_file import seal
from bevel_tui.backup.backup_folder import create_key, open_backup, read_recipients
from bevel_tui.backup.key_files import parse_recipients, private_keys, unlock_key_file
from tests.backup.backup_keys import OTHER_PRIVATE_KEY, PRIVATE_KEY, PUBLIC_KEY
from tests.backup.backup_model import catch_error, deploy

SSH_KEY = Ed25519PrivateKey.generate()
SSH_PUBLIC = SSH_KEY.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
SSH_PRIVATE = SSH_KEY.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())
LOCKED_PEM = SSH_KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"phrase"))
#: one round instead of 16, which would take a second
_QUICK_LOCK = PrivateFormat.OpenSSH.encryption_builder().kdf_rounds(1).build(b"phrase")
POST_QUANTUM = "AGE-SECRET-KEY-PQ-1ABC"


def can_open(public_key, private_key):
    sealed = pyrage.encrypt(b"data", parse_recipients([public_key]))
    return pyrage.decrypt(sealed, private_keys(private_key)) == b"data"


def never_ask(*_):
    raise AssertionError("The key has no passphrase.")


@pytest.mark.parametrize(
    ("public_key", "private_key"),
    [
        pytest.param(f" {PUBLIC_KEY}\n", b"# created: today\n" + OTHER_PRIVATE_KEY + b"\n " + PRIVATE_KEY, id="age"),
        pytest.param(PUBLIC_KEY, f"{POST_QUANTUM}\n".encode() + PRIVATE_KEY, id="age-beside-a-post-quantum-key"),
        pytest.param(SSH_PUBLIC, SSH_PRIVATE, id="ssh"),
    ],
)
def test_a_key_without_a_passphrase_is_used_as_it_is(public_key, private_key):
    assert unlock_key_file(private_key, never_ask) == private_key
    assert can_open(public_key, private_key)


@pytest.mark.parametrize(
    ("recipients", "message"),
    [
        ([], "A backup needs a public key for encryption."),
        (["age1wrong"], "Expected a public key for encryption, but got 'age1wrong'."),
        (["AGE-SECRET-KEY-1ABC"], "Expected a public key for encryption, but got a private key."),
        (["begin private key"], "Expected a public key for encryption, but got a private key."),
        (
            ["age1pq1abc"],
            "This public age key is a post-quantum key (age1pq1abc...), which bevel-tui does not support yet.",
        ),
    ],
)
def test_an_unusable_public_key_is_explained(recipients, message):
    assert catch_error(parse_recipients, recipients).message == message


@pytest.mark.parametrize(
    ("content", "start"),
    [
        pytest.param(b"age-encryption.org/v1\n", "The key file is encrypted with a passphrase.", id="locked-age"),
        pytest.param(LOCKED_PEM, "The SSH key is encrypted with a passphrase.", id="locked-ssh"),
        pytest.param(b"AGE-SECRET-KEY-1ABC", "The private key cannot be read: ", id="damaged"),
        pytest.param(b"\xff\xfe", "The private key cannot be read: ", id="binary"),
        pytest.param(
            f"# key\n{POST_QUANTUM}".encode(), "This private age key is a post-quantum key", id="post-quantum"
        ),
        pytest.param(PUBLIC_KEY.encode(), "The file contains no age or SSH private key.", id="public"),
    ],
)
def test_an_unusable_private_key_is_explained(content, start):
    assert catch_error(private_keys, content).message.startswith(start)


@pytest.mark.parametrize("key_format", ["OpenSSH", "PKCS8"])
def test_an_ssh_key_is_unlocked_only_by_its_passphrase(key_format):
    is_openssh = key_format == "OpenSSH"
    locked = SSH_KEY.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, _QUICK_LOCK) if is_openssh else LOCKED_PEM

    assert can_open(SSH_PUBLIC, unlock_key_file(locked, lambda: "phrase"))
    assert catch_error(unlock_key_file, locked, lambda: "wrong").remedy == "Enter the passphrase again."


def test_a_damaged_age_file_with_a_passphrase_cannot_be_unlocked():
    error = catch_error(unlock_key_file, b"age-encryption.org/v1\n", lambda: "phrase")
    assert error.message.startswith("The key file cannot be decrypted: ")


def test_recipients_are_given_directly_or_in_files_with_comments(tmp_path):
    file = tmp_path / "recipients.txt"
    file.write_text(f"# the operators\n\n  \n{SSH_PUBLIC}\n")

    assert read_recipients([PUBLIC_KEY, str(file), SSH_PUBLIC]) == [PUBLIC_KEY, SSH_PUBLIC, SSH_PUBLIC]


def test_a_private_key_is_not_taken_for_a_recipient_or_for_the_name_of_a_file():
    error = catch_error(read_recipients, [PRIVATE_KEY.decode()])
    assert error.message == "Expected a public key for encryption, but got a private key."


def test_a_created_key_opens_the_backups_for_its_public_key(tmp_path):
    backup = deploy("alone").back_up()
    key_file, public_key = create_key(tmp_path / "key.txt")
    (tmp_path / "pay.age").write_bytes(seal(backup, [public_key]))

    assert open_backup(tmp_path / "pay.age", [key_file], never_ask) == (backup, [key_file.read_bytes()])
