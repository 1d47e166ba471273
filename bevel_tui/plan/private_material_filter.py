"""Filter for material that one organization hands to another: an allow-list, and a search for private data.

Bevel's README hands over whole Secrets, including private keys of administrators. Here, a handoff lists the data keys
that may be transferred. Their values are also searched for private keys, and refused if one is found.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import HandoffStep

_PEM = re.compile(rb"-----BEGIN [A-Z0-9 ]*PRIVATE KEY")
#: a secp256k1 node key in the format of Besu and Quorum: 32 bytes in hexadecimal and nothing else
_NODE_KEY = re.compile(rb"\s*(0x)?[0-9a-fA-F]{64}\s*")
#: Ethereum keystore (v3), Tessera key file, JSON Web Key; Indy's seed and keys
_JSON_KEYS = (
    re.compile(rb'"(?i:crypto)"\s*:\s*\{[^}]*"ciphertext"'),
    re.compile(rb'"type"\s*:\s*"(un)?locked"'),
    re.compile(rb'"kty"\s*:.*"d"\s*:', re.DOTALL),
    re.compile(rb'"(seed|bls_sk)"\s*:'),
    re.compile(rb'secret-key\s*=\s*\\?"'),
    # key files of Substrate and of its nodes
    re.compile(rb'"secret(Phrase|Seed)"\s*:'),
    re.compile(rb'"(node_key|(aura|grandpa|account)_(seed|file_b64))"\s*:'),
)
#: BIP-39 phrase, from which Substrate derives keys
_PHRASE = re.compile(rb"\s*([a-z]{3,8} ){11,23}[a-z]{3,8}\s*")
_BASE64 = re.compile(rb"\s*[A-Za-z0-9+/\s]{16,}={0,2}\s*")
_DEPTH = 3


@dataclass(frozen=True, slots=True)
class Material:
    """Material of a handoff: the bytes for a chart file, the data for an object, and the data keys that were removed."""

    content: bytes
    data: Mapping[str, str]
    stripped: tuple[str, ...] = ()


def looks_private(content: bytes, depth: int = _DEPTH) -> str | None:
    """Return why `content` looks like a private key, or None. Base64 is decoded, also if it is nested."""
    if _PEM.search(content):
        return "a PEM private key"
    if _NODE_KEY.fullmatch(content):
        return "a bare 32-byte key"
    if any(pattern.search(content) for pattern in _JSON_KEYS):
        return "a key file"
    if _PHRASE.fullmatch(content):
        return "a secret phrase"
    if depth and _BASE64.fullmatch(content):
        try:
            inner = base64.b64decode(b"".join(content.split()), validate=True)
        except (binascii.Error, ValueError):
            return None
        return looks_private(inner, depth - 1)
    return None


def extract(step: HandoffStep, source: Mapping[str, Any], private: Iterable[str] = ()) -> Material:
    """Return the part of the source object that `step` may transfer.

    `private` are data keys that are declared private. Raises BevelError(STEP_FAILED) if a key is missing, if a private
    key is requested, or if a value looks like a private key.
    """
    removed_fields: tuple[str, ...] = ()
    if step.keep_fields:
        # The key may be private as a whole; only the fields in `keep_fields` are transferred.
        source, removed_fields = _reduce_source(step, source)
        private = ()
    data: dict[str, str] = {**(source.get("data") or {}), **(source.get("binaryData") or {})}
    encoded = source.get("kind") == "Secret"
    binary = set(source.get("binaryData") or ())
    wanted_keys = (
        (step.key,) if step.key is not None else (step.keep or tuple(sorted(data)) if not encoded else step.keep)
    )
    source_name = f"{step.source.kind} {step.source.namespace}/{step.source.name}"
    for key in wanted_keys:
        if key in set(private):
            raise _transfer_error(step, source_name, key, "the plan declares it private")
    missing = [key for key in wanted_keys if key not in data]
    if step.key is not None and missing:
        raise BevelError(
            Code.STEP_FAILED,
            f"{source_name} has no key {step.key}, which {step.id} must copy.",
            remedy=f"Check the Job that created the object: kubectl --context CONTEXT -n {step.source.namespace} describe "
            f"{step.source.kind.lower()} {step.source.name}",
        )
    kept_data = {key: data[key] for key in wanted_keys if key in data}
    for key, value in kept_data.items():
        private_kind = next(_find_private_kinds(value, encoded or key in binary), None)
        if private_kind:
            raise _transfer_error(step, source_name, key, f"it looks like {private_kind}")
    stripped = tuple(sorted(set(data) - set(kept_data))) if step.key is None else removed_fields
    if step.key is not None:
        value = kept_data[step.key]
        raw = encoded or step.key in binary
        content = base64.b64decode(value) if raw and not step.keep_base64 else value.encode()
        if step.member is not None:
            content = _extract_member(step, source_name, content)
    else:
        # Only the data: annotations may contain the whole object (kubectl's last-applied-configuration).
        reduced = {
            "apiVersion": source.get("apiVersion", "v1"),
            "kind": source.get("kind"),
            "metadata": {"name": step.source.name, "namespace": step.source.namespace},
            "data": kept_data,
        }
        content = json.dumps(reduced, sort_keys=True).encode()
    return Material(content, kept_data, stripped)


def recode_data(data: Mapping[str, str], source: str, target: str) -> dict[str, str]:
    """Convert the data of an object to another kind. Secrets hold base64, other kinds text."""
    if source == target:
        return dict(data)
    if source == "Secret":
        return {key: base64.b64decode(value).decode() for key, value in data.items()}
    if target == "Secret":
        return {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
    return dict(data)


def _reduce_source(step: HandoffStep, source: Mapping[str, Any]) -> tuple[Mapping[str, Any], tuple[str, ...]]:
    """Return the source with only `keep_fields` in the JSON of its key, and the names of the removed fields.

    Raises BevelError(STEP_FAILED) if the value is not a JSON object or lacks one of the fields.
    """
    key, encoded = str(step.key), source.get("kind") == "Secret"
    value = (source.get("data") or {}).get(key)
    if value is None:
        return source, ()
    source_name = f"{step.source.kind} {step.source.namespace}/{step.source.name}"
    try:
        document = json.loads(base64.b64decode(value) if encoded else value)
    except (ValueError, binascii.Error):
        document = None
    leaves = dict(_list_leaves(document))
    lacking = [field for field in step.keep_fields if field not in leaves]
    if lacking:
        raise BevelError(
            Code.STEP_FAILED,
            f"Key {key} of {source_name} is missing {' and '.join(lacking)}, which {step.id} must copy.",
            remedy=f"Check the Job that created the object: kubectl --context CONTEXT -n {step.source.namespace} get jobs,pods",
        )
    reduced: dict[str, Any] = {}
    for field in step.keep_fields:
        *path, last = field.split(".")
        node = reduced
        for part in path:
            node = node.setdefault(part, {})
        node[last] = leaves[field]
        private_kind = looks_private(str(leaves[field]).encode())
        if private_kind:
            raise _transfer_error(step, source_name, f"{key} ({field})", f"it looks like {private_kind}")
    text = json.dumps(reduced, sort_keys=True)
    data = {**source["data"], key: base64.b64encode(text.encode()).decode() if encoded else text}
    return {**source, "data": data}, tuple(sorted(set(leaves) - set(step.keep_fields)))


def _list_leaves(document: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the dotted path and the value of every scalar in nested JSON objects."""
    if isinstance(document, dict):
        for name, value in document.items():
            yield from _list_leaves(value, f"{path}.{name}" if path else str(name))
    elif path and not isinstance(document, list):
        yield path, document


