"""Find the Kubernetes nodes and clusters that are single points of failure for a network.

A plan only shows how much redundancy the ledger nodes have, whereas a running network also shows where their
pods are scheduled. All functions are pure.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.network.ledger.services import list_ledger_nodes, list_private_stores, list_services
from bevel_tui.network.ledger.stop_rule import is_stoppable, list_paused_services
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names, sort_names

#: number of nodes or services that a message lists by name
_MAX_NAMES = 3
_SINCE_BACKUP = "what was written since the last backup of its volumes"
_ADVICE = "Fine for a trial. High availability needs at least three clusters."


class Host(NamedTuple):
    """A Kubernetes node."""

    cluster: str
    name: str


class FatalLoss(NamedTuple):
    """A Kubernetes node, and the services that would stop if it failed."""

    host: Host
    services: tuple[Service, ...]

    def __str__(self) -> str:
        return (
            f"losing node {self.host.name} in cluster {self.host.cluster} would stop {_format_services(self.services)}"
        )


def describe_losses(losses: Sequence[FatalLoss]) -> str:
    """Describe several losses in one clause, grouping the nodes whose loss would stop the same services."""
    hosts_by_services: dict[str, list[str]] = {}
    for loss in losses:
        hosts_by_services.setdefault(_format_services(loss.services), []).append(
            f"{loss.host.name} in {loss.host.cluster}"
        )
    clauses = (
        f"losing node {join_names(hosts, 'or')} would stop {services}" for services, hosts in hosts_by_services.items()
    )
    return "; ".join(clauses)


def list_fatal_losses(services: Sequence[Service], hosts: Mapping[LedgerNode, Collection[Host]]) -> list[FatalLoss]:
    """Return the Kubernetes nodes whose failure would stop a service that is currently working.

    `hosts` maps each ledger node that may be working to the Kubernetes nodes that run its ready pods. The collection is
    empty if the pods are not visible.
    """
    working_services = [service for service in services if service.quorum.is_met(hosts)]
    losses = []
    for host in sorted({host for own_hosts in hosts.values() for host in own_hosts}):
        remaining = {node for node, own_hosts in hosts.items() if set(own_hosts) != {host}}
        stopped = tuple(service for service in working_services if not service.quorum.is_met(remaining))
        if stopped:
            losses.append(FatalLoss(host, stopped))
    return losses


def list_critical_clusters(service: Service, remaining: Collection[LedgerNode]) -> list[str]:
    """Return the clusters whose loss would stop a running service that has only the `remaining` nodes."""
    hosts = {node: [Host(node.cluster, "")] if node.organization else [] for node in remaining}
    return [loss.host.cluster for loss in list_fatal_losses([service], hosts)]


def find_critical_clusters(network: Network) -> dict[str, list[Service]]:
    """Return the consensus and endorsement services that the loss of each cluster would stop, if there are any.

    A network that joins a chain has none, because its preset does not list the other validators.
    """
    if network.platform.joins_chain:
        return {}
    services = [service for service in list_services(network) if service.kind != "access"]
    hosts = {node: [Host(node.cluster, "")] for node in list_ledger_nodes(network)}
    critical = {loss.host.cluster: list(loss.services) for loss in list_fatal_losses(services, hosts)}
    for store in list_private_stores(network):
        for loss in list_fatal_losses([store.writes], hosts) if store.writes else ():
            # A collection that has no member left is not missed by any remaining client.
            if loss.host.cluster != store.only_cluster:
                critical.setdefault(loss.host.cluster, []).extend(loss.services)
    return dict(sorted(critical.items()))


def describe_data_losses(network: Network) -> Iterator[str]:
    """Yield a sentence for each cluster that has the only copies of some private data."""
    titles_by_cluster: dict[str, list[str]] = {}
    for store in list_private_stores(network):
        if store.only_cluster:
            titles_by_cluster.setdefault(store.only_cluster, []).append(store.title)
        elif store.is_divided:
            yield f"Only the participants store {store.title}, so losing a cluster can cost {_SINCE_BACKUP}."
    for cluster in sort_names(titles_by_cluster, [cluster.name for cluster in network.clusters]):
        titles = titles_by_cluster[cluster]
        yield f"Only cluster {cluster} stores {_abbreviate(titles, 'and')}, so losing it costs {_SINCE_BACKUP}."


class ClusterLosses(NamedTuple):
    """What the loss of a cluster would do. `remark` is advice on the `warnings`, or the answer if there are none."""

    warnings: tuple[str, ...] = ()
    remark: str = ""


def describe_cluster_losses(network: Network) -> ClusterLosses:
    """Say which clusters a resolved network cannot survive losing, starting with those that hold a quorum."""
    has_voters = any(service.kind == "consensus" for service in list_services(network))
    knows_voters = has_voters and not network.platform.joins_chain
    clusters = {organization.cluster for organization in network.organizations}
    if knows_voters and len(clusters) == 1:
        return ClusterLosses(remark=f"All nodes are in cluster {clusters.pop()}, so losing it stops the ledger.")
    warnings = tuple(_describe_critical_clusters(find_critical_clusters(network)))
    data_losses = tuple(describe_data_losses(network))
    if warnings:
        return ClusterLosses((*warnings, *data_losses), _ADVICE if len(clusters) < 3 else "")
    if knows_voters and data_losses:
        return ClusterLosses(data_losses, "The ledger keeps running without any one cluster.")
    if knows_voters:
        return ClusterLosses(remark="The ledger survives the loss of any one cluster.")
    return ClusterLosses(
        data_losses, "Whether the ledger survives losing a cluster depends on nodes outside this preset."
    )


def _describe_critical_clusters(critical: Mapping[str, Sequence[Service]]) -> Iterator[str]:
    clusters_by_outcome: dict[str, list[str]] = {}
    for cluster, services in critical.items():
        outcome = _format_services(services)
        voters = {node for service in services if service.kind == "consensus" for node in service.quorum.list_nodes()}
        if len(voters) > 1 and all(len(each.quorum.parts) > 1 for each in services if each.kind == "consensus"):
            yield f"Cluster {cluster} has {_describe_share(voters, cluster)}, so losing it stops {outcome}."
        elif voters:
            yield f"Losing cluster {cluster} stops {outcome}."
        else:
            # `Service.quorum` leaves out the partners, who may be able to endorse instead
            is_certain = all(not service.partners or service.needs_partners for service in services)
            verb = "stops" if is_certain else "may stop"
            clusters_by_outcome.setdefault(f"{verb} {outcome}", []).append(cluster)
    for outcome, clusters in clusters_by_outcome.items():
        yield f"Losing cluster {join_names(clusters, 'or')} {outcome}."


def _describe_share(voters: Collection[LedgerNode], cluster: str) -> str:
    residents = [node for node in voters if node.cluster == cluster]
    share = "all" if len(residents) == len(voters) > 2 else f"{len(residents)} of"
    return f"{share} {len(voters)} {residents[0].role}s"


def describe_weak_points(network: Network) -> Iterator[str]:
    """Yield a clause for each failure that a resolved network cannot survive, regardless of where its pods run."""
    services = list_services(network)
    yield from _describe_single_points(network, services)
    yield from _describe_colocated_voters(services)
    for store in list_private_stores(network):
        if store.only_cluster and not store.is_divided:
            place = f"the volume of {store.holders[0]}" if len(store.holders) == 1 else f"cluster {store.only_cluster}"
            yield f"losing {place} would lose the data in {store.title}"


def _describe_single_points(network: Network, services: Sequence[Service]) -> Iterator[str]:
    nodes_by_services: dict[str, list[LedgerNode]] = {}
    for node in list_ledger_nodes(network):
        if is_stoppable(node) or not has_second_server(network, node.cluster):
            stopped = [service for service in list_paused_services(services, node) if service.kind != "access"]
            if stopped:
                nodes_by_services.setdefault(_format_services(stopped), []).append(node)
    for names, nodes in nodes_by_services.items():
        yield f"losing {_abbreviate(nodes, 'or')} would stop {names}"


def _describe_colocated_voters(services: Sequence[Service]) -> Iterator[str]:
    by_quorum: dict[NodeQuorum, list[Service]] = {}
    for service in services:
        if service.kind == "consensus":
            by_quorum.setdefault(service.quorum, []).append(service)
    for quorum, same_services in by_quorum.items():
        spare_count = len(quorum.parts) - quorum.needed
        for cluster, count in Counter(node.cluster for node in quorum.list_nodes()).items():
            if 0 < spare_count < count:
                yield (
                    f"with fewer than {-(-count // spare_count)} Kubernetes nodes in cluster {cluster}, losing one "
                    f"would stop {_format_services(same_services)}"
                )


def has_second_server(network: Network, cluster: str) -> bool:
    """Return whether each chaincode server in a cluster runs two pods."""
    return network.has_current_defaults and network.pod_settings(cluster, "chaincode").size != "small"


def _format_services(services: Iterable[Service]) -> str:
    """Join the names of the services, listing only consensus services if there are any, since the others depend on
    them.
    """
    services = list(services)
    voting = [service for service in services if service.kind == "consensus"]
    return _abbreviate(list(dict.fromkeys(service.name for service in voting or services)), "and")


def _abbreviate(names: Sequence[object], conjunction: str) -> str:
    return join_names(names, conjunction, most=_MAX_NAMES if len(names) > _MAX_NAMES + 1 else None)
