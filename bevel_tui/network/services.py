"""The nodes of a network, and the services that depend on them, for every platform. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import Network


def list_ledger_nodes(network: Network) -> tuple[LedgerNode, ...]:
    """The nodes that some service depends on, those of other operators included, in the order of their installation."""
    candidates = _list_releases(network)
    needed = {node for service in list_services(network, candidates) for node in service.quorum.list_nodes()}
    return tuple(node for node in candidates if node in needed)


def list_services(network: Network, nodes: Sequence[LedgerNode] | None = None) -> tuple[Service, ...]:
    """The services of a valid network. `nodes` are those that its ledger has, if they differ from the preset's.

    A service that would not work even with all nodes does not exist yet, and is left out.
    """
    nodes = _list_releases(network) if nodes is None else nodes
    everybody = frozenset(nodes)
    services = platform(network.platform.type).list_services(network, nodes)
    return tuple(service for service in services if service.quorum.parts and service.quorum.is_met(everybody))


def _list_releases(network: Network) -> list[LedgerNode]:
    return [
        LedgerNode(owner.name, owner.cluster, namespace_of(network, owner), release.name, release.role, owner.managed)
        for owner, release in names_and_ports.nodes(network)
    ]
