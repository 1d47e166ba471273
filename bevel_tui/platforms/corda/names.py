"""The names of a Corda network, open source or Enterprise: releases, hosts, addresses of services, legal names.

The first organization runs the services for registration (doorman or identity manager) and discovery (network map).
Notaries are installed before nodes.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap, ReleaseRole
from bevel_tui.platforms.common.organizations import default_subject, domain_of, founder, namespace_of
from bevel_tui.platforms.common.shared_names import LABEL, STATEFUL_SET, whole_name, with_preserved_names
from bevel_tui.platforms.corda.settings import Corda, CordaEnterprise, CordaRoles
from bevel_tui.records.fields import Subject
from bevel_tui.records.network import Network, Organization

#: charts of nodes, including notaries
NODE_CHARTS = frozenset({"corda-node", "enterprise-node"})
#: a chart of bevel-tui that routes the gateway's p2p port to a node, because Bevel's charts do not
P2P_ROUTE = "bevel-p2p-route"
#: the gateway's port for all hosts; it ends TLS there and selects the node by its host name
HTTPS_PORT = 443
#: release names that are part of host names and of other releases' values
CENM = "cenm"
NETWORK_MAP = "networkmap"
#: ports inside the cluster: doorman and network map, identity manager and network map, nodes
SERVICE_PORT = 8080
CENM_PORT = 10000
P2P_PORT = 10002


def roles(organization: Organization) -> CordaRoles:
    """The organization's nodes, with the model's defaults for missing values."""
    return organization.nodes("corda", CordaRoles)


def read_settings(network: Network) -> Corda | CordaEnterprise:
    """The platform's settings. Raises TypeError for a network of another platform."""
    if not isinstance(network.platform, Corda | CordaEnterprise):
        raise TypeError(network.platform.type)
    return network.platform


def is_enterprise(network: Network) -> bool:
    """Whether it is Corda Enterprise."""
    return network.platform.type == "corda-enterprise"


# ---------------------------------------------------------------- releases


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """The releases of an organization, in the order of their installation.

    The open-source network service has the founder's name, because hosts contain it. Nodes are called
    ``notary-<org>-<i>`` and ``node-<org>-<i>``, which is unique over the network, because hosts do not contain the
    namespace. Enterprise's network map is installed after the notaries, because it starts from their registrations.
    A node has a release for its p2p route, unless it publishes the gateway's HTTPS port, to which Bevel's chart has one.
    """
    first = organization.name == founder(network).name
    named_releases = [NamedRelease("init", "init", "enterprise-init" if is_enterprise(network) else "corda-init")]
    if first and is_enterprise(network):
        named_releases.append(NamedRelease(CENM, "network-service", "cenm", 0, True))
    elif first:
        named_releases.append(NamedRelease(organization.name, "network-service", "corda-network-service", 0, True))
    named_releases += _name_nodes(network, organization, "notary", roles(organization).notaries)
    if first and is_enterprise(network):
        named_releases.append(NamedRelease(NETWORK_MAP, "network-map", "cenm-networkmap", 0, True))
    named_releases += _name_nodes(network, organization, "node", roles(organization).nodes)
    return with_preserved_names(organization, named_releases)


def list_parties(network: Network) -> list[tuple[Organization, NamedRelease]]:
    """All nodes and notaries, with their organizations."""
    return [
        (organization, release)
        for organization in network.organizations
        for release in releases(network, organization)
        if release.chart in NODE_CHARTS
    ]


def _name_nodes(network: Network, organization: Organization, role: ReleaseRole, count: int) -> Iterator[NamedRelease]:
    chart = "enterprise-node" if is_enterprise(network) else "corda-node"
    for index in range(count):
        name = f"{role}-{organization.name}-{index + 1}"
        yield NamedRelease(name, role, chart, index, True)
        # named after the node
        release_name = organization.release_names.get(name, name)
        if network.gateway.type == "ambassador" and organization.release_ports.get(release_name) != HTTPS_PORT:
            yield NamedRelease(f"{release_name}-p2p", "route", P2P_ROUTE, index)


