"""Detect pods that are being replaced. Connections that fail during a rollout are not a problem."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.object_fields import (
    age,
    count_ready_pods,
    find_selected,
    find_service_pods,
    split_key,
    workload_of,
)
from bevel_tui.diagnosis.relations.autoscaling import waits_for_node
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeService, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: the label that holds the template revision of a StatefulSet's pod
REVISION = "controller-revision-hash"
#: timeouts in seconds for a new pod to become ready, and for an old one to terminate after its grace period
STARTING = 180.0
ENDING = 120.0
#: seconds for which a pod must have been ready before failed connections to it count
SETTLED = 30.0
#: seconds by which an age may be too high, because timestamps are in whole seconds and a clock skew of 2 s is ignored
_AGE_ERROR = 3.0
#: codes of checks that received the wrong certificate
WRONG_CERTIFICATE = frozenset({"tls-wrong-name", "tls-other-ca", "tls-expired"})


def is_transient_connection_code(code: str) -> bool:
    """Return whether a code stands for a connection failure that clears up once the other side is ready again."""
    return code in list_codes("passes-at-startup") or any(p.passes and p.problem.code == code for p in log_patterns())


def is_ending(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod is terminating and is not overdue yet.

    The timeout is measured from `deletionTimestamp`, which marks the end of the grace period.
    """
    return pod.is_being_deleted and age(snapshot, pod.meta.time("deletionTimestamp")) < ENDING


def is_starting(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod is new and not ready yet, as opposed to an older pod that is no longer ready."""
    if pod.is_ready:
        return False
    scheduled = pod.condition("PodScheduled")
    scheduled_at = scheduled.changed_at if scheduled.is_true else None
    return age(snapshot, scheduled_at or pod.created_at) < STARTING or waits_for_node(snapshot, pod)


def is_replaced(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a terminated pod is a leftover that its controller has already replaced.

    Kubernetes keeps such pods until there are 12,500 of them [kubernetes: --terminated-pod-gc-threshold].
    """
    kind, workload_name = workload_of(snapshot, pod, "Pod")
    workload = Workload(snapshot.find(kind, pod.namespace, workload_name))
    if kind == "Pod" or not workload:
        return False
    if kind == "Job":
        return workload.status.flag("succeeded") or workload.status.flag("ready")
    desired = workload.status.number("desiredNumberScheduled") if kind == "DaemonSet" else workload.replicas
    return count_ready_pods(workload) >= desired


def is_newly_ready(snapshot: ClusterSnapshot, pod: Pod, within: float = SETTLED) -> bool:
    """Return whether a pod became ready in the last `within` seconds.

    If so, failed connections to the pod may date from before it was ready.
    """
    ready = pod.condition("Ready")
    return ready.is_true and age(snapshot, ready.changed_at) < within


def is_rolling_out(snapshot: ClusterSnapshot, where: str, service: str) -> bool:
    """Return whether a pod behind a Service is new or being replaced.

    If there are currently no pods, return whether the StatefulSet is updating to a new revision.
    """
    selector = (snapshot.find("Service", where, service) or KubeService()).selector
    pods = find_selected(snapshot, "Pod", where, selector)
    if pods:
        return any(is_ending(snapshot, p) or is_starting(snapshot, p) or is_newly_ready(snapshot, p) for p in pods)
    return any(
        stateful_set.status.value("updateRevision") != stateful_set.status.value("currentRevision")
        for stateful_set in find_selected(snapshot, "StatefulSet", where, selector)
    )


def is_transient(snapshot: Snapshot, finding: FindingDraft) -> bool:
    """Return whether a finding is a transient failure to connect to a component that is being replaced, in any cluster."""
    if finding.code not in list_codes("fails-in-rollout") and not is_transient_connection_code(finding.code):
        return False
    if finding.trace is not None and finding.trace.is_independent_of_node:
        return False
    services = list(list_blamed_services(snapshot, finding.cluster, finding.blames))
    if finding.facts.check_code in WRONG_CERTIFICATE:  # waiting does not change a ready server's certificate
        services = [service for service in services if not _has_only_ready_pods(*service)]
    return any(is_rolling_out(*service) for service in services)


def _has_only_ready_pods(snapshot: ClusterSnapshot, where: str, service: str) -> bool:
    pods = find_service_pods(snapshot, snapshot.find("Service", where, service))
    return bool(pods) and all(pod.is_ready and not is_ending(snapshot, pod) for pod in pods)


def list_blamed_services(
    snapshot: Snapshot, cluster_name: str, blames: Iterable[str]
) -> Iterator[tuple[ClusterSnapshot, str, str]]:
    """Yield the cluster, namespace and name of each Service that is blamed, or that serves a blamed host in any cluster."""
    for kind, namespace, name in map(split_key, blames):
        cluster = snapshot.cluster(cluster_name) if kind == "Service" else None
        if cluster:
            yield cluster, namespace, name
        for cluster in snapshot.clusters if kind == "Host" else ():
            endpoints = snapshot.list_endpoints(cluster.cluster)
            yield from ((cluster, one.service_namespace, one.service_name) for one in endpoints if one.host == name)


def has_newly_ready_pod(snapshot: ClusterSnapshot, where: str, service: str, *, within: float) -> bool:
    """Return whether a pod behind a Service became ready in the last `within` seconds."""
    pods = find_service_pods(snapshot, snapshot.find("Service", where, service))
    return any(is_newly_ready(snapshot, pod, within + _AGE_ERROR) for pod in pods)


def downgrade_rollout_crashes(findings: Iterable[FindingDraft]) -> list[FindingDraft]:
    """Downgrade crashes to "info" if the container is only waiting for a component that is being replaced."""
    findings = list(findings)
    waits = {
        (f.cluster, f.namespace, f.name)
        for f in findings
        if f.severity == "info" and is_transient_connection_code(f.code)
    }
    adjusted = []
    for finding in findings:
        is_waiting = (finding.cluster, finding.namespace, finding.name) in waits
        if is_waiting and finding.code in list_codes("crash"):
            adjusted.append(replace(finding, severity="info"))
        else:
            adjusted.append(finding)
    return adjusted
