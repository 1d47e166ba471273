"""Mask secrets in whole Kubernetes objects, where a name and its value are separate strings.

The `redaction` module finds secrets within a single string. Objects can also contain them in fields, environment
variables, arguments and the files of a ConfigMap.
"""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Iterable, Iterator, Mapping

from bevel_tui.masking.redaction import MASK
from bevel_tui.records.objects import KubeObject, MutableObject, Object, get_mutable

_SECRET_NAME = re.compile(
    r"pass(?:word|wd|phrase)|(?:^|[_.-])(?:pass|pwd?)$|secret|token|credential|creds|authorization|seed|mnemonic|suri"
    r"|(?:api|access|private|node|account|signing)[_.-]?key|key-data|keystore|truststore",
    re.IGNORECASE,
)
#: names of fields that only refer to a secret
_REFERENCE_NAME = re.compile(
    r"(?:name|ref|refs|path|file|engine|prefix|namespace|type|pullsecrets)$|^automount", re.IGNORECASE
)
_KUBECONFIG = re.compile(r"\bclusters\W{1,3}.*\busers\W|\busers\W{1,3}.*\bclusters\W", re.DOTALL)
_OPTION_WITH_VALUE = re.compile(r"(?P<option>(?<!\S)--?[\w.-]{2,60}) +(?P<value>[^\s$-]\S*)")
_BASE64 = re.compile(r"[A-Za-z0-9+/]{60,}={0,2}")
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
#: shorter Secret values are masked only if their key suggests a secret, because words such as "admin" appear everywhere
_MIN_LENGTH = 8


def mask_object(obj: Object) -> MutableObject:
    """Return a copy of an object in which Secret data and all fields with secret-like names are masked."""
    masked: MutableObject = _mask_fields(
        {key: value for key, value in obj.items() if key not in ("data", "stringData", "binaryData")}
    )
    # Helm's release record contains the release's values
    is_opaque = obj.get("kind") == "Secret" or KubeObject(obj).labels.get("owner") == "helm"
    for field in ("data", "stringData", "binaryData"):
        if isinstance(obj.get(field), Mapping):
            is_hidden = is_opaque or field == "binaryData"
            masked[field] = dict.fromkeys(obj[field], MASK) if is_hidden else _mask_fields(obj[field])
    get_mutable(masked, "metadata").pop("managedFields", None)
    get_mutable(masked, "metadata", "annotations").pop(_LAST_APPLIED, None)
    return masked


def _is_secret_name(name: object) -> bool:
    return bool(_SECRET_NAME.search(str(name))) and not _REFERENCE_NAME.search(str(name))


def _is_secret_option(argument: object) -> bool:
    return isinstance(argument, str) and bool(re.fullmatch(r"--?[\w.-]+", argument)) and _is_secret_name(argument)


def _mask_fields(fields: Mapping[str, object], *, is_secret: bool = False) -> dict[str, object]:
    masked = {}
    for key, value in fields.items():
        # the name of an environment variable or chart parameter is in a separate field
        name = fields.get("name", key) if key == "value" else key
        inherits = is_secret and key in ("value", "data")
        masked[key] = _mask_tree(value, is_secret=inherits or _is_secret_name(name))
    return masked


def _mask_tree(tree: object, *, is_secret: bool) -> object:
    if isinstance(tree, Mapping):
        return _mask_fields(tree, is_secret=is_secret)
    if isinstance(tree, list | tuple):
        pairs = zip((None, *tree), tree, strict=False)
        return [_mask_tree(item, is_secret=is_secret or _is_secret_option(previous)) for previous, item in pairs]
    if is_secret and tree not in ("", None) and not isinstance(tree, bool):
        return MASK
    return mask_embedded(tree) if isinstance(tree, str) else tree


def mask_embedded(text: str) -> str:
    """Mask kubeconfigs, base64-encoded private keys and the values of secret command-line options in the text."""
    if _is_kubeconfig(text):
        return f"{MASK} (a kubeconfig)"
    text = _OPTION_WITH_VALUE.sub(lambda m: f"{m['option']} {MASK}" if _is_secret_name(m["option"]) else m[0], text)
    return _BASE64.sub(_mask_encoded, text)


def _is_kubeconfig(text: str) -> bool:
    return "contexts" in text and "server" in text and _KUBECONFIG.search(text) is not None


def _mask_encoded(match: re.Match[str]) -> str:
    decoded = _decode(match[0])
    return MASK if "PRIVATE KEY" in decoded or _is_kubeconfig(decoded) else match[0]


def _decode(encoded: str) -> str:
    try:
        return base64.b64decode(encoded + "==").decode(errors="replace")
    except ValueError:
        return ""


def list_secret_values(secrets: Iterable[Object]) -> tuple[str, ...]:
    """Return the strings that would reveal these Secrets: whole values, their base64 form, PEM lines and JSON fields."""
    values = set()
    for secret in map(KubeObject, secrets):
        for key, encoded in secret.data.items():
            for name, text in _split_value(key, _decode(str(encoded))):
                if len(text) >= _MIN_LENGTH or _is_secret_name(name):
                    values.add(text)
            if len(str(encoded)) >= _MIN_LENGTH:
                values.add(str(encoded))
    return tuple(values)


def _split_value(name: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping):
        for key, item in value.items():
            yield from _split_value(str(key), item)
    elif isinstance(value, str):
        yield name, value.strip().removeprefix("0x")
        with contextlib.suppress(ValueError, RecursionError):
            if value.lstrip().startswith("{"):
                yield from _split_value(name, json.loads(value))
        if "-----BEGIN" in value:
            yield from ((name, line) for line in value.split() if len(line) >= 32)
