"""What the rules ask about an object, and what its view cannot answer alone: its age, its workload, its events and its logs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, overload

from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes, shorten_line
from bevel_tui.records.objects import (
    ContainerSpec,
    ContainerStatus,
    KubeEvent,
    KubeObject,
    KubeService,
    Object,
    Pod,
    Workload,
    WorkloadKind,
)
from bevel_tui.records.snapshot import ClusterSnapshot, object_key

#: maximum length of a quoted message in characters
_MAX = 600
#: maximum age of a current event in seconds. Controllers and the kubelet retry at least every five minutes
FRESH = 600.0
POD_CREATORS: tuple[WorkloadKind, ...] = ("Job", "StatefulSet", "ReplicaSet", "DaemonSet")


def age(snapshot: ClusterSnapshot, time: float | None) -> float:
    """Seconds since `time` on the cluster's clock. 0 if it is unknown or in the future."""
    return 0.0 if time is None else max(0.0, snapshot.now - time)


def identify_object(kind: str, obj: KubeObject) -> str:
    """The key of an object in findings and plans: ``Kind/namespace/name``."""
    return object_key(kind, obj.namespace, obj.name)


def split_key(key: str) -> tuple[str, str, str]:
    """The kind, namespace and name in a key. Missing parts are empty."""
    kind, _, namespace_and_name = key.partition("/")
    namespace, _, name = namespace_and_name.partition("/")
    return kind, namespace, name


def blame_node(pod: Pod) -> tuple[str, ...]:
    """The key of a pod's node, if it has one."""
    return (f"Node//{pod.pod_spec.node_name}",) if pod.pod_spec.node_name else ()


def list_objects(snapshot: ClusterSnapshot, kinds: Iterable[str]) -> Iterator[tuple[str, KubeObject]]:
    """The objects of several kinds, each after its kind."""
    return ((kind, obj) for kind in kinds for obj in snapshot.of(kind))


def is_missing(snapshot: ClusterSnapshot, kind: str, namespace: str | None, name: str) -> bool:
    """Whether an object does not exist. False if its kind cannot be read."""
    return snapshot.knows(kind) and snapshot.find(kind, namespace, name) is None


def is_owned_by(obj: KubeObject, kind: str, name: str) -> bool:
    """Whether the controlling owner of an object has this kind and name."""
    owner = obj.owner
    return owner.kind == kind and owner.name == name


def list_job_pods(snapshot: ClusterSnapshot, namespace: str | None, job: str) -> list[Pod]:
    """The pods that a Job has created."""
    return [pod for pod in snapshot.of("Pod") if pod.namespace == namespace and is_owned_by(pod, "Job", job)]


@cache_in_snapshot
def list_waiting_containers(snapshot: ClusterSnapshot) -> list[tuple[Pod, ContainerStatus]]:
    """The containers that wait, each after its pod. Pods that have ended are left out."""
    pods = (pod for pod in snapshot.of("Pod") if not pod.has_ended)
    return [(pod, container) for pod in pods for container in pod.all_statuses if container.waiting]


def find_container(pod: Pod, name: str) -> ContainerSpec:
    """A container or init container in a pod's spec. It is empty if there is none."""
    return next((container for container in pod.pod_spec.all_containers if container.name == name), ContainerSpec())


def read_log(snapshot: ClusterSnapshot, pod: Pod, container: str) -> tuple[str, ...]:
    """The lines that the snapshot has of a container's log."""
    return snapshot.logs.get(f"{pod.namespace}/{pod.name}/{container}", ())


def read_logs(snapshot: ClusterSnapshot, pod: Pod) -> dict[str, tuple[str, ...]]:
    """The logs of a pod, by the names of its containers."""
    return {container.name: read_log(snapshot, pod, container.name) for container in pod.all_statuses}


