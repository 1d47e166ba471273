"""Rules EVENT, CONDITION and POD-STATE: problems without a specific rule, in the cluster's own words.

The other rules know specific causes, but a cluster can report unknown ones. Each object whose last event is a
warning, or whose status shows an error, therefore has a finding here. `link_causes` drops those that another
finding explains.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT, UNKNOWN_NODE
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import (
    age,
    containers,
    count_occurrences,
    events_about,
    get_waiting_state,
    has_address,
    has_ended,
    last_seen,
)
from bevel_tui.diagnosis.relations.rollouts import is_replaced
from bevel_tui.diagnosis.relations.secret_operators import SECRET_DEFINITIONS, SECRET_STORES
from bevel_tui.diagnosis.rules.dependencies import ISSUERS, RELATED
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.quantities import number

#: codes of this module; `diagnose` drops their findings if others explain them
CODES = frozenset({"EVENT", "CONDITION", "POD-STATE"})
#: seconds: maximum age of current warnings; time for which an object may have a problem; time after which the problem
#: is an error
_FRESH, _PATIENCE, _LASTING = 600.0, 60.0, 180.0
#: minimum number of a warning's occurrences if the object's state is unknown
_OFTEN = 3
#: reasons of warnings that only describe waits and retries, or that other rules evaluate
JUDGED = frozenset(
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
#: reasons of a condition Ready=False that only repeat the states of the containers [kubelet:
#: GeneratePodReadyCondition]
_CONTAINERS = frozenset({None, "", "ContainersNotReady", "PodCompleted", "PodFailed", "UnknownContainerStatuses"})
#: reasons of waiting containers that are normal during a start
_COMING = frozenset({"ContainerCreating", "PodInitializing", "CrashLoopBackOff", ""})
#: conditions that are true for a healthy node; all others are problems if they are true [kubernetes: nodes, status;
#: node-problem-detector; the node monitoring agent of EKS; etcd's of K3s and RKE2]
_GOOD = re.compile(r"(?:Ready|Voter|Healthy|Available|Initialized)$")
#: conditions with their own rules
_KNOWN = frozenset({"Ready", "MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"})
#: conditions that show a problem if they are true, by kind
_BAD = {
    "PersistentVolumeClaim": re.compile(
        r"(?:Resize|Expansion|Modify\w*)(?:Error|Failed|Infeasible)$|^FileSystemResizePending$"
    ),
    "Service": re.compile(r"Error$|NotSupported$"),
}
#: a Certificate's condition keeps the reason for the issuance, also if the issuance fails [cert-manager: certificates/policies]
_ISSUING = re.compile(
    r"Issuing certificate as |Existing (?:issued Secret|private key) is not up to date|Fields on existing CertificateRequest"
)
_WATCHED = (
    "Pod",
    "Job",
    "StatefulSet",
    "Deployment",
    "DaemonSet",
    "ReplicaSet",
    "PersistentVolumeClaim",
    "Service",
    "Node",
    *ROUTE_KINDS,
    "Host",
    "Listener",
    "Namespace",
    "ServiceAccount",
    "Secret",
    "ConfigMap",
    "HelmRelease",
)


def report_warning_events(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report EVENT for objects whose last event is a warning, and which do not work or whose state is unknown."""
    handled_objects: dict[tuple[str, str | None, str], Object | None] = {}
    for event in snapshot.of("Event"):
        involved_object = event.get("involvedObject") or {}
        kind, object_namespace, object_name = (
            str(involved_object.get("kind")),
            involved_object.get("namespace") or None,
            str(involved_object.get("name")),
        )
        if (
            event.get("type") != "Warning"
            or event.get("reason") in JUDGED
            or (kind, object_namespace, object_name) in handled_objects
        ):
            continue
        handled_objects[kind, object_namespace, object_name] = None
        obj = snapshot.find(kind, object_namespace, object_name)
        if obj is None:
            if kind in _WATCHED:
                continue  # the object is gone
            obj = {"metadata": {"name": object_name, "namespace": object_namespace, "uid": involved_object.get("uid")}}
        last = _recent_warning(snapshot, obj, kind)
        if last is None or not _is_lasting_problem(snapshot, kind, obj, last):
            continue
        message = str(last.get("message") or last.get("reason"))
        lasting = _seconds_broken(snapshot, kind, obj) >= _LASTING
        yield make_finding(
            "EVENT",
            snapshot,
            kind,
            object_name,
            f"{kind} {object_name}: {extract_core_message(message)}.",
            find_remedy(message) or UNKNOWN_EVENT,
            where=object_namespace,
            command=kubectl(object_namespace, f"describe {kind.lower()} {object_name}"),
            evidence=(f"{last.get('reason')}: {message}",),
            severity="error" if lasting else "warning",
        )


