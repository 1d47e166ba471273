"""Endpoints for Services, and addresses for all Services of type LoadBalancer."""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.records.objects import JsonView, KubeService, MutableObject, Object, Pod
from bevel_tui.records.text import address_names
from bevel_tui.sandbox.clock import Clock
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter, owner_reference
from bevel_tui.sandbox.workloads.jobs import is_ready, phase
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.sandbox.workloads.work_queue import Key, Queue

LB_SECONDS = 1.5
#: seconds between retries after the provider refused an address
RETRY_SECONDS = 10.0
#: the zone with the host names of load balancers, which contain their addresses; the test that labels the nodes adds it
BALANCER_ZONE = "elb.example.net"
FindFault = Callable[[MutableObject], FaultEffect | None]


def selected_pods(view: WatchCache, service: Object) -> list[MutableObject]:
    """The pods that a Service selects (none without a selector)."""
    selector = service["spec"].get("selector")
    if not selector:
        return []
    # without a view, which doubles the time of this frequent loop
    return [
        pod
        for pod in view.all("Pod", service["metadata"]["namespace"])
        if selector.items() <= (pod["metadata"].get("labels") or {}).items()
    ]


def target_port(port: Object, pod: Object) -> int | None:
    """The container port behind a Service port. None if the pod has no port with that name."""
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