def selects(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    """Whether labels match a selector."""
    return selector.items() <= labels.items()


@cache_in_snapshot
def _index_labels(snapshot: ClusterSnapshot, kind: str) -> dict[tuple[str | None, str, str], list[KubeObject]]:
    index: dict[tuple[str | None, str, str], list[KubeObject]] = {}
    for obj in snapshot.of(kind):
        namespace = obj.namespace
        for label, value in (obj.match_labels if isinstance(obj, Workload) else obj.labels).items():
            index.setdefault((namespace, label, value), []).append(obj)
    return index


@overload
def find_selected(
    snapshot: ClusterSnapshot, kind: Literal["Pod"], where: str | None, selector: Mapping[str, str]
) -> tuple[Pod, ...]: ...
@overload
def find_selected(
    snapshot: ClusterSnapshot, kind: str, where: str | None, selector: Mapping[str, str]
) -> tuple[KubeObject, ...]: ...
def find_selected(
    snapshot: ClusterSnapshot, kind: str, where: str | None, selector: Mapping[str, str]
) -> tuple[KubeObject, ...]:
    """The objects of a kind in a namespace whose labels match a selector. None for an empty selector.

    Workloads are matched by the labels of their pods.
    """
    if not selector:
        return ()
    matches = [_index_labels(snapshot, kind).get((where, label, value), ()) for label, value in selector.items()]
    first, *others = sorted(matches, key=len)
    return tuple(obj for obj in first if all(any(obj is other for other in several) for several in others))


def find_service_pods(snapshot: ClusterSnapshot, service: KubeService | None) -> tuple[Pod, ...]:
    """The pods that a Service selects. Empty if it is missing or has no selector."""
    return find_selected(snapshot, "Pod", service.namespace, service.selector) if service else ()


def find_selecting_service(
    snapshot: ClusterSnapshot, namespace: str | None, labels: Mapping[str, str]
) -> KubeService | None:
    """The first Service that selects the pods with these labels."""
    services = (service for service in snapshot.of("Service") if service.namespace == namespace)
    return next((service for service in services if service.selector and selects(service.selector, labels)), None)


#: the sources of volumes: their field, the kind of their object, and the field with its name
_VOLUME_SOURCES = (
    ("persistentVolumeClaim", "PersistentVolumeClaim", "claimName"),
    ("secret", "Secret", "secretName"),
    ("configMap", "ConfigMap", "name"),
)


def list_mounted_objects(pod: Pod) -> Iterator[tuple[str, str]]:
    """(kind, name) of the claims, Secrets and ConfigMaps that a pod mounts and that are not optional."""
    for volume in pod.pod_spec.volumes:
        for field, kind, name_field in _VOLUME_SOURCES:
            name = volume.text(field, name_field)
            if name and not volume.flag(field, "optional"):
                yield kind, name


def list_claim_names(pod: Pod) -> list[str]:
    """The names of the claims that a pod mounts."""
    return [name for kind, name in list_mounted_objects(pod) if kind == "PersistentVolumeClaim"]


def list_claims(snapshot: ClusterSnapshot, pod: Pod) -> list[KubeObject]:
    """The claims that a pod mounts, as far as they exist."""
    claims = (snapshot.find("PersistentVolumeClaim", pod.namespace, name) for name in list_claim_names(pod))
    return [claim for claim in claims if claim is not None]


#: client-go: tools/record, EventAggregatorByReasonMessageFunc
_COMBINED = "(combined from similar events): "


@cache_in_snapshot
def _index_events(snapshot: ClusterSnapshot, kind: str) -> dict[tuple[str | None, str], list[KubeEvent]]:
    """One kind at a time, because most events are about pods, and a healthy network needs none of these."""
    index: dict[tuple[str | None, str], list[KubeEvent]] = {}
    for event in snapshot.of("Event"):
        if event.value("involvedObject", "kind") == kind:
            subject = event.subject
            message = event.message
            plain = KubeEvent({**event, "message": message.removeprefix(_COMBINED)}) if _COMBINED in message else event
            index.setdefault((subject.namespace or None, subject.name), []).append(plain)
    return index


def events_about(snapshot: ClusterSnapshot, obj: KubeObject, kind: str) -> tuple[KubeEvent, ...]:
    """Kubernetes events about an object, oldest first, without those about a deleted object of the same name."""
    events: list[KubeEvent] = []
    for namespace in dict.fromkeys((obj.namespace, None)):
        events += _index_events(snapshot, kind).get((namespace, obj.name), ())
    own_events = [event for event in events if not obj.uid or event.subject.uid in {"", obj.uid}]
    return tuple(sorted(own_events, key=lambda event: event.last_seen_at or 0.0))


def list_recent_events(snapshot: ClusterSnapshot, obj: KubeObject, kind: str) -> list[KubeEvent]:
    """The current events about an object, newest first."""
    return [event for event in reversed(events_about(snapshot, obj, kind)) if is_fresh(snapshot, event)]


def is_fresh(snapshot: ClusterSnapshot, event: KubeEvent) -> bool:
    """Whether an event still describes the present."""
    return snapshot.now - (event.last_seen_at or 0.0) < FRESH


@cache_in_snapshot
def list_failed_creations(snapshot: ClusterSnapshot) -> list[tuple[str, Workload, list[KubeEvent]]]:
    """The workloads whose pods the API server has refused, each between its kind and these events, newest first."""
    if not any(event.reason == "FailedCreate" for event in snapshot.of("Event")):
        return []  # a healthy network needs no index of its events
    failures: list[tuple[str, Workload, list[KubeEvent]]] = []
    for kind in POD_CREATORS:
        for workload in snapshot.of(kind):
            events = [event for event in events_about(snapshot, workload, kind) if event.reason == "FailedCreate"]
            if events:
                failures.append((kind, workload, events[::-1]))
    return failures


#: kubelet: "Back-off pulling image", "Error: ImagePullBackOff", "Error syncing pod, skipping: ... CrashLoopBackOff"
_BACK_OFF = LazyRegex(r"(?is)^back-off |^error: \w+backoff$|^error syncing pod\b.*\w+backoff")


def reports_back_off(event: KubeEvent) -> bool:
    """Whether an event only repeats that the kubelet waits before its next attempt. Nothing has failed again then."""
    return event.reason == "BackOff" or bool(_BACK_OFF.search(event.message.strip()))


def has_ready_containers(pod: Pod) -> bool:
    """Whether all containers in a pod's status are ready. Also true if the status lists none."""
    return all(container.is_ready for container in pod.all_statuses)


def has_address(obj: KubeObject) -> bool:
    """Whether a controller has written a load balancer's address to the status of a Service or Ingress."""
    return obj.status.flag("loadBalancer", "ingress")


def has_balancer_address(service: KubeService) -> bool:
    """Whether a Service has a load balancer with an address."""
    return service.type == "LoadBalancer" and has_address(service)


def is_name_server(deployment: Workload) -> bool:
    """Whether a Deployment runs the cluster's DNS."""
    return deployment.namespace == "kube-system" and deployment.labels.get("k8s-app") == "kube-dns"


_RULER = LazyRegex(r" [-=]{20,}")


def quote(text: object) -> str:
    """Quote a message from a cluster in one line, without control characters and with limited length."""
    line = " ".join("".join(c if c.isprintable() else " " for c in remove_escape_codes(str(text or ""))).split())
    return shorten_line(_RULER.sub("", line), _MAX)


def has_available_pod(deployment: KubeObject) -> bool:
    """Whether a Deployment still serves. Its condition Available is already false when one of two pods is lost."""
    return deployment.status.flag("availableReplicas")


def count_ready_pods(workload: KubeObject) -> int:
    """The ready pods of a workload. A DaemonSet has a field of its own for them."""
    return workload.status.number("readyReplicas") or workload.status.number("numberReady")


def workload_of(snapshot: ClusterSnapshot, obj: Object, kind: str) -> tuple[str, str]:
    """(kind, name) of the rendered object to which an object belongs.

    Pods belong to their Job, StatefulSet, DaemonSet or (through the ReplicaSet) Deployment. A claim from a
    volumeClaimTemplate belongs to its StatefulSet. All other objects are returned themselves.
    """
    current = KubeObject(obj)
    for _ in range(4):
        owner = current.owner
        if not owner:
            break
        parent = snapshot.find(owner.kind, current.namespace, owner.name)
        if parent is None and owner.kind == "ReplicaSet":  # not watched, but its name is the Deployment's with a hash
            return "Deployment", owner.name.rpartition("-")[0]
        if parent is None:
            return owner.kind, owner.name
        current = parent
        kind = owner.kind
    for stateful_set in snapshot.of("StatefulSet") if kind == "PersistentVolumeClaim" else ():
        if _is_claim_of(stateful_set, current.name):
            return "StatefulSet", stateful_set.name
    return kind, current.name


def _is_claim_of(stateful_set: Workload, claim: str) -> bool:
    prefix, _, ordinal = claim.rpartition("-")
    return ordinal.isdigit() and any(
        prefix == f"{one.name}-{stateful_set.name}" for one in stateful_set.claim_templates
    )


def read_scope_settings(workload: KubeObject | None) -> Mapping[str, str]:
    """The ids and filters from the settings of a workload's containers (`operations.watch.watched_kinds` keeps them)."""
    return workload.spec.mapping("told") if workload else {}
