"""The pods that are involved in a problem. Their logs are read, and then shown, so both steps must find the same pods."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

from bevel_tui.diagnosis.causes.server_lookup import find_gateways, find_servers, is_failing_client, list_other_programs
from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.rules.dependencies import ROUTES, DependencyGraph, locate_finding
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod

#: kinds on the way from an address to its pods
_PATH = frozenset({"Host", "Ledger", "Service", *ROUTES})


def find_involved_pods(needs: DependencyGraph, finding: Finding) -> Iterator[tuple[ClusterItem, Pod]]:
    """Yield the running pods that may know more about a problem: those behind an address or node, and the servers of a client."""
    if finding.kind in {"Host", "Ledger"}:
        yield from find_pods_behind(needs, finding)
    cluster = needs.snapshot.cluster(finding.cluster)
    if cluster is None:
        return
    pods = find_servers(cluster, finding) + find_gateways(cluster, finding) if is_failing_client(finding) else []
    for dependency in needs.list_ledger_pods(locate_finding(finding)):
        pods += list_other_programs(cluster, needs.find_pod(dependency) or Pod())
    yield from ((locate(cluster, "Pod", pod), pod) for pod in pods)


def find_pods_behind(needs: DependencyGraph, finding: Finding) -> Iterator[tuple[ClusterItem, Pod]]:
    """Yield the pods to which an address leads, or in which a ledger node runs. Other nodes of the ledger do not count."""
    queue = deque([locate_finding(finding)])
    visited = set(queue)
    while queue:
        for dependency in needs.of(queue.popleft()):
            if dependency in visited or dependency.kind == "Ledger":
                continue
            visited.add(dependency)
            pod = needs.find_pod(dependency)
            if pod:
                yield dependency, pod
            elif dependency.kind in _PATH:
                queue.append(dependency)
