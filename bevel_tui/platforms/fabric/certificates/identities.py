"""Read the identities in a Fabric organization's Secrets, without their private keys.

During a renewal, a Secret holds both the old and the new certificate until the new one has been verified. This is how a
later run detects an interrupted renewal.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator, Mapping

from bevel_tui.platforms.common.certificates.enrolment_records import (
    BEFORE,
    EARLIER_SERIALS,
    USER_STATE,
    AuthorityCopy,
    EnrolledIdentity,
    HeldCertificate,
    Identities,
    replaced_by,
    subject_values,
)
from bevel_tui.platforms.fabric.charts.chart_facts import CA_CERTS
from bevel_tui.platforms.fabric.msp import SECRET_PARTS
from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.renewal import Role

CA_SECRET = CA_CERTS
#: maps the suffix of a Secret's name to its (certificate field, key field, CA profile) entries
_KINDS = {
    "-msp": (("signcerts", "keystore", ""),),
    "-tls": (("servercrt", "serverkey", "tls"), ("clientcrt", "clientkey", "tls")),
}
#: the fields that hold the CA's certificate in node and user Secrets
_AUTHORITIES = (*(part.folder for part in SECRET_PARTS if part.is_authority), "cacrt")
#: maps the OU in an issued certificate to a role (hyperledger/fabric-ca: lib/serverenroll.go, setRequestOUs)
_ROLES: Mapping[str, Role] = {"admin": "administrator", "client": "user", "orderer": "orderer", "peer": "peer"}
#: administrators and users come first, because requests to orderers need a valid administrator certificate
_ORDER: tuple[Role, ...] = ("administrator", "user", "orderer", "peer")


def identities(secrets: Iterable[MutableObject]) -> Identities:
    """Return the identities in a namespace's Secrets, given the Secrets as the API returns them.

    The Secrets' data is discarded once the certificates have been read.
    """
    held: dict[str, list[HeldCertificate]] = {}
    administrators: dict[str, bytes] = {}
    copies: dict[str, list[AuthorityCopy]] = {}
    annotations: dict[str, Mapping[str, str]] = {}
    ca = b""
    ca_before = None
    for secret in secrets:
        data = secret.pop("data", None) or {}
        view = KubeObject(secret)
        name = view.name
        owner = view.name[:-4]
        annotations[name] = view.annotations
        if name == CA_SECRET:
            ca = _decode_certificate(data, "tls.crt")
            ca_before = _decode_replaced(data, "tls.crt")
        for certificate in _read_held(name, data):
            held.setdefault(owner, []).append(certificate)
        copies.setdefault(owner, []).extend(_read_copies(name, data))
        if name.endswith("-msp"):
            pem = _decode_certificate(data, "admincerts")
            if pem:
                administrators[name] = pem
        data.clear()
    known_identities = []
    for owner, certificates in held.items():
        outdated = _select_outdated(copies[owner], ca)
        identity = _make_identity(owner, tuple(certificates), outdated, annotations[certificates[0].secret])
        if identity:
            known_identities.append(identity)
    known_identities.sort(key=lambda entry: (_ORDER.index(entry.role), entry.name))
    return Identities(ca, tuple(known_identities), administrators, ca_before)


def _read_held(secret: str, data: Mapping[str, str]) -> Iterator[HeldCertificate]:
    for certificate, key, profile in _KINDS.get(secret[-4:], ()):
        if key not in data:
            continue
        pem = _decode_certificate(data, certificate)
        if pem:
            yield HeldCertificate(secret, certificate, key, profile, pem, _decode_replaced(data, certificate))


def _read_copies(secret: str, data: Mapping[str, str]) -> Iterator[AuthorityCopy]:
    for key in _AUTHORITIES:
        pem = _decode_certificate(data, key)
        if pem:
            yield AuthorityCopy(secret, key, pem, _decode_replaced(data, key))


def _select_outdated(copies: Iterable[AuthorityCopy], ca: bytes) -> tuple[AuthorityCopy, ...]:
    return tuple(copy for copy in copies if copy.before or replaced_by(copy.pem, ca))


def _decode_replaced(data: Mapping[str, str], key: str) -> bytes | None:
    return _decode_certificate(data, key + BEFORE) or None


def _make_identity(
    name: str,
    certificates: tuple[HeldCertificate, ...],
    authorities: tuple[AuthorityCopy, ...],
    secret_annotations: Mapping[str, str],
) -> EnrolledIdentity | None:
    try:
        certificate = certificates[0].parsed
    except ValueError:
        return None
    role = next((_ROLES[unit] for unit in subject_values(certificate, "OU") if unit in _ROLES), None)
    enrolment = next(iter(subject_values(certificate, "CN")), "")
    if not role or not enrolment:
        return None
    earlier_serials = frozenset(
        int(text, 16) for text in re.findall("[0-9a-f]+", secret_annotations.get(EARLIER_SERIALS, ""))
    )
    return EnrolledIdentity(
        name, enrolment, role, certificates, authorities, secret_annotations.get(USER_STATE, ""), earlier_serials
    )


def _decode_certificate(data: Mapping[str, str], key: str) -> bytes:
    try:
        content = base64.b64decode(data.get(key) or "")
    except ValueError:
        return b""
    return content if b"BEGIN CERTIFICATE" in content else b""