def _recent_warning(snapshot: ClusterSnapshot, obj: Object, kind: str) -> Object | None:
    """The newest event about an object if it is a recent warning. A later normal event shows progress."""
    for event in reversed(events_about(snapshot, obj, kind)):
        event_time = last_seen(event)
        if event_time is None or snapshot.now - event_time > _FRESH:
            return None
        if event.get("reason") in JUDGED:
            continue
        return event if event.get("type") == "Warning" else None
    return None


def _is_lasting_problem(snapshot: ClusterSnapshot, kind: str, obj: Object, event: Object) -> bool:
    """Whether a warning describes a problem that has lasted or was repeated."""
    often = count_occurrences(event) >= _OFTEN
    broken = _seconds_broken(snapshot, kind, obj)
    if broken < 0:
        return False
    return broken >= _PATIENCE if broken else often


def _seconds_broken(snapshot: ClusterSnapshot, kind: str, obj: Object) -> float:
    """Seconds for which an object has not worked. 0 if its state is unknown, and negative if it works or has
    finished."""
    object_age = age(snapshot, get_metadata(obj).get("creationTimestamp"))
    if get_metadata(obj).get("deletionTimestamp"):
        return -1.0
    if kind == "Pod":
        ready = find_condition(obj, "Ready") or {}
        if has_ended(obj) or ready.get("status") == "True":
            return -1.0
        return max(age(snapshot, ready.get("lastTransitionTime") or obj["metadata"].get("creationTimestamp")), 0.1)
    if kind == "Job":
        ended = any(
            (find_condition(obj, condition_type) or {}).get("status") == "True"
            for condition_type in ("Complete", "Failed")
        )
        return -1.0 if ended or int(get_status(obj).get("active") or 0) else max(object_age, 0.1)
    if kind in {"StatefulSet", "Deployment", "ReplicaSet"}:
        requested = get_spec(obj).get("replicas")
        fine = int(get_status(obj).get("replicas") or 0) >= (1 if requested is None else int(requested))
        return -1.0 if fine else max(object_age, 0.1)
    if kind == "PersistentVolumeClaim":
        requested = ((get_spec(obj).get("resources") or {}).get("requests") or {}).get("storage")
        capacity = (get_status(obj).get("capacity") or {}).get("storage")
        if get_status(obj).get("phase") == "Bound" and (number(capacity) or 0) >= (number(requested) or 0):
            return -1.0
        return max(object_age, 0.1)
    if kind == "Service" and get_spec(obj).get("type") == "LoadBalancer":
        return -1.0 if has_address(obj) else max(object_age, 0.1)
    return 0.0


