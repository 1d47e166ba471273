"""The `renewal` module of Fabric: renew the certificates of nodes and administrators with their existing keys.

An orderer's public key identifies it as a consenter, so with the same key it keeps its place in every channel
(hyperledger/fabric: orderer/common/cluster/connections.go). During a renewal, a Secret contains the old certificate beside
the new one until the new one is proved. A later run uses this to find interrupted renewals.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator, Mapping

from bevel_tui.platforms.common.renewal.renewal_records import (
    BEFORE,
    EARLIER_SERIALS,
    USER_STATE,
    AuthorityCopy,
    EnrolledIdentity,
    HeldCertificate,
    Identities,
    RenewedNode,
    replaced_by,
    subject_values,
)
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.fabric.chart_facts import CA_CERTS
from bevel_tui.platforms.fabric.exposure.password_names import ca_admin_name
from bevel_tui.platforms.fabric.names import fabric_roles, has_system_channel, releases
from bevel_tui.platforms.fabric.renewal.renewal_channels import build_ledger_job, changeable_channels, read_ledger
from bevel_tui.platforms.fabric.renewal.renewal_job import build_renewal_job, build_revocation_job, read_results
from bevel_tui.platforms.fabric.renewal.users import list_users, locate_password, name_user, read_attributes
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject, MutableObject
from bevel_tui.records.renewal import Role

#: the functions of `RenewalModule` that other modules define
__all__ = [
    "build_ledger_job",
    "build_renewal_job",
    "build_revocation_job",
    "ca_admin_name",
    "changeable_channels",
    "list_users",
    "locate_password",
    "name_user",
    "read_attributes",
    "read_ledger",
    "read_results",
]

PREPARES = "certificates-init"
#: the CA's error code for a name that is not in its database, and for a wrong password (hyperledger/fabric-ca:
#: lib/caerrors)
UNKNOWN = '"code":20,'
_PORTS = {"orderer": 7050, "peer": 7051}
STATES = {
    "silent": "it is not responding",
    "other-certificate": "it presents a different certificate from the one in its Secret",
    "no-channels": "it has not joined a channel, or does not list its channels",
    "no-consenter": "it is not an active consenter in all its channels",
}
#: key in a Secret -> key in Vault, if they differ (fabric-catools/templates/configmap.yaml)
_VAULT_KEYS = {
    "cacrt": "ca_crt",
    "servercrt": "server_crt",
    "clientcrt": "client_crt",
    "clientkey": "client_key",
    "tls.crt": "rootca_pem",
}
_VAULT_FOLDERS = {"administrator": "users", "user": "users", "orderer": "orderers", "peer": "peers"}
CA_SECRET = CA_CERTS
#: suffix of a Secret's name -> (certificate, its key, profile at the CA)
_KINDS = {
    "-msp": (("signcerts", "keystore", ""),),
    "-tls": (("servercrt", "serverkey", "tls"), ("clientcrt", "clientkey", "tls")),
}
#: where the Secrets of nodes and persons contain the CA's certificate
_AUTHORITIES = ("cacerts", "tlscacerts", "cacrt")
#: OU in the CA's certificates -> role (hyperledger/fabric-ca: lib/serverenroll.go, setRequestOUs)
_ROLES: Mapping[str, Role] = {"admin": "administrator", "client": "user", "orderer": "orderer", "peer": "peer"}
#: persons first, because requests to orderers need a valid administrator
_ORDER: tuple[Role, ...] = ("administrator", "user", "orderer", "peer")


def is_administrator_in_ledger(organization: Organization) -> bool:
    """Whether the ledger contains the administrators' certificates. It does for organizations without peers, because
    the genesis Job writes NodeOUs only for those with peers."""
    return not fabric_roles(organization).peers


def authority(network: Network, organization: Organization) -> str:
    """The release of an organization's CA."""
    return next(release.name for release in releases(network, organization) if release.role == "ca")


def authority_workload(network: Network, organization: Organization) -> str:
    """The StatefulSet of an organization's CA."""
    return full_name("fabric-ca-server", authority(network, organization))


def workload(one: EnrolledIdentity) -> str:
    """The StatefulSet of an orderer or peer."""
    return f"fabric-{'orderernode' if one.role == 'orderer' else 'peernode'}-{one.name}"


