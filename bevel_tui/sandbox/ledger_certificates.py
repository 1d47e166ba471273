"""Create certificates like those of Bevel's scripts, with real keys and signatures and the names in the scripts."""

from __future__ import annotations

import csv
import json
import re
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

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
    """Parse a name in the form ``/C=GB/O=Org`` (openssl) or ``O=Org,C=GB`` (fabric-ca). Invalid attributes are left
    out.

    Both separators may occur inside a value (``L=51.50/-0.13/London``), so a part without ``=`` belongs to the one
    before it.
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
    """The key as PKCS#8 PEM without a password."""
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def create_authority(name: x509.Name, hosts: Iterable[str], days: int = 1024, age: float = 0.0) -> tuple[bytes, bytes]:
    """A self-signed CA, created `age` days ago, whose certificate is also its server certificate, as in the Fabric CA
    chart. Returns certificate and key (PEM)."""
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
    """A certificate that the CA signed `age` days ago. Returns certificate and key (PEM). Raises ValueError for
    unreadable PEM."""
    issuer = x509.load_pem_x509_certificate(ca_cert)
    signer = _load_ca_key(ca_key)
    key = new_key()
    pem = _build_certificate(
        name, issuer.subject, key.public_key(), signer, hosts, days, attributes=attributes, age=age
    )
    return pem, key_pem(key)


def issue_again(
    old: bytes,
    hosts: Iterable[str],
    ca_cert: bytes,
    ca_key: bytes,
    days: int = 365,
    attributes: Mapping[str, str] | None = None,
) -> bytes:
    """A new certificate (PEM) with the key and the name of an old one. Raises ValueError for unreadable PEM."""
    old_certificate = x509.load_pem_x509_certificate(old)
    issuer = x509.load_pem_x509_certificate(ca_cert)
    key = old_certificate.public_key()
    if not isinstance(key, ec.EllipticCurvePublicKey):
        raise ValueError("the certificate is for no EC key")
    signer = _load_ca_key(ca_key)
    return _build_certificate(old_certificate.subject, issuer.subject, key, signer, hosts, days, attributes=attributes)


def _load_ca_key(ca_key: bytes) -> PrivateKey:
    signer = serialization.load_pem_private_key(ca_key, None)
    if not isinstance(signer, ec.EllipticCurvePrivateKey):
        raise ValueError("the CA's key is no EC key")
    return signer


def self_signed(common_name: str, hosts: Iterable[str] = (), days: int = 365, age: float = 0.0) -> tuple[bytes, bytes]:
    """A self-signed certificate without CA rights, created `age` days ago. Returns certificate and key (PEM)."""
    key = new_key()
    name = make_subject("", common_name)
    return _build_certificate(name, name, key.public_key(), key, hosts, days, age=age), key_pem(key)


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


def names_of(pem: bytes) -> list[str]:
    """The DNS names in a certificate."""
    certificate = x509.load_pem_x509_certificate(pem)
    try:
        extension = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
    except x509.ExtensionNotFound:
        return []
    return extension.value.get_values_for_type(x509.DNSName)


def common_name_of(pem: bytes) -> str:
    """The common name of a certificate's subject. Empty if it has none."""
    common_names = x509.load_pem_x509_certificate(pem).subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return str(common_names[0].value) if common_names else ""


def signed_by(pem: bytes, trust: bytes) -> bool:
    """Whether a certificate is in `trust` or was signed by a certificate in `trust`."""
    try:
        certificate = x509.load_pem_x509_certificate(pem)
        anchors = x509.load_pem_x509_certificates(trust)
    except ValueError:
        return False
    for anchor in anchors:
        if certificate == anchor:
            return True
        try:
            certificate.verify_directly_issued_by(anchor)
        except (InvalidSignature, ValueError, TypeError):
            continue
        return True
    return False
