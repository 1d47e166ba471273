"""Public and private keys for backups: keys of age (X25519) and of SSH (ed25519, RSA)."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError, Code

if TYPE_CHECKING:
    import pyrage

_MAKE = (
    "Create a key with `age-keygen -o key.txt` (with age 1.4 or newer: `age-keygen -pq=false -o key.txt`), or use an SSH key of type "
    "ed25519. Store the private key separately from the backup."
)
_UNPROTECTED_COPY = (
    "Remove the passphrase from a copy of the key, and delete the copy after the restore: "
    "cp KEY-FILE key-copy && ssh-keygen -p -f key-copy"
)
#: prefixes of public and private post-quantum keys, which age creates by default from version 1.4 on
_POST_QUANTUM = ("age1pq1", "AGE-SECRET-KEY-PQ-")
_ENCRYPTED = (b"age-encryption.org/v1\n", b"-----BEGIN AGE ENCRYPTED FILE-----")


def parse_recipients(recipients: Iterable[str]) -> list[pyrage.x25519.Recipient | pyrage.ssh.Recipient]:
    """Convert public keys to objects of the library. Raises BevelError(usage)."""
    keys = [_parse_recipient(text) for text in recipients]
    if not keys:
        raise BevelError(Code.USAGE, "A backup needs a public key for encryption.", remedy=_MAKE)
    return keys


def _parse_recipient(text: str) -> pyrage.x25519.Recipient | pyrage.ssh.Recipient:
    import pyrage

    text = text.strip()
    if text.startswith(_POST_QUANTUM[0]):
        raise _unsupported_key_error("public", text[:16])
    kind = pyrage.x25519 if text.startswith("age1") else pyrage.ssh
    try:
        return kind.Recipient.from_str(text)
    except pyrage.RecipientError:
        description = "a private key" if "SECRET" in text.upper() or "PRIVATE" in text.upper() else repr(text[:60])
        raise BevelError(Code.USAGE, f"This is not a public key for encryption: {description}.", remedy=_MAKE) from None


def _unsupported_key_error(key_kind: str, key_start: str) -> BevelError:
    message = f"This {key_kind} age key is a post-quantum key ({key_start}...), which bevel-tui does not support yet."
    return BevelError(Code.USAGE, message, remedy=_MAKE)


def private_keys(content: bytes) -> list[pyrage.x25519.Identity | pyrage.ssh.Identity]:
    """The keys in a file of `age-keygen` or `ssh-keygen`, as objects of the library. Raises BevelError(usage), also for
    files with a passphrase: see `unlock_key_file`."""
    import pyrage

    if content.startswith(_ENCRYPTED):
        raise BevelError(
            Code.USAGE, "The key file is encrypted with a passphrase.", remedy="Decrypt it: age -d KEY-FILE"
        )
    try:
        if b"-----BEGIN" in content:
            return [pyrage.ssh.Identity.from_buffer(content)]
        lines = [line.strip() for line in content.decode().splitlines()]
        keys = [pyrage.x25519.Identity.from_str(line) for line in lines if _is_private(line)]
    except (pyrage.IdentityError, UnicodeDecodeError) as error:
        if _has_passphrase(content):
            message = "The SSH key is encrypted with a passphrase."
            raise BevelError(Code.USAGE, message, remedy=_UNPROTECTED_COPY) from None
        raise BevelError(Code.USAGE, f"The private key cannot be read: {error}.", remedy=_MAKE) from None
    if keys:
        return keys
    if any(line.startswith(_POST_QUANTUM[1]) for line in lines):
        raise _unsupported_key_error("private", _POST_QUANTUM[1])
    message = "The file contains no age or SSH private key."
    raise BevelError(Code.USAGE, message, remedy="Use the file created by `age-keygen -o` or `ssh-keygen`.")


def _is_private(line: str) -> bool:
    return line.startswith("AGE-SECRET-KEY-") and not line.startswith(_POST_QUANTUM[1])


def unlock_key_file(content: bytes, ask: Callable[[], str]) -> bytes:
    """The content of a key file without its passphrase, which `ask` returns. Files without one are returned unchanged.

    Raises BevelError(usage) for a wrong passphrase.
    """
    import pyrage

    if content.startswith(_ENCRYPTED):
        try:
            return bytes(pyrage.passphrase.decrypt(content, ask()))
        except pyrage.DecryptError as error:
            raise _passphrase_error(str(error)) from None
    return _unlock_ssh_key(content, ask) if _has_passphrase(content) else content


def _unlock_ssh_key(content: bytes, ask: Callable[[], str]) -> bytes:
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import serialization

    load = serialization.load_ssh_private_key if b"OPENSSH" in content else serialization.load_pem_private_key
    try:
        key = load(content, ask().encode())
    except UnsupportedAlgorithm as error:
        raise BevelError(Code.USAGE, f"The SSH key cannot be decrypted: {error}.", remedy=_UNPROTECTED_COPY) from None
    except ValueError as error:
        raise _passphrase_error(str(error)) from None
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
    )


def _has_passphrase(content: bytes) -> bool:
    """Whether an SSH key is encrypted."""
    from cryptography.hazmat.primitives import serialization

    if b"ENCRYPTED" in content.partition(b"\n\n")[0]:
        return True
    try:
        serialization.load_ssh_private_key(content, None)
    except TypeError:  # the library's error for a missing passphrase
        return True
    except Exception:  # the caller reports an unreadable key
        return False
    return False


def _passphrase_error(reason: str) -> BevelError:
    return BevelError(Code.USAGE, f"The key file cannot be decrypted: {reason}.", remedy="Enter the passphrase again.")
