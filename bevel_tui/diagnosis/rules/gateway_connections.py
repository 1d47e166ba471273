"""Report a failing gateway at which one client address holds an excessive number of connections (GW-FULL)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import snapshot_rule
from bevel_tui.diagnosis.health.broken_path import PathPod, list_all_path_pods
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.snapshot import Snapshot

#: Half of HAProxy Ingress's default limit. Clients multiplex their requests, so even a busy one needs far fewer.
_EXCESSIVE_CONNECTIONS = 1000
#: A full gateway leaves new connections in the kernel's queue, or closes them.
_SIGNS_OF_EXHAUSTION = frozenset({"tls-timeout", "protocol-timeout", "tls-closed", "protocol-closed"})


@snapshot_rule
def report_exhausted_gateways(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report GW-FULL for each gateway pod on a broken path that has stopped serving new connections."""
    path_pods = list_all_path_pods(snapshot)
    for gateway in (one for one in path_pods if one.state is None):
        codes = {check.code for check in snapshot.checks if check.cluster == gateway.cluster.cluster}
        if not gateway.pod.is_ready or codes & _SIGNS_OF_EXHAUSTION:
            yield from _report_gateway(snapshot, gateway)


def _report_gateway(snapshot: Snapshot, gateway: PathPod) -> Iterator[FindingDraft]:
    cluster = gateway.cluster
    # The counts cover both ends of the connections between the gateway and the nodes, which are not from clients.
    namespaces = {gateway.pod.namespace, *(one.service_namespace for one in snapshot.list_endpoints(cluster.cluster))}
    pods = {pod.status.text("podIP"): pod for pod in cluster.of("Pod") if not pod.spec.flag("hostNetwork")}
    own = {address for address, pod in pods.items() if pod.namespace in namespaces}
    clients = {address: one.total for address, one in cluster.measurements.connections.items() if address not in own}
    address = max(clients, key=clients.__getitem__, default="")
    if clients.get(address, 0) < _EXCESSIVE_CONNECTIONS:
        return
    client = f"pod {pods[address].namespace}/{pods[address].name} ({address})" if address in pods else address
    yield gateway.item.report(
        "GW-FULL",
        f"The gateway in {cluster.cluster} is out of connections, because {client} holds {clients[address]:,} of them.",
        f"Restart or fix the client at {address}, so that it closes or reuses its connections. If that address belongs to a "
        "load balancer, a NAT or a Kubernetes node, look for the client behind it. Restarting the gateway only helps until "
        "the client has reconnected.",
        command=kubectl(gateway.pod.namespace, f"logs {gateway.pod.name} --all-containers --tail=50"),
        evidence=[f"{clients[address]} of {sum(clients.values())} client connections are from {address}"],
        facts=Facts(names_node=True),
    )
