"""Certificates in Secrets that their own keys sign anew, because no CA issues them or the CA's key is gone."""

from __future__ import annotations

import base64
import binascii
import re
from dataclasses import dataclass

_CERTIFICATES = re.compile(rb"-----BEGIN CERTIFICATE-----.*-----END CERTIFICATE-----", re.DOTALL)


@dataclass(frozen=True, slots=True, kw_only=True)
class SelfSignedSecret:
    """The entries of a Secret with a certificate, its private key, and optionally the certificate that its clients
    trust. They can be PEM or base64 of PEM.

    `vault` is the path, below the organization's prefix, of the entry in Vault with the same certificates.
    """

    certificate: str = "tls.crt"
    key: str = "tls.key"
    trusted: str | None = None
    vault: str
    #: whether Bevel's chart signs the certificate with a throwaway CA. Otherwise only a self-signed one is the chart's
    has_chart_ca: bool = False
    #: label ``app.kubernetes.io/name`` of pods that read the certificate from Vault when they start
    vault_readers: str | None = None
    #: whether peers remember certificates by their common name and refuse another one with the same name
    remembered: bool = False
    #: the DNS names that the certificate must contain, because clients refuse the server without them
    names: tuple[str, ...] = ()
    #: ``service:port`` where the server must show the new certificate after its restart
    shown_at: str | None = None

    @property
    def places(self) -> tuple[str, ...]:
        """The entries with certificates."""
        return (self.certificate, *((self.trusted,) if self.trusted else ()))


@dataclass(frozen=True, slots=True)
class RenewalAdvice:
    """How to replace a certificate without damage to the ledger. `is_manual`: `bevel-tui renew` cannot do it."""

    text: str
    is_manual: bool = False


def certificates_in(value: bytes) -> bytes:
    """The certificates (PEM) in a value of a Secret, with everything between them. Empty if it has none."""
    match = _CERTIFICATES.search(_decode_value(value))
    return match.group(0) if match else b""


def with_certificate(value: bytes, new: bytes) -> bytes:
    """The value of a Secret with `new` (PEM) instead of its certificates. A private key in it stays."""
    text = _decode_value(value)
    new_text = _CERTIFICATES.sub(lambda _: new.strip(), text, count=1)
    return new_text if text is value else base64.b64encode(new_text)


def _decode_value(value: bytes) -> bytes:
    if b"-----BEGIN" in value:
        return value
    try:
        return base64.b64decode(value)
    except binascii.Error:
        return b""
