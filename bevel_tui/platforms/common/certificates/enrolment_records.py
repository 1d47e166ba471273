"""Data types for the certificates that an organization's CA issues, and the protocol for the `enrolment` modules."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, Literal, Protocol

from bevel_tui.records.objects import MutableObject
from bevel_tui.records.renewal import Role
from bevel_tui.records.steps import Step

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

    from bevel_tui.platforms.common.certificates.script_job import ScriptJob
    from bevel_tui.records.network import Network, Organization

#: suffix of the Secret key that retains a replaced certificate
BEFORE = ".before-renewal"
#: annotation on a user's Secrets, which are retained after a revocation so that the user can be reinstated, as after a
#: key leak
USER_STATE = "bevel-tui.dev/user"
REVOKING = "revoking"
REVOKED = "revoked"
REPLACED = "replaced"
#: annotation on a user's Secret with the hex serial numbers of renewed certificates, which a restored CA would not know
#: about
EARLIER_SERIALS = "bevel-tui.dev/earlier-serials"
#: the ConfigMap with an organization's revocations, and its keys for the revocation lists and the blocked identities
REVOCATIONS = "bevel-tui-revocations"
LISTS_KEY = "lists.json"
IDENTITIES_KEY = "identities"


@dataclass(frozen=True)
class HeldCertificate:
    """A certificate (PEM) stored in a Secret.

    `certificate` and `key` are the Secret's data keys for the certificate and its private key. `before` is the previous
    certificate, if the Secret still retains it.
    """

    secret: str
    certificate: str
    key: str
    profile: str
    pem: bytes
    before: bytes | None = None

    @cached_property
    def parsed(self) -> Certificate:
        """The parsed certificate."""
        return parse_certificate(self.pem)

    @property
    def ends(self) -> float:
        """When the certificate expires, in seconds since the epoch."""
        return self.parsed.not_valid_after_utc.timestamp()


@dataclass(frozen=True, slots=True)
class AuthorityCopy:
    """An outdated copy (PEM) of the CA certificate in an identity's Secret.

    `before` is set if the copy has been renewed and the Secret still retains the old one.
    """

    secret: str
    key: str
    pem: bytes
    before: bytes | None = None


@dataclass(frozen=True, slots=True)
class EnrolledIdentity:
    """A node or user that is enrolled with the CA.

    `name` is the prefix of its Secrets (``orderer1``), and `enrolment` is the name under which it is registered with
    the CA.
    """

    name: str
    enrolment: str
    role: Role
    held: tuple[HeldCertificate, ...]
    authorities: tuple[AuthorityCopy, ...] = ()
    #: the values of `USER_STATE` and `EARLIER_SERIALS`
    state: str = ""
    earlier_serials: frozenset[int] = frozenset()

    @property
    def serials(self) -> set[int]:
        """The serial numbers of the certificates in the identity's Secrets."""
        return {certificate.parsed.serial_number for certificate in self.held}

    @property
    def ends(self) -> float:
        """When the first of the identity's certificates expires, in seconds since the epoch."""
        return min(certificate.ends for certificate in self.held)

    @property
    def cut_off(self) -> bool:
        """Whether an earlier renewal was interrupted after writing new certificates but before verifying them."""
        return any(certificate.before is not None for certificate in self.held)

    @property
    def outdated(self) -> bool:
        """Whether the identity's Secrets contain a certificate that the CA no longer uses."""
        return any(authority_copy.before is None for authority_copy in self.authorities)


@dataclass(frozen=True, slots=True)
class Identities:
    """All identities in a namespace.

    `ca` is the CA certificate (PEM), and `ca_before` is the previous one while the CA's renewal is in progress.
    `administrators` maps each MSP Secret to the contents of its ``admincerts``.
    """

    ca: bytes
    all: tuple[EnrolledIdentity, ...]
    administrators: Mapping[str, bytes]
    ca_before: bytes | None = None

    def of(self, *roles: Role) -> tuple[EnrolledIdentity, ...]:
        """Return the identities with the given roles."""
        return tuple(identity for identity in self.all if identity.role in roles)


