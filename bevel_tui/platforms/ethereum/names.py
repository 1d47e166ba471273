"""The names in a Besu or GoQuorum network: releases, hosts, and the objects of their charts."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import domain_of, is_joining, namespace_of
from bevel_tui.platforms.common.shared_names import LABEL, STATEFUL_SET, whole_name, with_preserved_names
from bevel_tui.platforms.ethereum.besu_settings import BesuRoles
from bevel_tui.platforms.ethereum.quorum_settings import QuorumRoles
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import Endpoint

#: charts of Ethereum nodes, which have their own p2p port and host
NODE_CHARTS = frozenset({"besu-node", "quorum-node"})


def besu_roles(organization: Organization) -> BesuRoles:
    """The organization's Besu nodes, with the model's defaults for missing values."""
    return organization.nodes("besu", BesuRoles)


def ethereum_roles(network: Network, organization: Organization) -> BesuRoles | QuorumRoles:
    """The organization's validators and members on either platform."""
    return organization.nodes("quorum", QuorumRoles) if network.platform.type == "quorum" else besu_roles(organization)


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """Genesis, validators and members, in the order of their installation. Besu counts from 1, and GoQuorum from 0.

    A node finds its key from the genesis only with the name ``validator-<i>``. Other nodes are called
    ``validator-<org>-<i>`` (only Besu has them) and ``member-<org>-<i>``. These names are unique over the network, because
    hosts do not contain the namespace. They are also no substring of ``<org>-bes``, with which Besu's charts would confuse them.
    """
    kind = network.platform.type
    roles = ethereum_roles(network, organization)
    first = 1 if kind == "besu" else 0
    is_outside_genesis = kind == "besu" and is_joining(network, organization)
    validator = f"validator-{organization.name}" if is_outside_genesis else "validator"

    def node(name: str, role: Literal["validator", "member"], index: int) -> NamedRelease:
        return NamedRelease(f"{name}-{index + first}", role, f"{kind}-node", index, owns_storage_class=True)

    planned = (
        NamedRelease("genesis", "genesis", f"{kind}-genesis"),
        *(node(validator, "validator", i) for i in range(roles.validators)),
        *(node(f"member-{organization.name}", "member", i) for i in range(roles.members)),
    )
    return with_preserved_names(organization, planned)


def with_validators(network: Network, organization: Organization, count: int) -> Organization:
    """The organization with this number of validators."""
    roles = ethereum_roles(network, organization).model_copy(update={"validators": count})
    return organization.model_copy(update={network.platform.type: roles})


def list_validators(network: Network, organization: Organization, count: int) -> tuple[NamedRelease, ...]:
    """The first `count` validators that an organization has, has had, or would have."""
    return releases(network, with_validators(network, organization, count))[1 : count + 1]


def choose_rpc_access(network: Network, organization: Organization) -> Literal["public", "token", "none"]:
    """Who can use an organization's JSON-RPC from outside its cluster. Adopted organizations keep their routes."""
    if network.gateway.type == "none":
        return "none"
    return network.exposure.rpc if organization.state == "new" else "public"


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """The hosts of a Besu or GoQuorum node behind a gateway. Empty without a domain."""
    domain = domain_of(network, organization)
    if release.chart not in NODE_CHARTS or domain is None:
        return ()
    port = ports[organization.cluster, namespace_of(network, organization), release.name]
    access = choose_rpc_access(network, organization)
    rpc_port = 443 if access == "token" else 80
    named_hosts = [
        NamedHost(f"{release.name}rpc.{domain}", rpc_port, "rpc"),
        NamedHost(f"{release.name}ws.{domain}", rpc_port, "ws"),
    ]
    named_hosts = [*([] if access == "none" else named_hosts), NamedHost(f"{release.name}.{domain}", port, "p2p")]
    if has_tessera(network, release):
        named_hosts.append(NamedHost(f"{release.name}.{domain}", 443, "tessera"))
    return tuple(named_hosts)


def has_tessera(network: Network, release: NamedRelease) -> bool:
    """Whether a Besu or GoQuorum node has a transaction manager. All members have one if the platform's settings
    contain it."""
    return release.role == "member" and read_settings(network).transaction_manager == "tessera"


def list_managers(network: Network, organization: Organization) -> list[NamedRelease]:
    """The nodes of an organization that have a transaction manager."""
    return [release for release in releases(network, organization) if has_tessera(network, release)]


def name_node(endpoint: Endpoint) -> tuple[str, str, str]:
    """What all endpoints of one node have in common: cluster, organization and release."""
    return endpoint.cluster, endpoint.organization, endpoint.release


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for the objects that the charts name after a release. A Job's name becomes a label
    of its pods."""
    if release.chart not in NODE_CHARTS:
        return
    wholes = [whole_name(release.chart, release.name)]
    if has_tessera(network, release):
        wholes.append(whole_name("tessera", release.name))
    for full_object_name in wholes:
        yield "StatefulSet", full_object_name, STATEFUL_SET
        yield "Job", f"{full_object_name}-pre-install-hook", LABEL
