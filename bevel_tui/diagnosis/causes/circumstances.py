"""Add context to findings, such as earlier evictions, a newer pod template or related warnings.

A rule only describes the state of one object, but the reason for that state is often found in an earlier event, or on
the object's owner or Kubernetes node.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import has_no_remedy
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.failed_connections import find_failed_lookup
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.messages.quoted_message import find_reporting_pod
from bevel_tui.diagnosis.object_fields import age, quote, workload_of
from bevel_tui.diagnosis.relations.rollouts import REVISION
from bevel_tui.diagnosis.rules.failing_containers import find_unusual_warning, has_killed_container
from bevel_tui.diagnosis.rules.log_patterns import is_failed_connection
from bevel_tui.records.findings import Clue, FindingDraft, end_sentence
from bevel_tui.records.objects import KubeEvent, KubeObject, Pod
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: maximum age of events in seconds
_MAX_EVENT_AGE = 1800.0
#: event reasons for a pod that was removed by the scheduler, the descheduler, the vertical autoscaler, Karpenter or the
#: kubelet
_REMOVAL_REASONS = frozenset({"Preempted", "Descheduled", "EvictedByVPA", "Evicted"})
#: event reasons for a node that ran out of memory [kubelet: oom watcher; node-problem-detector]
NODE_MEMORY = frozenset({"SystemOOM", "OOMKilling"})
#: warning reasons that also occur on healthy nodes
_HARMLESS_NODE_WARNINGS = frozenset(
    {"DNSConfigForming", "InvalidDiskCapacity", "CgroupV1", "PossibleMemoryBackedVolumesOnDisk"}
)
#: KEDA: "Deactivated apps/v1.StatefulSet NAMESPACE/NAME from 1 to 0"
_DEACTIVATED = LazyRegex(r"(?P<kind>\w+) (?P<key>\S+/\S+) from \d+ to 0$")
_SERVICE_LOOKUP = LazyRegex(
    r"lookup (?P<service>[\w-]+)\.(?P<namespace>[\w-]+)\.svc\.(?P<domain>[\w.-]+) on \S+: no such host"
)
#: the kubelet's longest restart backoff in seconds, plus a margin
_LONGEST_BACKOFF = 360.0
_GENERATED_SUFFIX = LazyRegex(r"-[a-z0-9]{5}$")


def list_circumstance_finders(
    finding: FindingDraft,
) -> Iterable[Callable[[ClusterSnapshot, FindingDraft], Clue | None]]:
    """Return the functions that may find context for a finding."""
    return _FINDERS.get(finding.kind, ()) if finding.severity != "info" else ()


def _describe(circumstance: str, remedy: str | Remedy = "") -> Clue:
    return Clue(end_sentence(circumstance), remedy, Basis.RELATED)


@cache_in_snapshot
def _list_events_of_kind(snapshot: ClusterSnapshot, kind: str) -> list[KubeEvent]:
    """Return the recent events for objects of one kind, including deleted objects, oldest first."""
    events = (event for event in snapshot.of("Event") if event.subject.kind == kind)
    recent_events = [event for event in events if snapshot.now - (event.last_seen_at or 0.0) < _MAX_EVENT_AGE]
    return sorted(recent_events, key=lambda event: event.last_seen_at or 0.0)


def _quote_event(event: KubeEvent) -> str:
    return quote(f"{event.reason}: {extract_core_message(event.message)}")


@cache_in_snapshot
def _index_removals(snapshot: ClusterSnapshot) -> dict[tuple[str, str | None, str], list[KubeEvent]]:
    """Index pod removal events by (kind, namespace, name), under both the pod and the Job that may own it."""
    index: dict[tuple[str, str | None, str], list[KubeEvent]] = {}
    for event in _list_events_of_kind(snapshot, "Pod"):
        if event.reason in _REMOVAL_REASONS:
            place = event.subject.namespace or None
            pod_name = event.subject.name
            index.setdefault(("Pod", place, pod_name), []).append(event)
            index.setdefault(("Job", place, _GENERATED_SUFFIX.sub("", pod_name)), []).append(event)
    return index


def _find_removals(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Describe any evictions of a Job's pods, or of earlier StatefulSet pods with the same name."""
    removals = _index_removals(snapshot).get((finding.kind, finding.namespace, finding.name))
    if not removals or finding.code == "POD-EVICT":
        return None
    count = sum(event.count for event in removals)
    reason = _quote_event(removals[-1])
    if count == 1:
        sentence = f"An earlier pod was removed ({reason})"
    else:
        sentence = f"{count} earlier pods were removed ({reason})"
    if removals[-1].reason == "Preempted":
        advice = "To keep the pod from being preempted, give it a higher PriorityClass."
        return _describe(sentence, finding.advice + f" {advice}")
    if count == 1 or finding.code not in list_codes("unfinished"):
        return _describe(sentence)
    if removals[-1].type == "Warning":  # the kubelet's evictions cannot be prevented
        return _describe(
            sentence, "Free up the resource named in the message, or raise the pod's request or limit for it."
        )
    return _describe(
        sentence,
        "Exempt the pods from eviction so that they have time to start or finish (Karpenter: the "
        "annotation karpenter.sh/do-not-disrupt; descheduler: evictableNamespaces; vertical autoscaler: updateMode Initial).",
    )


