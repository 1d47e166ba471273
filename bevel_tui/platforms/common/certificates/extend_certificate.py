"""Extend a certificate's validity without local access to the signing key.

This module builds the certificate, and only the bytes to be signed are sent to the holder of the key.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any, cast

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.platforms.common.certificates.enrolment_records import is_authority, is_issued_by, is_self_signed

if TYPE_CHECKING:
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes


def lifetime(pem: bytes) -> timedelta:
    """Return the length of a certificate's validity period. Raises ValueError if the PEM is invalid."""
    old = x509.load_pem_x509_certificate(pem)
    return old.not_valid_after_utc - old.not_valid_before_utc


class ExtendedCertificate:
    """A copy of the certificate `old` (PEM) that expires at `ends`, with the same key, names and extensions.

    It is self-signed unless `issuer` (PEM) is given. It is valid from `begins` or else from the same time as `old`,
    because ledgers reject certificates that become valid before their CA's. `common_name` replaces the subject's common
    name, and `names` are added to the DNS names.

    Raises ValueError if the PEM is invalid, the key is neither EC nor RSA, or an intermediate CA would become a root.
    """

    def __init__(
        self,
        old: bytes,
        ends: datetime,
        *,
        begins: datetime | None = None,
        issuer: bytes | None = None,
        common_name: str | None = None,
        names: Sequence[str] = (),
    ) -> None:
        self._old = x509.load_pem_x509_certificate(old)
        if issuer is None and is_authority(self._old) and not is_self_signed(self._old):
            raise ValueError("only its issuer can renew an intermediate CA")
        self._subject = _with_common_name(self._old.subject, common_name) if common_name else self._old.subject
        self._issuer = x509.load_pem_x509_certificate(issuer) if issuer else self._old
        self._names = tuple(names)
        self._begins = begins or self._old.not_valid_before_utc
        self._ends = ends
        self._serial = x509.random_serial_number()
        if self._issuer.signature_hash_algorithm is None:
            raise ValueError("the issuer's key is neither EC nor RSA")
        self._hash = self._issuer.signature_hash_algorithm
        # the bytes to sign do not depend on the signature, so any signature works here
        self.to_sign = self._build(b"\0").tbs_certificate_bytes
        #: the signature's hash algorithm, as openssl names it
        self.digest = self._hash.name

    def signed(self, signature: bytes) -> bytes:
        """Return the certificate (PEM) with this signature. Raises ValueError if the signature is not the issuer's."""
        certificate = self._build(signature)
        if not is_issued_by(certificate, certificate if self._issuer is self._old else self._issuer):
            raise ValueError("the issuer did not sign it")
        return certificate.public_bytes(Encoding.PEM)

    def _build(self, signature: bytes) -> x509.Certificate:
        old = self._old
        builder = (
            x509.CertificateBuilder()
            .subject_name(self._subject)
            .issuer_name(self._subject if self._issuer is old else self._issuer.subject)
            .public_key(old.public_key())
            .serial_number(self._serial)
            .not_valid_before(self._begins)
            .not_valid_after(self._ends)
        )
        becomes_self_signed = self._issuer is old and not is_self_signed(old)
        alternative_names: list[x509.GeneralName] = []
        for extension in old.extensions:
            if becomes_self_signed and isinstance(extension.value, x509.AuthorityKeyIdentifier):
                continue  # this extension contains the previous issuer's key ID
            if self._names and isinstance(extension.value, x509.SubjectAlternativeName):
                alternative_names = list(extension.value)
                continue
            builder = builder.add_extension(extension.value, critical=extension.critical)
        if self._names:
            added = [dns_name for dns_name in map(x509.DNSName, self._names) if dns_name not in alternative_names]
            builder = builder.add_extension(x509.SubjectAlternativeName([*alternative_names, *added]), critical=False)
        return builder.sign(make_stub_signing_key(self._issuer, signature), cast("hashes.SHA256", self._hash))


def _with_common_name(name: x509.Name, common_name: str) -> x509.Name:
    other_attributes = [attribute for attribute in name if attribute.oid != x509.NameOID.COMMON_NAME]
    return x509.Name([*other_attributes, x509.NameAttribute(x509.NameOID.COMMON_NAME, common_name)])


def make_stub_signing_key(issuer: x509.Certificate, signature: bytes) -> CertificateIssuerPrivateKeyTypes:
    """Return a stub private key that always produces the given signature."""
    public = issuer.public_key()
    if isinstance(public, ec.EllipticCurvePublicKey):
        kind: type[Any] = ec.EllipticCurvePrivateKey
    elif isinstance(public, rsa.RSAPublicKey):
        kind = rsa.RSAPrivateKey
    else:
        raise ValueError("the issuer's key is neither EC nor RSA")
    members: dict[str, object] = dict.fromkeys(kind.__abstractmethods__)
    members |= {"sign": lambda *_: signature, "public_key": lambda _: public}
    return cast("CertificateIssuerPrivateKeyTypes", type("SignatureOnly", (kind,), members)())
