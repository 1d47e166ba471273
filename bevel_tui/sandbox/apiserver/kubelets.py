"""Simulates what kubelets report: their Leases, and their summaries of CPU, memory and volume usage.

Both are computed only when a client reads them, so an idle sandbox does no work.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from datetime import UTC, datetime

from bevel_tui.records.objects import ContainerSpec, KubeObject, MutableObject, Pod
from bevel_tui.records.text.quantities import number
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, no_such_path, not_found
from bevel_tui.sandbox.apiserver.targets import RequestTarget
from bevel_tui.sandbox.apiserver.verbs import Api, Write

_LEASES = "kube-node-lease"
#: how many seconds the API server waits for a connection to a kubelet
_DIAL_TIMEOUT = 30.0
#: the resource usage of an idle container
_IDLE_CORES = 0.02
_IDLE_BYTES = 16 << 20
_INODES = 65536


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
            "containers": [_describe_container(spec, is_starved=is_starved) for spec in pod.pod_spec.containers],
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


def _describe_container(container: ContainerSpec, *, is_starved: bool) -> MutableObject:
    cores = (is_starved and number(container.limits.get("cpu"))) or _IDLE_CORES
    memory = {"workingSetBytes": _IDLE_BYTES, "rssBytes": _IDLE_BYTES}
    return {"name": container.name, "cpu": {"usageNanoCores": int(cores * 1e9)}, "memory": memory}
