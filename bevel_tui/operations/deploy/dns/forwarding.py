"""Tells the user which ports to forward to which machines, once a gateway with node ports has its pods."""

from __future__ import annotations

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.gateways.node_ports import describe_forwarding
from bevel_tui.records.objects import KubeObject, KubeService, Pod
from bevel_tui.records.steps import AddressStep
from bevel_tui.records.text.enumerations import join_names

_MAX_NODES = 8


async def describe_machines(client: ClusterClient, step: AddressStep, service: KubeService) -> str:
    """Return the forwarding that the gateway needs. The machines are only named if the user may list them."""
    text = describe_forwarding(step)
    try:
        machines = await _list_machines(client, step, service)
    except ApiError:
        machines = []
    return f"{text}: {join_names(machines, most=_MAX_NODES)}." if machines else f"{text}."


async def _list_machines(client: ClusterClient, step: AddressStep, service: KubeService) -> list[str]:
    nodes = [KubeObject(node) for node in await client.list("v1", "Node")]
    if step.is_traffic_local:
        pods = map(Pod, await client.list("v1", "Pod", step.service.namespace))
        names = {pod.pod_spec.node_name for pod in pods if service.selector.items() <= pod.labels.items()}
        nodes = [node for node in nodes if node.name in names]
    return sorted(map(_describe_node, nodes))


def _describe_node(node: KubeObject) -> str:
    addresses = [
        entry.text("address") for entry in node.status.parts("addresses") if entry.text("type") == "InternalIP"
    ]
    return f"{node.name} ({addresses[0]})" if addresses else node.name
