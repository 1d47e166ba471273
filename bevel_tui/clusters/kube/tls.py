"""TLS contexts with Go's rules for certificates, so that bevel-tui trusts the same clusters as kubectl.

Since Python 3.13 the default rules are stricter than Go's: authorities without key identifiers (Amazon EKS) or without
keyUsage (MicroK8s) are refused. Before 3.13, an intermediate authority was not accepted as a trust anchor.
"""

from __future__ import annotations

import os
import re
import ssl
import sys

_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


def client_context(authority: bytes | None = None) -> ssl.SSLContext:
    """Return a context that trusts the PEM certificates in `authority`, or those of the system.

    Raises ValueError if `authority` holds none.
    """
    if authority is None:
        return as_go(ssl.create_default_context(cafile=find_fallback_roots()))
    return as_go(ssl.create_default_context(cadata=extract_certificates(authority)))


def find_fallback_roots() -> str | None:
    """Mozilla's authorities, if this Python has none and the user names none. The installer for macOS leaves it so."""
    paths = ssl.get_default_verify_paths()
    is_named = paths.openssl_cafile_env in os.environ or paths.openssl_capath_env in os.environ
    if paths.cafile or paths.capath or is_named or sys.platform == "win32":
        return None
    import certifi

    return certifi.where()


def extract_certificates(pem: bytes) -> str:
    """Return the certificates of a PEM file, without keys, comments and other text. Raises ValueError."""
    pem_blocks = _CERTIFICATE.findall(pem)
    if not pem_blocks:
        raise ValueError("the certificate authority data contains no PEM certificate")
    return b"\n".join(pem_blocks).decode("ascii", "replace")


def as_go(context: ssl.SSLContext) -> ssl.SSLContext:
    """Set Go's rules for certificates (crypto/x509) on the context and return it.

    Every given authority is a trust anchor, extensions may be missing, and the common name is not used as a host name.
    """
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if context.check_hostname:
        context.hostname_checks_common_name = False
    return context
