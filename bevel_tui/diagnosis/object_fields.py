"""Look up information about an object that needs the rest of the snapshot: its age, workload, events and logs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Literal, overload

from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes, shorten_line
from bevel_tui.kubernetes_objects.cluster_dns import strip_service_suffix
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
_MAX_QUOTE_LENGTH = 600
#: maximum age in seconds of an event that is still current; controllers and the kubelet retry at least every five
#: minutes
MAX_EVENT_AGE_SECONDS = 600.0
POD_CREATORS: tuple[WorkloadKind, ...] = ("Job", "StatefulSet", "ReplicaSet", "DaemonSet")


def age(snapshot: ClusterSnapshot, time: float | None) -> float:
    """Return the seconds since `time` on the cluster's clock, or 0 if `time` is unknown or in the future."""
    return 0.0 if time is None else max(0.0, snapshot.now - time)


def identify_object(kind: str, obj: KubeObject) -> str:
    """Return the key that identifies an object in findings and plans: ``Kind/namespace/name``."""
    return object_key(kind, obj.namespace, obj.name)


def split_key(key: str) -> tuple[str, str, str]:
    """Split a key into kind, namespace and name. Missing parts are empty."""
    kind, _, namespace_and_name = key.partition("/")
    namespace, _, name = namespace_and_name.partition("/")
    return kind, namespace, name


def blame_node(pod: Pod) -> tuple[str, ...]:
    """Return a tuple with the key of a pod's Kubernetes node, or an empty tuple if the pod is not scheduled."""
    return (f"Node//{pod.pod_spec.node_name}",) if pod.pod_spec.node_name else ()


def list_objects(snapshot: ClusterSnapshot, kinds: Iterable[str]) -> Iterator[tuple[str, KubeObject]]:
    """Yield (kind, object) for all objects of the given kinds."""
    return ((kind, obj) for kind in kinds for obj in snapshot.of(kind))


def is_missing(snapshot: ClusterSnapshot, kind: str, namespace: str | None, name: str) -> bool:
    """Return whether an object is known not to exist. The result is False if its kind cannot be read."""
    return snapshot.knows(kind) and snapshot.find(kind, namespace, name) is None


def is_owned_by(obj: KubeObject, kind: str, name: str) -> bool:
    """Return whether an object's controlling owner has the given kind and name."""
    owner = obj.owner
    return owner.kind == kind and owner.name == name


def list_job_pods(snapshot: ClusterSnapshot, namespace: str | None, job: str) -> list[Pod]:
    """Return the pods that a Job has created."""
    return [pod for pod in snapshot.of("Pod") if pod.namespace == namespace and is_owned_by(pod, "Job", job)]


@cache_in_snapshot
def list_waiting_containers(snapshot: ClusterSnapshot) -> list[tuple[Pod, ContainerStatus]]:
    """Return (pod, container) for each waiting container, skipping pods that have terminated."""
    pods = (pod for pod in snapshot.of("Pod") if not pod.has_ended)
    return [(pod, container) for pod in pods for container in pod.all_statuses if container.waiting]


def find_container(pod: Pod, name: str) -> ContainerSpec:
    """Return a pod's container or init container by name, or an empty `ContainerSpec` if there is none."""
    return next((container for container in pod.pod_spec.all_containers if container.name == name), ContainerSpec())


def read_log(snapshot: ClusterSnapshot, pod: Pod, container: str) -> tuple[str, ...]:
    """Return the lines of a container's log that are stored in the snapshot."""
    return snapshot.logs.get(f"{pod.namespace}/{pod.name}/{container}", ())


def read_logs(snapshot: ClusterSnapshot, pod: Pod) -> dict[str, tuple[str, ...]]:
    """Return a pod's logs by container name."""
    return {container.name: read_log(snapshot, pod, container.name) for container in pod.all_statuses}


