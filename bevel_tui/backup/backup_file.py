"""Read and write backup files in the age format (https://age-encryption.org/v1), so `age` can decrypt them without
bevel-tui.

The decrypted content is a Kubernetes List in JSON, with an additional header.
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import pyrage
from pydantic import BaseModel, Field, TypeAdapter

from bevel_tui.backup.key_files import parse_recipients, private_keys
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import MutableObject
from bevel_tui.stored.formats import BACKUP
from bevel_tui.text import text_files
from bevel_tui.text.bounded_parsers import load_json

#: maximum size in bytes; a typical backup is a few hundred kB
_MAX_BYTES = 256 * 1024 * 1024
_MAX_VALUES = 1_000_000
#: what age reports if the file is intact but encrypted to other keys
_NO_MATCHING_KEY = "no matching keys"


@dataclass(frozen=True, slots=True, kw_only=True)
class SavedVolume:
    """A backed-up volume of a node. `claim` and `storage_class` are the manifests needed to recreate it.

    The data is stored either as an archive or as a snapshot. For an archive, `file` is the encrypted file next to the
    backup, `size` is the unencrypted size in bytes, and `digest` is the SHA-256 of the encrypted file. A `snapshot`
    stays with the storage provider and is identified by a name, a `driver` and a `handle`.
    """

    release: str
    claim: MutableObject
    storage_class: MutableObject | None = None
    file: str = ""
    size: int = 0
    digest: str = ""
    snapshot: dict[str, str] | None = None

    @property
    def name(self) -> str:
        """The name of the PersistentVolumeClaim."""
        return str(self.claim["metadata"]["name"])

    @property
    def namespace(self) -> str:
        """The namespace of the PersistentVolumeClaim."""
        return str(self.claim["metadata"]["namespace"])


@dataclass(frozen=True, slots=True, kw_only=True)
class Backup:
    """An organization's keys, genesis and certificates, stored as Kubernetes objects.

    `taken` is the time of the backup in UTC (RFC 3339), and `context` is the kubeconfig context of the source cluster.
    """

    network: str
    organization: str
    cluster: str
    context: str
    taken: str
    objects: tuple[MutableObject, ...]
    volumes: tuple[SavedVolume, ...] = ()
    #: the organization's secrets in HashiCorp Vault, by path
    vault: dict[str, dict[str, object]] = field(default_factory=dict)

    def __repr__(self) -> str:
        return f"<backup of {self.organization}, {len(self.objects)} objects>"  # never show the content


class _StoredMetadata(BaseModel):
    name: str
    namespace: str | None = None
    labels: dict[str, str] | None = None
    annotations: dict[str, str] | None = None


class _StoredObject(BaseModel):
    api_version: str = Field(alias="apiVersion")
    kind: str
    metadata: _StoredMetadata
    data: dict[str, str | None] | None = None


def file_stem(backup: Backup) -> str:
    """Return the prefix shared by all file names of a backup. It includes a timestamp with one-second precision."""
    return f"{backup.network}.{backup.organization}.{backup.taken.replace(':', '')}"


def seal(backup: Backup, recipients: Iterable[str]) -> bytes:
    """Encrypt a backup to the given public keys.

    Keys are either ``age1...``, or ``ssh-ed25519 ...`` and ``ssh-rsa ...`` as in an authorized_keys file. Raises
    BevelError(usage) if there are no keys or a key is invalid.
    """
    keys = parse_recipients(recipients)
    header = {name: getattr(backup, name) for name in ("network", "organization", "cluster", "context", "taken")}
    volumes = [asdict(volume) for volume in backup.volumes]
    header |= {"format": BACKUP.mark, "volumes": volumes, "vault": backup.vault}
    document = {"apiVersion": "v1", "kind": "List", "backup": header, "items": backup.objects}
    return bytes(pyrage.encrypt(json.dumps(document).encode(), keys))


def unseal(content: bytes, identities: Sequence[bytes]) -> Backup:
    """Decrypt a backup using the contents of private key files from `age-keygen` or `ssh-keygen`.

    Raises BevelError(usage).
    """
    keys = [key for text in identities for key in private_keys(text)]
    try:
        return _read_backup(load_json(pyrage.decrypt(content, keys), _MAX_VALUES))
    except pyrage.DecryptError as error:
        remedy = "The file is incomplete, damaged or not a backup. Use another copy of it, or an earlier backup."
        if _NO_MATCHING_KEY in str(error).lower():
            remedy = "Use a private key that matches one of the backup's recipients."
        raise BevelError(Code.USAGE, f"The backup cannot be decrypted: {error}.", remedy=remedy) from None
    except (ValueError, KeyError, TypeError, AttributeError):
        raise BevelError(
            Code.USAGE,
            "The decrypted file is not a bevel-tui backup.",
            remedy="Use a file created by the `backup` command.",
        ) from None


def _read_backup(document: Any) -> Backup:
    """Parse and validate a decrypted backup.

    Raises ValueError, KeyError, TypeError or AttributeError if it is malformed, and BevelError(NEWER_FORMAT).
    """
    header = document["backup"]
    mark = header.pop("format")
    BACKUP.refuse_newer(mark, "The backup")
    if BACKUP.parse_mark(mark) is None:
        raise KeyError("format")
    backup = TypeAdapter(Backup).validate_python({**header, "objects": document["items"]})
    for obj in backup.objects:
        _StoredObject.model_validate(obj)
    for volume in backup.volumes:
        _StoredMetadata.model_validate(volume.claim["metadata"])
        if Path(volume.file).name != volume.file:
            raise ValueError("a volume's file must be in the same directory as the backup")
    return backup


def read_file(path: Path) -> bytes:
    """Return the contents of a backup or key file. Raises BevelError(usage) if the file is too large or unreadable."""
    try:
        return text_files.read_bytes(path, _MAX_BYTES)
    except text_files.TooLargeError as error:
        raise BevelError(Code.USAGE, f"{path} is too large to be a backup or a key: it is {error}.") from None
    except OSError as error:
        raise BevelError(
            Code.USAGE, f"{path} cannot be read: {error.strerror}.", remedy="Specify a different file."
        ) from None


def write_new_file(path: Path, content: bytes) -> Path:
    """Write a file that only its owner can read, and return its path.

    If the file already exists, a number is added to the new file's name instead of overwriting it. Raises
    BevelError(usage).
    """
    partial = path.with_name(f".{path.name}.part")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with os.fdopen(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        for number in itertools.count(1):
            candidate = path if number == 1 else path.with_name(f"{path.stem}-{number}{path.suffix}")
            if rename_without_overwrite(partial, candidate):
                return candidate
    except OSError as error:
        with suppress(OSError):  # the directory itself may be unusable
            partial.unlink()
        raise unwritable_error(path, error.strerror) from None
    raise AssertionError("unreachable: itertools.count() is infinite")


def unwritable_error(path: Path, reason: str | None) -> BevelError:
    """Return the error to raise when a backup file cannot be written."""
    return BevelError(Code.USAGE, f"{path} cannot be written: {reason}.", remedy="Specify a different directory.")


def rename_without_overwrite(path: Path, wanted: Path) -> bool:
    """Rename a file unless the new name is taken, and return whether it was renamed. Raises OSError."""
    with suppress(OSError):  # with a hard link, the new name never refers to an empty file
        wanted.hardlink_to(path)
        path.unlink()
        return True
    try:
        os.close(os.open(wanted, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))  # does not need hard link support
    except FileExistsError:
        return False
    path.replace(wanted)
    return True