def node(network: Network, one: EnrolledIdentity, namespace: str, fingerprint: str) -> RenewedNode:
    """The expected state of a node. Orderers report their channels only in networks without a system channel."""
    asks = one.role == "orderer" and not has_system_channel(network)
    return RenewedNode(one.name, f"{one.name}.{namespace}", _PORTS[one.role], fingerprint, asks)


def vault_entries(known: Identities, changes: Mapping[str, Mapping[str, bytes]]) -> dict[str, dict[str, bytes]]:
    """The entries in Vault that change with the certificates (PEM) in Secrets, by path below the organization's
    prefix."""
    roles = {certificate.secret: identity.role for identity in known.all for certificate in identity.held}
    entries: dict[str, dict[str, bytes]] = {}
    for secret, data in changes.items():
        path = "ca" if secret == CA_SECRET else f"{_VAULT_FOLDERS[roles[secret]]}/{secret}"
        entries[path] = {_VAULT_KEYS.get(key, key): pem for key, pem in data.items()}
    return entries


def identities(secrets: Iterable[MutableObject]) -> Identities:
    """Find the identities in a namespace's Secrets (as returned by the API). Secret values are not kept."""
    held: dict[str, list[HeldCertificate]] = {}
    administrators: dict[str, bytes] = {}
    copies: dict[str, list[AuthorityCopy]] = {}
    annotations: dict[str, Mapping[str, str]] = {}
    ca, ca_before = b"", None
    for secret in secrets:
        data, view = secret.pop("data", None) or {}, KubeObject(secret)
        name, owner = view.name, view.name[:-4]
        annotations[name] = view.annotations
        if name == CA_SECRET:
            ca, ca_before = _decode_certificate(data, "tls.crt"), _decode_replaced(data, "tls.crt")
        for certificate in _read_held(name, data):
            held.setdefault(owner, []).append(certificate)
        copies.setdefault(owner, []).extend(_read_copies(name, data))
        if name.endswith("-msp") and (pem := _decode_certificate(data, "admincerts")):
            administrators[name] = pem
        data.clear()
    known_identities = []
    for owner, certificates in held.items():
        outdated = _select_outdated(copies[owner], ca)
        if identity := _make_identity(owner, tuple(certificates), outdated, annotations[certificates[0].secret]):
            known_identities.append(identity)
    known_identities.sort(key=lambda entry: (_ORDER.index(entry.role), entry.name))
    return Identities(ca, tuple(known_identities), administrators, ca_before)


def _read_held(secret: str, data: Mapping[str, str]) -> Iterator[HeldCertificate]:
    for certificate, key, profile in _KINDS.get(secret[-4:], ()):
        if key in data and (pem := _decode_certificate(data, certificate)):
            yield HeldCertificate(secret, certificate, key, profile, pem, _decode_replaced(data, certificate))


def _read_copies(secret: str, data: Mapping[str, str]) -> Iterator[AuthorityCopy]:
    for key in _AUTHORITIES:
        if pem := _decode_certificate(data, key):
            yield AuthorityCopy(secret, key, pem, _decode_replaced(data, key))


def _select_outdated(copies: Iterable[AuthorityCopy], ca: bytes) -> tuple[AuthorityCopy, ...]:
    return tuple(copy for copy in copies if copy.before or replaced_by(copy.pem, ca))


def _decode_replaced(data: Mapping[str, str], key: str) -> bytes | None:
    return _decode_certificate(data, key + BEFORE) or None


def _make_identity(
    name: str,
    certificates: tuple[HeldCertificate, ...],
    authorities: tuple[AuthorityCopy, ...],
    marks: Mapping[str, str],
) -> EnrolledIdentity | None:
    try:
        certificate = certificates[0].parsed
    except ValueError:
        return None
    role = next((_ROLES[unit] for unit in subject_values(certificate, "OU") if unit in _ROLES), None)
    enrolment = next(iter(subject_values(certificate, "CN")), "")
    if not role or not enrolment:
        return None
    earlier_serials = frozenset(int(text, 16) for text in re.findall("[0-9a-f]+", marks.get(EARLIER_SERIALS, "")))
    return EnrolledIdentity(
        name, enrolment, role, certificates, authorities, marks.get(USER_STATE, ""), earlier_serials
    )


def _decode_certificate(data: Mapping[str, str], key: str) -> bytes:
    try:
        content = base64.b64decode(data.get(key) or "")
    except ValueError:
        return b""
    return content if b"BEGIN CERTIFICATE" in content else b""
