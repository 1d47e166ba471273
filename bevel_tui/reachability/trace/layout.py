"""Locate the hops of an endpoint in its cluster's objects."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from bevel_tui.reachability.trace.policies import PolicySet, find_container_port
from bevel_tui.records.gateways.routes import Backend
from bevel_tui.records.gateways.source_ranges import list_direct_addresses, read_admitted_ranges
from bevel_tui.records.objects import JsonView, KubeObject, KubeService, Pod
from bevel_tui.records.trace import PathFacts

#: A DaemonSet can have hundreds of pods, so only a sample is tested.
_MAX_GATEWAY_PODS = 4


@dataclass(frozen=True, slots=True)
class PathObjects:
    """The objects that could be read from a cluster. `pod_namespaces` lists the namespaces whose pods are known."""

    services: Sequence[KubeService]
    pods: Sequence[Pod]
    machines: Sequence[KubeObject]
    pod_namespaces: frozenset[str] = frozenset()
    policies: PolicySet = field(default_factory=PolicySet)


def list_machine_addresses(machines: Iterable[KubeObject]) -> tuple[str, ...]:
    """Return the address of each Kubernetes node, preferring the external one."""
    addresses = []
    for machine in machines:
        by_type = {entry.text("type"): entry.text("address") for entry in machine.status.parts("addresses")}
        addresses.append(by_type.get("ExternalIP") or by_type.get("InternalIP", ""))
    return tuple(filter(None, addresses))


class PathLayout:
    """The Services, pods and ports behind a public `port`. Objects that are unknown are empty, and such ports are 0.

    `gateway` is the gateway's Service as ``namespace/name``, and `service` is the node's, as ``name.namespace:port``.
    """

    def __init__(self, objects: PathObjects, gateway: str, port: int, service: str) -> None:
        self.objects = objects
        self.port = port
        self.backend = Backend.planned(service)
        self.service_port = int(self.backend.port)
        self.service = self._find_service(f"{self.backend.namespace}/{self.backend.service}")
        self.pod = max(self._list_running_pods(self.service), key=lambda pod: pod.is_ready, default=Pod())
        self.pod_port = _find_target_port(self.service, self.service_port, self.pod)
        self.gateway = self._find_service(gateway)
        self.node_port = _find_port(self.gateway, port).number("nodePort")
        self.ready_gateway_pods = [pod for pod in self._list_running_pods(self.gateway) if pod.is_ready]

    def _find_service(self, name: str) -> KubeService:
        return next((one for one in self.objects.services if f"{one.namespace}/{one.name}" == name), KubeService())

    def _list_running_pods(self, service: KubeService) -> list[Pod]:
        pods = []
        for pod in self.objects.pods if service.selector else ():
            is_selected = pod.namespace == service.namespace and service.selector.items() <= pod.labels.items()
            if is_selected and pod.phase == "Running" and not pod.is_being_deleted:
                pods.append(pod)
        return sorted(pods, key=lambda pod: (pod.pod_spec.node_name, pod.name))

    @property
    def gateway_pods(self) -> list[Pod]:
        """The gateway pods to test. The one next to the node is included, because it needs no link between machines."""
        machine = self.pod.pod_spec.node_name
        return sorted(self.ready_gateway_pods, key=lambda pod: pod.pod_spec.node_name != machine)[:_MAX_GATEWAY_PODS]

    @property
    def is_gateway_down(self) -> bool:
        """Whether the gateway is known to have no ready pod."""
        is_known = bool(self.gateway.selector) and self.gateway.namespace in self.objects.pod_namespaces
        return is_known and not self.ready_gateway_pods

    def find_gateway_port(self, pod: Pod) -> int:
        """Return the port of a gateway pod that receives the traffic."""
        return _find_target_port(self.gateway, self.port, pod)

    def find_machine_address(self, pod: Pod, *, is_external: bool = False) -> str:
        """Return the address of a pod's machine. This works without permission to read Nodes."""
        machine = next((one for one in self.objects.machines if one.name == pod.pod_spec.node_name), KubeObject())
        addresses = {entry.text("type"): entry.text("address") for entry in reversed(machine.status.parts("addresses"))}
        internal = addresses.get("InternalIP") or pod.status.text("hostIP")
        return addresses.get("ExternalIP", internal) if is_external else internal

    def list_other_node_ports(self) -> list[int]:
        """Return the gateway's other node ports."""
        ports = (entry.number("nodePort") for entry in self.gateway.ports)
        return [port for port in ports if port not in (0, self.node_port)]

    def describe(self, failing_ports: Iterable[int], *, is_forwarded: bool) -> PathFacts:
        """Return the facts that the objects contribute to a trace."""
        before: list[str] = []
        behind: list[str] = []
        for pod in self.gateway_pods:
            before += self.objects.policies.list_blocking(None, pod, self.find_gateway_port(pod))
            behind += self.objects.policies.list_blocking(pod, self.pod, self.pod_port) if self.pod else ()
        node_ports = {port: _find_port(self.gateway, port).number("nodePort") for port in sorted(failing_ports)}
        machines = (f"{pod.pod_spec.node_name} ({self.find_machine_address(pod)})" for pod in self.ready_gateway_pods)
        ranges = read_admitted_ranges(self.gateway)
        return PathFacts(
            gateway=f"{self.gateway.namespace}/{self.gateway.name}" if self.gateway else "",
            service=f"{self.backend.namespace}/{self.backend.service}",
            is_forwarded=is_forwarded,
            node_ports=node_ports if self.gateway.type == "NodePort" else {},
            gateway_machines=tuple(dict.fromkeys(machines)),
            is_traffic_local=self.gateway.spec.text("externalTrafficPolicy") == "Local",
            source_ranges=() if "0.0.0.0/0" in ranges else ranges,
            direct_addresses=list_direct_addresses(self.gateway),
            gateway_selector=",".join(f"{key}={value}" for key, value in self.gateway.selector.items()),
            policies_before_gateway=tuple(dict.fromkeys(before)),
            policies_behind_gateway=tuple(dict.fromkeys(behind)),
        )


def _find_port(service: KubeService, port: int) -> JsonView:
    entries = (entry for entry in service.ports if entry.get("protocol", "TCP") == "TCP")
    return next((entry for entry in entries if entry.number("port") == port), JsonView())


def _find_target_port(service: KubeService, port: int, pod: Pod) -> int:
    return find_container_port(pod, _find_port(service, port).get("targetPort") or port)
