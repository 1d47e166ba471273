"""Simulates what kubelets report: their Leases, and their summaries of CPU, memory and volume usage.

The metrics API serves the same figures. All are computed only when a client reads them, so an idle sandbox does no work.
"""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Callable
from datetime import UTC, datetime

from bevel_tui.records.objects import ContainerSpec, KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, no_such_path, not_found
from bevel_tui.sandbox.apiserver.targets import RequestTarget
from bevel_tui.sandbox.apiserver.verbs import Api, Write
from bevel_tui.text.quantities import number

_LEASES = "kube-node-lease"
#: how many seconds the API server waits for a connection to a kubelet
_DIAL_TIMEOUT = 30.0
#: the resource usage of a container without requests
_IDLE_CORES = 0.02
_IDLE_BYTES = 16 << 20
_INODES = 65536
#: seconds between two measurements, as in metrics-server's manifest
_RESOLUTION = 15


class Kubelets:
    """The kubelets of one cluster. Faults are injected by adding to `lost`, `starved` and `full`."""

    def __init__(self, api: Api) -> None:
        self._api = api
        #: the time of the last heartbeat of each machine that has lost power, by machine name
        self.lost: dict[str, float] = {}
        #: predicates that select the pods whose containers run at their CPU limits
        self.starved: list[Callable[[Pod], bool]] = []
        #: predicates that select the pods whose volumes are full, and the bytes used in each such volume, by claim UID
        self.full: list[Callable[[Pod], bool]] = []
        self._used_bytes: dict[str, int] = {}

    async def prepare(self, target: RequestTarget) -> None:
        """Simulate the kubelets' part in a request before it is handled.

        If the request is for node Leases, renew them first. Raise ApiRefusal if the request needs an unreachable
        kubelet.
        """
        if (target.plural, target.namespace) == ("leases", _LEASES):
            self._renew_leases()
        elif self.lost:
            machine = self._find_machine(target)
            if machine in self.lost:
                await asyncio.sleep(_DIAL_TIMEOUT)
                raise ApiRefusal(500, f"error dialing backend: dial tcp {machine}:10250: i/o timeout")

    def summarize(self, machine: str, path: str) -> MutableObject:
        """Return the response for ``nodes/NAME/proxy/stats/summary``.

        Raise ApiRefusal(404) for any other path or for an unknown machine.
        """
        if self._api.store.get("nodes", None, machine) is None:
            raise not_found("nodes", "", machine)
        if not path.endswith("/proxy/stats/summary"):
            raise no_such_path()
        pods = (
            pod for pod in map(Pod, self._api.store.collection("pods").all(None)) if pod.pod_spec.node_name == machine
        )
        stats = [self._describe_pod(pod) for pod in pods if pod.phase == "Running"]
        nanocores = sum(container["cpu"]["usageNanoCores"] for pod in stats for container in pod["containers"])
        return {"node": {"nodeName": machine, "cpu": {"usageNanoCores": nanocores}}, "pods": stats}

    def report_pod_metrics(self, namespace: str | None, name: str | None) -> MutableObject:
        """Return a pod's PodMetrics, or a list of them if `name` is None. Raise ApiRefusal(404) if the pod has none."""
        pods = map(Pod, self._api.store.collection("pods").all(namespace))
        measured = [pod for pod in pods if pod.phase == "Running" and pod.pod_spec.node_name not in self.lost]
        items = [self._describe_metrics(pod) for pod in measured if name in {None, pod.name}]
        if name is None:
            return {"kind": "PodMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "metadata": {}, "items": items}
        if not items:
            raise not_found("pods", "metrics.k8s.io", name)
        return {"kind": "PodMetrics", "apiVersion": "metrics.k8s.io/v1beta1", **items[0]}

    def _describe_metrics(self, pod: Pod) -> MutableObject:
        containers = []
        for stats in self._describe_pod(pod)["containers"]:
            usage = {
                "cpu": f"{stats['cpu']['usageNanoCores']}n",
                "memory": f"{stats['memory']['workingSetBytes'] >> 10}Ki",
            }
            containers.append({"name": stats["name"], "usage": usage})
        measured_at = datetime.fromtimestamp(time.time() // _RESOLUTION * _RESOLUTION, UTC)
        return {
            "metadata": {"name": pod.name, "namespace": pod.namespace},
            "timestamp": f"{measured_at:%Y-%m-%dT%H:%M:%SZ}",
            "window": f"{_RESOLUTION}s",
            "containers": containers,
        }

    def _find_machine(self, target: RequestTarget) -> str | None:
        if (target.plural, target.subresource) == ("nodes", "proxy"):
            return target.name
        if target.plural == "pods" and target.subresource in {"log", "exec", "portforward"}:
            return Pod(self._api.store.get("pods", target.namespace, target.name or "")).pod_spec.node_name
        return None

    def _renew_leases(self) -> None:
        kind = self._api.kinds.at("coordination.k8s.io", "v1", "leases")
        if kind is None:
            raise no_such_path()
        for node in map(KubeObject, self._api.store.collection("nodes").all(None)):
            renewed = datetime.fromtimestamp(self.lost.get(node.name, time.time()), UTC)
            spec = {
                "holderIdentity": node.name,
                "leaseDurationSeconds": 40,
                "renewTime": f"{renewed:%Y-%m-%dT%H:%M:%S.%fZ}",
            }
            lease = {"apiVersion": kind.api_version, "kind": "Lease", "metadata": {"name": node.name}, "spec": spec}
            self._api.apply(kind, _LEASES, node.name, lease, Write("kubelet"), force=True)

    def _describe_pod(self, pod: Pod) -> MutableObject:
        is_starved = any(matches(pod) for matches in self.starved)
        claims = filter(None, (volume.text("persistentVolumeClaim", "claimName") for volume in pod.pod_spec.volumes))
        return {
            "podRef": {"name": pod.name, "namespace": pod.namespace, "uid": pod.uid},
            "containers": [_describe_container(pod, spec, is_starved=is_starved) for spec in pod.pod_spec.containers],
            "volume": [self._describe_volume(pod, claim) for claim in claims],
        }

    def _describe_volume(self, pod: Pod, claim: str) -> MutableObject:
        stored = KubeObject(self._api.store.get("persistentvolumeclaims", pod.namespace, claim))
        capacity = int(number(stored.status.value("capacity", "storage")) or 0)
        is_full = any(matches(pod) for matches in self.full)
        used = self._used_bytes.setdefault(stored.uid, capacity) if is_full else capacity // 10
        return {
            "pvcRef": {"name": claim, "namespace": pod.namespace},
            "capacityBytes": capacity,
            "usedBytes": used,
            "availableBytes": capacity - used,
            "inodes": _INODES,
            "inodesFree": _INODES - 100,
        }


def _describe_container(pod: Pod, container: ContainerSpec, *, is_starved: bool) -> MutableObject:
    """Make up a usage that varies around half of the container's requests."""
    noise = random.Random(f"{pod.uid}/{container.name}/{time.time() // _RESOLUTION}")  # noqa: S311
    usual_cores = (number(container.requests.get("cpu")) or 0) * noise.uniform(0.3, 0.7) or _IDLE_CORES
    cores = (is_starved and number(container.limits.get("cpu"))) or usual_cores
    used_bytes = int((number(container.requests.get("memory")) or 0) * noise.uniform(0.55, 0.6)) or _IDLE_BYTES
    memory = {"workingSetBytes": used_bytes, "rssBytes": used_bytes}
    return {"name": container.name, "cpu": {"usageNanoCores": int(cores * 1e9)}, "memory": memory}
