"""Certificates for the tests of the rules about keys. Unless a test changes it, each is a root that Fabric accepts."""

from __future__ import annotations

import base64
from datetime import UTC, datetime

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

START = datetime(2026, 1, 1, tzinfo=UTC)
END = datetime(2027, 1, 1, tzinfo=UTC)
KEY = ec.derive_private_key(1, ec.SECP256R1())
OTHER_KEY = ec.derive_private_key(2, ec.SECP256R1())


def encode(content):
    return base64.b64encode(content.encode() if isinstance(content, str) else content).decode()


def make_usage(*, key_cert_sign=True, crl_sign=True):
    return x509.KeyUsage(True, False, False, False, False, key_cert_sign, crl_sign, False, False)


def make_tls_data(*hosts, key=KEY, issuer="root", end=END, without=None, critical=None, optional=None):
    """Return a TLS Secret's data. `without` is the type of an omitted extension, and the other two are additional."""
    extensions = [x509.BasicConstraints(ca=True, path_length=None), make_usage(), x509.SubjectKeyIdentifier(b"root")]
    if hosts:
        extensions.append(x509.SubjectAlternativeName([x509.DNSName(host) for host in hosts]))
    by_type = {type(extension): extension for extension in (*extensions, critical, optional) if extension is not None}
    names = (x509.Name.from_rfc4514_string(f"CN={name}") for name in (issuer, "root"))
    builder = x509.CertificateBuilder(*names, key.public_key(), 1, START, end)
    for kind, extension in by_type.items():
        if kind is not without:
            builder = builder.add_extension(extension, critical=extension is critical)
    certificate = builder.sign(key if issuer == "root" else OTHER_KEY, SHA256())
    private_key = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return {"tls.crt": encode(certificate.public_bytes(Encoding.PEM)), "tls.key": encode(private_key)}
