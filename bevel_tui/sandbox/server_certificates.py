"""Issues certificates for the sandbox's servers. Each simulated cluster gets a new certificate authority on every
start.

Keys stay in memory, except for a private temporary file that OpenSSL reads, because Python can load a certificate chain
only from a file.
"""

from __future__ import annotations

import ipaddress
import os
import ssl
import tempfile
from collections.abc import Sequence
from pathlib import Path

from cryptography import x509

from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject


class CertificateAuthority:
    """A certificate authority, whose own certificate is available as `pem`."""

    def __init__(self, common_name: str, *, days: int = 30) -> None:
        short = common_name.encode()[:64].decode(errors="ignore")  # RFC 5280 limits the length of a common name
        self._days = days
        self.pem, self._key = create_authority(make_subject("", short), (), days)

    def issue(self, names: Sequence[str]) -> tuple[bytes, bytes]:
        """Issue a serving certificate for the given hostnames and IP addresses, and return it and its key as PEM."""
        hosts = [_parse_host(name) for name in names]
        return issue_certificate(make_subject("", names[0]), hosts, self.pem, self._key, self._days)

    def server_context(self, names: Sequence[str]) -> ssl.SSLContext:
        """Create a TLS context for a server with the given names."""
        certificate, key = self.issue(names)
        return server_context(certificate, key)


def server_context(certificate: bytes, key: bytes) -> ssl.SSLContext:
    """Create a server TLS context from a PEM certificate chain and key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.num_tickets = 0  # no client resumes sessions, so tickets would only slow down every handshake
    handle, name = tempfile.mkstemp()  # mode 0600
    try:
        with os.fdopen(handle, "wb") as file:
            file.write(key + b"\n" + certificate)
        context.load_cert_chain(name)
    finally:
        Path(name).unlink()
    return context


def _parse_host(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)
