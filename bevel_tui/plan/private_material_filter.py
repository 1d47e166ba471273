"""Filter the material that one organization hands to another, using an allowlist and a scan for private keys.

Bevel's README hands over entire Secrets, including the administrators' private keys. Here, each handoff lists the data
keys that may be transferred. Their values are also scanned, and the transfer is refused if one contains a private key.
"""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code, StepDataError
from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.steps import HandoffStep
from bevel_tui.text.enumerations import join_names

_PEM = re.compile(rb"-----BEGIN [A-Z0-9 ]*PRIVATE KEY")
#: a secp256k1 node key in the format of Besu and Quorum: 32 bytes in hexadecimal and nothing else
_NODE_KEY = re.compile(rb"\s*(0x)?[0-9a-fA-F]{64}\s*")
#: Ethereum keystore (v3), Tessera key file, JSON Web Key; Indy's seed and keys. Anybody can put a file into an
#: exchange, so every pattern must take linear time.
_JSON_KEYS = (
    re.compile(rb'"(?i:crypto)"\s*:\s*\{[^}]{0,1000}"ciphertext"'),
    re.compile(rb'"type"\s*:\s*"(un)?locked"'),
    re.compile(rb'\A(?>.*?"kty"\s*:).*"d"\s*:', re.DOTALL),
    re.compile(rb'"(seed|bls_sk)"\s*:'),
    re.compile(rb'secret-key\s*=\s*\\?"'),
    # Substrate account and node key files
    re.compile(rb'"secret(Phrase|Seed)"\s*:'),
    re.compile(rb'"(node_key|(aura|grandpa|account)_(seed|file_b64))"\s*:'),
)
#: BIP-39 phrase, from which Substrate derives keys
_PHRASE = re.compile(rb"\s*([a-z]{3,8} ){11,23}[a-z]{3,8}\s*")
_BASE64 = re.compile(rb"[A-Za-z0-9+/\s]{16,}+={0,2}\s*+")
_DEPTH = 3


@dataclass(frozen=True, slots=True)
class Material:
    """The filtered content of a handoff: bytes for a chart file, data for an object, and the keys that were removed."""

    content: bytes
    data: Mapping[str, str]
    stripped: tuple[str, ...] = ()


def looks_private(content: bytes, depth: int = _DEPTH) -> str | None:
    """Return the kind of private key that `content` appears to be, or None. Base64 is decoded, even if nested."""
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
        except ValueError:
            return None
        return looks_private(inner, depth - 1)
    return None


def extract(step: HandoffStep, source: Object, private: Iterable[str] = ()) -> Material:
    """Return the part of the source object that `step` may transfer.

    `private` holds the data keys that are declared private. Raise BevelError(STEP_FAILED) if a key is missing, a
    private key is requested, or a value looks like a private key.
    """
    source = KubeObject(source)
    removed_fields: tuple[str, ...] = ()
    if step.keep_fields:
        # The key may be private as a whole; only the fields in `keep_fields` are transferred.
        source, removed_fields = _reduce_source(step, source)
        private = ()
    data = {**source.data, **source.mapping("binaryData")}
    kept_data = _select_data(step, source, data, set(private))
    if step.key is None:
        # Copy only the data, because annotations may contain the whole object (kubectl's last-applied-configuration).
        reduced = {
            "apiVersion": source.get("apiVersion", "v1"),
            "kind": source.get("kind"),
            "metadata": {"name": step.source.name, "namespace": step.source.namespace},
            "data": kept_data,
        }
        return Material(json.dumps(reduced, sort_keys=True).encode(), kept_data, tuple(sorted(data.keys() - kept_data)))
    value = kept_data[step.key]
    content = base64.b64decode(value) if _is_encoded(source, step.key) and not step.keep_base64 else value.encode()
    return Material(content if step.member is None else _extract_member(step, content), kept_data, removed_fields)


def _select_data(
    step: HandoffStep, source: KubeObject, data: Mapping[str, str], private: Container[str]
) -> dict[str, str]:
    """Return the data entries that the step asks for, and raise BevelError if any of them is private.

    A Secret's entries are only transferred if they are listed explicitly.
    """
    wanted_keys = step.keep if step.key is None else (step.key,)
    if not wanted_keys and source.kind != "Secret":
        wanted_keys = tuple(sorted(data))
    for key in wanted_keys:
        if key in private:
            raise _transfer_error(step, key, "the plan declares it private")
    if step.key is not None and step.key not in data:
        command = f"describe {step.source.kind.lower()} {step.source.name}"
        raise _missing_data_error(step, f"{_describe_source(step)} has no key {step.key}", command)
    kept_data = {key: data[key] for key in wanted_keys if key in data}
    for key, value in kept_data.items():
        _refuse_private(step, key, _decode_value(source, key, value))
    return kept_data


