"""Choose and describe the node ports of a gateway that has no load balancer.

Each node port is computed from the external port alone, which is stored in the network's record. The node port
therefore stays the same when ledger nodes are added or removed, after the network is stopped, and in the output of
`export`. Users copy these numbers into their routers, so the formula must never change.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.records.network import Cluster
from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod
from bevel_tui.records.steps import AddressStep
from bevel_tui.text.enumerations import join_names

_FIRST = 30000
_COUNT = 2000
_MAX_NAMED_MACHINES = 8


def choose_node_port(cluster: Cluster, port: int) -> int:
    """Return the node port for an external port, such as 30443 for 443 or 31010 for 15010. The preset can override it."""
    return cluster.gateway_node_ports.get(str(port), _FIRST + port % _COUNT)


def map_node_ports(cluster: Cluster, ports: Iterable[int]) -> dict[int, int]:
    """Map each external port to its node port. The result is empty if the gateway has a load balancer."""
    return {port: choose_node_port(cluster, port) for port in ports} if cluster.uses_node_ports else {}


def list_machines(
    step: AddressStep, service: KubeService, nodes: Iterable[Object], pods: Iterable[Object]
) -> list[str]:
    """Return the Kubernetes nodes that serve the node ports, as ``name (address)``.

    `pods` are the pods in the gateway's namespace.
    """
    responding = [KubeObject(node) for node in nodes]
    if step.is_traffic_local:
        selected = [pod for pod in map(Pod, pods) if service and service.selector.items() <= pod.labels.items()]
        responding = [node for node in responding if any(pod.pod_spec.node_name == node.name for pod in selected)]
    return sorted(map(_describe_node, responding))


def _describe_node(node: KubeObject) -> str:
    addresses = [
        entry.text("address") for entry in node.status.parts("addresses") if entry.text("type") == "InternalIP"
    ]
    return f"{node.name} ({addresses[0]})" if addresses else node.name


def describe_forwarding(step: AddressStep, machines: Sequence[str] = ()) -> str:
    """Describe the port forwarding that a gateway with a public address needs, as a sentence without a full stop."""
    if step.node_ports:
        ports = format_forwarding(step.node_ports)
        target = step.forwarding_targets
    else:
        ports = ", ".join(map(str, step.ports))
        target = "the address of the gateway's Service"
    names = f": {join_names(machines, most=_MAX_NAMED_MACHINES)}" if machines else ""
    return f"Forward TCP {ports} from {step.public_address} to {target} in cluster {step.cluster}{names}"


def format_forwarding(node_ports: Mapping[int, int]) -> str:
    """Format a port mapping as ranges, such as ``443 -> 30443, 15010-15012 -> 31010-31012``."""
    runs: list[list[tuple[int, int]]] = []
    for port, node_port in sorted(node_ports.items()):
        if runs and runs[-1][-1] == (port - 1, node_port - 1):
            runs[-1].append((port, node_port))
        else:
            runs.append([(port, node_port)])
    return ", ".join(" -> ".join(map(_format_range, zip(*run, strict=True))) for run in runs)


def format_ports(ports: Iterable[int]) -> str:
    """Format ports as ranges, such as ``80, 15010-15012``."""
    runs: list[tuple[int, ...]] = []
    for port in sorted(set(ports)):
        if runs and runs[-1][-1] == port - 1:
            runs[-1] += (port,)
        else:
            runs.append((port,))
    return ", ".join(map(_format_range, runs))


def _format_range(ports: tuple[int, ...]) -> str:
    return str(ports[0]) if len(ports) == 1 else f"{ports[0]}-{ports[-1]}"
