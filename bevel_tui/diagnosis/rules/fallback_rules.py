"""Fallback rules that quote the cluster's own messages: EVENT, CONDITION and POD-STATE.

The other rules detect specific causes, but a cluster can also report problems that no rule recognizes. These rules
therefore create a finding for every object whose latest event is a warning or whose status shows an error.
`link_causes` drops the findings that another finding explains.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message, report_message
from bevel_tui.diagnosis.object_fields import (
    age,
    blame_node,
    has_address,
    list_objects,
    list_recent_events,
)
from bevel_tui.diagnosis.relations.rollouts import is_replaced
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, SECRET_STORES
from bevel_tui.diagnosis.rules.dependencies import CERT_MANAGER_KINDS, ISSUERS, ROUTES, WORKLOADS
from bevel_tui.diagnosis.rules.storage import has_requested_size
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import (
    KubeEvent,
    KubeObject,
    KubeService,
    ObjectCondition,
    ObjectReference,
    Pod,
    Workload,
)
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: how long a problem must last before it is reported, and before it counts as an error
_GRACE_SECONDS = 60.0
_ERROR_AFTER_SECONDS = 180.0
#: how many times a warning must occur before it is reported, if the object's state is unknown
_MIN_OCCURRENCES = 3
#: warning event reasons that other rules handle, or that only describe waiting and retrying
HANDLED_EVENT_REASONS = frozenset(
    {
        "BackOff",
        "BackoffLimitExceeded",
        "ClaimLost",
        "ClaimMisbound",
        "DeadlineExceeded",
        "Evicted",
        "Failed",
        "FailedAttachVolume",
        "FailedBinding",
        "FailedCreate",
        "FailedCreatePodSandBox",
        "FailedMount",
        "FailedScheduling",
        "NodeNotReady",
        "ProvisioningFailed",
        "Unhealthy",
    }
)
#: reasons for Ready=False that only repeat the container states [kubelet: GeneratePodReadyCondition]
_CONTAINER_REASONS = frozenset({"", "ContainersNotReady", "PodCompleted", "PodFailed", "UnknownContainerStatuses"})
#: container waiting reasons that are normal during startup
_STARTUP_REASONS = frozenset({"ContainerCreating", "PodInitializing", "CrashLoopBackOff", ""})
#: conditions that are true on a healthy node. Any other condition indicates a problem when it is true [kubernetes:
#: nodes, status; node-problem-detector; the node monitoring agent of EKS; etcd's of K3s and RKE2]
_HEALTHY_CONDITION = LazyRegex(r"(?:Ready|Voter|Healthy|Available|Initialized)$")
#: node conditions that have their own rules
_HANDLED_CONDITIONS = frozenset({"Ready", "MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"})
#: for each kind, the conditions that indicate a problem when they are true
_ERROR_CONDITIONS = {
    "PersistentVolumeClaim": LazyRegex(
        r"(?:Resize|Expansion|Modify\w*)(?:Error|Failed|Infeasible)$|^FileSystemResizePending$"
    ),
    "Service": LazyRegex(r"Error$|NotSupported$"),
}
#: a Certificate's condition still shows why issuance started, even if issuance then fails [cert-manager:
#: certificates/policies]
_ISSUING = LazyRegex(
    r"Issuing certificate as |Existing (?:issued Secret|private key) is not up to date|Fields on existing CertificateRequest"
)
_CORE_KINDS = ("Pod", "PersistentVolumeClaim", "Service", "Node", "Namespace", "ServiceAccount", "Secret", "ConfigMap")
#: kinds that a snapshot lists completely, so an event about an object that is not listed refers to a deleted object
_WATCHED = (*_CORE_KINDS, *WORKLOADS, *ROUTES, "Listener", "HelmRelease")


def report_unrecognized_problems(snapshot: ClusterSnapshot) -> list[FindingDraft]:
    """Report warning events and error states for the networks' objects and the Kubernetes nodes."""
    findings = (*_report_warning_events(snapshot), *_report_error_conditions(snapshot), *_report_pod_states(snapshot))
    return [f for f in {f.id: f for f in findings}.values() if snapshot.covers(f.namespace) or f.kind == "Node"]


