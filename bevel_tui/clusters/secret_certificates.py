"""Public facts of the certificates in a Secret: PEM, PEM with a second base64 encoding, and Java key stores (JKS).

Bevel's charts use all three formats. A PKCS #12 store needs its password and is ignored. The same Secrets contain
private keys, so the values are deleted as soon as the certificates are read.
"""

from __future__ import annotations

import base64
import re
import struct
from collections.abc import Iterator
from typing import TYPE_CHECKING

from bevel_tui.platforms.common.renewal.renewal_records import REVOKED, USER_STATE
from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.snapshot import CertificateFacts

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

#: types of Secrets that hold no certificate of a ledger
_OTHERS = frozenset({"helm.sh/release.v1", "kubernetes.io/service-account-token", "kubernetes.io/dockerconfigjson"})
_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)
_JKS = 0xFEEDFEED


def take_certificates(secret: MutableObject) -> tuple[CertificateFacts, ...]:
    """Return the certificates in a Secret, without duplicates, and remove the Secret's values from `secret`."""
    values: dict[str, str] = secret.pop("data", None) or {}
    if secret.get("type") in _OTHERS or KubeObject(secret).annotations.get(USER_STATE) == REVOKED:
        return ()
    meta = secret["metadata"]
    certificates = []
    for key in sorted(values):
        try:
            content = base64.b64decode(values.pop(key))
        except ValueError:
            continue
        certificates += [
            _describe_certificate(str(meta["namespace"]), str(meta["name"]), key, certificate)
            for certificate in _parse_certificates(content)
        ]
    return tuple(dict.fromkeys(certificates))


def _parse_certificates(content: bytes) -> Iterator[Certificate]:
    from cryptography import x509

    if len(content) > 4 and struct.unpack(">I", content[:4])[0] == _JKS:
        for der in _read_jks_certificates(content):
            try:
                yield x509.load_der_x509_certificate(der)
            except ValueError:
                continue
        return
    if b"-----BEGIN" not in content:
        try:
            content = base64.b64decode(content, validate=True)
        except ValueError:
            return
    for pem in _PEM.findall(content):
        try:
            yield x509.load_pem_x509_certificate(pem)
        except ValueError:
            continue


def _read_jks_certificates(store: bytes) -> Iterator[bytes]:
    """Yield the certificates (DER) of a JKS store. Only its keys are encrypted (OpenJDK: JavaKeyStore.engineLoad)."""
    place = 12

    def piece(size: int) -> bytes:
        nonlocal place
        place += size
        return store[place - size : place]

    def number(size: int = 4) -> int:
        return int.from_bytes(piece(size), "big")

    for _ in range(min(struct.unpack(">I", store[8:12])[0], 1000) if len(store) >= 12 else 0):
        is_key = number() == 1
        piece(number(2))  # alias
        piece(8)  # creation time
        if is_key:
            piece(number())
        for _ in range(min(number(), 100) if is_key else 1):
            piece(number(2))  # "X.509"
            yield piece(number())
        if place >= len(store):
            return


def _describe_certificate(namespace: str, secret: str, key: str, certificate: Certificate) -> CertificateFacts:
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes

    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        alternative_names = tuple(
            map(str, (*names.get_values_for_type(x509.DNSName), *names.get_values_for_type(x509.IPAddress)))
        )
    except (x509.ExtensionNotFound, ValueError):
        alternative_names = ()
    try:
        authority = bool(certificate.extensions.get_extension_for_class(x509.BasicConstraints).value.ca)
    except (x509.ExtensionNotFound, ValueError):
        authority = False
    return CertificateFacts(
        namespace,
        "Secret",
        secret,
        key,
        certificate.not_valid_after_utc.timestamp(),
        alternative_names,
        certificate.subject.rfc4514_string(),
        certificate.issuer.rfc4514_string(),
        certificate.fingerprint(hashes.SHA256()).hex(),
        authority,
    )
