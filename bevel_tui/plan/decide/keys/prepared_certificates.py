"""Tell why a certificate and key that the user has put into a TLS Secret cannot work. This module does no I/O."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator, Mapping
from datetime import UTC, datetime

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID

from bevel_tui.platforms.common.certificates.enrolment_records import is_authority, is_self_signed, parse_certificate
from bevel_tui.reachability.protocols import certificates

_CURVES = (ec.SECP256R1, ec.SECP384R1, ec.SECP521R1)
#: the extensions that every Go version accepts as critical [crypto/x509/parser.go, processExtensions]
_MAY_BE_CRITICAL = (
    x509.BasicConstraints,
    x509.CertificatePolicies,
    x509.CRLDistributionPoints,
    x509.ExtendedKeyUsage,
    x509.KeyUsage,
    x509.NameConstraints,
    x509.SubjectAlternativeName,
)


def list_faults(data: Mapping[str, str], hosts: Iterable[str], now: float, *, is_ca: bool) -> list[str]:
    """Return why a Secret's `data` cannot serve the `hosts` or, with `is_ca`, cannot be a Fabric CA's root."""
    key_pem = base64.b64decode(data.get("tls.key", ""))
    try:
        certificate = parse_certificate(base64.b64decode(data.get("tls.crt", "")))
        is_pair = load_pem_private_key(key_pem, None).public_key() == certificate.public_key()
        faults = list(_list_root_faults(certificate, key_pem)) if is_ca else []
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return ["tls.crt and tls.key are not a certificate and an unencrypted key in PEM format"]
    if not is_pair:
        faults.append("the key does not match the certificate")
    start, end = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if not start <= datetime.fromtimestamp(now, UTC) <= end:
        faults.append(f"the certificate is only valid from {start:%Y-%m-%d %H:%M} to {end:%Y-%m-%d %H:%M} UTC")
    served = certificates.read(certificate.public_bytes(Encoding.DER))
    missing = [host for host in hosts if not certificates.covers_any_host(served, (host,))]
    if missing:
        faults.append(f"the certificate is not valid for {', '.join(missing)}")
    return faults


def _list_root_faults(certificate: x509.Certificate, key_pem: bytes) -> Iterator[str]:
    """[fabric-ca: lib/ca.go, validateCertAndKey; fabric: msp/mspimplsetup.go, finalizeSetupCAs]"""
    extensions = {type(extension.value): extension.value for extension in certificate.extensions}
    usage = extensions.get(x509.KeyUsage)
    if not is_authority(certificate):
        yield "the certificate is not a CA certificate"
    elif usage is None or not (usage.key_cert_sign and usage.crl_sign):
        yield "the certificate's key usage does not allow both keyCertSign and cRLSign"
    if x509.NameConstraints in extensions:
        yield "the certificate has name constraints"
    for extension in certificate.extensions:
        if extension.critical and not isinstance(extension.value, _MAY_BE_CRITICAL):
            yield f"Fabric does not support the critical extension {extension.oid.dotted_string}"
    if not is_self_signed(certificate):
        yield "the certificate is not self-signed, as a root must be"
    if x509.SubjectKeyIdentifier not in extensions:
        yield "the certificate has no subject key identifier"
    # Go applies a root's extended key usage to all that it issues [crypto/x509/verify.go, checkChainForKeyUsage].
    # An MSP verifies identities with Go's default, serverAuth, and the orderers' mutual TLS needs clientAuth.
    needed = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
    purposes = set(extensions.get(x509.ExtendedKeyUsage, needed))
    if not needed <= purposes and ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE not in purposes:
        yield "the certificate's extended key usage does not allow both serverAuth and clientAuth"
    if not isinstance(getattr(certificate.public_key(), "curve", None), _CURVES):
        yield "the key is not an ECDSA key on P-256, P-384 or P-521"
    if b"EC PARAMETERS" in key_pem:  # Fabric CA reads only the first PEM block
        yield "tls.key has an EC PARAMETERS block"
