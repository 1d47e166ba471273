"""Sign and verify with Ed25519, and follow a key from the one in the preset to its successors.

Each signed message begins with its purpose and the consortium's ID, and names the organization, so a signature is of no
use for anything else. Keys have OpenSSH's format.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Annotated

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from pydantic import Field, TypeAdapter

from bevel_tui.records.consortium import PublicKey
from bevel_tui.records.fields import Model

_PRIVATE_KEY = "private-key"
_CHAIN = "chain.json"

_Base64 = Annotated[str, Field(max_length=100)]


class ChainedKey(Model):
    """A public key, with the signature by which its predecessor has handed over to it. The first key has none."""

    key: PublicKey
    signature: _Base64 = ""


class Signature(Model):
    """A signature by the last key in `chain`."""

    value: _Base64
    chain: Annotated[tuple[ChainedKey, ...], Field(min_length=1, max_length=200)]

    @property
    def keys(self) -> list[str]:
        """The public keys, oldest first."""
        return [link.key for link in self.chain]


@dataclass(frozen=True, slots=True)
class SigningKey:
    """An organization's private key, and the chain of public keys that ends with its own."""

    private_key: Ed25519PrivateKey = field(repr=False)
    chain: tuple[ChainedKey, ...]

    @classmethod
    def generate(cls) -> SigningKey:
        """Return a new key without predecessors."""
        private_key = Ed25519PrivateKey.generate()
        return cls(private_key, (ChainedKey(key=_format_public_key(private_key)),))

    @classmethod
    def parse(cls, data: Mapping[str, str]) -> SigningKey | None:
        """Return the key in the base64-encoded data of its Secret, or None if there is no usable one."""
        try:
            private_key = serialization.load_ssh_private_key(base64.b64decode(data[_PRIVATE_KEY]), None)
            chain = TypeAdapter(tuple[ChainedKey, ...]).validate_json(base64.b64decode(data[_CHAIN]))
        except (KeyError, ValueError, TypeError):
            return None
        if isinstance(private_key, Ed25519PrivateKey) and chain and chain[-1].key == _format_public_key(private_key):
            return cls(private_key, chain)
        return None

    def to_data(self) -> dict[str, str]:
        """Return the base64-encoded data for the key's Secret."""
        private_key = self.private_key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
        )
        chain = json.dumps([link.model_dump() for link in self.chain]).encode()
        return {_PRIVATE_KEY: base64.b64encode(private_key).decode(), _CHAIN: base64.b64encode(chain).decode()}

    @property
    def public_keys(self) -> list[str]:
        """The predecessors' public keys, oldest first, followed by this key's."""
        return [link.key for link in self.chain]

    def rotate(self, consortium: str, organization: str) -> SigningKey:
        """Return a new key that this one has signed."""
        private_key = Ed25519PrivateKey.generate()
        key = _format_public_key(private_key)
        signature = self._sign(_build_message("successor", consortium, organization, key))
        return SigningKey(private_key, (*self.chain, ChainedKey(key=key, signature=signature)))

    def sign_bundle(self, consortium: str, organization: str, digest: str) -> Signature:
        """Sign the bundle with this digest."""
        return Signature(value=self._sign(_build_message("bundle", consortium, organization, digest)), chain=self.chain)

    def _sign(self, message: bytes) -> str:
        return base64.b64encode(self.private_key.sign(message)).decode()


def verify_bundle(
    signature: Signature, agreed_key: str, consortium: str, organization: str, digest: str
) -> Signature | None:
    """Return the signature with only the keys from `agreed_key` on, or None unless it and all of those are valid."""
    if agreed_key not in signature.keys:
        return None
    chain = signature.chain[signature.keys.index(agreed_key) :]
    is_signed = _is_valid(chain[-1].key, signature.value, _build_message("bundle", consortium, organization, digest))
    if is_signed and _is_unbroken(chain, consortium, organization):
        return Signature(value=signature.value, chain=chain)
    return None


def _is_unbroken(chain: Sequence[ChainedKey], consortium: str, organization: str) -> bool:
    return all(
        _is_valid(earlier.key, later.signature, _build_message("successor", consortium, organization, later.key))
        for earlier, later in pairwise(chain)
    )


def _is_valid(key: str, signature: str, message: bytes) -> bool:
    try:
        public_key = serialization.load_ssh_public_key(key.encode())
        if not isinstance(public_key, Ed25519PublicKey):
            return False
        public_key.verify(base64.b64decode(signature, validate=True), message)
    except (InvalidSignature, ValueError):
        return False
    return True


def _build_message(purpose: str, consortium: str, organization: str, subject: str) -> bytes:
    return json.dumps([f"bevel-tui/{purpose}/v1", consortium, organization, subject]).encode()


def _format_public_key(private_key: Ed25519PrivateKey) -> str:
    public_key = private_key.public_key()
    return public_key.public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH).decode()
