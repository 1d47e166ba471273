"""The addresses of Indy's stewards: IP addresses without host names, and two ports for each steward."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import Ports, identify_release, namespace_of
from bevel_tui.platforms.common.step_ids import address_step_id
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.platforms.indy.names import indy_roles
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ClusterFact, Endpoint, ObjectRef, Recorded

#: ports of a node inside its cluster, as in the charts' samples for Ambassador
NODE_PORT, CLIENT_PORT = 9711, 9712

#: `Endpoint.probe` for the client ports
CLIENTS = "indy-client"


@dataclass(frozen=True, slots=True)
class StewardAddresses:
    """The addresses and ports of all stewards of a network."""

    network: Network
    ports: Ports

    @property
    def at_nodes(self) -> bool:
        """Whether stewards are reachable at the nodes of their cluster, without a gateway."""
        return self.network.gateway.type == "none"

    def public_ip(self, organization: Organization) -> str | ClusterFact:
        """The IP address of an organization's stewards: from the preset, or else a fact that its cluster provides."""
        return self.network.cluster(organization.cluster).public_ip or ClusterFact(
            "node-address" if self.at_nodes else "gateway-address", cluster=organization.cluster
        )

    def address_needs(self, organizations: Iterable[Organization]) -> tuple[str, ...]:
        """The steps that find the addresses of the gateways in front of these organizations' stewards."""
        if self.at_nodes:
            return ()
        clusters = (self.network.cluster(o.cluster) for o in organizations if indy_roles(o).stewards)
        return tuple(dict.fromkeys(address_step_id(c.name) for c in clusters if c.public_ip is None))

    def outer_ports(self, organization: Organization, steward: str) -> tuple[int, int]:
        """The ports for other nodes and for clients, at the gateway or at the cluster's nodes."""
        first = self.ports[organization.cluster, namespace_of(self.network, organization), steward]
        return first, first + 1

    def inner_ports(self, organization: Organization, steward: str) -> tuple[int, int]:
        """The ports of the Service. Without a gateway, they equal the outer ports (README,
        values/noproxy-and-novault)."""
        return self.outer_ports(organization, steward) if self.at_nodes else (NODE_PORT, CLIENT_PORT)

    def endpoints(
        self, organization: Organization, release: NamedRelease, *, recorded: bool = True
    ) -> tuple[Endpoint, ...]:
        """The two raw TCP endpoints of a steward, for other nodes and for clients. `recorded`: whether the genesis
        names it."""
        namespace = namespace_of(self.network, organization)
        genesis = ObjectRef("v1", "ConfigMap", "ptg", namespace)
        own_keys = ObjectRef("v1", "Secret", f"{release.name}-node-public-verif-keys", namespace)
        ip = self.public_ip(organization)
        placeholder = f"<{'a node' if self.at_nodes else 'gateway'} of {organization.cluster}>"
        entry = "txn.data.data"
        inner, outer = self.inner_ports(organization, release.name), self.outer_ports(organization, release.name)
        return tuple(
            Endpoint(
                id=f"{identify_release(self.network, organization, release.name)}/{side}",
                cluster=organization.cluster,
                organization=organization.name,
                release=release.name,
                host=ip if isinstance(ip, str) else placeholder,
                port=external,
                protocol="tcp",
                probe=CLIENTS if side == "client" else "zmq",
                trust=None if side == "node" else (genesis, GENESIS["ptg"]) if recorded else (own_keys, "value"),
                service=f"{release.name}.{namespace}:{port}",
                address=None if isinstance(ip, str) else ip,
                recorded=Recorded(genesis, GENESIS["ptg"], release.name, f"{entry}.alias", f"{entry}.{side}_ip")
                if recorded
                else None,
                node_port=self.at_nodes,
            )
            for side, port, external in zip(("node", "client"), inner, outer, strict=True)
        )
