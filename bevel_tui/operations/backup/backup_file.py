"""Backups as files in the age format (https://age-encryption.org/v1). `age` can decrypt them without bevel-tui.

The content is a Kubernetes List as JSON, with an additional header.
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from pydantic import BaseModel, Field, TypeAdapter

from bevel_tui.operations.backup.key_files import parse_recipients, private_keys
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.text import text_files
from bevel_tui.records.text.bounded_parsers import load_json

FORMAT = "bevel-tui/backup/v1"
#: format of a backup with volumes or secrets of Vault; older versions must refuse it, because they would restore only
#: a part
WITH_MORE = "bevel-tui/backup/v2"
#: maximum size in bytes; an organization's backup has a few hundred kB
_LARGEST = 256 * 1024 * 1024
_MAX_VALUES = 1_000_000
#: what age reports if the file is intact but encrypted to other keys
_NO_MATCHING_KEY = "no matching keys"


@dataclass(frozen=True, slots=True, kw_only=True)
class SavedVolume:
    """A node's volume. `claim` and `storage_class` are its objects in a form that can be created again.

    The content is either an archive or a snapshot. An archive is in the encrypted `file` beside the backup. `size` is
    its unencrypted size in bytes, `digest` the SHA-256 of the encrypted file. A `snapshot` is kept by the storage
    provider and has a name, `driver` and `handle`.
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
    """The keys, genesis and certificates of an organization, as Kubernetes objects. `taken` is a time in UTC (RFC
    3339), `context` the kubeconfig context of its cluster."""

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
        return f"<backup of {self.organization}, {len(self.objects)} objects>"  # never their content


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
    """The common beginning of the names of a backup's files. It contains the time to the second."""
    return f"{backup.network}.{backup.organization}.{backup.taken.replace(':', '')}"


def seal(backup: Backup, recipients: Iterable[str]) -> bytes:
    """Encrypt a backup to public keys: ``age1...``, or ``ssh-ed25519 ...`` and ``ssh-rsa ...`` as in an
    authorized_keys file.

    Raises BevelError(usage) without keys, and for invalid ones.
    """
    import pyrage

    keys = parse_recipients(recipients)
    header = {name: getattr(backup, name) for name in ("network", "organization", "cluster", "context", "taken")}
    header["format"] = FORMAT
    if backup.volumes or backup.vault:
        volumes = [asdict(volume) for volume in backup.volumes]
        header |= {"format": WITH_MORE, "volumes": volumes, "vault": backup.vault}
    document = {"apiVersion": "v1", "kind": "List", "backup": header, "items": backup.objects}
    return bytes(pyrage.encrypt(json.dumps(document).encode(), keys))


def unseal(content: bytes, identities: Sequence[bytes]) -> Backup:
    """Decrypt a backup with private keys, in the files' format of `age-keygen` or `ssh-keygen`. Raises
    BevelError(usage)."""
    import pyrage

    keys = [key for text in identities for key in private_keys(text)]
    try:
        return _read_backup(load_json(pyrage.decrypt(content, keys), _MAX_VALUES))
    except pyrage.DecryptError as error:
        remedy = "The file is incomplete, damaged or not a backup. Use another copy of it, or an earlier backup."
        if _NO_MATCHING_KEY in str(error).lower():
            remedy = "Use the matching private key."
        raise BevelError(Code.USAGE, f"The backup cannot be decrypted: {error}.", remedy=remedy) from None
    except (ValueError, KeyError, TypeError, AttributeError):
        raise BevelError(
            Code.USAGE,
            "The decrypted file is not a bevel-tui backup.",
            remedy="Use a file created by `bevel-tui backup`.",
        ) from None


def _read_backup(document: Any) -> Backup:
    """Raises ValueError, KeyError, TypeError or AttributeError unless each part has the form that a restore relies on."""
    header = document["backup"]
    if header.pop("format") not in {FORMAT, WITH_MORE}:
        raise KeyError("format")
    backup = TypeAdapter(Backup).validate_python({**header, "objects": document["items"]})
    for obj in backup.objects:
        _StoredObject.model_validate(obj)
    for volume in backup.volumes:
        _StoredMetadata.model_validate(volume.claim["metadata"])
        if Path(volume.file).name != volume.file:
            raise ValueError("a volume's file is beside the backup")
    return backup


def read_file(path: Path) -> bytes:
    """A file's content. Raises BevelError(usage)."""
    try:
        return text_files.read_bytes(path, _LARGEST)
    except text_files.TooLargeError as error:
        raise BevelError(Code.USAGE, f"{path} is too large to be a backup or a key: it is {error}.") from None
    except OSError as error:
        raise BevelError(Code.USAGE, f"{path} cannot be read: {error.strerror}.", remedy="Name another file.") from None


def write_new(path: Path, content: bytes) -> Path:
    """Write a file that only its owner can read, and return its path. An existing file is never replaced: the new one
    gets a number in its name then. Raises BevelError(usage)."""
    partial = path.with_name(f".{path.name}.part")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with os.fdopen(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        for number in itertools.count(1):
            candidate = path if number == 1 else path.with_name(f"{path.stem}-{number}{path.suffix}")
            if rename_new(partial, candidate):
                return candidate
    except OSError as error:
        partial.unlink(missing_ok=True)
        raise unwritable_error(path, error.strerror) from None
    raise AssertionError("a count has no end")


def unwritable_error(path: Path, reason: str | None) -> BevelError:
    """The error for a file of a backup that cannot be created."""
    return BevelError(Code.USAGE, f"{path} cannot be written: {reason}.", remedy="Name another folder.")


def rename_new(path: Path, wanted: Path) -> bool:
    """Rename a file unless another one has the new name. Raises OSError."""
    try:
        os.close(os.open(wanted, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))  # works without hard links, too
    except FileExistsError:
        return False
    path.replace(wanted)
    return True
