"""Track an organization's state during a renewal, and where the renewal Jobs run."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.network.model import Network
from bevel_tui.operations.object_parts import SCHEDULING, select_fields
from bevel_tui.plan.observed.organization_certificates import (
    OrganizationCertificates,
    find_preparing_container,
    list_own_organizations,
    read_organization,
)
from bevel_tui.records.objects import Object


@dataclass(kw_only=True)
class RenewalSite:
    """A namespace whose Secrets are being renewed, and in which the renewal Jobs run."""

    access: ConnectedCluster
    network: Network
    namespace: str

    async def find_job_settings(self) -> tuple[str, Object]:
        """Return an image that includes openssl, and extra pod spec fields for a Job. Raises BevelError."""
        return self.network.probe_image, {}


@dataclass(kw_only=True)
class OrganizationRenewal(OrganizationCertificates, RenewalSite):
    """An organization that is being renewed, with its cluster connection and the state of its nodes."""

    #: number of channels that each orderer led at the last query
    leads: dict[str, int] = field(default_factory=dict)
    #: the nodes that were down when the renewal started and have not recovered
    down: set[str] = field(default_factory=set)
    #: the channels that other operators have yet to create or open, which get the revocation lists in a later run
    pending_channels: frozenset[str] = frozenset()

    @classmethod
    def begin(cls, decided: OrganizationCertificates, clusters: Mapping[str, ConnectedCluster]) -> OrganizationRenewal:
        """Create the initial state for renewing an organization."""
        return cls(**{**vars(decided), "new": {}}, access=clusters[decided.organization.cluster])

    async def find_job_settings(self) -> tuple[str, Object]:
        """Return the image and the scheduling settings for a Job, both taken from the nodes' pods.

        The image is that of the nodes' init container, unless the platform provides an image for bevel-tui's pods.
        """
        container, spec = await evaluate_in(self.access, partial(find_preparing_container, self))
        has_own_image = self.network.platform.choose_probe_image(self.network) is not None
        image = self.network.probe_image if has_own_image else str(container["image"])
        return image, select_fields(spec, *SCHEDULING, "affinity")


async def read_own_organizations(
    network: Network, clusters: Mapping[str, ConnectedCluster]
) -> list[OrganizationRenewal]:
    """Return the managed organizations that currently have a CA in these clusters. Raises BevelError."""
    found = await evaluate(partial(list_own_organizations, network), start_observation(network, clusters), clusters)
    return [OrganizationRenewal.begin(organization, clusters) for organization in found]


async def reread_secrets(org: OrganizationRenewal) -> None:
    """Reload the organization's Secrets after a change. Raises BevelError.

    This is needed after renewing the CA, for example, which makes the copies of its certificate in other Secrets
    outdated.
    """
    org.known = (await evaluate_in(org.access, partial(read_organization, org.network, org.organization))).known
    names = {identity.name for identity in org.due}
    org.due = tuple(identity for identity in org.known.all if identity.name in names)
