"""Records for the renewal of certificates with their existing keys, and the protocol of the platforms' `renewal`
modules."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, Literal, Protocol

from bevel_tui.records.objects import MutableObject
from bevel_tui.records.renewal import Role

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

    from bevel_tui.platforms.common.renewal.script_job import ScriptJob
    from bevel_tui.records.network import Network, Organization

#: suffix of the key under which a Secret keeps a replaced certificate
BEFORE = ".before-renewal"
#: annotation of a user's Secrets. They stay after a revocation, so that the user can return as after a leaked key
USER_STATE = "bevel-tui.dev/user"
REVOKING = "revoking"
REVOKED = "revoked"
REPLACED = "replaced"
#: annotation of a user's Secret: serial numbers (hexadecimal) of renewed certificates, which a restored CA has forgotten
EARLIER_SERIALS = "bevel-tui.dev/earlier-serials"
#: the ConfigMap with an organization's revocations; its keys for the lists, and for the identities that cannot log in
REVOCATIONS = "bevel-tui-revocations"
LISTS_KEY = "lists.json"
IDENTITIES_KEY = "identities"


@dataclass(frozen=True)
class HeldCertificate:
    """A certificate (PEM) in a Secret. `certificate` and `key` are the Secret's keys for the certificate and its
    private key. `before` is the replaced certificate, while the Secret still keeps it."""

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
        """The end of the certificate in seconds since the epoch."""
        return self.parsed.not_valid_after_utc.timestamp()


@dataclass(frozen=True, slots=True)
class AuthorityCopy:
    """An outdated copy (PEM) of the CA's certificate in an identity's Secret. `before` is set if the copy was renewed
    and the Secret still keeps the old one."""

    secret: str
    key: str
    pem: bytes
    before: bytes | None = None


@dataclass(frozen=True, slots=True)
class EnrolledIdentity:
    """A node or a user. `name` is the prefix of its Secrets (``orderer1``), and `enrolment` its name at the CA."""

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
        """The serial numbers of the certificates in its Secrets."""
        return {certificate.parsed.serial_number for certificate in self.held}

    @property
    def ends(self) -> float:
        """The earliest end of its certificates in seconds since the epoch."""
        return min(certificate.ends for certificate in self.held)

    @property
    def cut_off(self) -> bool:
        """Whether an earlier renewal was interrupted after it wrote new certificates and before it verified them."""
        return any(certificate.before is not None for certificate in self.held)

    @property
    def outdated(self) -> bool:
        """Whether its Secrets contain a certificate that the CA no longer uses."""
        return any(authority_copy.before is None for authority_copy in self.authorities)


@dataclass(frozen=True, slots=True)
class Identities:
    """All identities of a namespace. `ca` is the CA's certificate (PEM), and `ca_before` the replaced one until the
    renewal of the CA has finished. `administrators` are the contents of ``admincerts`` by MSP Secret."""

    ca: bytes
    all: tuple[EnrolledIdentity, ...]
    administrators: Mapping[str, bytes]
    ca_before: bytes | None = None

    def of(self, *roles: Role) -> tuple[EnrolledIdentity, ...]:
        """The identities with these roles."""
        return tuple(identity for identity in self.all if identity.role in roles)


def parse_certificate(pem: bytes) -> Certificate:
    """Parse a certificate (PEM). Raises ValueError."""
    from cryptography import x509

    return x509.load_pem_x509_certificate(pem)


def is_self_signed(certificate: Certificate) -> bool:
    """Whether its own key signed it. Equal names do not prove that: Corda's database and its CA have the same."""
    from cryptography.exceptions import InvalidSignature

    try:
        certificate.verify_directly_issued_by(certificate)
    except (InvalidSignature, TypeError, ValueError):
        return False
    return True


def is_authority(certificate: Certificate) -> bool:
    """Whether it may sign other certificates."""
    from cryptography.x509 import BasicConstraints

    return any(isinstance(each.value, BasicConstraints) and each.value.ca for each in certificate.extensions)


