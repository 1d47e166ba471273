"""Detect packet loss between clusters from the TCP connections of the pods on a broken path.

A lossy link passes most checks, because TCP retries until a small request gets through. The kernel's socket table shows
these retries. Ledger nodes only reach another cluster through its gateway, so the remote address identifies the link.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import permutations

from bevel_tui.diagnosis.health.model import Health, PacketLoss
from bevel_tui.records.checks import split_target
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: A single retransmitting connection may be a coincidence, and so may a small share of many, unless a request was lost too.
_MIN_CONNECTIONS = 2
_MIN_SHARE = 0.1


def find_packet_losses(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[PacketLoss]:
    """Yield the directions in which packets are being lost.

    A target cluster is skipped if its gateway is also unreachable from this machine, because the fault is then in the
    gateway rather than in the link between the clusters.
    """
    unreachable = {broken.state.cluster for broken in health.broken_links if broken.host}
    relays = (fault for fault in health.faults if fault.failure.source == "relay")
    failing = {fault.failure.direction for fault in relays if "link" in fault.suspects}
    clusters = [cluster for cluster in snapshot.clusters if cluster.cluster in network.clusters]
    for source, target in permutations(clusters, 2):
        connections = source.measurements.connections
        if not connections or target.cluster in unreachable:
            continue
        for address in sorted(list_gateway_addresses(snapshot, network, target.cluster) & connections.keys()):
            counts = connections[address]
            is_confirmed = counts.retransmitting and (source.cluster, target.cluster) in failing
            if is_confirmed or counts.retransmitting >= max(_MIN_CONNECTIONS, _MIN_SHARE * counts.total):
                yield PacketLoss(source.cluster, target.cluster, address, counts)


def is_only_lossy(health: Health) -> bool:
    """Return whether packets are lost but some requests still get through, so that a lost one does not show a cut."""
    outcomes = {(one.organization, one.partner, one.state) for state in health.nodes for one in state.relayed}
    is_mixed = any(state == "silent" and (source, target, "answers") in outcomes for source, target, state in outcomes)
    return is_mixed and bool(health.packet_losses)


def list_gateway_addresses(snapshot: Snapshot, network: NetworkFacts, cluster_name: str) -> set[str]:
    """Return the IP addresses of a cluster's gateway, from its Service and from the checks."""
    addresses: set[str] = set()
    cluster = snapshot.cluster(cluster_name)
    for gateway in {endpoint.gateway for endpoint in network.endpoints if endpoint.cluster == cluster_name}:
        namespace, _, name = gateway.partition("/")
        service = KubeObject(cluster.find("Service", namespace, name) if cluster else None)
        addresses.update(ingress.text("ip") for ingress in service.status.parts("loadBalancer", "ingress"))
    for check in (one for one in snapshot.checks if one.cluster == cluster_name):
        if (check.id, check.status) == ("dns-address", "ok"):
            addresses.update(check.facts.get("addresses", "").split())
        elif check.id == "tcp-connect":
            addresses.add(split_target(check.target)[0])
    return addresses
