"""Which loss of a Kubernetes node a network does not survive. Pure.

A plan knows only how many nodes can stand in for each other. A running network also shows where their pods are.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.network.stop_rule import is_stoppable, list_paused_services
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.network import Network
from bevel_tui.records.text.enumerations import join_names

#: a sentence names this many nodes or services
_NAMED = 3


class Host(NamedTuple):
    """A Kubernetes node."""

    cluster: str
    name: str


class FatalLoss(NamedTuple):
    """A Kubernetes node, and the services that stop without it."""

    host: Host
    services: tuple[Service, ...]

    def __str__(self) -> str:
        return f"the loss of node {self.host.name} in cluster {self.host.cluster} stops {_name_services(self.services)}"


def describe_losses(losses: Sequence[FatalLoss]) -> str:
    """One clause about several losses. Nodes whose loss stops the same services stand together."""
    hosts_by_services: dict[str, list[str]] = {}
    for loss in losses:
        hosts_by_services.setdefault(_name_services(loss.services), []).append(
            f"{loss.host.name} in {loss.host.cluster}"
        )
    clauses = (f"node {' or '.join(hosts)} stops {services}" for services, hosts in hosts_by_services.items())
    return "the loss of " + "; that of ".join(clauses)


def list_fatal_losses(services: Sequence[Service], hosts: Mapping[LedgerNode, Collection[Host]]) -> list[FatalLoss]:
    """The Kubernetes nodes without which a working service stops.

    `hosts` has the ledger nodes that may work, each with the hosts of its ready pods; none if they cannot be seen.
    """
    working_services = [service for service in services if service.quorum.is_met(hosts)]
    losses = []
    for host in sorted({host for own_hosts in hosts.values() for host in own_hosts}):
        remaining = {node for node, own_hosts in hosts.items() if set(own_hosts) != {host}}
        stopped = tuple(service for service in working_services if not service.quorum.is_met(remaining))
        if stopped:
            losses.append(FatalLoss(host, stopped))
    return losses


def describe_weak_points(network: Network) -> Iterator[str]:
    """Clauses about what a resolved network cannot survive, wherever its pods run."""
    services = list_services(network)
    yield from _describe_single_points(network, services)
    yield from _describe_crowded_voters(services)


def _describe_single_points(network: Network, services: Sequence[Service]) -> Iterator[str]:
    nodes_by_services: dict[str, list[LedgerNode]] = {}
    for node in list_ledger_nodes(network):
        if is_stoppable(node) or not has_second_server(network, node.cluster):
            stopped = [service for service in list_paused_services(services, node) if service.kind != "access"]
            if stopped:
                nodes_by_services.setdefault(_name_services(stopped), []).append(node)
    for names, nodes in nodes_by_services.items():
        yield f"the loss of {_abbreviate(nodes, 'or')} stops {names}"


def _describe_crowded_voters(services: Sequence[Service]) -> Iterator[str]:
    by_quorum: dict[NodeQuorum, list[Service]] = {}
    for service in services:
        if service.kind == "consensus":
            by_quorum.setdefault(service.quorum, []).append(service)
    for quorum, same_services in by_quorum.items():
        spare_count = len(quorum.parts) - quorum.needed
        for cluster, count in Counter(node.cluster for node in quorum.list_nodes()).items():
            if 0 < spare_count < count:
                yield (
                    f"with fewer than {-(-count // spare_count)} Kubernetes nodes in cluster {cluster}, the loss of one "
                    f"stops {_name_services(same_services)}"
                )


def has_second_server(network: Network, cluster: str) -> bool:
    """Whether the chaincode servers in a cluster get two pods."""
    return network.has_current_defaults and network.pod_settings(cluster, "chaincode").size != "small"


def _name_services(services: Iterable[Service]) -> str:
    """A stopped ledger or channel says all about its endorsements, and about the access to it."""
    services = list(services)
    voting = [service for service in services if service.kind == "consensus"]
    return _abbreviate(list(dict.fromkeys(service.name for service in voting or services)), "and")


def _abbreviate(names: Sequence[object], conjunction: str) -> str:
    return join_names(names, conjunction, most=_NAMED if len(names) > _NAMED + 1 else None)