def describe_issuer(certificate: Certificate) -> str:
    """Why bevel-tui does not renew a certificate that somebody else issued, and who has to."""
    return f"it is not self-signed, so its issuer has to renew it ({certificate.issuer.rfc4514_string()})"


def subject_values(certificate: Certificate, attribute: str) -> tuple[str, ...]:
    """The values of ``CN`` or ``OU`` in a certificate's subject."""
    from cryptography.x509.oid import NameOID

    oid = {"CN": NameOID.COMMON_NAME, "OU": NameOID.ORGANIZATIONAL_UNIT_NAME}[attribute]
    return tuple(str(entry.value) for entry in certificate.subject.get_attributes_for_oid(oid))


def compute_fingerprint(pem: bytes) -> str:
    """The SHA-256 of a certificate in hex. Raises ValueError."""
    from cryptography.hazmat.primitives import hashes

    return parse_certificate(pem).fingerprint(hashes.SHA256()).hex()


def read_public_key(pem: bytes) -> bytes:
    """The public key (DER) in a certificate. Raises ValueError."""
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    return parse_certificate(pem).public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def replaced_by(copy: bytes, ca: bytes) -> bool:
    """Whether `ca` is another certificate for the same key as `copy` (both PEM)."""
    try:
        old, new = parse_certificate(copy), parse_certificate(ca)
    except ValueError:
        return False
    return old != new and old.public_key() == new.public_key()


def find_refusal(old: HeldCertificate, new: bytes, enrolment: str, ca: bytes) -> str | None:
    """The reason why a new certificate must not replace the old one. None if it can."""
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
    if certificate.not_valid_after_utc <= old.parsed.not_valid_after_utc:
        end = parse_certificate(ca).not_valid_after_utc
        return f"it expires no later than the old certificate, because the CA certificate expires on {end:%Y-%m-%d}"
    return None


