"""Connect to gateways and resolve their hostnames from this machine.

Simulated and local clusters expose their gateways and DNS servers on loopback ports.
"""

from __future__ import annotations

from bevel_tui.clusters.connect_clusters import read_simulation
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.network.model import Network
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.protocols.dialer import Dialer


def make_dialer(access: ConnectedCluster) -> Dialer:
    """Return a dialer for the environment that the cluster is in: local, simulated or real."""
    local = find_by_context(access.context)
    if local:
        return Dialer(local.routes)
    return Dialer(dict(access.simulation.dial), is_simulated=True) if access.simulation is not None else Dialer()


async def read_dialer(access: ConnectedCluster) -> Dialer:
    """Return a dialer that includes any ports that simulated gateways have opened since connecting.

    May raise BevelError.
    """
    simulation = access.simulation and await read_simulation(access.client)
    return Dialer(dict(simulation.dial), is_simulated=True) if simulation else make_dialer(access)


def make_resolver(access: ConnectedCluster, network: Network, dialer: Dialer) -> Resolver:
    """Return a DNS resolver for the environment that the cluster is in: local, simulated or real."""
    local = find_by_context(access.context)
    if local:
        return Resolver(dialer, domains=local.domains)
    authority = access.simulation.dns if access.simulation is not None else None
    return Resolver.choose(dialer, authority=authority, resolvers=network.dns.resolvers)