def read_dns_names(pem: bytes) -> tuple[str, ...]:
    """Return the DNS names in a certificate's Subject Alternative Name extension."""
    from cryptography import x509

    try:
        names = parse_certificate(pem).extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return ()
    return tuple(names.get_values_for_type(x509.DNSName))


def parse_certificate(pem: bytes) -> Certificate:
    """Parse a PEM certificate. Raises ValueError if it is invalid."""
    from cryptography import x509

    return x509.load_pem_x509_certificate(pem)


def is_self_signed(certificate: Certificate) -> bool:
    """Return whether a certificate is signed with its own key.

    Comparing subject and issuer is not enough, because Corda's database has the same name as its CA.
    """
    return is_issued_by(certificate, certificate)


def leads_to_root(pem: bytes) -> bool:
    """Return whether the PEM text has the whole chain from its first certificate to a self-signed one."""
    from cryptography import x509

    try:
        current, *others = x509.load_pem_x509_certificates(pem)
    except ValueError:
        return False
    while not is_self_signed(current):
        issuers = [other for other in others if is_issued_by(current, other)]
        if not issuers:
            return False
        current = max(issuers, key=is_self_signed)  # a root may also be cross-signed
        others.remove(current)
    return True


def is_issued_by(certificate: Certificate, issuer: Certificate) -> bool:
    """Return whether `issuer` has signed a certificate."""
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm

    try:
        certificate.verify_directly_issued_by(issuer)
    except (InvalidSignature, UnsupportedAlgorithm, TypeError, ValueError):
        return False
    return True


def is_authority(certificate: Certificate) -> bool:
    """Return whether a certificate is allowed to sign other certificates."""
    from cryptography.x509 import BasicConstraints

    return any(isinstance(each.value, BasicConstraints) and each.value.ca for each in certificate.extensions)


def describe_issuer(certificate: Certificate) -> str:
    """Explain that a certificate must be renewed by its issuer rather than by bevel-tui."""
    return f"it is not self-signed, so its issuer has to renew it ({certificate.issuer.rfc4514_string()})"


def subject_values(certificate: Certificate, attribute: str) -> tuple[str, ...]:
    """Return the ``CN`` or ``OU`` values in a certificate's subject."""
    from cryptography.x509.oid import NameOID

    oid = {"CN": NameOID.COMMON_NAME, "OU": NameOID.ORGANIZATIONAL_UNIT_NAME}[attribute]
    return tuple(str(entry.value) for entry in certificate.subject.get_attributes_for_oid(oid))


def compute_fingerprint(pem: bytes) -> str:
    """Return a certificate's SHA-256 fingerprint in hex. Raises ValueError if the PEM is invalid."""
    from cryptography.hazmat.primitives import hashes

    return parse_certificate(pem).fingerprint(hashes.SHA256()).hex()


def read_public_key(pem: bytes) -> bytes:
    """Return a certificate's public key as DER. Raises ValueError if the PEM is invalid."""
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    return parse_certificate(pem).public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def replaced_by(copy: bytes, ca: bytes) -> bool:
    """Return whether `ca` is a renewal of `copy`: a different certificate for the same key. Both are PEM."""
    try:
        old, new = parse_certificate(copy), parse_certificate(ca)
    except ValueError:
        return False
    return old != new and old.public_key() == new.public_key()