class Endpoints:
    """The endpoint controllers. They write one EndpointSlice and the older Endpoints per Service with a selector."""

    def __init__(self, view: WatchCache, cluster_writer: ClusterWriter) -> None:
        self.view = view
        self.cluster_writer = cluster_writer
        self.queue = Queue("endpoints", self.reconcile)
        self._known: dict[Key, object] = {}
        view.listen(["Service"], lambda _change, _kind, obj: self._add(obj))
        view.listen(["Pod"], self._pod)

    def _add(self, obj: Object) -> None:
        self.queue.add((obj["metadata"]["namespace"], obj["metadata"]["name"]))

    def _pod(self, _change: str, _kind: str, pod: MutableObject) -> None:
        labels = Pod(pod).labels
        for service in self.view.all("Service", pod["metadata"]["namespace"]):
            selector = service["spec"].get("selector")
            if selector and selector.items() <= labels.items():
                self._add(service)

    async def reconcile(self, key: Key) -> None:
        """Write the endpoints of one Service."""
        service = self.view.get("Service", *key)
        if service is None or not service["spec"].get("selector"):
            self._known.pop(key, None)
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
        if self._known.get(key) == state:
            return
        await self._write_slice(service, pods, ports)
        await self._write_endpoints(service, pods, ports)
        self._known[key] = state

    async def _write_slice(
        self, service: MutableObject, pods: list[MutableObject], ports: list[dict[str, object]]
    ) -> None:
        namespace, name = service["metadata"]["namespace"], service["metadata"]["name"]
        always = bool(service["spec"].get("publishNotReadyAddresses"))
        endpoints = [
            {
                "addresses": [pod["status"]["podIP"]],
                "conditions": {
                    "ready": is_ready(pod) or always,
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
            created_slice = await self.cluster_writer.create(
                {
                    "apiVersion": "discovery.k8s.io/v1",
                    "kind": "EndpointSlice",
                    "metadata": {
                        "name": slice_name,
                        "namespace": namespace,
                        "labels": labels,
                        "ownerReferences": [owner_reference(service)],
                    },
                    "addressType": "IPv4",
                    **body,
                }
            )
            if created_slice:
                return
        await self.cluster_writer.patch("EndpointSlice", namespace, slice_name, body)

    async def _write_endpoints(
        self, service: MutableObject, pods: list[MutableObject], ports: list[dict[str, object]]
    ) -> None:
        namespace, name = service["metadata"]["namespace"], service["metadata"]["name"]
        always = bool(service["spec"].get("publishNotReadyAddresses"))
        lists: dict[str, list[dict[str, object]]] = {"addresses": [], "notReadyAddresses": []}
        for pod in pods:
            entry = {
                "ip": pod["status"]["podIP"],
                "nodeName": pod["spec"].get("nodeName"),
                "targetRef": _build_target_reference(pod),
            }
            lists["addresses" if is_ready(pod) or always else "notReadyAddresses"].append(entry)
        subset = {key: value for key, value in lists.items() if value}
        subsets = [{**subset, "ports": ports}] if subset and ports else []
        if await self.cluster_writer.patch("Endpoints", namespace, name, {"subsets": subsets}) is None:
            await self.cluster_writer.create(
                {
                    "apiVersion": "v1",
                    "kind": "Endpoints",
                    "metadata": {
                        "name": name,
                        "namespace": namespace,
                        "ownerReferences": [owner_reference(service)],
                    },
                    "subsets": subsets,
                }
            )


def _build_target_reference(pod: Object) -> dict[str, object]:
    meta = pod["metadata"]
    return {"kind": "Pod", "namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"]}


class LoadBalancers:
    """A cloud's load balancer controller. Every Service of that type gets ``127.101.<cluster>.<n>`` after a delay.

    These are loopback addresses, so that no traffic can leave the machine. The dial map leads to their listeners.
    If the nodes have the label of EKS, the Service only shows a host name.
    """

    def __init__(
        self,
        view: WatchCache,
        cluster_writer: ClusterWriter,
        clock: Clock,
        number: int,
        *,
        trouble: FindFault | None = None,
    ) -> None:
        self.view = view
        self.cluster_writer = cluster_writer
        self.clock = clock
        self.number = number
        self._trouble = trouble
        self.queue = Queue("service", self.reconcile)
        self._due: dict[str, float] = {}
        view.listen(["Service"], self._handle_change)

    def _handle_change(self, change: str, _kind: str, service: MutableObject) -> None:
        if change != "DELETED" and service["spec"].get("type") == "LoadBalancer":
            self.queue.add((service["metadata"]["namespace"], service["metadata"]["name"]))

    async def reconcile(self, key: Key) -> None:
        """Assign an address to one Service after the delay."""
        service = self.view.get("Service", *key)
        if service is None or service["spec"].get("type") != "LoadBalancer" or balancer_addresses(service):
            return
        uid = service["metadata"]["uid"]
        if uid not in self._due:
            self._due[uid] = self.clock.now() + LB_SECONDS
            self.cluster_writer.event(
                service, "Normal", "EnsuringLoadBalancer", "Ensuring load balancer", "service-controller"
            )
        wait = self._due[uid] - self.clock.now()
        if wait > 0:
            self.queue.add_later(key, wait / self.clock.speed + 0.005)
            return
        trouble = self._trouble(service) if self._trouble else None
        if trouble is not None:
            self.cluster_writer.event(service, "Warning", trouble.reason, trouble.words(service), "service-controller")
            self.queue.add_later(key, RETRY_SECONDS / self.clock.speed)
            return
        address = self._choose_free_address()
        ingress = {"ip": address, "ipMode": "VIP"}
        if any("eks.amazonaws.com/nodegroup" in node.labels for node in self.view.read_all("Node")):
            ingress = {"hostname": address_names.make_domain(address, BALANCER_ZONE)}
        await self.cluster_writer.patch(
            "Service", *key, {"status": {"loadBalancer": {"ingress": [ingress]}}}, subresource="status"
        )
        self.cluster_writer.event(
            service, "Normal", "EnsuredLoadBalancer", "Ensured load balancer", "service-controller"
        )

    def _choose_free_address(self) -> str:
        taken_addresses = {a for s in self.view.all("Service") for a in balancer_addresses(s)}
        for number in range(1, 255):
            address = f"127.101.{self.number}.{number}"
            if address not in taken_addresses:
                return address
        raise RuntimeError("no load balancer address is left")


def balancer_addresses(service: Object) -> list[str]:
    """The addresses of a Service's load balancer."""
    entries = [str(entry.get("ip") or entry.get("hostname")) for entry in KubeService(service).balancer_entries]
    return [address_names.read_address(entry, BALANCER_ZONE) or entry for entry in entries]
