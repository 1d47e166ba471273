"""Build certificate revocation lists locally, to be signed with the CA's key inside its cluster.

The CA's own list would omit entries that were lost with its database, and certificates that `renew` signed without the
CA.
"""

from __future__ import annotations

import base64
import contextlib
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Any, cast

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.platforms.common.certificates.extend_certificate import make_stub_signing_key


class RevocationList:
    """A revocation list of the given serial numbers, for the CA whose certificate is `issuer` (PEM)."""

    digest = "sha256"

    def __init__(self, issuer: bytes, serials: Iterable[int]) -> None:
        self._issuer = x509.load_pem_x509_certificate(issuer)
        now = datetime.now(UTC)
        key_id = self._issuer.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
        # nodes look up a list by key identifier and ignore its dates [fabric: msp/mspimplvalidate.go]
        self._builder = x509.CertificateRevocationListBuilder(
            self._issuer.subject,
            now,
            self._issuer.not_valid_after_utc,
            revoked_certificates=[x509.RevokedCertificateBuilder(serial, now).build() for serial in sorted(serials)],
        ).add_extension(x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(key_id), critical=False)
        self.to_sign = self._build(b"\0").tbs_certlist_bytes

    def signed(self, signature: bytes) -> bytes:
        """Return the list (PEM) with this signature. Raises ValueError if the signature is not the issuer's."""
        revocations = self._build(signature)
        if not revocations.is_signature_valid(cast("Any", self._issuer.public_key())):
            raise ValueError("the issuer did not sign it")
        return revocations.public_bytes(Encoding.PEM)

    def _build(self, signature: bytes) -> x509.CertificateRevocationList:
        return self._builder.sign(make_stub_signing_key(self._issuer, signature), hashes.SHA256())


def read_serials(lists: Iterable[str]) -> set[int]:
    """Return the serial numbers in the given lists (base64-encoded PEM), skipping lists that cannot be parsed."""
    serials: set[int] = set()
    for text in lists:
        with contextlib.suppress(ValueError):
            serials.update(entry.serial_number for entry in x509.load_pem_x509_crl(base64.b64decode(text)))
    return serials
