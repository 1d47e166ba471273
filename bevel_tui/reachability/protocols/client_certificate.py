"""A throwaway TLS client certificate, for servers that require one but do not verify it.

Fabric's discovery service binds each signed request to the connection's client certificate, so that it cannot be
replayed. Any certificate will do, and Fabric's own ``discover`` tool generates one too. Python can only load a key
from a file, and this way no real key is ever written to one.
"""

from __future__ import annotations

import datetime
import hashlib
import ssl
import tempfile
from functools import cache, lru_cache
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.reachability.protocols.certificates import verifying_context

_LIFETIME = datetime.timedelta(days=365)


def hash_client_certificate() -> bytes:
    """Return the SHA-256 hash of the certificate that `create_client_context` presents."""
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(_generate_certificate()[0].decode())).digest()


@lru_cache(maxsize=64)
def create_client_context(pem: str) -> ssl.SSLContext:
    """Return a context for gRPC that verifies the server against `pem`, and presents the certificate.

    Raise ssl.SSLError or ValueError if `pem` contains no certificate, and OSError if no file can be written.
    """
    # bypass the cache, whose contexts are shared with probes that must not present a certificate
    context = verifying_context.__wrapped__(pem, check_name=True, alpn=("h2",))
    with tempfile.TemporaryDirectory(prefix="bevel-tui-") as folder:
        path = Path(folder, "client.pem")
        path.write_bytes(b"".join(_generate_certificate()))
        context.load_cert_chain(path)
    return context


@cache
def _generate_certificate() -> tuple[bytes, bytes]:
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "bevel-tui")])
    now = datetime.datetime.now(datetime.UTC)
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), x509.random_serial_number(), now - _LIFETIME, now + _LIFETIME
    )
    pem = serialization.Encoding.PEM
    private_key = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return builder.sign(key, hashes.SHA256()).public_bytes(pem), private_key
