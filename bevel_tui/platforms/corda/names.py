"""Release names, hostnames, service URLs and legal names for Corda and Corda Enterprise networks.

The first organization runs the registration service (doorman or identity manager) and the discovery service (network
map). Notaries are installed before nodes.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap, ReleaseRole
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of, read_subject
from bevel_tui.platforms.common.shared_names import LABEL, STATEFUL_SET, untruncated_name, with_preserved_names
from bevel_tui.platforms.corda.settings import Corda, CordaEnterprise, CordaRoles
from bevel_tui.records.fields import Subject
from bevel_tui.records.network import Network, Organization

#: the charts that install nodes and notaries
NODE_CHARTS = frozenset({"corda-node", "enterprise-node"})
#: bevel-tui's own chart that routes the gateway's p2p port to a node, because Bevel's charts do not
P2P_ROUTE = "bevel-p2p-route"
#: the gateway port that all hosts share; the gateway terminates TLS there and routes by hostname
HTTPS_PORT = 443
#: release names that appear in hostnames and in the values of other releases
CENM = "cenm"
NETWORK_MAP = "networkmap"
#: in-cluster ports of the open-source doorman and network map, of their Enterprise counterparts, and of the nodes
SERVICE_PORT = 8080
CENM_PORT = 10000
P2P_PORT = 10002


def roles(organization: Organization) -> CordaRoles:
    """Return the organization's node counts, using the model's defaults for missing values."""
    return organization.nodes("corda", CordaRoles)


def read_settings(network: Network) -> Corda | CordaEnterprise:
    """Return the network's Corda settings. Raise TypeError if it is not a Corda network."""
    if not isinstance(network.platform, Corda | CordaEnterprise):
        raise TypeError(network.platform.type)
    return network.platform


def is_enterprise(network: Network) -> bool:
    """Return whether the network runs Corda Enterprise."""
    return network.platform.type == "corda-enterprise"


# ---------------------------------------------------------------- releases


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """Return an organization's releases in installation order.

    The open-source network service is named after the founder, because its name appears in hostnames. Nodes are named
    ``notary-<org>-<i>`` and ``node-<org>-<i>``, which must be unique across the network because hostnames do not
    include the namespace. Enterprise's network map is installed after the notaries, because it needs their
    registrations to start.

    Each node gets an extra release for its p2p route, unless it advertises the gateway's HTTPS port, which Bevel's
    chart already routes.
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
    """Return (organization, release) for every node and notary in the network."""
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
        # the route is named after the node's release
        release_name = organization.release_names.get(name, name)
        if network.gateway.type == "ambassador" and organization.release_ports.get(release_name) != HTTPS_PORT:
            yield NamedRelease(f"{release_name}-p2p", "route", P2P_ROUTE, index)


# ---------------------------------------------------------------- hosts and addresses


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """Return the hosts that Ambassador serves for a release, or an empty tuple if there is no domain."""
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


def list_certificate_hosts(network: Network, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
    """Return the common names of the certificates that the chart's TLS Job creates.

    The result is empty if there is no gateway. [corda-certs-gen/templates/job.yaml]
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
    """Return the release name of the network services, which is part of their hostnames."""
    first = founder(network)
    planned = CENM if is_enterprise(network) else first.name
    return first.release_names.get(planned, planned)


def doorman_url(network: Network) -> str:
    """Return the URL where nodes register: the founder's gateway, or an in-cluster Service if there is no gateway."""
    return _make_service_url(network, "doorman", "idman")


def network_map_url(network: Network) -> str:
    """Return the URL of the network map, which nodes use to discover each other."""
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


def legal_name(organization: Organization, release: NamedRelease) -> Subject:
    """Return a node's legal name, which must be unique in the network.

    The first node uses the organization's own name. Other nodes and notaries get their own organizational unit.
    """
    if release.role == "node" and release.index == 0:
        return read_subject(organization)
    unit = "Notary" if release.role == "notary" else "Node"
    return with_organizational_unit(
        read_subject(organization), unit if release.index == 0 else f"{unit} {release.index + 1}"
    )


def list_legal_names(network: Network, *, ours: bool) -> tuple[list[Subject], list[Subject]]:
    """Return the legal names of all parties, and those of the notaries. `ours` leaves out other operators' nodes."""
    parties = [(owner, release) for owner, release in list_parties(network) if owner.managed or not ours]
    notaries = [legal_name(owner, release) for owner, release in parties if release.role == "notary"]
    return [legal_name(owner, release) for owner, release in parties], notaries


def notary_service_name(organization: Organization, release: NamedRelease) -> Subject:
    """Return the service name that a notary signs with, which must differ from its legal name."""
    return with_organizational_unit(
        read_subject(organization), "Notary Service" if release.index == 0 else f"Notary Service {release.index + 1}"
    )


def list_notary_names(organization: Organization, release: NamedRelease) -> tuple[Subject, Subject]:
    """Return both names under which the network parameters may list a notary.

    The parameters use the notary's service name if it has one, and its legal name otherwise.
    """
    return notary_service_name(organization, release), legal_name(organization, release)


def with_organizational_unit(subject: Subject, unit: str) -> Subject:
    """Return `subject` with its organizational unit set to `unit`."""
    parts = [part for part in subject.split(",") if not part.upper().startswith("OU=")]
    position = next((i + 1 for i, part in enumerate(parts) if part.upper().startswith("O=")), 0)
    return ",".join([*parts[:position], f"OU={unit}", *parts[position:]])


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Yield (kind, name, length limit) for the objects that the charts name after a release.

    Job names have the limit of a label value, because they are used as labels on the Job's pods.
    """
    full_object_name = untruncated_name(release.chart, release.name)
    match release.chart:
        case "corda-network-service" | "corda-node":
            longest = "doorman" if release.role == "network-service" else "db"
            yield "StatefulSet", f"{full_object_name}-{longest}", STATEFUL_SET
            yield "Job", f"{full_object_name}-pre-install-hook", LABEL
        case "enterprise-node":
            yield "StatefulSet", full_object_name, STATEFUL_SET
            yield "Job", f"{release.name}-tls-cleanup", LABEL