def selects(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    """Return whether `labels` match `selector`."""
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
    """Return the objects of a kind in a namespace whose labels match a selector. An empty selector matches nothing.

    Workloads are matched by the labels of their pods.
    """
    if not selector:
        return ()
    matches = [_index_labels(snapshot, kind).get((where, label, value), ()) for label, value in selector.items()]
    first, *others = sorted(matches, key=len)
    return tuple(obj for obj in first if all(any(obj is other for other in several) for several in others))


def find_service_pods(snapshot: ClusterSnapshot, service: KubeService | None) -> tuple[Pod, ...]:
    """Return the pods that a Service selects, or none if the Service is missing or has no selector."""
    return find_selected(snapshot, "Pod", service.namespace, service.selector) if service else ()


def find_selecting_service(
    snapshot: ClusterSnapshot, namespace: str | None, labels: Mapping[str, str]
) -> KubeService | None:
    """Return the first Service that selects pods with the given labels."""
    services = (service for service in snapshot.of("Service") if service.namespace == namespace)
    return next((service for service in services if service.selector and selects(service.selector, labels)), None)


#: for each volume source: its field, the kind of object that it refers to, and the field that holds the object's name
_VOLUME_SOURCES = (
    ("persistentVolumeClaim", "PersistentVolumeClaim", "claimName"),
    ("secret", "Secret", "secretName"),
    ("configMap", "ConfigMap", "name"),
)


def list_mounted_objects(pod: Pod) -> Iterator[tuple[str, str]]:
    """Yield (kind, name) for each claim, Secret and ConfigMap that a pod mounts, except optional ones."""
    for volume in pod.pod_spec.volumes:
        for field, kind, name_field in _VOLUME_SOURCES:
            name = volume.text(field, name_field)
            if name and not volume.flag(field, "optional"):
                yield kind, name


def list_claim_names(pod: Pod) -> list[str]:
    """Return the names of the claims that a pod mounts."""
    return [name for kind, name in list_mounted_objects(pod) if kind == "PersistentVolumeClaim"]


def list_claims(snapshot: ClusterSnapshot, pod: Pod) -> list[KubeObject]:
    """Return the claims that a pod mounts, skipping any that do not exist."""
    claims = (snapshot.find("PersistentVolumeClaim", pod.namespace, name) for name in list_claim_names(pod))
    return [claim for claim in claims if claim is not None]


#: client-go: tools/record, EventAggregatorByReasonMessageFunc
_COMBINED = "(combined from similar events): "


@cache_in_snapshot
def _index_events(snapshot: ClusterSnapshot, kind: str) -> dict[tuple[str | None, str], list[KubeEvent]]:
    """Index the events for one kind of object by (namespace, name).

    Kinds are indexed separately because most events are about pods, and a healthy network does not need those.
    """
    index: dict[tuple[str | None, str], list[KubeEvent]] = {}
    for event in snapshot.of("Event"):
        if event.value("involvedObject", "kind") == kind:
            subject = event.subject
            message = event.message
            plain = KubeEvent({**event, "message": message.removeprefix(_COMBINED)}) if _COMBINED in message else event
            index.setdefault((subject.namespace or None, subject.name), []).append(plain)
    return index


def events_about(snapshot: ClusterSnapshot, obj: KubeObject, kind: str) -> tuple[KubeEvent, ...]:
    """Return an object's events, oldest first, excluding those of a deleted object with the same name."""
    events: list[KubeEvent] = []
    for namespace in dict.fromkeys((obj.namespace, None)):
        events += _index_events(snapshot, kind).get((namespace, obj.name), ())
    own_events = [event for event in events if not obj.uid or event.subject.uid in {"", obj.uid}]
    return tuple(sorted(own_events, key=lambda event: event.last_seen_at or 0.0))


def list_recent_events(snapshot: ClusterSnapshot, obj: KubeObject, kind: str) -> list[KubeEvent]:
    """Return an object's recent events, newest first."""
    return [event for event in reversed(events_about(snapshot, obj, kind)) if is_fresh(snapshot, event)]


def is_fresh(snapshot: ClusterSnapshot, event: KubeEvent) -> bool:
    """Return whether an event is recent enough to still apply."""
    return snapshot.now - (event.last_seen_at or 0.0) < MAX_EVENT_AGE_SECONDS


@cache_in_snapshot
def list_failed_creations(snapshot: ClusterSnapshot) -> list[tuple[str, Workload, list[KubeEvent]]]:
    """Return (kind, workload, events) for each workload whose pods the API server rejected. Events are newest first."""
    if not any(event.reason == "FailedCreate" for event in snapshot.of("Event")):
        return []  # avoid building the event index for a healthy network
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
    """Return whether an event only reports that the kubelet is backing off, rather than a new failure."""
    return event.reason == "BackOff" or bool(_BACK_OFF.search(event.message.strip()))


def has_ready_containers(pod: Pod) -> bool:
    """Return whether all containers in a pod's status are ready. This is also true if the status lists none."""
    return all(container.is_ready for container in pod.all_statuses)


def has_address(obj: KubeObject) -> bool:
    """Return whether the status of a Service or Ingress contains a load balancer address."""
    return obj.status.flag("loadBalancer", "ingress")


def has_balancer_address(service: KubeService) -> bool:
    """Return whether a Service is of type LoadBalancer and has an address."""
    return service.type == "LoadBalancer" and has_address(service)


def list_stopped_name_servers(cluster: ClusterSnapshot) -> list[Workload]:
    """Return the Deployments of cluster DNS that have no available pod."""
    stopped = []
    for deployment in filter(is_name_server, cluster.of("Deployment")):
        is_down = deployment.condition("Available").is_false and not has_available_pod(deployment)
        if is_down or deployment.replicas == 0:  # a Deployment with 0 replicas still reports itself as available
            stopped.append(deployment)
    return stopped


def is_name_server(deployment: Workload) -> bool:
    """Return whether a Deployment runs the cluster's DNS server."""
    return deployment.namespace == "kube-system" and deployment.labels.get("k8s-app") == "kube-dns"


_RULER = LazyRegex(r" [-=]{20,}")


def quote(text: object) -> str:
    """Format a message from a cluster as a single line of limited length, without control characters."""
    line = " ".join("".join(c if c.isprintable() else " " for c in remove_escape_codes(str(text or ""))).split())
    return shorten_line(_RULER.sub("", line), _MAX_QUOTE_LENGTH)


def has_available_pod(deployment: KubeObject) -> bool:
    """Return whether a Deployment has at least one available pod.

    The Available condition cannot be used for this, because it turns false as soon as one of two pods is lost.
    """
    return deployment.status.flag("availableReplicas")


def count_ready_pods(workload: KubeObject) -> int:
    """Return a workload's number of ready pods, which DaemonSets report in a different field."""
    return workload.status.number("readyReplicas") or workload.status.number("numberReady")


def workload_of(snapshot: ClusterSnapshot, obj: Object, kind: str) -> tuple[str, str]:
    """Return the (kind, name) of the top-level object that an object belongs to, as a chart would render it.

    A pod belongs to its Job, StatefulSet, DaemonSet or (through the ReplicaSet) Deployment. A claim from a
    volumeClaimTemplate belongs to its StatefulSet. For any other object, its own kind and name are returned.
    """
    current = KubeObject(obj)
    for _ in range(4):
        owner = Pod(current).workload if kind == "Pod" else current.owner
        if not owner:
            break
        parent = snapshot.find(owner.kind, current.namespace, owner.name)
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
    """Return the IDs and filters that determine which routes or DNS records a workload manages.

    `operations.watch.watched_kinds` records them from the arguments and environment of the workload's containers.
    """
    return workload.spec.mapping("told") if workload else {}


def list_cluster_ips(service: KubeService) -> tuple[str, ...]:
    return service.spec.text("clusterIP"), *service.spec.texts("clusterIPs")


@cache_in_snapshot
def _index_services(cluster: ClusterSnapshot) -> dict[str, KubeService | None]:
    """Index the Services by their own IP addresses and those of their pods."""
    services: dict[str, KubeService | None] = {}
    for service in cluster.of("Service"):
        services |= dict.fromkeys(list_cluster_ips(service), service)
    for endpoint_slice in cluster.of("EndpointSlice"):
        owner = cluster.find(
            "Service", endpoint_slice.namespace, endpoint_slice.labels.get("kubernetes.io/service-name", "")
        )
        for endpoint in endpoint_slice.parts("endpoints"):
            for address in endpoint.texts("addresses"):
                services.setdefault(address, owner)
    return services


def find_service(cluster: ClusterSnapshot, host: str, place: str | None) -> KubeService | None:
    """Return the Service that a DNS name or IP address belongs to, either directly or through one of its pods."""
    if host[:1].isdigit():
        return _index_services(cluster).get(host)
    parts = strip_service_suffix(host).split(".")
    named_service = cluster.find("Service", parts[1] if len(parts) > 1 else place, parts[0])
    return named_service or cluster.find(
        "Service", parts[-1], parts[-2:][0]
    )  # a pod's DNS name starts with the pod name


def is_external(host: str) -> bool:
    """Return whether a hostname is in a domain outside the cluster, such as a gateway's."""
    return not host[0].isdigit() and host.count(".") > 2 and "svc" not in host.split(".")
