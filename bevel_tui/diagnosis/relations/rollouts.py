"""Detect pods that are being replaced. Connections that fail during a rollout are not a problem."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.object_fields import age, find_selected, find_service_pods, workload_of
from bevel_tui.diagnosis.relations.autoscaling import waits_for_node
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_metadata,
    get_namespace,
    get_spec,
    get_status,
    has_ready_condition,
)
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: label of a StatefulSet's pod with the revision of its template
REVISION = "controller-revision-hash"
#: timeouts in seconds until a new pod is ready, and until an old one has ended after its grace period
STARTING, ENDING = 180.0, 120.0
#: seconds for which a pod must have been ready before failed connections to it count
SETTLED = 30.0
#: seconds by which an age may be too high, because timestamps have whole seconds and a clock skew of 2 s is ignored
_AGE_ERROR = 3.0
#: codes of failed connections, which end when the other side is ready again
WAITS = frozenset(
    {"POD-CONNECT", "POD-RESOLVE", *(pattern.problem.code for pattern in log_patterns() if pattern.passes)}
)
#: codes of checks that fail during a rollout
ANSWERS = frozenset({"GW-ROUTE", "NET-ANSWER", "NET-CLOSED", "SVC-NOEP", "TLS-SERVED"})
#: codes of checks that got a certificate
WRONG_CERTIFICATE = frozenset({"tls-wrong-name", "tls-other-ca", "tls-expired"})


def is_ending(snapshot: ClusterSnapshot, pod: Object) -> bool:
    """Whether a pod is being deleted and still within its timeout. `deletionTimestamp` is the end of its grace
    period."""
    deleted = get_metadata(pod).get("deletionTimestamp")
    return bool(deleted) and age(snapshot, deleted) < ENDING


def is_starting(snapshot: ClusterSnapshot, pod: Object) -> bool:
    """Whether a pod is new and not ready yet. This excludes pods that were ready before."""
    if has_ready_condition(pod):
        return False
    scheduled = find_condition(pod, "PodScheduled") or {}
    began = scheduled.get("lastTransitionTime") if scheduled.get("status") == "True" else None
    began = began or get_metadata(pod).get("creationTimestamp")
    return age(snapshot, began) < STARTING or waits_for_node(snapshot, pod)


def is_replaced(snapshot: ClusterSnapshot, pod: Object) -> bool:
    """Whether the controller of an ended pod lacks no pod. Kubernetes keeps such leftovers until there are 12,500
    [kubernetes: --terminated-pod-gc-threshold]."""
    kind, workload_name = workload_of(snapshot, pod, "Pod")
    above = snapshot.find(kind, get_namespace(pod), workload_name)
    if kind == "Pod" or above is None:
        return False
    workload_status = get_status(above)
    if kind == "Job":
        return bool(workload_status.get("succeeded") or workload_status.get("ready"))
    if kind == "DaemonSet":
        return int(workload_status.get("numberReady") or 0) >= int(workload_status.get("desiredNumberScheduled") or 0)
    desired_replicas = get_spec(above).get("replicas")
    return int(workload_status.get("readyReplicas") or 0) >= (1 if desired_replicas is None else int(desired_replicas))


def is_newly_ready(snapshot: ClusterSnapshot, pod: Object, within: float = SETTLED) -> bool:
    """Whether a pod became ready in the last `within` seconds. Failed connections may be from the time before."""
    ready = find_condition(pod, "Ready") or {}
    return ready.get("status") == "True" and age(snapshot, ready.get("lastTransitionTime")) < within


def is_rolling_out(snapshot: ClusterSnapshot, where: str, service: str) -> bool:
    """Whether a pod behind a Service is being replaced or is new. If there is no pod at the moment, the StatefulSet's
    revisions show the rollout."""
    obj = snapshot.find("Service", where, service)
    selector = get_spec(obj or {}).get("selector")
    if not selector:
        return False
    pods = find_selected(snapshot, "Pod", where, selector)
    if pods:
        return any(is_ending(snapshot, p) or is_starting(snapshot, p) or is_newly_ready(snapshot, p) for p in pods)
    return any(
        get_status(stateful_set).get("updateRevision") != get_status(stateful_set).get("currentRevision")
        for stateful_set in find_selected(snapshot, "StatefulSet", where, selector)
    )


def is_passing(snapshot: Snapshot, finding: Finding) -> bool:
    """Whether a finding is about a connection to a component that is being replaced, in any cluster."""
    if finding.code not in WAITS | ANSWERS:
        return False
    services = list(list_blamed_services(snapshot, finding.cluster, finding.blames))
    if finding.facts.check_code in WRONG_CERTIFICATE:  # a ready server does not get another one by waiting
        services = [service for service in services if not _has_only_ready_pods(*service)]
    return any(is_rolling_out(*service) for service in services)


def _has_only_ready_pods(snapshot: ClusterSnapshot, where: str, service: str) -> bool:
    pods = find_service_pods(snapshot, snapshot.find("Service", where, service) or {})
    return bool(pods) and all(has_ready_condition(pod) and not is_ending(snapshot, pod) for pod in pods)


def list_blamed_services(
    snapshot: Snapshot, cluster_name: str, blames: Iterable[str]
) -> Iterator[tuple[ClusterSnapshot, str, str]]:
    """Yield the cluster, namespace and name of each Service that is blamed, or that serves a blamed host in any cluster."""
    clusters = {cluster.cluster: cluster for cluster in snapshot.clusters}
    for blamed in blames:
        kind, _, namespace_and_name = blamed.partition("/")
        blamed_namespace, _, blamed_name = namespace_and_name.partition("/")
        if kind == "Service" and cluster_name in clusters:
            yield clusters[cluster_name], blamed_namespace, blamed_name
        elif kind == "Host":
            for endpoint in (endpoint for network in snapshot.networks for endpoint in network.endpoints):
                if endpoint.host == blamed_name and endpoint.cluster in clusters:
                    yield clusters[endpoint.cluster], endpoint.service_namespace, endpoint.service_name


def has_newly_settled_pod(snapshot: ClusterSnapshot, where: str, service: str, *, within: float) -> bool:
    """Whether a pod behind a Service became ready in the last `within` seconds, and at least `SETTLED` seconds ago."""
    pods = find_service_pods(snapshot, snapshot.find("Service", where, service) or {})
    return any(is_newly_ready(snapshot, pod, within + _AGE_ERROR) and not is_newly_ready(snapshot, pod) for pod in pods)


def calm_findings(found: Iterable[Finding]) -> list[Finding]:
    """Lower the severity of containers that fail only because they wait for a component that is being replaced."""
    found = list(found)
    waits = {(f.cluster, f.namespace, f.name) for f in found if f.code in WAITS and f.severity == "info"}
    return [
        f.model_copy(update={"severity": "info"})
        if f.code in {"POD-CRASH", "POD-INIT"} and (f.cluster, f.namespace, f.name) in waits
        else f
        for f in found
    ]
