"""The fingerprint of an organization: hashes of its keys and of its genesis, by object and data key. Pure.

Names say nothing about a ledger, because one preset can serve production and staging. The founding record therefore has
the fingerprint of each organization. It is derived from content, so a backup of any version can be compared with it.
Keys, claims and namespaces carry it as an annotation, so that they still tell their ledger when the records are lost.

Not every platform stores a public key beside each private one, so the private keys are hashed. Passwords and short values
identify nothing, because they could be guessed from a hash.

A *key* is what the ledger knows, or what is needed to read such a key. It is never replaced. A *password* is what a deployment
generates anew if it is missing, such as a token. A fingerprint has two bytes of each password's hash: they tell a restore that
the one in a backup was replaced, and are too few to confirm a guess.
"""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Collection, Iterable, Mapping

from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import KeysStep, PasswordsStep, ReleaseStep, Step

#: entry of the founding record: the fingerprint of each organization
KEY = "fingerprints.json"
#: annotation of the objects with an organization's data: its network and its fingerprint
ANNOTATION = "bevel-tui.dev/fingerprint"
#: minimum length of a key in bytes
_SHORTEST = 32

#: ``Kind/name/data key`` -> hash
Fingerprint = Mapping[str, str]


def take_fingerprint(objects: Iterable[Object], steps: Iterable[Step], genesis: Collection[str]) -> Fingerprint:
    """Return the fingerprint of an organization's objects. `steps` are its steps, `genesis` the names of ConfigMaps."""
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
    # only the founding run has the steps for the genesis, and later runs must take the same fingerprint
    return set() if step.is_for_genesis else {f"Secret/{step.name}"}


def list_password_secrets(steps: Iterable[Step]) -> set[str]:
    """Return the names of the Secrets that hold passwords and no keys."""
    return {step.name for step in steps if isinstance(step, PasswordsStep) and not step.protects_keys}


def is_replaced(recorded: Fingerprint, obj: Object) -> bool:
    """Whether an object is a Secret with a password that has been replaced since."""
    hashes = _hash_passwords(KubeObject(obj)) if obj["kind"] == "Secret" else {}
    return any(recorded.get(entry, digest) != digest for entry, digest in hashes.items())


def _hash_passwords(secret: KubeObject) -> dict[str, str]:
    return {
        f"Password/{secret.name}/{key}": hashlib.sha256(text.encode()).hexdigest()[:4]
        for key, text in secret.data.items()
        if not key.endswith(".crt")  # a renewed certificate keeps its key
    }


def contradicts(recorded: Fingerprint, objects: Iterable[Object]) -> bool:
    """Whether the objects are another organization's: none of their keys is the recorded one.

    Single nodes get new keys in the life of a network, so one equal key is enough. The genesis decides if the objects have
    no recorded key, as in a network with HashiCorp Vault.
    """
    present = _hash_entries(objects)
    for kind in ("Secret/", "ConfigMap/"):
        common = [entry for entry in recorded if entry.startswith(kind) and entry in present]
        if common:
            return all(recorded[entry] != present[entry] for entry in common)
    return False


def matches(recorded: Fingerprint, objects: Iterable[Object]) -> bool:
    """Whether the objects have one of the recorded keys."""
    return any(recorded.get(entry) == digest for entry, digest in _hash_entries(objects).items())


def list_secrets(fingerprint: Fingerprint) -> set[str]:
    """Return the names of the Secrets in a fingerprint."""
    return {entry.split("/")[1] for entry in fingerprint if entry.startswith("Secret/")}


def read_recorded(founding: Mapping[str, str]) -> dict[str, Fingerprint]:
    """Return the fingerprints in the data of a founding record, by organization. Earlier versions recorded none."""
    try:
        return {str(name): dict(entries) for name, entries in json.loads(founding.get(KEY) or "{}").items()}
    except (ValueError, TypeError, AttributeError):  # somebody has edited it
        return {}


def format_mark(network: str, fingerprint: Fingerprint) -> str:
    """Return the value of `ANNOTATION`."""
    return json.dumps({"network": network, "keys": fingerprint}, sort_keys=True, separators=(",", ":"))


def read_mark(obj: Object) -> tuple[str, Fingerprint]:
    """Return the network and the fingerprint in an object's annotation. Both are empty if it has none."""
    try:
        mark = json.loads(KubeObject(obj).annotations[ANNOTATION])
        return str(mark["network"]), dict(mark["keys"])
    except (KeyError, ValueError, TypeError):
        return "", {}


def _hash_entries(objects: Iterable[Object]) -> dict[str, str]:
    hashes = {}
    for obj in map(KubeObject, objects):
        for key, text in obj.data.items():
            try:
                value = (base64.b64decode(text) if obj["kind"] == "Secret" else text.encode()).strip()
            except ValueError:
                continue
            is_renewable = b"BEGIN CERTIFICATE" in value
            if len(value) >= _SHORTEST and "password" not in key.lower() and not is_renewable:
                hashes[f"{obj['kind']}/{obj.name}/{key}"] = hashlib.sha256(value).hexdigest()[:16]
    return hashes
