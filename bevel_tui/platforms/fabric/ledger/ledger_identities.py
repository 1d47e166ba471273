"""The owners of signatures in Fabric's blocks. Pure."""

from __future__ import annotations

import base64
import functools
from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.protobuf import read_fields


class CertificateOwner(NamedTuple):
    """The owner of a certificate. `name` is its common name."""

    msp: str
    name: str


def read_identity(entry: str | Mapping[str, str] | None) -> CertificateOwner:
    """An identity as configtxlator prints it: decoded for creators, as bytes for endorsers. None: nobody signed."""
    if entry is None:
        return CertificateOwner("", "")
    if isinstance(entry, str):
        return _read_serialized(base64.b64decode(entry))
    return CertificateOwner(str(entry["mspid"]), read_common_name(base64.b64decode(entry["id_bytes"] or "")))


def _read_serialized(data: bytes) -> CertificateOwner:
    fields = read_fields(data)
    return CertificateOwner(fields.get(1, [b""])[0].decode(errors="replace"), read_common_name(fields.get(2, [b""])[0]))


def read_orderer(metadata: bytes) -> CertificateOwner | None:
    """The orderer that signed a block. None for the first block of a channel, which nobody signs."""
    for signature in read_fields(metadata).get(2, ()):
        for header in read_fields(signature).get(1, ()):
            for creator in read_fields(header).get(1, ()):
                return _read_serialized(creator)
    return None


@functools.lru_cache(maxsize=256)
def read_common_name(certificate: bytes) -> str:
    """The common name in a certificate (PEM). Empty if it cannot be read."""
    from cryptography import x509
    from cryptography.x509.oid import NameOID

    try:
        names = x509.load_pem_x509_certificate(certificate).subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    except ValueError:
        return ""
    return str(names[0].value) if names else ""
