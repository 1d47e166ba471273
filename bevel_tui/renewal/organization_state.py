"""The state of an organization during a renewal: its cluster, its Secrets, and its new certificates."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from bevel_tui.clusters.connect_clusters import connect_all
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.renewal.renewal_records import Identities, Identity, RenewalModule, parse_certificate
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.renewal import Renewal, State

REMEDY = "Fix the problem shown, then run the same command again to continue."
#: annotation of the CA's Secret: seconds that a new certificate of the CA lasts. The certificate itself does not contain
#: them, because a renewed one keeps the first day of the old one
CA_PERIOD = "bevel-tui.dev/ca-period"
#: annotation of the CA's Secret while the run that renewed the CA is not finished: time of the renewal (ISO 8601)
UNFINISHED = "bevel-tui.dev/ca-renewed"


@dataclass(slots=True)
class OrganizationRenewal:
    """An organization that this operator runs, and the state of its renewal."""

    network: Network
    organization: Organization
    access: Access
    namespace: str
    own: RenewalModule
    known: Identities
    #: the time that a new certificate of the CA lasts. None: as long as the present one, which is the first
    ca_period: timedelta | None = None
    #: whether an unfinished run has renewed the CA already
    ca_renewed: bool = False
    #: whether the CA's certificate is due
    ca_due: bool = False
    due: tuple[Identity, ...] = ()
    #: identities that cannot be renewed, each with the reason
    left: tuple[tuple[Identity, str], ...] = ()
    #: new certificates by Secret and key
    new: dict[tuple[str, str], bytes] = field(default_factory=dict)
    #: number of channels that each orderer led at the last query
    leads: dict[str, int] = field(default_factory=dict)
    #: the nodes that were down when the replacements began, and have not returned
    down: set[str] = field(default_factory=set)

    def say(self, state: State, one: Identity, text: str = "") -> Renewal:
        """Report the state of an identity."""
        ends = min(end_of_validity(self.new.get((entry.secret, entry.certificate)) or entry.pem) for entry in one.held)
        return Renewal(
            state=state,
            cluster=self.access.name,
            organization=self.organization.name,
            name=one.name,
            role=one.role,
            ends=ends if state in {"enrolled", "renewed"} else one.ends,
            text=text,
        )

    def say_ca(self, state: State, text: str = "") -> Renewal:
        """Report the state of the CA."""
        return Renewal(
            state=state,
            cluster=self.access.name,
            organization=self.organization.name,
            name=self.own.authority(self.network, self.organization),
            role="ca",
            ends=end_of_validity(self.known.ca),
            text=text,
        )

    def planned(self) -> Iterator[Renewal]:
        """Report the planned renewals, and the identities that cannot be renewed."""
        if self.ca_due:
            yield self.say_ca("due", _CUT_OFF if self.known.ca_before else "")
        for identity in self.due:
            yield self.say(
                "due",
                identity,
                _CUT_OFF if identity.cut_off else "its CA has a new certificate" if identity.outdated else "",
            )
        for identity, reason in self.left:
            yield self.say("left", identity, reason)


_CUT_OFF = "resuming an interrupted renewal"


def end_of_validity(pem: bytes) -> float:
    """The end of a certificate's validity, in seconds since the epoch."""
    return parse_certificate(pem).not_valid_after_utc.timestamp()


def renewal_error(words: str, *details: str) -> BevelError:
    """The error of a renewal that failed and can be run again."""
    return BevelError(Code.STEP_FAILED, words, remedy=REMEDY, details=details)


async def connect_own_clusters(network: Network, kubeconfig: str | None) -> dict[str, Access]:
    """Connect to the clusters of this operator's organizations. Raises BevelError."""
    return await connect_all(network, {org.cluster for org in network.organizations if org.managed}, kubeconfig)


async def read_own_organizations(network: Network, clusters: Mapping[str, Access]) -> list[OrganizationRenewal]:
    """This operator's organizations that have a CA in these clusters. Raises BevelError."""
    own, organizations = platform(network.platform.type).renewal(), []
    for organization in network.organizations:
        if own is not None and organization.managed and organization.cluster in clusters:
            access, namespace = clusters[organization.cluster], namespace_of(network, organization)
            known = own.identities(await list_secrets(access, namespace))
            if known.ca and known.all:
                organizations.append(OrganizationRenewal(network, organization, access, namespace, own, known))
    return organizations


async def reread_secrets(org: OrganizationRenewal) -> None:
    """Read the Secrets again after the CA was renewed, because their copies of its old certificate are due. Raises
    BevelError."""
    org.known = org.own.identities(await list_secrets(org.access, org.namespace))
    names = {identity.name for identity in org.due}
    org.due = tuple(identity for identity in org.known.all if identity.name in names)


async def list_secrets(access: Access, namespace: str) -> list[dict[str, Any]]:
    """The Secrets of a namespace, without Helm's records. Raises BevelError."""
    try:
        return await access.client.list("v1", "Secret", namespace, labels="owner!=helm")
    except ApiError as error:
        if error.status == 403:
            message = f"You do not have permission to read Secrets in namespace {namespace} in cluster {access.name}: {error.message}"
            raise BevelError(Code.ACCESS_DENIED, message) from None
        raise BevelError(Code.CLUSTER_UNREACHABLE, f"Cluster {access.name} cannot be used: {error.message}") from None
