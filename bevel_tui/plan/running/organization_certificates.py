"""An organization with a CA: its certificates as its Secrets have them, and those of them that are due."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import timedelta
from typing import cast

from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.renewal.renewal_records import (
    EnrolledIdentity,
    Identities,
    RenewalModule,
    parse_certificate,
)
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Object, Workload
from bevel_tui.records.renewal import Renewal, State
from bevel_tui.records.steps import ObjectRef

REMEDY = "Fix the problem shown, then run the same command again to continue."
#: annotation of the CA's Secret: seconds that a new certificate of the CA lasts. The certificate itself does not contain
#: them, because a renewed one keeps the first day of the old one
CA_PERIOD = "bevel-tui.dev/ca-period"
#: annotation of the CA's Secret while the run that renewed the CA is not finished: time of the renewal (ISO 8601)
UNFINISHED = "bevel-tui.dev/ca-renewed"


@dataclass
class OrganizationCertificates:
    """An organization that this operator runs. `own` is its platform's module, and `known` are its identities."""

    network: Network
    organization: Organization
    namespace: str
    own: RenewalModule
    known: Identities
    #: the time that a new certificate of the CA lasts. None: as long as the present one, which is the first
    ca_period: timedelta | None = None
    #: whether an unfinished run has renewed the CA already
    ca_renewed: bool = False
    #: whether the CA's certificate is due
    ca_due: bool = False
    #: why the CA's certificate is not renewed although it would be due
    ca_left: str = ""
    due: tuple[EnrolledIdentity, ...] = ()
    #: identities that cannot be renewed, each with the reason
    left: tuple[tuple[EnrolledIdentity, str], ...] = ()
    #: new certificates by Secret and key
    new: dict[tuple[str, str], bytes] = field(default_factory=dict)

    def report(self, state: State, one: EnrolledIdentity, text: str = "") -> Renewal:
        """Report the state of an identity."""
        ends = min(read_expiry(self.new.get((entry.secret, entry.certificate)) or entry.pem) for entry in one.held)
        return self._report(state, one.name, one.role, ends if state in {"enrolled", "renewed"} else one.ends, text)

    def report_ca(self, state: State, text: str = "") -> Renewal:
        """Report the state of the CA."""
        name = self.own.authority(self.network, self.organization)
        return self._report(state, name, "ca", read_expiry(self.known.ca), text)

    def _report(self, state: State, name: str, role: str, ends: float, text: str) -> Renewal:
        cluster = self.organization.cluster
        organization = self.organization.name
        return Renewal(
            state=state, cluster=cluster, organization=organization, name=name, role=role, ends=ends, text=text
        )

    def list_reports(self) -> Iterator[Renewal]:
        """Report the planned renewals, and the identities that cannot be renewed."""
        if self.ca_due:
            yield self.report_ca("due", _CUT_OFF if self.known.ca_before else "")
        if self.ca_left:
            yield self.report_ca("left", self.ca_left)
        for identity in self.due:
            reason = "its CA has a new certificate" if identity.outdated else ""
            yield self.report("due", identity, _CUT_OFF if identity.cut_off else reason)
        for identity, reason in self.left:
            yield self.report("left", identity, reason)


_CUT_OFF = "resuming an interrupted renewal"


def read_expiry(pem: bytes) -> float:
    """When a certificate expires, in seconds since the epoch."""
    return parse_certificate(pem).not_valid_after_utc.timestamp()


def renewal_error(words: str, *details: str) -> BevelError:
    """The error of a renewal that failed and can be run again."""
    return BevelError(Code.STEP_FAILED, words, remedy=REMEDY, details=details)


def read_identities(module: RenewalModule, secrets: Iterable[Object]) -> Identities:
    """The identities in a namespace's Secrets. The platform's module erases the values that it has read, so it gets copies."""
    return module.identities({**secret, "data": dict(secret.data)} for secret in map(KubeObject, secrets))


def read_organization(network: Network, organization: Organization, running: Running) -> OrganizationCertificates:
    """An organization of a platform with CAs, in which nothing is due yet."""
    module = cast("RenewalModule", platform(network.platform.type).renewal())
    namespace = namespace_of(network, organization)
    secrets = running.namespace(organization.cluster, namespace).secrets
    return OrganizationCertificates(network, organization, namespace, module, read_identities(module, secrets))


def list_own_organizations(network: Network, running: Running) -> list[OrganizationCertificates]:
    """This operator's organizations that have a CA in the observed clusters."""
    if platform(network.platform.type).renewal() is None:
        return []
    own = running.select_own(network)
    organizations = apply_to_each(lambda each: read_organization(network, each, running), own)
    return [each for each in organizations if each.known.ca and each.known.all]


def find_preparing_container(org: OrganizationCertificates, running: Running) -> tuple[Object, Object]:
    """The init container in which a node gets its certificates, and its pod's spec. Raises BevelError without nodes."""
    for identity in org.known.of("orderer", "peer"):
        ref = ObjectRef("apps/v1", "StatefulSet", org.own.workload(identity), org.namespace)
        spec = Workload(running.get(org.organization.cluster, ref)).pod_spec
        for container in spec.init_containers:
            if container.name == org.own.PREPARES:
                return container.json, spec.json
    raise BevelError(
        Code.STEP_FAILED,
        f"{org.organization.name} is stopped: namespace {org.namespace} has its keys, but none of its nodes.",
        remedy=f"New certificates need its CA and its nodes. Resume the network first: bevel-tui deploy {org.network.name}",
    )
