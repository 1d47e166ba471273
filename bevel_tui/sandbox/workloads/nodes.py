"""The nodes of a simulated cluster, and the scheduler that assigns pods to them."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping
from decimal import Decimal

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import Object, get_labels, get_name, get_status
from bevel_tui.records.text.quantities import quantity
from bevel_tui.sandbox.clock import moment, timestamp
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter
from bevel_tui.sandbox.workloads.jobs import build_conditions, phase
from bevel_tui.sandbox.workloads.pod_requirements import claim_names
from bevel_tui.sandbox.workloads.watch_cache import WatchCache

CAPACITY = {"cpu": "16", "memory": "64Gi", "pods": "110", "ephemeral-storage": "200Gi"}
#: real seconds between heartbeats, because the control plane uses real time
HEARTBEAT_SECONDS = 10.0


def node_addresses(site: int, count: int = 3) -> list[str]:
    """The external addresses of a cluster's nodes."""
    return [f"127.102.{site}.{number}" for number in range(1, count + 1)]


async def create_nodes(
    cluster_writer: ClusterWriter, cluster: str, site: int, version: str, *, kubelet_port: int = 10250
) -> None:
    """Create three Ready nodes with names from the cluster's. Their kubelets listen on `kubelet_port`.

    Their external addresses are ``127.102.<site>.<n>``. Like those of load balancers they are loopback addresses, so
    that no traffic can leave the machine. The dial map leads to the listeners of their node ports.
    """
    safe = "".join(c if c.isalnum() else "-" for c in cluster.lower()).strip("-") or "cluster"
    for number, external in enumerate(node_addresses(site), start=1):
        name = f"{safe[:50]}-node-{number}"
        labels = {
            "kubernetes.io/hostname": name,
            "kubernetes.io/os": "linux",
            "kubernetes.io/arch": "amd64",
            "topology.kubernetes.io/zone": f"sandbox-{number}",
            "topology.kubernetes.io/region": "sandbox",
        }
        await cluster_writer.create(
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "spec": {}}
        )
        status = {
            "capacity": CAPACITY,
            "allocatable": CAPACITY,
            "conditions": build_conditions(("Ready",), "KubeletReady", "kubelet is posting ready status", timestamp()),
            "addresses": [
                {"type": "Hostname", "address": name},
                {"type": "InternalIP", "address": f"10.0.0.{number}"},
                {"type": "ExternalIP", "address": external},
            ],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet_port}},
            "nodeInfo": {
                "kubeletVersion": version,
                "osImage": "bevel-tui sandbox (simulated)",
                "containerRuntimeVersion": "simulated://1",
                "operatingSystem": "linux",
                "architecture": "amd64",
                "kernelVersion": "",
                "machineID": "",
                "systemUUID": "",
                "bootID": "",
                "kubeProxyVersion": "",
            },
        }
        await cluster_writer.patch("Node", None, name, {"status": status}, subresource="status")


