"""Findings based on CPU, memory, volume and machine measurements for the pods on a broken request path.

A full volume or a dead machine is a problem in itself. High usage is normal under load, so it is reported only as the
cause of a slow or stalled node.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.finding import ClusterItem, abbreviate, snapshot_rule
from bevel_tui.diagnosis.health.broken_path import PathPod, list_all_path_pods
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.rules.failing_containers import describe_limit_field
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.measurements import MachineState, ResourceUsage, VolumeSpace
from bevel_tui.records.objects import ContainerSpec, KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.text.quantities import number

AT_LIMIT = "POD-LIMIT"
BUSY_MACHINE = "NODE-CPU"
#: the fraction of its limit at which a container or machine counts as short of a resource
_EXHAUSTED = {"cpu": 0.9, "memory": 0.95}
#: a container that uses fewer cores than this is idle or frozen, so more CPU would not help it
_IDLE_CORES = 0.01
_NAMES_NODE = Facts(names_node=True)


class LimitShare(NamedTuple):
    """The fraction of its ``cpu`` or ``memory`` limit that a container is using.

    `share` is None if it was not measured.
    """

    container: ContainerSpec
    resource: str
    share: float | None

    @property
    def is_exhausted(self) -> bool:
        """Whether the container is at its limit."""
        return self.share is not None and self.share >= _EXHAUSTED[self.resource]


@snapshot_rule
def report_shortages(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report NODE-NOTREADY, NODE-CPU, PVC-FULL and POD-LIMIT for the pods on broken paths."""
    pods = list_all_path_pods(snapshot)
    by_machine = group_pairs(((one.cluster.cluster, one.pod.pod_spec.node_name), one) for one in pods)
    for neighbours in by_machine.values():
        yield from _report_machine(neighbours)
    for path_pod in pods:
        yield from _report_full_volumes(path_pod)
        yield from _report_limits(path_pod)


def list_limit_shares(path_pod: PathPod, resource: str) -> Iterator[LimitShare]:
    """Yield each container's usage of `resource` as a fraction of its limit.

    The fraction is 0 for a container that was measured but has no limit. A measurement that includes the page cache
    can rule out a shortage, but cannot prove one.
    """
    for container in path_pod.pod.pod_spec.containers:
        usage = _find_usage(path_pod, container)
        used = getattr(usage, resource)
        limit = number(container.limits.get(resource))
        share = LimitShare(container, resource, None if used is None else used / limit if limit else 0.0)
        is_unproven = resource == "memory" and usage.includes_page_cache and share.is_exhausted
        yield share._replace(share=None) if is_unproven else share


def list_volumes(path_pod: PathPod) -> dict[str, VolumeSpace | None]:
    """Return the disk space of each of a pod's claims, with None for claims that were not measured."""
    volumes = path_pod.cluster.measurements.volumes
    pod = path_pod.pod
    return {claim: volumes.get(f"{pod.namespace}/{claim}") for claim in list_claim_names(pod)}


def find_machine(path_pod: PathPod) -> MachineState:
    """Return the measurements for the machine that a pod runs on."""
    return path_pod.cluster.measurements.machines.get(path_pod.pod.pod_spec.node_name, MachineState())


def is_machine_busy(path_pod: PathPod) -> bool:
    """Return whether a pod is starved of CPU because its machine is fully loaded.

    Kubernetes guarantees a pod the CPU that it requests, so a pod that uses less than that is not waiting for CPU.
    """
    cores = _count_cores(path_pod.cluster, path_pod.pod.pod_spec.node_name)
    used = find_machine(path_pod).usage.cpu
    own = sum(_find_usage(path_pod, container).cpu or 0.0 for container in path_pod.pod.pod_spec.containers)
    requested = sum(number(one.requests.get("cpu")) or 0.0 for one in path_pod.pod.pod_spec.containers)
    return bool(cores and used and used / cores >= _EXHAUSTED["cpu"] and own >= max(requested, _IDLE_CORES))


def _find_usage(path_pod: PathPod, container: ContainerSpec) -> ResourceUsage:
    key = f"{path_pod.pod.namespace}/{path_pod.pod.name}/{container.name}"
    return path_pod.cluster.measurements.containers.get(key, ResourceUsage())


def _count_cores(cluster: ClusterSnapshot, machine: str) -> float | None:
    return number(KubeObject(cluster.find("Node", None, machine)).status.value("capacity", "cpu"))


def _report_machine(pods: list[PathPod]) -> Iterator[FindingDraft]:
    cluster = pods[0].cluster
    name = pods[0].pod.pod_spec.node_name
    machine = find_machine(pods[0])
    item = ClusterItem(cluster.cluster, "Node", "", name)
    users = abbreviate(list(dict.fromkeys(one.name for one in pods)), 4)
    if machine.is_dead:
        yield item.report(
            "NODE-NOTREADY",
            f"Kubernetes node {name}, which runs {users}, has not sent a heartbeat for {machine.heartbeat_age:.0f} s.",
            "Check that the Kubernetes node is running and can reach the API server. Its ledger nodes are not rescheduled while it is down.",
            command=item.kubectl("describe"),
            evidence=[f"Lease kube-node-lease/{name} was last renewed {machine.heartbeat_age:.0f} s ago"],
        )
    elif any(map(is_machine_busy, pods)):
        yield item.report(
            BUSY_MACHINE,
            f"Kubernetes node {name}, which runs {users}, is out of CPU.",
            "Move other workloads off the Kubernetes node, or use a larger one. Restarting the ledger nodes would only add load.",
            command=item.kubectl("describe"),
            evidence=[f"{machine.usage.cpu:.1f} of {_count_cores(cluster, name):g} cores are in use"],
        )


def _report_full_volumes(path_pod: PathPod) -> Iterator[FindingDraft]:
    for claim, space in list_volumes(path_pod).items():
        if space is not None and space.is_full:
            remedy = advise_on_full_disk(path_pod.cluster, path_pod.pod)
            free = f"{space.available / 2**20:.0f} of {space.capacity / 2**20:.0f} MiB are free"
            yield path_pod.item.report(
                "PVC-FULL",
                f"Volume {claim}, used by {path_pod.name}, is full.",
                remedy,
                command=remedy.command or kubectl(path_pod.pod.namespace, f"describe pvc {claim}"),
                evidence=[free if space.has_free_inodes else "no inodes are free"],
                facts=_NAMES_NODE,
            )


def _report_limits(path_pod: PathPod) -> Iterator[FindingDraft]:
    """Report POD-LIMIT for containers that are at their memory or CPU limit.

    Memory is checked first, because a process that is short of memory spends its CPU on garbage collection.
    """
    for resource, label in (("memory", "memory"), ("cpu", "CPU")):
        for usage in (one for one in list_limit_shares(path_pod, resource) if one.is_exhausted):
            name = usage.container.name
            limit = usage.container.limits[resource]
            yield path_pod.item.report(
                AT_LIMIT,
                f"Container {name} of {path_pod.name} is at its {label} limit ({limit}).",
                f"Raise {describe_limit_field(path_pod.pod, name, resource)} in the preset and deploy again, or reduce the load.",
                command=path_pod.item.kubectl("describe"),
                evidence=[f"{label} usage is {usage.share:.0%} of the limit"],
                facts=_NAMES_NODE,
            )
