"""Creates certificates like those from Bevel's scripts, with the same names and with real keys and signatures."""

from __future__ import annotations

import csv
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from bevel_tui.platforms.common.certificates.enrolment_records import is_issued_by

_ATTRIBUTES = {
    "C": NameOID.COUNTRY_NAME,
    "ST": NameOID.STATE_OR_PROVINCE_NAME,
    "L": NameOID.LOCALITY_NAME,
    "O": NameOID.ORGANIZATION_NAME,
    "OU": NameOID.ORGANIZATIONAL_UNIT_NAME,
    "CN": NameOID.COMMON_NAME,
}
PrivateKey = ec.EllipticCurvePrivateKey


def make_subject(text: str, common_name: str | None = None, unit: str | None = None) -> x509.Name:
    """Parse a subject in the form ``/C=GB/O=Org`` (openssl) or ``O=Org,C=GB`` (fabric-ca), omitting invalid attributes.

    Either separator can occur inside a value (``L=51.50/-0.13/London``), so a part without ``=`` is joined to the
    previous part.
    """
    separator = "/" if text.startswith("/") else ","
    pieces = re.findall(r"/((?:\\.|[^/\\])*)", text) if separator == "/" else next(csv.reader([text]), [])
    parts: list[list[str]] = []
    for piece in (re.sub(r"\\(.)", r"\1", raw_piece) if separator == "/" else raw_piece for raw_piece in pieces):
        key, equals_sign, value = piece.partition("=")
        if equals_sign:
            parts.append([key.strip(), value.strip()])
        elif parts:
            parts[-1][1] += separator + piece
    values = {key: value for key, value in parts if key in _ATTRIBUTES and value}
    if not re.fullmatch("[A-Za-z]{2}", values.get("C", "")):
        values.pop("C", None)
    if common_name:
        values["CN"] = common_name
    if unit:
        values["OU"] = unit
    if "CN" in values:
        values["CN"] = values["CN"][:64]
    return x509.Name([x509.NameAttribute(_ATTRIBUTES[key], value) for key, value in values.items()])


def new_key() -> PrivateKey:
    """Create a P-256 key."""
    return ec.generate_private_key(ec.SECP256R1())


def key_pem(key: PrivateKey) -> bytes:
    """Serialize a key as unencrypted PKCS#8 PEM."""
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def create_authority(name: x509.Name, hosts: Iterable[str], days: int = 1024, age: float = 0.0) -> tuple[bytes, bytes]:
    """Create a self-signed CA, backdated by `age` days, and return its certificate and key as PEM.

    As in the Fabric CA chart, the CA certificate doubles as the server certificate.
    """
    key = new_key()
    return _build_certificate(name, name, key.public_key(), key, hosts, days, ca=True, age=age), key_pem(key)


#: the extension in which fabric-ca stores an identity's attributes as JSON (hyperledger/fabric-ca, lib/attrmgr)
ATTRIBUTES = x509.ObjectIdentifier("1.2.3.4.5.6.7.8.1")


def issue_certificate(
    name: x509.Name,
    hosts: Iterable[str | x509.GeneralName],
    ca_cert: bytes,
    ca_key: bytes,
    days: int = 365,
    attributes: Mapping[str, str] | None = None,
    age: float = 0.0,
) -> tuple[bytes, bytes]:
    """Issue a certificate from the given CA, backdated by `age` days, and return it and its key as PEM.

    Raise ValueError if the CA's certificate or key is not valid PEM.
    """
    issuer = x509.load_pem_x509_certificate(ca_cert)
    signer = _load_ca_key(ca_key)
    key = new_key()
    pem = _build_certificate(
        name, issuer.subject, key.public_key(), signer, hosts, days, attributes=attributes, age=age
    )
    return pem, key_pem(key)


