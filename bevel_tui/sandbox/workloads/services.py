"""Simulates the controllers that maintain Service endpoints and assign addresses to LoadBalancer Services."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.objects import JsonView, KubeService, MutableObject, Object, Pod
from bevel_tui.sandbox.workloads.api_writes import build_owner_metadata
from bevel_tui.sandbox.workloads.controller import Controller, Key, object_key
from bevel_tui.sandbox.workloads.jobs import is_ready, phase
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import WatchCache, build_object
from bevel_tui.text import address_names

LB_SECONDS = 1.5
#: The interval between retries after the cloud provider fails to assign an address.
RETRY_SECONDS = 10.0
#: The DNS zone for load balancer hostnames, which encode their addresses. It is added by the test that labels the
#: nodes.
BALANCER_ZONE = "elb.example.net"


def selected_pods(view: WatchCache, service: Object) -> list[MutableObject]:
    """Return the pods that a Service selects, or an empty list if it has no selector."""
    selector = service["spec"].get("selector")
    if not selector:
        return []
    # This loop runs often, and using a view would make it twice as slow.
    return [
        pod
        for pod in view.all("Pod", service["metadata"]["namespace"])
        if selector.items() <= (pod["metadata"].get("labels") or {}).items()
    ]


def target_port(port: Object, pod: Object) -> int | None:
    """Return the container port that a Service port targets, or None if the pod has no port with that name."""
    port_reference = port.get("targetPort") or port["port"]
    if isinstance(port_reference, int):
        return port_reference
    if str(port_reference).isdigit():
        return int(port_reference)
    for container in pod["spec"].get("containers") or ():
        for offered in container.get("ports") or ():
            if offered.get("name") == port_reference:
                return int(offered["containerPort"])
    return None


class Endpoints(Controller):
    """Maintains an EndpointSlice and a legacy Endpoints object for each Service that has a selector."""

    kind = "Service"
    component = "endpoint-controller"

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self._last_written: dict[Key, object] = {}
        self.view.listen(["Pod"], self._queue_services)

    def _queue_services(self, _change: str, _kind: str, pod: MutableObject) -> None:
        labels = Pod(pod).labels
        for service in self.view.all("Service", pod["metadata"]["namespace"]):
            selector = service["spec"].get("selector")
            if selector and selector.items() <= labels.items():
                self._add(object_key(service))

    async def reconcile(self, key: Key) -> None:
        """Write the endpoints of one Service."""
        service = self.view.get("Service", *key)
        if service is None or not service["spec"].get("selector"):
            self._last_written.pop(key, None)
            return
        pods = [
            pod
            for pod in selected_pods(self.view, service)
            if JsonView(pod).flag("status", "podIP")
            and phase(pod) == "Running"
            and not pod["metadata"].get("deletionTimestamp")
        ]
        pods.sort(key=lambda p: str(p["metadata"]["name"]))
        ports = [
            {"name": p.get("name", ""), "port": port, "protocol": p.get("protocol", "TCP")}
            for p in service["spec"].get("ports") or ()
            for port in [target_port(p, pods[0]) if pods else None]
            if port is not None
        ]
        state = (service["metadata"]["uid"], ports, [(p["metadata"]["uid"], is_ready(p)) for p in pods])
        if self._last_written.get(key) == state:
            return
        await self._write_slice(service, pods, ports)
        await self._write_endpoints(service, pods, ports)
        self._last_written[key] = state

    async def _write_slice(self, service: Object, pods: list[MutableObject], ports: Sequence[Object]) -> None:
        namespace, name = object_key(service)
        publishes_unready = bool(service["spec"].get("publishNotReadyAddresses"))
        endpoints = [
            {
                "addresses": [pod["status"]["podIP"]],
                "conditions": {
                    "ready": is_ready(pod) or publishes_unready,
                    "serving": is_ready(pod),
                    "terminating": bool(pod["metadata"].get("deletionTimestamp")),
                },
                "nodeName": pod["spec"].get("nodeName"),
                "targetRef": _build_target_reference(pod),
            }
            for pod in pods
        ]
        body = {"endpoints": endpoints, "ports": ports}
        slice_name = f"{name}-sim"
        if self.view.get("EndpointSlice", namespace, slice_name) is None:
            labels = {
                "kubernetes.io/service-name": name,
                "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
            }
            metadata = {"labels": labels, **build_owner_metadata(service)}
            new_slice = build_object("EndpointSlice", namespace, slice_name, metadata, addressType="IPv4")
            if await self.writer.create(new_slice | body):
                return
        await self.writer.patch("EndpointSlice", namespace, slice_name, body)

    async def _write_endpoints(self, service: Object, pods: list[MutableObject], ports: Sequence[Object]) -> None:
        namespace, name = object_key(service)
        publishes_unready = bool(service["spec"].get("publishNotReadyAddresses"))
        lists: dict[str, list[dict[str, object]]] = {"addresses": [], "notReadyAddresses": []}
        for pod in pods:
            entry = {
                "ip": pod["status"]["podIP"],
                "nodeName": pod["spec"].get("nodeName"),
                "targetRef": _build_target_reference(pod),
            }
            lists["addresses" if is_ready(pod) or publishes_unready else "notReadyAddresses"].append(entry)
        subset = {key: value for key, value in lists.items() if value}
        subsets = [{**subset, "ports": ports}] if subset and ports else []
        if await self.writer.patch("Endpoints", namespace, name, {"subsets": subsets}) is None:
            await self.writer.create(
                build_object("Endpoints", namespace, name, build_owner_metadata(service), subsets=subsets)
            )


def _build_target_reference(pod: Object) -> dict[str, object]:
    meta = pod["metadata"]
    return {"kind": "Pod", "namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"]}


class LoadBalancers(Controller):
    """Simulates a cloud load balancer controller, which assigns ``127.101.<cluster>.<n>`` addresses after a delay.

    These are loopback addresses, so no traffic can leave the machine, and the dial map routes them to their listeners.
    If the nodes have the EKS label, the Service reports a hostname instead of an IP address.
    """

    kind = "Service"
    component = "service-controller"

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self._due: dict[str, float] = {}

    async def reconcile(self, key: Key) -> None:
        """Assign an address to one Service after the delay."""
        service = self.view.get("Service", *key)
        if service is None or service["spec"].get("type") != "LoadBalancer" or balancer_addresses(service):
            return
        if self.world.active_faults.is_load_balancer_disabled(self.site.name):
            return
        uid = service["metadata"]["uid"]
        if uid not in self._due:
            self._due[uid] = self.clock.now() + LB_SECONDS
            self._record_event(service, "Normal", "EnsuringLoadBalancer", "Ensuring load balancer")
        wait = self._due[uid] - self.clock.now()
        if wait > 0:
            self._add_later(key, wait / self.clock.speed + 0.005)
            return
        effect = self.world.active_faults.at("balance", self.site.name, service)
        if effect:
            self._record_event(service, "Warning", effect.reason, effect.format_message(service))
            self._add_later(key, RETRY_SECONDS / self.clock.speed)
            return
        if not self.view.all("Node"):  # GKE behaves this way.
            message = "failed to ensure load balancer: cannot EnsureLoadBalancer() with no hosts"
            self._record_event(service, "Warning", "SyncLoadBalancerFailed", f"Error syncing load balancer: {message}")
            self._add_later(key, RETRY_SECONDS / self.clock.speed)
            return
        address = self._choose_free_address()
        ingress = {"ip": address, "ipMode": "VIP"}
        if any("eks.amazonaws.com/nodegroup" in node.labels for node in self.view.read_all("Node")):
            ingress = {"hostname": address_names.make_domain(address, BALANCER_ZONE)}
        await self.writer.update_status(service, loadBalancer={"ingress": [ingress]})
        self._record_event(service, "Normal", "EnsuredLoadBalancer", "Ensured load balancer")

    def _choose_free_address(self) -> str:
        taken_addresses = {a for s in self.view.all("Service") for a in balancer_addresses(s)}
        for number in range(1, 255):
            address = f"127.101.{self.site.number}.{number}"
            if address not in taken_addresses:
                return address
        raise RuntimeError("no load balancer address is left")


def balancer_addresses(service: Object) -> list[str]:
    """Return the IP addresses of a Service's load balancer."""
    entries = [str(entry.get("ip") or entry.get("hostname")) for entry in KubeService(service).balancer_entries]
    return [address_names.read_address(entry, BALANCER_ZONE) or entry for entry in entries]
