"""An organization while its renewal is executed."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.network.model import Network
from bevel_tui.plan.running.organization_certificates import (
    OrganizationCertificates,
    list_own_organizations,
    read_organization,
)


@dataclass(kw_only=True)
class OrganizationRenewal(OrganizationCertificates):
    """An organization with its cluster, and the state of its nodes."""

    access: ConnectedCluster
    #: number of channels that each orderer led at the last query
    leads: dict[str, int] = field(default_factory=dict)
    #: the nodes that were down when the replacements began, and have not returned
    down: set[str] = field(default_factory=set)

    @classmethod
    def begin(cls, decided: OrganizationCertificates, clusters: Mapping[str, ConnectedCluster]) -> OrganizationRenewal:
        """The state before the first change."""
        return cls(**{**vars(decided), "new": {}}, access=clusters[decided.organization.cluster])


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