def reissue_certificate(
    old: bytes,
    hosts: Iterable[str],
    ca_cert: bytes,
    ca_key: bytes,
    days: int = 365,
    attributes: Mapping[str, str] | None = None,
) -> bytes:
    """Reissue a certificate with the same key and subject, and return it as PEM. Raise ValueError for invalid PEM
    input.
    """
    old_certificate = x509.load_pem_x509_certificate(old)
    issuer = x509.load_pem_x509_certificate(ca_cert)
    key = old_certificate.public_key()
    if not isinstance(key, ec.EllipticCurvePublicKey):
        raise ValueError("the certificate does not have an EC key")
    signer = _load_ca_key(ca_key)
    return _build_certificate(old_certificate.subject, issuer.subject, key, signer, hosts, days, attributes=attributes)


def _load_ca_key(ca_key: bytes) -> PrivateKey:
    signer = serialization.load_pem_private_key(ca_key, None)
    if not isinstance(signer, ec.EllipticCurvePrivateKey):
        raise ValueError("the CA's key is not an EC key")
    return signer


def self_signed(common_name: str, hosts: Iterable[str] = (), days: int = 365, age: float = 0.0) -> tuple[bytes, bytes]:
    """Create a self-signed, non-CA certificate, backdated by `age` days, and return it and its key as PEM."""
    key = new_key()
    name = make_subject("", common_name)
    return _build_certificate(name, name, key.public_key(), key, hosts, days, age=age), key_pem(key)


def create_signing_certificate(hosts: Sequence[str], days: int, age: float = 0.0) -> tuple[bytes, bytes]:
    """Like `self_signed`, but with only the extensions that corda-certs-gen asks for."""
    key = new_key()
    name = make_subject("", hosts[0])
    created = datetime.now(UTC) - timedelta(days=age)
    dates = (created - timedelta(minutes=5), created + timedelta(days=days))
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), *dates)
        .add_extension(x509.KeyUsage(True, *[False] * 8), critical=False)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .add_extension(x509.SubjectAlternativeName(map(x509.DNSName, dict.fromkeys(hosts))), critical=False)
        .sign(key, hashes.SHA256())
    )
    return certificate.public_bytes(serialization.Encoding.PEM), key_pem(key)


def _build_certificate(
    name: x509.Name,
    issuer: x509.Name,
    key: ec.EllipticCurvePublicKey,
    signer: PrivateKey,
    hosts: Iterable[str | x509.GeneralName],
    days: int,
    *,
    ca: bool = False,
    attributes: Mapping[str, str] | None = None,
    age: float = 0.0,
) -> bytes:
    created = datetime.now(UTC) - timedelta(days=age)
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(issuer)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(created - timedelta(minutes=5))
        .not_valid_after(created + timedelta(days=days))
        .add_extension(x509.BasicConstraints(ca=ca, path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False)
        .add_extension(
            x509.KeyUsage(
                digital_signature=True,
                key_cert_sign=ca,
                crl_sign=ca,
                content_commitment=False,
                key_encipherment=False,
                data_encipherment=False,
                key_agreement=False,
                encipher_only=False,
                decipher_only=False,
            ),
            critical=True,
        )
    )
    names = [x509.DNSName(host) if isinstance(host, str) else host for host in dict.fromkeys(hosts)]
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    if attributes is not None:
        attribute_json = json.dumps({"attrs": dict(attributes)}, sort_keys=True).encode()
        builder = builder.add_extension(x509.UnrecognizedExtension(ATTRIBUTES, attribute_json), critical=False)
    return builder.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def common_name_of(pem: bytes) -> str:
    """Return the common name in a certificate's subject, or an empty string if there is none."""
    common_names = x509.load_pem_x509_certificate(pem).subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return str(common_names[0].value) if common_names else ""


def signed_by(pem: bytes, trust: bytes) -> bool:
    """Return whether a certificate is in the `trust` bundle or was signed by a certificate in it."""
    try:
        certificate = x509.load_pem_x509_certificate(pem)
        anchors = x509.load_pem_x509_certificates(trust)
    except ValueError:
        return False
    return any(certificate == anchor or is_issued_by(certificate, anchor) for anchor in anchors)