def find_refusal(old: HeldCertificate, new: bytes, enrolment: str, ca: bytes) -> str | None:
    """Return why a new certificate must not replace the old one, or None if it is acceptable."""
    from cryptography.exceptions import InvalidSignature

    try:
        certificate = parse_certificate(new)
        certificate.verify_directly_issued_by(parse_certificate(ca))
    except (ValueError, TypeError, InvalidSignature):
        return "it was not issued by the organization's CA"
    if certificate.public_key() != old.parsed.public_key():
        return "it was issued for a different key"
    if enrolment not in subject_values(certificate, "CN"):
        return "it was issued for a different name"
    if set(subject_values(certificate, "OU")) != set(subject_values(old.parsed, "OU")):
        return "it was issued for a different role or affiliation"
    new_end = certificate.not_valid_after_utc
    old_end = old.parsed.not_valid_after_utc
    ca_end = parse_certificate(ca).not_valid_after_utc
    if ca_end <= new_end <= old_end:
        return f"it expires no later than the old certificate, because the CA certificate expires on {ca_end:%Y-%m-%d}"
    # Fabric CA rounds to the minute, so a certificate that was only just issued is renewed with the same expiry.
    if new_end < old_end:
        return (
            f"it expires before the old certificate, because the CA only issues certificates until {new_end:%Y-%m-%d}"
        )
    return None


@dataclass(frozen=True, slots=True)
class Enrolment:
    """A request for a new certificate for an existing key.

    `secret` contains the private key under `key` and the old certificate under `certificate`. `profile` is ``tls`` or
    empty, and `hosts` are the hostnames to include in the certificate.
    """

    number: int
    identity: str
    profile: str
    secret: str
    certificate: str
    key: str
    hosts: tuple[str, ...] = ()

    @property
    def argument(self) -> str:
        """The task as a script argument: space-separated fields, with ``-`` for an empty value."""
        hosts = ",".join(self.hosts) or "-"
        profile = self.profile or "default"
        return f"enrol {self.number} {self.identity} {profile} {self.secret} {self.certificate} {self.key} {hosts}"


@dataclass(frozen=True, slots=True)
class RenewedNode:
    """A node whose health must be verified during a renewal.

    The node must present the certificate with the hex SHA-256 `fingerprint`, or any certificate if that is empty. If
    `channels` is true, it must also be an active consenter in all of its channels.
    """

    name: str
    host: str
    port: int
    fingerprint: str = ""
    channels: bool = False
    #: the orderer pod's IP address, which is tried first because the cluster's DNS caches an old address for 30 s
    pod_address: str = ""

    @property
    def argument(self) -> str:
        """The task as a script argument."""
        expected = f"{self.fingerprint or '-'} {'channels' if self.channels else '-'}"
        address = f"[{self.pod_address}]" if ":" in self.pod_address else self.pod_address
        return f"node {self.name} {self.host} {self.port} {expected} {address}".rstrip()


@dataclass(frozen=True, slots=True)
class CertificateChange:
    """A change to an organization's certificates (PEM) in the ledger's configuration.

    ``replace`` replaces the CA certificate `old` with `new`, and ``add`` and ``remove`` change the administrators.
    ``revoke`` adds the lists from the `REVOCATIONS` ConfigMap and reports all of the organization's lists. If
    `signed_before` is true, the administrator signs with the previous certificate that its Secret still retains.
    """

    kind: Literal["replace", "add", "remove", "revoke"]
    old: bytes = b""
    new: bytes = b""
    signed_before: bool = False
    #: the channels to leave out
    skipped_channels: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class RenewalResults:
    """The results of a renewal Job.

    `certificates` (PEM) and `refusals` are keyed by task number. `nodes` maps each node's name to (state, channels),
    where a channel's `leads` entry is true if the node is its leader. The state is ``well``, ``silent``,
    ``other-certificate``, ``no-channels`` or ``no-consenter``.
    """

    certificates: Mapping[int, bytes]
    refusals: Mapping[int, str]
    nodes: Mapping[str, tuple[str, tuple[Mapping[str, Any], ...]]]


@dataclass(frozen=True, slots=True)
class RevocationRequest:
    """The users, identities and certificate serial numbers that a CA must revoke.

    `users` maps each user to its attributes. The CA resets the user's password to the stored one and sets the
    attributes, removing those with an empty value. `identities` are names registered with the CA that will never be
    able to log in again.
    """

    users: Mapping[str, Mapping[str, str]]
    identities: Sequence[str] = ()
    serials: Sequence[int] = ()


