"""Carry the permanent facts of a running network over to a changed Network, so that existing nodes are not affected.

A plan is a function of the Network, but some of its results are permanent, such as the validators in a genesis, the
organizations in a channel's genesis block, and the p2p port in an enode.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from itertools import count
from typing import TypeVar

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import LedgerLists, PermanentFacts
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.names_and_ports import nodes, p2p_range
from bevel_tui.platforms.registry import platform

TakenPorts = Mapping[str, Iterable[int]]
Facts = TypeVar("Facts", bound=PermanentFacts)


def predict_facts(recorded_state: Facts, network: Network, taken: TakenPorts | None = None) -> Facts:
    """Return the permanent facts as they will be after `network` is fully deployed. See `assign_permanent_ports` for `taken`."""
    network = resolve_defaults(network, recorded_state.running, recorded_state.founding)
    history = platform(network.platform.type).history()
    return replace(
        recorded_state,
        applied=network,
        joined={organization.name: _as_joined(recorded_state, organization) for organization in network.organizations},
        ports=assign_permanent_ports(network, recorded_state.ports, taken),
        ledger=history.after(recorded_state, network) if history else None,
        created=recorded_state.created & {organization.name for organization in network.organizations},
        is_complete=True,
        completed=None,
        is_upgraded=False,
        attempted=None,
        leaving=(),
        listed=LedgerLists(),
        shared={},
    )


def _as_joined(recorded_state: PermanentFacts, organization: Organization) -> Organization:
    """Return the organization as it was when it joined. Moving to a new location counts as joining again."""
    joined = recorded_state.joined.get(organization.name, organization)
    is_moved = (joined.cluster, joined.namespace) != (organization.cluster, organization.namespace)
    as_joined = organization if is_moved else joined
    is_closed = organization.is_closed if is_moved else recorded_state.is_closed(organization)
    return as_joined.model_copy(update={"exposure": "closed" if is_closed else None})


def resolve_network(network: Network, recorded_state: PermanentFacts | None) -> Network:
    """Prepare a network for the planners by resolving its defaults and exposure from its recorded state, if any."""
    if recorded_state is None:
        return resolve_defaults(network)
    return resolve_exposure(resolve_defaults(network, recorded_state.running, recorded_state.founding), recorded_state)


def resolve_exposure(network: Network, recorded_state: PermanentFacts) -> Network:
    """Make each `Organization.is_closed` match the recorded state. Return `network` itself if they already match."""
    if all(organization.is_closed == recorded_state.is_closed(organization) for organization in network.organizations):
        return network
    organizations = tuple(
        organization.model_copy(update={"exposure": "closed" if recorded_state.is_closed(organization) else "open"})
        for organization in network.organizations
    )
    return network.model_copy(update={"organizations": organizations})


def assign_permanent_ports(network: Network, known: PortMap, taken: TakenPorts | None = None) -> PortMap:
    """Return the p2p port of each node whose port must not change, because its peers store it.

    An existing node keeps its current port, and a new node gets the lowest free port on its gateway. The result is
    empty on platforms whose nodes discover port changes. `taken` maps each cluster to the ports that other networks use
    on the same gateway. As in `names_and_ports.p2p_ports`, numbering continues past the end of a range that is too
    small.
    """
    record = platform(network.platform.type)
    if not record.keeps_ports:
        return {}
    port_nodes = [
        (organization.cluster, namespace_of(network, organization), release.name)
        for organization, release in nodes(network)
        if release.chart in record.ports_per_chart
    ]
    ports = {node: port for node, port in given_ports(network).items() if node in port_nodes}
    ports.update(known)  # a departing node keeps its route until the new nodes are running
    for node in port_nodes:
        if node not in ports:
            ports[node] = _find_free_port(network, node[0], ports, taken or {})
    return {node: ports[node] for node in port_nodes}


def _find_free_port(network: Network, cluster: str, ports: PortMap, taken: TakenPorts) -> int:
    used = {port for node, port in ports.items() if node[0] == cluster}.union(taken.get(cluster, ()))
    return next(port for port in count(p2p_range(network).start) if port not in used)
