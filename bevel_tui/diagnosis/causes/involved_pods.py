"""Find the pods involved in a problem. Log collection and reporting share this code, so that they use the same pods."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

from bevel_tui.diagnosis.causes.server_lookup import (
    find_gateways,
    find_servers,
    is_failing_client,
    list_other_workload_pods,
)
from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.rules.dependencies import ROUTES, DependencyGraph, locate_finding
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import Pod

#: the kinds of objects between an address and its pods
_PATH_KINDS = frozenset({"Host", "Ledger", "Service", *ROUTES})


def find_involved_pods(graph: DependencyGraph, finding: FindingDraft) -> Iterator[tuple[ClusterItem, Pod]]:
    """Yield the running pods whose logs may explain a problem.

    These are the pods behind a failing address or ledger node, and the servers that a failing client connects to.
    """
    if finding.kind in {"Host", "Ledger"}:
        yield from find_pods_behind(graph, finding)
    cluster = graph.snapshot.cluster(finding.cluster)
    if cluster is None:
        return
    pods = find_servers(cluster, finding) + find_gateways(cluster, finding) if is_failing_client(finding) else []
    for dependency in graph.list_ledger_pods(locate_finding(finding)):
        pods += list_other_workload_pods(cluster, graph.find_pod(dependency) or Pod())
    yield from ((locate(cluster, "Pod", pod), pod) for pod in pods)


def find_pods_behind(graph: DependencyGraph, finding: FindingDraft) -> Iterator[tuple[ClusterItem, Pod]]:
    """Yield the pods that serve an address or run a ledger node, without following links to other ledger nodes."""
    queue = deque([locate_finding(finding)])
    visited = set(queue)
    while queue:
        for dependency in graph.of(queue.popleft()):
            if dependency in visited or dependency.kind == "Ledger":
                continue
            visited.add(dependency)
            pod = graph.find_pod(dependency)
            if pod:
                yield dependency, pod
            elif dependency.kind in _PATH_KINDS:
                queue.append(dependency)