class EnrolmentModule(Protocol):
    """The `enrolment` module, with which `deploy` and `renew` issue and revoke certificates. All methods are pure."""

    #: the Secret with the CA's certificate
    CA_SECRET: str
    #: the node init container whose image the Job uses
    PREPARES: str
    #: part of the CA's error message for an unknown identity
    UNKNOWN: str
    #: node state in `RenewalResults` -> its description
    STATES: dict[str, str]

    def read_identities(self, secrets: Iterable[MutableObject]) -> Identities:
        """Find the identities in a namespace's Secrets, as returned by the API. The result does not contain private
        keys.
        """
        ...

    def list_users(self, organization: Organization) -> dict[str, Mapping[str, str]]:
        """Return the attributes of each user in the preset, keyed by name."""
        ...

    def read_attributes(self, user: EnrolledIdentity) -> dict[str, str]:
        """Return the attributes in a user's certificate, except those that the CA adds."""
        ...

    def name_user(self, user: str, namespace: str) -> str:
        """Return the name under which a user is registered with the CA."""
        ...

    def ca_admin_name(self, organization: Organization) -> str:
        """Return the name of the CA's own administrator."""
        ...

    def locate_password(self, enrolment: str) -> tuple[str, str]:
        """Return the Secret and key that hold an identity's password. Open organizations do not have this Secret."""
        ...

    def list_pending_channels(
        self, network: Network, organization: Organization, steps: Sequence[Step], pending_ids: Container[str]
    ) -> frozenset[str]:
        """Return the channels that the organization cannot change until the steps in `pending_ids` are done."""
        ...

    def changeable_channels(self, network: Network, organization: Organization) -> tuple[str, ...]:
        """Return the channels that `build_ledger_job` changes."""
        ...

    def build_revocation_job(
        self, network: Network, organization: Organization, withdrawal: RevocationRequest, ca: bytes
    ) -> ScriptJob:
        """Build the Job that performs a revocation at the CA. It reports each certificate as ``issued`` (base64 DER) or
        ``refused``.
        """
        ...

    def is_administrator_in_ledger(self, organization: Organization) -> bool:
        """Return whether the ledger stores the administrators' certificates rather than only their role."""
        ...

    def workload(self, one: EnrolledIdentity) -> str:
        """Return the name of a node's StatefulSet."""
        ...

    def authority(self, network: Network, organization: Organization) -> str:
        """Return the name of an organization's CA."""
        ...

    def name_ca_host(self, network: Network, organization: Organization) -> str:
        """Return the hostname at which an organization's new nodes enrol."""
        ...

    def authority_workload(self, network: Network, organization: Organization) -> str:
        """Return the name of the StatefulSet that runs an organization's CA."""
        ...

    def build_ledger_job(
        self, network: Network, organization: Organization, change: CertificateChange
    ) -> ScriptJob | None:
        """Build the Job that changes the ledger's configuration, or return None if the ledger does not contain the
        certificate.
        """
        ...

    def vault_entries(
        self, known: Identities, changes: Mapping[str, Mapping[str, bytes]]
    ) -> dict[str, dict[str, bytes]]:
        """Return the Vault entries to update when certificates (PEM) in Secrets change.

        The entries are keyed by their path, relative to the organization's prefix.
        """
        ...

    def read_ledger(self, lines: Iterable[str]) -> Mapping[str, tuple[bool, str]]:
        """Parse the ledger Job's log into a result for each channel: whether it has the change and, if not, why."""
        ...

    def node(self, network: Network, one: EnrolledIdentity, namespace: str, fingerprint: str) -> RenewedNode:
        """Return the expected state of a node."""
        ...

    def build_renewal_job(self, namespace: str, tasks: Sequence[Enrolment | RenewedNode], ca_host: str) -> ScriptJob:
        """Build the Job that enrols identities and queries nodes.

        `ca_host` must be a hostname in the CA's certificate.
        """
        ...

    def read_results(self, lines: Iterable[str]) -> RenewalResults:
        """Parse the results from the renewal Job's log."""
        ...