async def keep_alive(cluster_writer: ClusterWriter) -> None:
    """Renew the nodes' Leases until cancelled. A real control plane marks nodes without heartbeats as not ready."""
    while True:
        renew_time = moment().strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        for node in cluster_writer.view.all("Node"):
            name = node["metadata"]["name"]
            spec = {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": renew_time}
            with contextlib.suppress(ApiError):
                if await cluster_writer.patch("Lease", "kube-node-lease", name, {"spec": spec}) is None:
                    meta = {"name": name, "namespace": "kube-node-lease"}
                    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": meta, "spec": spec}
                    await cluster_writer.create(lease)
        await asyncio.sleep(HEARTBEAT_SECONDS)


def sum_requests(pod: Object) -> dict[str, Decimal]:
    """The CPU and memory requests of a pod."""
    totals = {"cpu": Decimal(0), "memory": Decimal(0)}
    for container in pod["spec"].get("containers") or ():
        container_requests = (container.get("resources") or {}).get("requests") or {}
        for resource in totals:
            if container_requests.get(resource):
                totals[resource] += quantity(container_requests[resource])
    return totals


def host_ports(pod: Object) -> set[tuple[int, str]]:
    """The ports of its node that a pod uses, with their protocols."""
    host = pod["spec"].get("hostNetwork")
    return {
        (port["containerPort"] if host else port["hostPort"], port.get("protocol", "TCP"))
        for container in pod["spec"].get("containers") or ()
        for port in container.get("ports") or ()
        if host or port.get("hostPort")
    }


def assigned_node(pod: Object) -> str | None:
    """The node to which its DaemonSet binds a pod [kubernetes: pkg/controller/daemon/util/daemonset_util.go]."""
    affinity = (pod["spec"].get("affinity") or {}).get("nodeAffinity") or {}
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution") or {}
    for term in required.get("nodeSelectorTerms") or ():
        for field in term.get("matchFields") or ():
            return str(field["values"][0])
    return None


def find_node(view: WatchCache, pod: Object, chosen: Mapping[str, str]) -> tuple[str | None, str]:
    """The node for a pod, or None and the scheduler's message with the reason.

    `chosen` has the nodes of earlier pods by uid, because the view shows a binding only later.
    """
    namespace = pod["metadata"]["namespace"]
    for name in claim_names(pod):
        claim = view.get("PersistentVolumeClaim", namespace, name)
        if claim is None:
            return None, f'persistentvolumeclaim "{name}" not found'
    nodes = view.all("Node")
    total = len(nodes)
    for name in claim_names(pod):
        claim = view.get("PersistentVolumeClaim", namespace, name) or {}
        if get_status(claim).get("phase") != "Bound":
            return None, _no_node_message(total, "pod has unbound immediate PersistentVolumeClaims")
    reasons: dict[str, int] = {}
    best: tuple[tuple[int, int], str] | None = None
    pod_requests = sum_requests(pod)
    selector, ports, only = pod["spec"].get("nodeSelector") or {}, host_ports(pod), assigned_node(pod)
    for node in nodes:
        name = node["metadata"]["name"]
        labels = get_labels(node)
        here = [p for p in view.all("Pod") if p["spec"].get("nodeName") == name and phase(p) in {"Pending", "Running"}]
        reason = None
        if any(labels.get(k) != v for k, v in selector.items()) or only not in {None, name}:
            reason = "node(s) didn't match Pod's node affinity/selector"
        elif node["spec"].get("unschedulable"):
            reason = "node(s) were unschedulable"
        elif ports and any(ports & host_ports(placed_pod) for placed_pod in here):
            reason = "node(s) didn't have free ports for the requested pod ports"
        else:
            free = get_status(node).get("allocatable") or CAPACITY
            for resource, amount in pod_requests.items():
                used = sum((sum_requests(p)[resource] for p in here), Decimal(0)) if amount else Decimal(0)
                if amount and amount + used > quantity(free.get(resource, "0")):
                    reason = f"Insufficient {resource}"
                    break
        if reason:
            reasons[reason] = reasons.get(reason, 0) + 1
        else:
            rank = (_weigh_neighbours(view, pod, node, chosen), len(here))
            if best is None or rank < best[0]:
                best = (rank, name)
    if best:
        return best[1], ""
    return None, _no_node_message(total, ", ".join(f"{count} {reason}" for reason, count in reasons.items()))


def _weigh_neighbours(view: WatchCache, pod: Object, node: Object, chosen: Mapping[str, str]) -> int:
    """How much a pod's soft spread constraints and preferred anti-affinities speak against a node.

    The constraints are ignored on a node that lacks any of their keys [kubernetes: plugins/podtopologyspread/scoring.go].
    """
    labels, spec = get_labels(node), pod["spec"]
    constraints = [
        one for one in spec.get("topologySpreadConstraints") or () if one["whenUnsatisfiable"] == "ScheduleAnyway"
    ]
    terms = [(100, one) for one in constraints] if all(one["topologyKey"] in labels for one in constraints) else []
    anti_affinity = (spec.get("affinity") or {}).get("podAntiAffinity") or {}
    for preference in anti_affinity.get("preferredDuringSchedulingIgnoredDuringExecution") or ():
        terms.append((preference["weight"], preference["podAffinityTerm"]))
    total = 0
    for weight, term in terms:
        key, wanted_labels = term["topologyKey"], (term.get("labelSelector") or {}).get("matchLabels") or {}
        near = {
            get_name(other) for other in view.all("Node") if key in labels and get_labels(other).get(key) == labels[key]
        }
        total += weight * sum(
            (other["spec"].get("nodeName") or chosen.get(other["metadata"]["uid"])) in near
            and ("namespaceSelector" in term or other["metadata"]["namespace"] == pod["metadata"]["namespace"])
            and wanted_labels.items() <= get_labels(other).items()
            for other in view.all("Pod")
        )
    return total


def _no_node_message(total: int, reason: str) -> str:
    return f"0/{total} nodes are available: {reason}. preemption: 0/{total} nodes are available: {total} Preemption is not helpful for scheduling."
