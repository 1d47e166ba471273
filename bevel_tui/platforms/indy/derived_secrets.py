"""Deleted Secrets of an Indy identity whose keys follow from its seed: all except the BLS keys.

[images/indy-key-mgmt/src/identity_crypto_generator.py]
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Mapping
from itertools import product

from bevel_tui.platforms.common.base58 import encode
from bevel_tui.platforms.indy.curve_keys import curve_public, z85, z85_decode

_SECRET_KEY = re.compile(r'secret-key = "([^"]+)"')
#: Secrets with the seed: in plain text, or as the secret half of the signing key
_SEED_SOURCES = ("identity-private", "node-private-sig-keys", "client-private-sig-keys")


def derive_secret(name: str, secrets: Mapping[str, Mapping[str, bytes]]) -> dict[str, str] | None:
    """The data of a deleted Secret; None if it does not follow from the `secrets` of its namespace."""
    for source, suffix in product(secrets, _SEED_SOURCES):
        identity = source.removesuffix(f"-{suffix}")
        if identity == source or not name.startswith(f"{identity}-"):
            continue
        seed = _read_seed(secrets[source].get("value", b""))
        values = _values_of(identity, seed) if seed is not None else {}
        if name.removeprefix(f"{identity}-") in values:
            return {"value": json.dumps(values[name.removeprefix(f"{identity}-")], separators=(",", ":"))}
    return None


def _read_seed(text: bytes) -> bytes | None:
    """The seed of 32 bytes in the value of a Secret, or None."""
    try:
        value = json.loads(text)
        if "seed" in value:
            seed = str(value["seed"]).encode()
        else:
            (file,) = value.values()
            (secret_key,) = _SECRET_KEY.findall(file)
            seed = z85_decode(secret_key)
    except (ValueError, TypeError, AttributeError):
        return None
    return seed if len(seed) == 32 else None


def _values_of(name: str, seed: bytes) -> dict[str, dict[str, str]]:
    """The values of an identity's Secrets, by the suffixes of their names."""
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    verify = Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw()
    public = curve_public(verify)
    secret = bytearray(hashlib.sha512(seed).digest()[:32])
    secret[0] &= 248  # libsodium stores the clamped key [crypto_sign_ed25519_sk_to_curve25519]
    secret[31] = secret[31] & 127 | 64
    values = {"identity-private": {"seed": seed.decode()}, "identity-public": {"did": encode(verify[:16])}}
    for side, file in (("node", name), ("client", f"{name}C")):
        values |= {
            f"{side}-private-private-keys": {f"{file}.key_secret": _format_key_file(public, bytes(secret))},
            f"{side}-private-sig-keys": {f"{file}.key_secret": _format_key_file(verify, seed)},
            f"{side}-public-public-keys": {"public_key": encode(public), f"{file}.key": _format_key_file(public)},
            f"{side}-public-verif-keys": {"verification-key": encode(verify), f"{file}.key": _format_key_file(verify)},
        }
    return values


def _format_key_file(public: bytes, secret: bytes | None = None) -> str:
    """The text of a ZeroMQ key file."""
    text = f'metadata\ncurve\n    public-key = "{z85(public)}"\n'
    return text if secret is None else f'{text}    secret-key = "{z85(secret)}"\n'
