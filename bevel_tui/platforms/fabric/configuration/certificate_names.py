"""Name the certificates in a channel's configuration, so that changes can be shown and stored without them."""

from __future__ import annotations

import hashlib
import re
from functools import lru_cache

_KEY = re.compile(r"\(key ([0-9a-f]{8})")


@lru_cache(maxsize=512)  # consecutive configurations have nearly the same certificates
def describe_certificate(pem: bytes) -> str:
    """Return a certificate's common name, the start of its public key's hash, and the day on which it expires."""
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    try:
        certificate = x509.load_pem_x509_certificate(pem)
        key = certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
        names = certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
    except (ValueError, UnsupportedAlgorithm, x509.InvalidVersion):
        return f"unreadable certificate {hashlib.sha256(pem).hexdigest()[:8]}"
    name = str(names[0].value).replace(",", "") if names else "certificate"
    return f"{name} (key {hashlib.sha256(key).hexdigest()[:8]} until {certificate.not_valid_after_utc:%Y-%m-%d})"


def remove_expiry(description: str) -> str:
    """Return the part of a description that stays the same if the certificate is renewed with the same key."""
    match = _KEY.search(description)
    return description[: match.end()] if match else description


@lru_cache(maxsize=64)
def list_revoked_serials(file: bytes) -> tuple[str, ...]:
    """Return the serial numbers in a revocation list, in hex. Fabric accepts both PEM and DER."""
    from cryptography import x509

    load = x509.load_pem_x509_crl if b"-----BEGIN" in file else x509.load_der_x509_crl
    try:
        return tuple(f"serial {revoked.serial_number:x}" for revoked in load(file))
    except (ValueError, x509.InvalidVersion):
        return (f"unreadable list {hashlib.sha256(file).hexdigest()[:8]}",)
