"""The pods that are involved in a problem. Their logs are read, and then shown, so both steps must find the same pods."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

from bevel_tui.diagnosis.causes.server_lookup import find_gateways, find_servers, is_failing_client, list_other_programs
from bevel_tui.diagnosis.rules.dependencies import ROUTES, DependencyGraph, DependencyNode, locate_finding
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import Snapshot

#: kinds on the way from an address to its pods
_PATH = frozenset({"Host", "Ledger", "Service", *ROUTES})


def find_involved_pods(
    snapshot: Snapshot, needs: DependencyGraph, finding: Finding
) -> Iterator[tuple[DependencyNode, Pod]]:
    """Yield the running pods that may know more about a problem: those behind an address or node, and the servers of a client."""
    if finding.kind in {"Host", "Ledger"}:
        yield from find_pods_behind(snapshot, needs, finding)
    cluster = snapshot.cluster(finding.cluster)
    if cluster is None:
        return
    pods: list[Pod] = []
    if is_failing_client(finding):
        pods = find_servers(cluster, finding) + find_gateways(cluster, finding)
    for dependency in needs.list_ledger_pods(locate_finding(finding)):
        pods += list_other_programs(cluster, cluster.find("Pod", dependency.namespace, dependency.name) or Pod())
    for pod in pods:
        yield DependencyNode(finding.cluster, "Pod", pod.namespace or "", pod.name), pod


def find_pods_behind(
    snapshot: Snapshot, needs: DependencyGraph, finding: Finding
) -> Iterator[tuple[DependencyNode, Pod]]:
    """Yield the pods to which an address leads, or in which a ledger node runs. Other nodes of the ledger do not count."""
    queue = deque([locate_finding(finding)])
    visited = set(queue)
    while queue:
        for dependency in needs.of(queue.popleft()):
            if dependency in visited or dependency.kind == "Ledger":
                continue
            visited.add(dependency)
            if pod := needs.find_pod(dependency):
                yield dependency, pod
            elif dependency.kind in _PATH:
                queue.append(dependency)
