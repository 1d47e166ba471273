"""An organization while its renewal is executed, and the place of its Jobs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.network.model import Network
from bevel_tui.operations.object_parts import SCHEDULING, select_fields
from bevel_tui.plan.running.organization_certificates import (
    OrganizationCertificates,
    find_preparing_container,
    list_own_organizations,
    read_organization,
)
from bevel_tui.records.objects import Object


@dataclass(kw_only=True)
class RenewalSite:
    """A namespace whose Secrets change, and in which the Jobs for that run."""

    access: ConnectedCluster
    network: Network
    namespace: str

    async def find_job_settings(self) -> tuple[str, Object]:
        """An image with openssl, and fields for the spec of a Job's pod. Raises BevelError."""
        return self.network.probe_image, {}


@dataclass(kw_only=True)
class OrganizationRenewal(OrganizationCertificates, RenewalSite):
    """An organization with its cluster, and the state of its nodes."""

    #: number of channels that each orderer led at the last query
    leads: dict[str, int] = field(default_factory=dict)
    #: the nodes that were down when the replacements began, and have not returned
    down: set[str] = field(default_factory=set)

    @classmethod
    def begin(cls, decided: OrganizationCertificates, clusters: Mapping[str, ConnectedCluster]) -> OrganizationRenewal:
        """The state before the first change."""
        return cls(**{**vars(decided), "new": {}}, access=clusters[decided.organization.cluster])

    async def find_job_settings(self) -> tuple[str, Object]:
        """The image of the nodes' init container, unless the platform has one for bevel-tui's pods, and their scheduling."""
        container, spec = await evaluate_in(self.access, partial(find_preparing_container, self))
        has_own_image = self.network.platform.choose_probe_image(self.network) is not None
        image = self.network.probe_image if has_own_image else str(container["image"])
        return image, select_fields(spec, *SCHEDULING, "affinity")


async def read_own_organizations(
    network: Network, clusters: Mapping[str, ConnectedCluster]
) -> list[OrganizationRenewal]:
    """This operator's organizations that have a CA in these clusters now. Raises BevelError."""
    found = await evaluate(partial(list_own_organizations, network), begin_observation(network, clusters), clusters)
    return [OrganizationRenewal.begin(organization, clusters) for organization in found]


async def reread_secrets(org: OrganizationRenewal) -> None:
    """Observe the Secrets again after a change. Those of a renewed CA have other copies that are due. Raises BevelError."""
    org.known = (await evaluate_in(org.access, partial(read_organization, org.network, org.organization))).known
    names = {identity.name for identity in org.due}
    org.due = tuple(identity for identity in org.known.all if identity.name in names)
