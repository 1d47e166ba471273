"""Compute an organization's fingerprint, which has a hash of each entry that holds its keys or genesis.

Names cannot identify a ledger, because the same preset can be used for production and staging. The recorded state
therefore includes each organization's fingerprint. It is derived from the contents of Secrets and ConfigMaps, so it can
be compared with a backup from any version. Keys, claims and namespaces also carry it as an annotation, so the ledger
that they belong to can be identified even if the records are lost.

The private keys are hashed, because not every platform stores the matching public keys. Passwords and short values are
not used for identification, because they could be guessed from a hash.

A *key* is a secret that the ledger depends on, or a secret that is needed to read one. It is never replaced. A
*password* is a secret that a deployment regenerates if it is missing, such as a token. A fingerprint contains two bytes
of each password's hash, which is enough for a restore to detect that a password was replaced, but too little to confirm
a guess.

This module performs no I/O.
"""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Collection, Iterable, Mapping

from bevel_tui.records.labels import FINGERPRINT
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import KeysStep, PasswordsStep, ReleaseStep, Step

#: key in the founding record that holds each organization's fingerprint
KEY = "fingerprints.json"
#: annotation on the objects that hold an organization's data, with its network and fingerprint
ANNOTATION = FINGERPRINT
#: minimum length of a key in bytes
_MIN_KEY_BYTES = 32

#: ``Kind/name/data key`` -> hash
Fingerprint = Mapping[str, str]


def take_fingerprint(objects: Iterable[Object], steps: Iterable[Step], genesis: Collection[str]) -> Fingerprint:
    """Return the fingerprint of an organization's objects.

    `steps` holds the organization's steps, and `genesis` the names of its genesis ConfigMaps.
    """
    views = tuple(map(KubeObject, objects))
    steps = tuple(steps)
    sources = {f"ConfigMap/{name}" for name in genesis}.union(*map(_list_key_sources, steps))
    keys = {
        entry: digest for entry, digest in _hash_entries(views).items() if sources & {entry, entry.rpartition("/")[0]}
    }
    if not keys:
        return keys
    password_secrets = list_password_secrets(steps)
    for obj in views:
        if obj.kind == "Secret" and obj.name in password_secrets:
            keys |= _hash_passwords(obj)
    return keys


def _list_key_sources(step: Step) -> set[str]:
    """Return where a step stores keys: ``Secret/name`` for a whole Secret, or ``Secret/name/data key``."""
    if isinstance(step, ReleaseStep):
        products = (product for product in step.produces if product.keep and not product.within)
        return {f"Secret/{product.ref.name}/{key}" for product in products for key in product.private}
    if not isinstance(step, KeysStep) or isinstance(step, PasswordsStep):
        return set()
    # only the first run has the genesis steps, and later runs must compute the same fingerprint
    return set() if step.is_for_genesis else {f"Secret/{step.name}"}


def list_password_secrets(steps: Iterable[Step]) -> set[str]:
    """Return the names of the Secrets that hold only passwords and no keys."""
    return {step.name for step in steps if isinstance(step, PasswordsStep) and not step.protects_keys}


def is_replaced(recorded: Fingerprint, obj: Object) -> bool:
    """Return whether an object is a Secret with a password that differs from the recorded one."""
    hashes = _hash_passwords(KubeObject(obj)) if obj["kind"] == "Secret" else {}
    return any(recorded.get(entry, digest) != digest for entry, digest in hashes.items())


def _hash_passwords(secret: KubeObject) -> dict[str, str]:
    return {
        f"Password/{secret.name}/{key}": hashlib.sha256(text.encode()).hexdigest()[:4]
        for key, text in secret.data.items()
        if not key.endswith(".crt")  # a renewed certificate keeps its key
    }


def contradicts(recorded: Fingerprint, objects: Iterable[Object]) -> bool:
    """Return whether the objects belong to a different organization than the recorded fingerprint.

    That is the case if none of their keys match. Individual nodes get new keys over a network's lifetime, so a single
    match proves that the organization is the same. If the objects have none of the recorded Secret entries, as in a
    network that uses HashiCorp Vault, the genesis is compared instead.
    """
    present = _hash_entries(objects)
    for kind in ("Secret/", "ConfigMap/"):
        common = [entry for entry in recorded if entry.startswith(kind) and entry in present]
        if common:
            return all(recorded[entry] != present[entry] for entry in common)
    return False


def matches(recorded: Fingerprint, objects: Iterable[Object]) -> bool:
    """Return whether the objects contain at least one of the recorded keys."""
    return any(recorded.get(entry) == digest for entry, digest in _hash_entries(objects).items())


def has_common_entry(objects: Iterable[Object], others: Iterable[Object]) -> bool:
    """Return whether both have an object with the same name and the same key or genesis."""
    return matches(_hash_entries(objects), others)


def list_secrets(fingerprint: Fingerprint) -> set[str]:
    """Return the names of the Secrets in a fingerprint."""
    return {entry.split("/")[1] for entry in fingerprint if entry.startswith("Secret/")}


def read_recorded(founding: Mapping[str, str]) -> dict[str, Fingerprint]:
    """Return the fingerprints in a founding record, by organization. Earlier versions did not record any."""
    try:
        return {str(name): dict(entries) for name, entries in json.loads(founding.get(KEY) or "{}").items()}
    except (ValueError, TypeError, AttributeError):  # the record was edited manually
        return {}


def format_mark(network: str, fingerprint: Fingerprint) -> str:
    """Format a network name and fingerprint as the value of `ANNOTATION`."""
    return json.dumps({"network": network, "keys": fingerprint}, sort_keys=True, separators=(",", ":"))


def read_mark(obj: Object) -> tuple[str, Fingerprint]:
    """Return the network name and fingerprint from an object's annotation. Both are empty if it is missing."""
    try:
        mark = json.loads(KubeObject(obj).annotations[ANNOTATION])
        return str(mark["network"]), dict(mark["keys"])
    except (KeyError, ValueError, TypeError):
        return "", {}


def is_marked(obj: Object) -> bool:
    """Return whether a complete deployment has marked a Secret or claim as its own."""
    return bool(read_mark(obj)[0])


def select_permanent_entries(secret: KubeObject) -> dict[str, str]:
    """Return a Secret's data without its certificates, which a renewal changes."""
    return {key: text for key, text in secret.data.items() if not _is_renewable(base64.b64decode(text))}


def _is_renewable(value: bytes) -> bool:
    return b"BEGIN CERTIFICATE" in value


def _hash_entries(objects: Iterable[Object]) -> dict[str, str]:
    hashes = {}
    for obj in map(KubeObject, objects):
        for key, text in obj.data.items():
            try:
                value = (base64.b64decode(text) if obj["kind"] == "Secret" else text.encode()).strip()
            except ValueError:
                continue
            if len(value) >= _MIN_KEY_BYTES and "password" not in key.lower() and not _is_renewable(value):
                hashes[f"{obj['kind']}/{obj.name}/{key}"] = hashlib.sha256(value).hexdigest()[:16]
    return hashes
