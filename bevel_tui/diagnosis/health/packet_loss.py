"""Detect packet loss between clusters from the TCP connections of the pods on a broken path.

A lossy link passes most checks, because TCP retries until a small request gets through. The kernel's socket table shows
these retries. Ledger nodes only reach another cluster through its gateway, so the remote address identifies the link.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import permutations

from bevel_tui.diagnosis.health.model import Health, PacketLoss
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot

#: A single retransmitting connection may be a coincidence, and so may a small share of many.
_MIN_CONNECTIONS = 2
_MIN_SHARE = 0.1


def find_packet_losses(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[PacketLoss]:
    """Yield the directions in which packets are being lost.

    A target cluster is skipped if its gateway is also unreachable from this machine, because the fault is then in the
    gateway rather than in the link between the clusters.
    """
    unreachable = {broken.state.cluster for broken in health.broken_links if broken.host}
    clusters = [cluster for cluster in snapshot.clusters if cluster.cluster in network.clusters]
    for source, target in permutations(clusters, 2):
        connections = source.measurements.connections
        if not connections or target.cluster in unreachable:
            continue
        for address in sorted(_list_gateway_addresses(snapshot, network, target) & connections.keys()):
            counts = connections[address]
            if counts.retransmitting >= max(_MIN_CONNECTIONS, _MIN_SHARE * counts.total):
                yield PacketLoss(source.cluster, target.cluster, address, counts)


def has_intermittent_relays(states: Sequence[NodeState]) -> bool:
    """Return whether some requests from one organization to another got a response while others did not."""
    outcomes = {(one.organization, one.partner, one.state) for state in states for one in state.relayed}
    return any(state == "silent" and (source, target, "answers") in outcomes for source, target, state in outcomes)


def _list_gateway_addresses(snapshot: Snapshot, network: NetworkFacts, cluster: ClusterSnapshot) -> set[str]:
    """Return the IP addresses of a cluster's gateway, from its Service and from the DNS checks."""
    addresses: set[str] = set()
    for gateway in {endpoint.gateway for endpoint in network.endpoints if endpoint.cluster == cluster.cluster}:
        namespace, _, name = gateway.partition("/")
        service = KubeObject(cluster.find("Service", namespace, name))
        addresses.update(ingress.text("ip") for ingress in service.status.parts("loadBalancer", "ingress"))
    for check in snapshot.checks:
        if (check.id, check.cluster, check.status) == ("dns-address", cluster.cluster, "ok"):
            addresses.update(check.facts.get("addresses", "").split())
    return addresses