def _is_encoded(source: KubeObject, key: str) -> bool:
    return source.kind == "Secret" or key in source.mapping("binaryData")


def _decode_value(source: KubeObject, key: str, value: str) -> bytes:
    if _is_encoded(source, key):
        with contextlib.suppress(ValueError):
            return base64.b64decode(value, validate=True)
    return value.encode()


def recode_data(data: Mapping[str, str], source: str, target: str) -> dict[str, str]:
    """Convert an object's data from the `source` kind to the `target` kind. Secrets hold base64, other kinds text."""
    if source == target:
        return dict(data)
    if source == "Secret":
        return {key: base64.b64decode(value).decode() for key, value in data.items()}
    if target == "Secret":
        return {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
    return dict(data)


def _reduce_source(step: HandoffStep, source: KubeObject) -> tuple[KubeObject, tuple[str, ...]]:
    """Return the source with its JSON value reduced to `keep_fields`, and the names of the removed fields.

    Raise BevelError(STEP_FAILED) if the value is not a JSON object or is missing one of the fields.
    """
    key = str(step.key)
    encoded = source.kind == "Secret"
    value = source.data.get(key)
    if value is None:
        return source, ()
    try:
        leaves = dict(_list_leaves(json.loads(base64.b64decode(value) if encoded else value)))
    except ValueError:
        leaves = {}
    missing = [field for field in step.keep_fields if field not in leaves]
    if missing:
        raise _missing_data_error(step, f"Key {key} of {_describe_source(step)} is missing {join_names(missing)}")
    reduced: dict[str, Any] = {}
    for field in step.keep_fields:
        _refuse_private(step, f"{key} ({field})", str(leaves[field]).encode())
        *path, last = field.split(".")
        node = reduced
        for part in path:
            node = node.setdefault(part, {})
        node[last] = leaves[field]
    text = json.dumps(reduced, sort_keys=True)
    data = {**source.data, key: base64.b64encode(text.encode()).decode() if encoded else text}
    return KubeObject({**source, "data": data}), tuple(sorted(set(leaves) - set(step.keep_fields)))


def _list_leaves(document: object, path: str = "") -> Iterator[tuple[str, object]]:
    """Yield the dotted path and the value of every scalar in nested JSON objects."""
    if isinstance(document, dict):
        for name, value in document.items():
            yield from _list_leaves(value, f"{path}.{name}" if path else str(name))
    elif path and not isinstance(document, list):
        yield path, document


def _extract_member(step: HandoffStep, content: bytes) -> bytes:
    """Return the `step.member` field of a JSON object as JSON, after scanning it for private keys."""
    try:
        member = JsonView(json.loads(content)).value(str(step.member))
    except ValueError:
        member = None
    if member is None:
        raise _missing_data_error(step, f"Key {step.key} of {_describe_source(step)} has no field {step.member}")
    _refuse_private(step, str(step.member), str(member).encode())
    return json.dumps(member).encode()


def _refuse_private(step: HandoffStep, key: str, content: bytes) -> None:
    private_kind = looks_private(content)
    if private_kind:
        raise _transfer_error(step, key, f"it looks like {private_kind}")


def _describe_source(step: HandoffStep) -> str:
    return f"{step.source.kind} {step.source.namespace}/{step.source.name}"


def _missing_data_error(step: HandoffStep, problem: str, command: str = "get jobs,pods") -> BevelError:
    remedy = Remedy("Check the Job that created the object: ") + kubectl(step.source.namespace, command)
    return StepDataError(f"{problem}, which {step.id} must copy.", remedy)


def _transfer_error(step: HandoffStep, key: str, reason: str) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"{step.id} would transfer key {key} of {_describe_source(step)} to {step.target_cluster}, but {reason}. Nothing was sent.",
        remedy="Private keys never leave their cluster. Check the content of the object. If the content is public, please report this as a bug.",
    )