def _find_newer_template(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Detect a failing pod that was created from an outdated template.

    This can last indefinitely, because Kubernetes does not replace a StatefulSet's pod while the pod is not ready
    (kubernetes/kubernetes#67250).
    """
    if finding.code in list_codes("any-template"):
        return None
    pod = find_reporting_pod(snapshot, finding)
    kind, workload_name = workload_of(snapshot, pod, "Pod")
    workload = snapshot.find(kind, finding.namespace, workload_name) or KubeObject()
    spec = workload.spec
    partition = spec.number("updateStrategy", "rollingUpdate", "partition")
    if spec.flag("paused") and not workload.status.flag("updatedReplicas"):
        cause = f"The pod uses an outdated template because the rollout of {kind} {workload_name} is paused"
        step = "resume the rollout (kubectl rollout resume)"
    elif not _has_earlier_revision(pod, workload):
        return None
    elif int(pod.name.rpartition("-")[2]) < partition:
        cause = f"The pod uses an outdated template because {kind} {workload_name} only updates pods from partition {partition} up"
        step = "lower the partition, then delete the pod"
    else:
        cause = f"The pod still uses an outdated template of {kind} {workload_name}"
        step = "delete the pod"
    return _describe(cause, f"If the current template fixes the problem, {step}. Otherwise: " + finding.advice)


def _has_earlier_revision(pod: Pod, stateful_set: KubeObject) -> bool:
    revisions = {pod.labels.get(REVISION), stateful_set.status.value("updateRevision")}
    return len(revisions - {None}) == 2 and pod.name.rpartition("-")[2].isdigit()


def _find_pod_warning(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Find a warning event that may explain a pod's failed DNS lookups, failed connections or mount timeout."""
    is_unexplained_mount = finding.code == "MOUNT-FAIL" and has_no_remedy(finding)
    if not is_failed_connection(finding.code) and not is_unexplained_mount:
        return None
    warning = find_unusual_warning(snapshot, find_reporting_pod(snapshot, finding))
    return _describe(f"Kubernetes warns: {warning}", find_remedy(warning) or UNKNOWN_EVENT) if warning else None


def _find_node_resolver(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Detect a pod that tries to resolve a Service name through its Kubernetes node's DNS server."""
    lookup = find_failed_lookup(finding)
    is_service = lookup is not None and ".svc" in lookup.host
    if not is_service or find_reporting_pod(snapshot, finding).spec.text("dnsPolicy") != "Default":
        return None
    return _describe(
        "The pod uses its Kubernetes node's DNS server (because of hostNetwork or dnsPolicy), which cannot resolve Service names",
        "Set dnsPolicy: ClusterFirstWithHostNet in the pod spec.",
    )


def _find_unresolved_service(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Detect a failed lookup of the fully qualified name of an existing Service.

    Only Services with a cluster IP are considered, because their DNS records depend neither on ready pods nor on an
    external name.
    """
    match = _SERVICE_LOOKUP.search(finding.facts.quotation) if finding.code == "POD-RESOLVE" else None
    service = snapshot.find("Service", match["namespace"], match["service"]) if match else None
    if match is None or service is None or service.spec.text("clusterIP") == "None":
        return None
    is_new = age(snapshot, service.created_at) < _LONGEST_BACKOFF
    if is_new or service.type == "ExternalName" or _find_node_resolver(snapshot, finding):
        return None
    return _describe(
        f"Service {match['namespace']}/{match['service']} exists, so the pod's DNS server does not serve the cluster domain {match['domain']}",
        "Check the domain and the DNS server against the pod's /etc/resolv.conf. If the cluster has a different domain, use that or omit the domain.",
    )


def _find_memory_shortage(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Find the node's out-of-memory event for a container that was killed without exceeding its own limit."""
    pod = find_reporting_pod(snapshot, finding)
    if finding.code not in list_codes("crash") or not has_killed_container(pod):
        return None
    node_name = pod.pod_spec.node_name
    for event in reversed(_list_events_of_kind(snapshot, "Node")):
        if event.reason in NODE_MEMORY and event.subject.name == node_name:
            return _describe(
                f"Kubernetes node {node_name} ran out of memory and killed a process ({_quote_event(event)})",
                "Compare the memory usage of the node's pods (kubectl top pods -A) with their requests and limits. Give this pod "
                "a request that covers its usage, and set limits on pods that use much more than they request.",
            )
    return None


def _find_node_warning(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Find the latest unusual warning for a failing Kubernetes node.

    Events are matched by name, because the kubelet's events do not include the node's UID.
    """
    for event in reversed(_list_events_of_kind(snapshot, "Node") if finding.code.startswith("NODE-") else ()):
        is_unusual = event.type == "Warning" and event.reason not in _HARMLESS_NODE_WARNINGS
        if is_unusual and event.subject.name == finding.name:
            return _describe(f"Kubernetes node {finding.name} also reports {_quote_event(event)}")
    return None


def _find_deactivation(snapshot: ClusterSnapshot, finding: FindingDraft) -> Clue | None:
    """Find the KEDA ScaledObject that scaled a workload to zero and would do so again."""
    for event in _list_events_of_kind(snapshot, "ScaledObject") if finding.code == "WL-ZERO" else ():
        target = _DEACTIVATED.search(event.message)
        if target and (target["kind"], target["key"]) == (finding.kind, f"{finding.namespace}/{finding.name}"):
            scaler = f"ScaledObject {event.subject.name}"
            remedy = f"Set minReplicaCount to 1 in {scaler}, or delete it."
            return _describe(f"KEDA scaled it down because of {scaler}", remedy)
    return None


#: the functions that look for context, by the kind of object that a finding is about
_FINDERS = {
    "Pod": (
        _find_pod_warning,
        _find_node_resolver,
        _find_unresolved_service,
        _find_memory_shortage,
        _find_removals,
        _find_newer_template,
    ),
    "Job": (_find_removals,),
    "Node": (_find_node_warning,),
    "Deployment": (_find_deactivation,),
    "StatefulSet": (_find_deactivation,),
}
