"""Compute a network's final release names, hostnames and ports, for any platform.

Rules, planners and screens get names only from here or from the platform's `names` module, so they always agree. All
functions are pure.
"""

from __future__ import annotations

import json
from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.folders import naming_of
from bevel_tui.records.network import Network, Organization


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """Return an organization's ledger releases in installation order."""
    return naming_of(network).names().releases(network, organization)


def p2p_range(network: Network) -> range:
    """Return the range of p2p ports on a gateway. It is empty if the configured range is reversed."""
    low, _, high = network.gateway.p2p_ports.partition("-")
    return range(int(low), int(high) + 1)


def p2p_ports(network: Network) -> PortMap:
    """Return the first gateway p2p port of every node that has one, keyed by (cluster, namespace, release).

    Each cluster assigns ports from the start of its range, in the order of organizations and releases, with IPFS nodes
    last. The platform defines how many ports a node needs. If the range is too small, numbering continues past its end,
    which a validation rule reports.
    """
    low = p2p_range(network).start
    preserved_ports = given_ports(network)
    next_ports: dict[str, int] = {}
    ports: PortMap = {}
    counts = naming_of(network).ports_per_chart
    for organization, release in sorted(nodes(network), key=lambda item: item[1].role == "ipfs"):
        count = counts.get(release.chart, 0)
        if not count:
            continue
        node = (organization.cluster, namespace_of(network, organization), release.name)
        if node in preserved_ports:
            ports[node] = preserved_ports[node]
            continue
        port = next_ports.get(organization.cluster, low)
        reserved_ports = {number for other, number in preserved_ports.items() if other[0] == organization.cluster}
        while reserved_ports.intersection(range(port, port + count)):
            port += 1
        ports[node] = port
        next_ports[organization.cluster] = port + count
    return ports


def parse_ports(text: str) -> PortMap:
    """Parse the ports in a record, stored as JSON with ``cluster/namespace/release`` keys.

    Raises ValueError if it is malformed.
    """
    ports: PortMap = {}
    for name, port in json.loads(text or "{}").items():
        cluster, namespace, release = str(name).split("/")
        ports[cluster, namespace, release] = int(port)
    return ports


def p2p_needed(network: Network) -> dict[str, int]:
    """Return the number of p2p ports that each cluster's gateway needs."""
    needed: dict[str, int] = {}
    counts = naming_of(network).ports_per_chart
    for organization, release in nodes(network):
        count = counts.get(release.chart, 0)
        if count:
            needed[organization.cluster] = needed.get(organization.cluster, 0) + count
    return needed


def nodes(network: Network) -> Iterator[tuple[Organization, NamedRelease]]:
    """Yield (organization, release) for every release in the network, in order."""
    for organization in network.organizations:
        for release in releases(network, organization):
            yield organization, release


def hosts(
    network: Network, organization: Organization, release: NamedRelease, ports: PortMap | None = None
) -> tuple[NamedHost, ...]:
    """Return the DNS names under which the gateway exposes a release. There are none with gateway `none`.

    Pass the network's `p2p_ports` as `ports` to avoid recomputing them on each call.
    """
    if network.gateway.type == "none":
        return ()
    record = naming_of(network)
    if ports is None:
        ports = p2p_ports(network) if release.chart in record.ports_per_chart else {}
    return record.names().hosts(network, organization, release, ports)