def report_error_conditions(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report CONDITION for error states without a rule: problems of nodes, claims that are not resized, routes with
    errors."""
    for node in snapshot.of("Node"):
        for entry in get_status(node).get("conditions") or ():
            kind, good = str(entry.get("type")), bool(_GOOD.search(str(entry.get("type"))))
            if kind in _KNOWN or entry.get("status") != ("False" if good else "True"):
                continue
            yield _condition_finding(
                snapshot,
                "Node",
                node,
                entry,
                "Move the node's pods to other nodes (kubectl drain), then repair or replace the machine.",
            )
    for kind, bad in _BAD.items():
        for obj in snapshot.of(kind):
            for entry in get_status(obj).get("conditions") or ():
                lasts = age(snapshot, entry.get("lastTransitionTime")) >= _PATIENCE
                if bad.search(str(entry.get("type"))) and entry.get("status") == "True" and lasts:
                    yield _condition_finding(snapshot, kind, obj, entry, _condition_remedy(entry))
    yield from _report_related_objects(snapshot)
    yield from _report_secret_operators(snapshot)
    for kind in ("Mapping", "TCPMapping", "Host", "Listener"):
        for obj in snapshot.of(kind):
            state, error_reason = (
                get_status(obj).get("state"),
                get_status(obj).get("errorReason") or get_status(obj).get("reason"),
            )
            if state == "Error":
                yield _condition_finding(
                    snapshot,
                    kind,
                    obj,
                    {"type": "state", "status": "Error", "message": error_reason},
                    find_remedy(str(error_reason)) or UNKNOWN_EVENT,
                )


def _report_related_objects(snapshot: ClusterSnapshot) -> Iterator[Finding]:
    """Report CONDITION for objects of cert-manager whose status explains why there is no certificate."""
    for kind in (*RELATED, *ISSUERS):
        for obj in snapshot.of(kind):
            entry = find_condition(obj, "Ready") or {}
            if entry.get("status") == "True" or get_status(obj).get("state") in {"valid", "ready"}:
                continue
            message = get_status(obj).get("reason") or entry.get("message")
            message = (find_condition(obj, "Denied") or {}).get("message") or message
            if _ISSUING.match(str(message)):
                issuing = find_condition(obj, "Issuing") or {}
                failure = issuing if issuing.get("status") == "False" else _recent_warning(snapshot, obj, kind)
                message = (failure or {}).get("message") or message
            if message:
                state = {"type": "state", "status": get_status(obj).get("state") or "not ready", "message": message}
                yield _condition_finding(snapshot, kind, obj, state, find_remedy(str(message)) or UNKNOWN_EVENT)


def _report_secret_operators(snapshot: ClusterSnapshot) -> Iterator[Finding]:
    """Report CONDITION for the objects from which an operator cannot create a Secret."""
    for kind in (*SECRET_DEFINITIONS, *SECRET_STORES):
        for obj in snapshot.of(kind):
            entry = next(
                (each for each in get_status(obj).get("conditions") or () if each.get("status") == "False"), None
            )
            if entry is None:
                continue
            # External Secrets only writes the provider's error to an event
            message = (_recent_warning(snapshot, obj, kind) or entry).get("message")
            yield _condition_finding(
                snapshot, kind, obj, {**entry, "message": message}, find_remedy(str(message)) or UNKNOWN_EVENT
            )


def _condition_remedy(entry: Mapping[str, Any]) -> str:
    if entry.get("type") == "FileSystemResizePending":
        return "Restart the pod that uses the claim. The node expands the file system when it mounts the volume."
    return find_remedy(str(entry.get("message"))) or UNKNOWN_EVENT


def _condition_finding(
    snapshot: ClusterSnapshot, kind: str, obj: Object, entry: Mapping[str, Any], remedy: str
) -> Finding:
    condition_message = str(entry.get("message") or entry.get("reason") or "no reason was given")
    return make_finding(
        "CONDITION",
        snapshot,
        kind,
        obj,
        f"{kind} {get_name(obj)} reports {entry.get('type')}={entry.get('status')}: {extract_core_message(condition_message)}.",
        remedy,
        command=kubectl(get_namespace(obj), f"describe {kind.lower()} {get_name(obj)}"),
        evidence=(f"{entry.get('reason') or entry.get('type')}: {condition_message}",),
    )


def report_pod_states(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-STATE for containers that wait for an unknown reason, and for pods that their node has rejected or
    that lack a readiness gate."""
    for pod in snapshot.of("Pod"):
        if get_metadata(pod).get("deletionTimestamp"):
            continue
        pod_name, describe = get_name(pod), kubectl(get_namespace(pod), f"describe pod {get_name(pod)}")
        if (
            get_status(pod).get("phase") == "Failed"
            and get_status(pod).get("message")
            and get_status(pod).get("reason") != "Evicted"
        ):
            if is_replaced(snapshot, pod):
                continue
            node = get_spec(pod).get("nodeName")
            reason, reported_message = get_status(pod).get("reason"), str(get_status(pod).get("message"))
            explanation = explain(
                "reject",
                reported_message,
                pod,
                code="POD-STATE",
                command="-n {ns} describe pod {pod}",
                remedy=UNKNOWN_NODE,
            )
            yield make_finding(
                explanation.code,
                snapshot,
                "Pod",
                pod,
                f"Pod {pod_name} was stopped by its node {node or ''} ({reason}): {explanation.cause}.",
                explanation.remedy,
                command=explanation.command,
                evidence=(f"{reason}: {reported_message}",),
                blames=(f"Node//{node}",) if node else (),
            )
            continue
        if has_ended(pod):
            continue
        ready = find_condition(pod, "Ready") or {}
        gated = ready.get("status") == "False" and ready.get("reason") not in _CONTAINERS
        if gated and ready.get("message") and age(snapshot, ready.get("lastTransitionTime")) >= _LASTING:
            explanation = explain(
                "ready",
                str(ready["message"]),
                pod,
                code="POD-STATE",
                remedy=UNKNOWN_EVENT,
                command="-n {ns} describe pod {pod}",
            )
            yield make_finding(
                explanation.code,
                snapshot,
                "Pod",
                pod,
                f"The containers in pod {pod_name} are ready, but the pod is not: {explanation.cause}.{_quote_gates(pod)}",
                explanation.remedy,
                command=explanation.command,
                evidence=(f"{ready.get('reason')}: {ready['message']}",),
            )
            continue
        for container, entry in containers(pod):
            state = get_waiting_state(entry)
            if str(state.get("reason") or "") in _COMING:
                continue
            reported_message = str(state.get("message") or state.get("reason"))
            yield make_finding(
                "POD-STATE",
                snapshot,
                "Pod",
                pod,
                f"Container {container} is waiting ({state.get('reason')}): {extract_core_message(reported_message)}.",
                find_remedy(reported_message) or UNKNOWN_EVENT,
                command=describe,
                evidence=(f"{state.get('reason')}: {reported_message}",),
            )
            break


def _quote_gates(pod: Object) -> str:
    """The sentences with which controllers explain the readiness gates that they have not opened."""
    gates = (entry for entry in get_status(pod).get("conditions") or () if "/" in str(entry.get("type")))
    return "".join(
        f" Its controller reports: {extract_core_message(gate['message'])}."
        for gate in gates
        if gate.get("status") != "True" and gate.get("message")
    )