@dataclass(frozen=True, slots=True)
class Enrolment:
    """A request for a new certificate for an existing key. `secret` contains the private key under `key` and the old
    certificate under `certificate`.

    `profile` is ``tls`` or empty; `hosts` are the names in the certificate.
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
        """The task as an argument of the script: words, with ``-`` for an empty value."""
        hosts = ",".join(self.hosts) or "-"
        profile = self.profile or "default"
        return f"enrol {self.number} {self.identity} {profile} {self.secret} {self.certificate} {self.key} {hosts}"


@dataclass(frozen=True, slots=True)
class RenewedNode:
    """A node that must be healthy. It must present the certificate with the SHA-256 `fingerprint` (hex; empty: any).
    With `channels`, it must be an active consenter in all its channels."""

    name: str
    host: str
    port: int
    fingerprint: str = ""
    channels: bool = False
    #: the IP address of an orderer's pod, which is tried first: the cluster's DNS keeps an old address for 30 s
    pod_address: str = ""

    @property
    def argument(self) -> str:
        """The task as an argument of the script."""
        expected = f"{self.fingerprint or '-'} {'channels' if self.channels else '-'}"
        address = f"[{self.pod_address}]" if ":" in self.pod_address else self.pod_address
        return f"node {self.name} {self.host} {self.port} {expected} {address}".rstrip()


@dataclass(frozen=True, slots=True)
class CertificateChange:
    """A change of an organization's certificates (PEM) in the ledger's configuration.

    ``replace`` replaces the CA's certificate `old` with `new`; ``add`` and ``remove`` change the administrators. With
    `signed_before`, the administrator signs with the replaced certificate that its Secret still keeps. ``revoke`` adds
    the lists in the ConfigMap `REVOCATIONS`, and reports all lists of the organization.
    """

    kind: Literal["replace", "add", "remove", "revoke"]
    old: bytes = b""
    new: bytes = b""
    signed_before: bool = False


@dataclass(frozen=True, slots=True)
class RenewalResults:
    """The results of the Job. `certificates` (PEM) and `refusals` are by task number, and `nodes` by name as (state,
    channels). `leads` of a channel: the node is its leader.

    A state is ``well``, ``silent``, ``other-certificate``, ``no-channels`` or ``no-consenter``.
    """

    certificates: Mapping[int, bytes]
    refusals: Mapping[int, str]
    nodes: Mapping[str, tuple[str, tuple[Mapping[str, Any], ...]]]


@dataclass(frozen=True, slots=True)
class RevocationRequest:
    """What a CA must revoke. `users` get their stored password and these attributes; an empty value removes one.
    `identities` are names at the CA, which can never log in again."""

    users: Mapping[str, Mapping[str, str]]
    identities: Sequence[str] = ()
    serials: Sequence[int] = ()


class RenewalModule(Protocol):
    """Module `renewal`: the platform's functions for renewing certificates. Pure."""

    #: the Secret with the CA's certificate
    CA_SECRET: str
    #: the init container of a node whose image the Job uses
    PREPARES: str
    #: part of the CA's error message for an unknown identity
    UNKNOWN: str
    #: descriptions of a node's states, by the names in `RenewalResults`
    STATES: Mapping[str, str]

    def identities(self, secrets: Iterable[MutableObject]) -> Identities:
        """Find the identities in a namespace's Secrets (as the API returns them). The result does not contain private
        keys."""
        ...

    def list_users(self, organization: Organization) -> dict[str, Mapping[str, str]]:
        """The attributes of the preset's users, by name."""
        ...

    def read_attributes(self, user: EnrolledIdentity) -> dict[str, str]:
        """The attributes in a user's certificate, without those that the CA adds."""
        ...

    def name_user(self, user: str, namespace: str) -> str:
        """A user's name at the CA."""
        ...

    def ca_admin_name(self, organization: Organization) -> str:
        """The name of the CA's own administrator."""
        ...

    def locate_password(self, enrolment: str) -> tuple[str, str]:
        """The Secret and the key with an identity's password. An open organization lacks the Secret."""
        ...

    def changeable_channels(self, network: Network, organization: Organization) -> tuple[str, ...]:
        """The places in the ledger that `build_ledger_job` changes."""
        ...

    def build_revocation_job(
        self, network: Network, organization: Organization, withdrawal: RevocationRequest, ca: bytes
    ) -> ScriptJob:
        """The Job that revokes at the CA. It reports each certificate as ``issued`` (DER in Base64), or ``refused``."""
        ...

    def is_administrator_in_ledger(self, organization: Organization) -> bool:
        """Whether the ledger contains the administrators' certificates, and not only their role."""
        ...

    def workload(self, one: EnrolledIdentity) -> str:
        """The StatefulSet of a node."""
        ...

    def authority(self, network: Network, organization: Organization) -> str:
        """The name of an organization's CA."""
        ...

    def authority_workload(self, network: Network, organization: Organization) -> str:
        """The StatefulSet of an organization's CA."""
        ...

    def build_ledger_job(
        self, network: Network, organization: Organization, change: CertificateChange
    ) -> ScriptJob | None:
        """The Job that changes the ledger's configuration. None if the ledger does not contain the certificate."""
        ...

    def vault_entries(
        self, known: Identities, changes: Mapping[str, Mapping[str, bytes]]
    ) -> dict[str, dict[str, bytes]]:
        """The entries in Vault that change with the certificates (PEM) in Secrets, by path below the organization's
        prefix."""
        ...

    def read_ledger(self, lines: Iterable[str]) -> Mapping[str, tuple[bool, str]]:
        """The results in the log of the ledger's Job: for each place in the ledger, whether it has the change, or
        else the reason."""
        ...

    def node(self, network: Network, one: EnrolledIdentity, namespace: str, fingerprint: str) -> RenewedNode:
        """The expected state of a node."""
        ...

    def build_renewal_job(self, namespace: str, tasks: Sequence[Enrolment | RenewedNode], ca_host: str) -> ScriptJob:
        """The Job that enrols identities and queries nodes. `ca_host` is a name in the CA's certificate."""
        ...

    def read_results(self, lines: Iterable[str]) -> RenewalResults:
        """Read the results from that Job's log."""
        ...
