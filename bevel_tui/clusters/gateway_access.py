"""How this machine reaches gateways and resolves their names. Simulated and local clusters have ports on loopback for that."""

from __future__ import annotations

from bevel_tui.clusters.connect_clusters import simulation_of
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.network.model import Network
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.protocols.dialer import Dialer


def make_dialer(access: ConnectedCluster) -> Dialer:
    """Return the dialer for the clusters around this one."""
    local = find_by_context(access.context)
    if local:
        return Dialer(local.routes)
    return Dialer(dict(access.simulation.dial), is_simulated=True) if access.simulation is not None else Dialer()


async def read_dialer(access: ConnectedCluster) -> Dialer:
    """Return a dialer that also knows the ports that simulated gateways have opened since the connection. Raises BevelError."""
    simulation = access.simulation and await simulation_of(access.client)
    return Dialer(dict(simulation.dial), is_simulated=True) if simulation else make_dialer(access)


def make_resolver(access: ConnectedCluster, network: Network, dialer: Dialer) -> Resolver:
    """Return the resolver for the clusters around this one."""
    local = find_by_context(access.context)
    if local:
        return Resolver(dialer, domains=local.domains)
    authority = access.simulation.dns if access.simulation is not None else None
    return Resolver.choose(dialer, authority=authority, resolvers=network.dns.resolvers)
