"""The CLUSTER-IPV6 rule, for pods that do not become ready in an IPv6-only cluster."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate_cluster
from bevel_tui.diagnosis.object_fields import age
from bevel_tui.diagnosis.preflight.facts import read_snapshot
from bevel_tui.diagnosis.preflight.ip_family import check_ip_family
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot

#: how long a pod may take to become ready
_STARTUP_SECONDS = 120.0


@cluster_rule
def report_ipv6_only(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report CLUSTER-IPV6 if the cluster is IPv6-only and a running pod is not ready.

    A network that works in such a cluster does not need a warning.
    """
    problem = check_ip_family(read_snapshot(snapshot))
    pods = (pod for pod in snapshot.of("Pod") if pod.phase == "Running" and snapshot.covers(pod.namespace))
    if problem and any(not pod.is_ready and age(snapshot, pod.created_at) > _STARTUP_SECONDS for pod in pods):
        cause = f"Pods in cluster {snapshot.cluster} are not ready, and {problem.cause}."
        command = kubectl(None, "get nodes -o wide")
        yield locate_cluster(snapshot.cluster).report(problem.code, cause, problem.remedy, command=command)