def _report_warning_events(snapshot: ClusterSnapshot) -> Iterator[FindingDraft]:
    """Report EVENT for objects that are unhealthy or in an unknown state, and whose latest event is a warning."""
    for kind, obj in _list_warned_objects(snapshot):
        warning = _find_recent_warning(snapshot, obj, kind)
        broken_for = _measure_outage(snapshot, kind, obj)
        if warning is None or not (
            warning.count >= _MIN_OCCURRENCES if broken_for is None else broken_for >= _GRACE_SECONDS
        ):
            continue
        item = locate(snapshot, kind, obj)
        finding = _report_cluster_message("EVENT", item, f"{kind} {obj.name}", warning.reason, warning.message)
        yield replace(finding, severity="error" if (broken_for or 0.0) >= _ERROR_AFTER_SECONDS else "warning")


def _report_cluster_message(
    code: str, item: ClusterItem, subject: str, reason: str, message: str, remedy: str | Remedy = ""
) -> FindingDraft:
    """Create a finding whose cause consists of `subject` followed by the cluster's own message."""
    message = message or reason
    cause = f"{subject}: {extract_core_message(message)}."
    remedy = remedy or find_remedy(message) or UNKNOWN_EVENT
    return item.report(code, cause, remedy, command=item.kubectl("describe"), evidence=(f"{reason}: {message}",))


def _list_warned_objects(snapshot: ClusterSnapshot) -> Iterator[tuple[str, KubeObject]]:
    """Yield ``(kind, object)`` for each object with a warning that no other rule handles, skipping deleted objects."""
    subjects: dict[tuple[str, str, str], ObjectReference] = {}
    for event in snapshot.of("Event"):
        if event.type == "Warning" and event.reason not in HANDLED_EVENT_REASONS:
            subject = event.subject
            subjects.setdefault((subject.kind, subject.namespace, subject.name), subject)
    for key, subject in subjects.items():
        obj = snapshot.find(*key)
        if obj:
            yield subject.kind, obj
        elif subject.kind not in _WATCHED:
            yield subject.kind, KubeObject({"metadata": subject.json})


def _find_recent_warning(snapshot: ClusterSnapshot, obj: KubeObject, kind: str) -> KubeEvent | None:
    """Return an object's latest event if it is a recent warning, or None.

    A Normal event after a warning indicates progress, so the warning is ignored.
    """
    newest = next(
        (event for event in list_recent_events(snapshot, obj, kind) if event.reason not in HANDLED_EVENT_REASONS), None
    )
    return newest if newest and newest.type == "Warning" else None


