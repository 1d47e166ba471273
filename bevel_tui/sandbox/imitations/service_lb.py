"""Simulates ServiceLB, the k3s load balancer, which runs a DaemonSet with host ports for each Service.

[k3s: pkg/cloudprovider/servicelb.go]
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.records.objects import KubeService, MutableObject, Pod
from bevel_tui.sandbox.workloads.controller import Controller, Key
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object

_NAMESPACE = "svccontroller.k3s.cattle.io/svcnamespace"
_NAME = "svccontroller.k3s.cattle.io/svcname"


def build_host_port_daemon(name: str, image: str, ports: Iterable[int], labels: Mapping[str, str]) -> MutableObject:
    """Build a DaemonSet in kube-system whose pods bind the given host ports."""
    container = {"name": "main", "image": image, "ports": [{"containerPort": port, "hostPort": port} for port in ports]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return build_object("DaemonSet", "kube-system", name, spec=spec)


class ServiceLb(Controller):
    """Gives each LoadBalancer Service the addresses of the nodes that run its ServiceLB pods."""

    kind = "Service"
    component = "service-lb-controller"

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self.view.listen(["Pod"], self._queue_service)

    def _queue_service(self, _change: str, _kind: str, pod: MutableObject) -> None:
        labels = Pod(pod).labels
        if _NAME in labels:
            self._add((labels[_NAMESPACE], labels[_NAME]))
        for service in map(KubeService, self.view.all("Service", Pod(pod).namespace)):
            if service.type == "LoadBalancer":
                self._add((str(service.namespace), service.name))

    def _list_endpoint_machines(self, service: KubeService) -> set[str]:
        pods = map(Pod, self.view.all("Pod", service.namespace))
        selected = [pod for pod in pods if service.selector.items() <= pod.labels.items()]
        return {pod.pod_spec.node_name for pod in selected if pod.is_ready}

    async def reconcile(self, key: Key) -> None:
        """Create or delete the DaemonSet of one Service, and publish its addresses."""
        service = KubeService(self.view.get("Service", *key))
        labels = {_NAMESPACE: key[0], _NAME: key[1]}
        name = f"svclb-{key[1]}-{key[0]}"
        daemon = self.view.get("DaemonSet", "kube-system", name)
        if service.type != "LoadBalancer":
            if daemon is not None:
                await self.writer.delete(daemon)
            return
        if daemon is None:
            ports = [port.number("port") for port in service.ports]
            await self.writer.create(build_host_port_daemon(name, "rancher/klipper-lb:v0.4.13", ports, labels))
        pods = [pod for pod in self.view.read_all("Pod", "kube-system") if labels.items() <= pod.labels.items()]
        if service.spec.text("externalTrafficPolicy") == "Local":
            machines = self._list_endpoint_machines(service)
            pods = [pod for pod in pods if pod.spec.text("nodeName") in machines]
        nodes = [self.view.read("Node", None, pod.spec.text("nodeName")) for pod in pods]
        entries = [entry for node in nodes for entry in node.status.parts("addresses")]
        addresses = sorted(entry.text("address") for entry in entries if entry.text("type") == "ExternalIP")
        if addresses != [entry.text("ip") for entry in service.balancer_entries]:
            await self.writer.update_status(service, loadBalancer={"ingress": [{"ip": ip} for ip in addresses]})