def _extract_member(step: HandoffStep, source_name: str, content: bytes) -> bytes:
    """Return the member `step.member` of a JSON object as JSON, after a search for private keys."""
    try:
        document = json.loads(content)
        member = document[step.member] if isinstance(document, dict) else None
    except (ValueError, KeyError):
        member = None
    if member is None:
        raise BevelError(
            Code.STEP_FAILED,
            f"Key {step.key} of {source_name} has no member {step.member}, which {step.id} must copy.",
            remedy=f"Check the Job that created the object: kubectl --context CONTEXT -n {step.source.namespace} get jobs,pods",
        )
    private_kind = looks_private(str(member).encode())
    if private_kind:
        raise _transfer_error(step, source_name, str(step.member), f"it looks like {private_kind}")
    return json.dumps(member).encode()


def _find_private_kinds(value: str, encoded: bool) -> Iterator[str]:
    content = value.encode()
    if encoded:
        try:
            content = base64.b64decode(value, validate=True)
        except (binascii.Error, ValueError):
            content = value.encode()
    private_kind = looks_private(content)
    if private_kind:
        yield private_kind


def _transfer_error(step: HandoffStep, source_name: str, key: str, reason: str) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"{step.id} would transfer key {key} of {source_name} to {step.target_cluster}, but {reason}. Nothing was sent.",
        remedy="Private keys never leave their cluster. Check the content of the object. If the content is public, please report this as a bug.",
    )