# ---------------------------------------------------------------- hosts and addresses


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """The hosts of a release behind Ambassador. None without a domain."""
    domain = domain_of(network, organization)
    if domain is None:
        return ()
    if release.chart in NODE_CHARTS:
        port = ports[organization.cluster, namespace_of(network, organization), release.name]
        host = f"{release.name}.{domain}"
        node = NamedHost(host, HTTPS_PORT, "node")
        return (node,) if port == HTTPS_PORT else (node, NamedHost(host, port, "p2p"))
    if release.role == "network-service":
        doorman = NamedHost(f"{release.name}-doorman.{domain}", HTTPS_PORT, "doorman")
        network_map = NamedHost(f"{release.name}-nms.{domain}", HTTPS_PORT, "network-map")
        return (doorman,) if is_enterprise(network) else (doorman, network_map)
    if release.role == "network-map":
        return (NamedHost(f"{service_name(network)}-nms.{domain}", HTTPS_PORT, "network-map"),)
    return ()


def certified_hosts(network: Network, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
    """The common names for which the chart's TLS Job creates certificates. None without a gateway.

    [corda-certs-gen/templates/job.yaml]
    """
    domain = domain_of(network, organization)
    if network.gateway.type == "none" or domain is None:
        return ()
    if release.chart in NODE_CHARTS:
        return (f"{release.name}.{domain}",)
    if release.role == "network-service":
        return tuple(f"{release.name}{part}.{domain}" for part in ("", "-doorman", "-nms"))
    return ()


def service_name(network: Network) -> str:
    """The release of the network's services, whose name is part of their hosts."""
    first = founder(network)
    planned = CENM if is_enterprise(network) else first.name
    return first.release_names.get(planned, planned)


def doorman_url(network: Network) -> str:
    """The URL for the registration of nodes: a Service inside one cluster, or else the founder's gateway."""
    return _make_service_url(network, "doorman", "idman")


def network_map_url(network: Network) -> str:
    """The URL with which nodes find each other."""
    return _make_service_url(network, "nms", "cenm-networkmap")


def _make_service_url(network: Network, service: str, enterprise_service: str) -> str:
    first = founder(network)
    if network.gateway.type != "none":
        return f"https://{service_name(network)}-{service}.{domain_of(network, first)}"
    namespace = namespace_of(network, first)
    if is_enterprise(network):
        return f"http://{enterprise_service}.{namespace}:{CENM_PORT}"
    return f"http://{service_name(network)}-{service}.{namespace}:{SERVICE_PORT}"


# ---------------------------------------------------------------- legal names


def subject_of(organization: Organization) -> Subject:
    """The organization's X.500 name."""
    return organization.subject or default_subject(organization.name)


def legal_name(organization: Organization, release: NamedRelease) -> Subject:
    """A node's legal name, which must be unique in the network.

    The first node has the organization's own name. Others have an additional organizational unit.
    """
    if release.role == "node" and release.index == 0:
        return subject_of(organization)
    unit = "Notary" if release.role == "notary" else "Node"
    return put_in_unit(subject_of(organization), unit if release.index == 0 else f"{unit} {release.index + 1}")


def service_name_of_notary(organization: Organization, release: NamedRelease) -> Subject:
    """The name with which a notary signs. It must differ from the node's own name."""
    return put_in_unit(
        subject_of(organization), "Notary Service" if release.index == 0 else f"Notary Service {release.index + 1}"
    )


def list_notary_names(organization: Organization, release: NamedRelease) -> tuple[Subject, Subject]:
    """The names by which the network's parameters can list a notary. They use that of its service if it has one."""
    return service_name_of_notary(organization, release), legal_name(organization, release)


def put_in_unit(subject: Subject, unit: str) -> Subject:
    """The name with this organizational unit in place of its own."""
    parts = [part for part in subject.split(",") if not part.upper().startswith("OU=")]
    position = next((i + 1 for i, part in enumerate(parts) if part.upper().startswith("O=")), 0)
    return ",".join([*parts[:position], f"OU={unit}", *parts[position:]])


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for the objects that the charts name after a release. A Job's name becomes a label
    of its pods."""
    full_object_name = whole_name(release.chart, release.name)
    match release.chart:
        case "corda-network-service" | "corda-node":
            longest = "doorman" if release.role == "network-service" else "db"
            yield "StatefulSet", f"{full_object_name}-{longest}", STATEFUL_SET
            yield "Job", f"{full_object_name}-pre-install-hook", LABEL
        case "enterprise-node":
            yield "StatefulSet", full_object_name, STATEFUL_SET
            yield "Job", f"{release.name}-tls-cleanup", LABEL