def _measure_outage(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> float | None:
    """Return how many seconds an object has been unhealthy.

    Return 0 if the object is healthy or has finished, and None if its state is unknown.
    """
    is_working = obj.is_being_deleted or _is_working(kind, obj)
    if is_working is None:
        return None
    unready_since = obj.condition("Ready").changed_at if kind == "Pod" else None
    return 0.0 if is_working else age(snapshot, unready_since or obj.created_at)


def _is_working(kind: str, obj: KubeObject) -> bool | None:
    if isinstance(obj, Pod):
        return obj.has_ended or obj.is_ready
    if kind == "Job":
        return obj.status.flag("active") or obj.condition("Complete").is_true or obj.condition("Failed").is_true
    if kind in {"StatefulSet", "Deployment", "ReplicaSet"}:
        return obj.status.number("replicas") >= Workload(obj).replicas
    if kind == "PersistentVolumeClaim":
        return obj.phase == "Bound" and has_requested_size(obj)
    return has_address(obj) if isinstance(obj, KubeService) and obj.type == "LoadBalancer" else None


def _report_error_conditions(snapshot: ClusterSnapshot) -> Iterator[FindingDraft]:
    """Report CONDITION for error states that have no specific rule.

    These include node problems, failed volume resizes, routes with errors, and failures in cert-manager and Secret
    operators.
    """
    for kinds, list_errors in (
        (("Node",), _list_node_errors),
        (_ERROR_CONDITIONS, _list_persistent_errors),
        ((*CERT_MANAGER_KINDS, *ISSUERS), _list_certificate_errors),
        ((*SECRET_DEFINITIONS, *SECRET_STORES), _list_secret_errors),
        (("Mapping", "TCPMapping", "Host", "Listener"), _list_route_errors),
    ):
        for kind, obj in list_objects(snapshot, kinds):
            yield from (
                _report_condition(locate(snapshot, kind, obj), error) for error in list_errors(snapshot, kind, obj)
            )


def _list_node_errors(snapshot: ClusterSnapshot, kind: str, node: KubeObject) -> Iterator[ObjectCondition]:
    for condition in node.conditions:
        is_error = condition.is_false if _HEALTHY_CONDITION.search(condition.type) else condition.is_true
        if is_error and condition.type not in _HANDLED_CONDITIONS:
            yield condition


def _list_persistent_errors(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> Iterator[ObjectCondition]:
    for condition in obj.conditions:
        if (
            _ERROR_CONDITIONS[kind].search(condition.type)
            and condition.is_true
            and age(snapshot, condition.changed_at) >= _GRACE_SECONDS
        ):
            yield condition


def _list_certificate_errors(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> Iterator[ObjectCondition]:
    state = obj.status.text("state") or "not ready"
    issuing = obj.condition("Issuing")
    if obj.is_ready or state in {"valid", "ready"}:
        return
    message = obj.condition("Denied").message or obj.status.text("reason") or obj.condition("Ready").message
    if _ISSUING.match(message):
        failure = issuing if issuing.is_false else _find_recent_warning(snapshot, obj, kind)
        if failure:
            message = failure.message or message
    if message:
        yield ObjectCondition({"type": "state", "status": state, "message": message})


def _list_secret_errors(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> Iterator[ObjectCondition]:
    failure = next((condition for condition in obj.conditions if condition.is_false), None)
    if failure:
        # External Secrets reports the provider's error only in an event
        yield ObjectCondition({**failure, "message": (_find_recent_warning(snapshot, obj, kind) or failure).message})


def _list_route_errors(snapshot: ClusterSnapshot, kind: str, route: KubeObject) -> Iterator[ObjectCondition]:
    if route.status.text("state") == "Error":
        message = route.status.text("errorReason") or route.status.text("reason")
        yield ObjectCondition({"type": "state", "status": "Error", "message": message})


def _report_condition(item: ClusterItem, condition: ObjectCondition) -> FindingDraft:
    remedy: str | Remedy = find_remedy(condition.message) or UNKNOWN_EVENT
    if item.kind == "Node":
        remedy = "Move the Kubernetes node's pods to other nodes (kubectl drain), then repair or replace the node."
    elif condition.type == "FileSystemResizePending":
        remedy = "Restart the pod that uses the claim. The Kubernetes node expands the file system when it mounts the volume."
    subject = f"{item.kind} {item.name} reports {condition.type}={condition.status}"
    message = condition.message or condition.reason or "no reason was given"
    return _report_cluster_message("CONDITION", item, subject, condition.reason or condition.type, message, remedy)


def _report_pod_states(snapshot: ClusterSnapshot) -> Iterator[FindingDraft]:
    """Report POD-STATE for pods that are stuck in an unusual state.

    This covers containers that are waiting for an unrecognized reason, pods that their node rejected, and pods with an
    unmet readiness gate.
    """
    for pod in snapshot.of("Pod"):
        if pod.has_ended:
            yield from _report_rejected_pod(snapshot, pod)
            continue
        ready = pod.condition("Ready")
        is_gated = ready.is_false and ready.reason not in _CONTAINER_REASONS
        if is_gated and ready.message and age(snapshot, ready.changed_at) >= _ERROR_AFTER_SECONDS:
            yield _report_gated_pod(snapshot, pod, ready)
            continue
        waiting = [container for container in pod.all_statuses if container.waiting.reason not in _STARTUP_REASONS]
        if waiting:
            state = waiting[0].waiting
            subject = f"Container {waiting[0].name} is waiting ({state.reason})"
            yield _report_cluster_message(
                "POD-STATE", locate(snapshot, "Pod", pod), subject, state.reason, state.message
            )


def _report_gated_pod(snapshot: ClusterSnapshot, pod: Pod, ready: ObjectCondition) -> FindingDraft:
    problem = explain("ready", ready.message, pod)
    cause = f"The containers in pod {pod.name} are ready, but the pod is not: {problem.cause}."
    for gate in pod.conditions:
        if "/" in gate.type and not gate.is_true and gate.message:
            cause += f" Its controller reports: {extract_core_message(gate.message)}."
    evidence = (f"{ready.reason}: {ready.message}",)
    return locate(snapshot, "Pod", pod).report(problem.code, cause, problem.remedy, evidence=evidence)


def _report_rejected_pod(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[FindingDraft]:
    reason = pod.status.text("reason")
    message = pod.status.text("message")
    is_rejected = pod.phase == "Failed" and message and reason != "Evicted"
    if is_rejected and not pod.is_being_deleted and not is_replaced(snapshot, pod):
        effect = f"Pod {pod.name} was stopped by its Kubernetes node {pod.pod_spec.node_name} ({reason})"
        evidence = (f"{reason}: {message}",)
        yield report_message("reject", snapshot, pod, message, effect, evidence=evidence, blames=blame_node(pod))
