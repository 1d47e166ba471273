"""Snapshots in files: JSON, gzipped if the name ends in .gz. YAML can be read, too, so that people can write a
snapshot by hand.

The format has a version. Fields may be added within a version. Missing fields get their defaults, so a snapshot that
is written by hand needs only the relevant ones.
"""

from __future__ import annotations

import gzip
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter, ValidationError

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.masking.redaction import Redaction
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text import bounded_parsers, text_files

VERSION = 1
#: the most bytes of a decompressed snapshot; 48,000 objects need about 60 MiB
MAX_SIZE = 256 << 20
#: the most values of a snapshot in JSON, and in YAML after its aliases are expanded
MAX_JSON_VALUES = 10_000_000
MAX_YAML_VALUES = 2_000_000
#: pydantic can only list all errors, which needs about a kilobyte for each
_MAX_LISTED_ERRORS = 10_000

_KIND = TypeAdapter(Snapshot)
#: fields that are computed from the others
_NOT_SAVED: Any = {"memo": True, "clusters": {"__all__": {"memo"}}}


def to_tree(snapshot: Snapshot) -> dict[str, Any]:
    """The snapshot as a JSON tree."""
    return {"version": VERSION, **_KIND.dump_python(snapshot, mode="json", exclude=_NOT_SAVED)}


def from_tree(tree: Mapping[str, object]) -> Snapshot:
    """The snapshot in a tree. Raises ValueError with the path of an invalid part."""
    if tree.get("version") != VERSION:
        raise ValueError(f"version {tree.get('version')!r} is not {VERSION}")
    try:
        return _KIND.validate_python({k: v for k, v in tree.items() if k != "version"})
    except ValidationError as error:
        if error.error_count() > _MAX_LISTED_ERRORS:
            raise ValueError(f"it has {error.error_count():,} invalid values") from None
        first = error.errors()[0]
        field_path = ".".join(str(part) for part in first["loc"])
        raise ValueError(f"{field_path}: {first['msg'][0].lower()}{first['msg'][1:]}") from None


def save(snapshot: Snapshot, path: Path) -> None:
    """Write a file that only its owner can read, because it contains names of hosts and objects. Secrets in logs and
    messages are masked. Raises OSError."""
    text = json.dumps(Redaction().tree(path.name, to_tree(snapshot)), separators=(",", ":"), sort_keys=True).encode()
    text_files.replace_file(path, gzip.compress(text, mtime=0) if path.suffix == ".gz" else text, is_private=True)


def load(path: Path) -> Snapshot:
    """Read a file. Raises BevelError(snapshot-unreadable)."""
    try:
        tree = _parse_text(text_files.decompress(text_files.read_bytes(path, MAX_SIZE), MAX_SIZE), path.suffix)
        if not isinstance(tree, dict):
            raise ValueError("it does not contain a mapping")
        return from_tree(tree)
    except OSError as error:
        raise BevelError(Code.SNAPSHOT, f"The snapshot {path} cannot be read: {error.strerror or error}.") from None
    except text_files.TooLargeError as error:
        raise BevelError(Code.SNAPSHOT, f"{path} is not a snapshot: its content is {error}.") from None
    except bounded_parsers.TooComplexError as error:
        raise BevelError(Code.SNAPSHOT, f"{path} is not a snapshot: it {error}.") from None
    except MemoryError:
        raise BevelError(
            Code.SNAPSHOT, f"Reading {path} requires more memory than is available on this machine."
        ) from None
    except (ValueError, RecursionError) as error:
        raise BevelError(Code.SNAPSHOT, f"{path} is not a snapshot: {str(error).splitlines()[0]}.") from None


def _parse_text(raw: bytes, suffix: str) -> object:
    text = text_files.decode(raw)
    if suffix in {".yaml", ".yml"}:
        import yaml

        try:
            return bounded_parsers.load_yaml(text, max_values=MAX_YAML_VALUES)
        except yaml.YAMLError as error:
            raise ValueError(str(error)) from None
    return bounded_parsers.load_json(text, MAX_JSON_VALUES)
