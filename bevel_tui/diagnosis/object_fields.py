"""Functions that read observed objects for the rules: ages, owners, events."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from bevel_tui.diagnosis.logs.log_lines import remove_escape_codes, shorten_line
from bevel_tui.records.objects import (
    Object,
    find_owner,
    get_labels,
    get_match_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
    parse_time,
)
from bevel_tui.records.snapshot import ClusterSnapshot

#: maximum length of a quoted message in characters
_MAX = 600


def age(snapshot: ClusterSnapshot, timestamp: object) -> float:
    """Seconds since `timestamp` on the observer's clock. 0 if it is unknown or in the future."""
    then = parse_time(timestamp)
    return 0.0 if then is None else max(0.0, snapshot.now - then)


def selects(selector: Mapping[str, str], found: Mapping[str, str]) -> bool:
    """Whether labels match a selector."""
    return all(found.get(key) == value for key, value in selector.items())


def find_selected(
    snapshot: ClusterSnapshot, kind: str, where: str | None, selector: Mapping[str, str]
) -> tuple[Object, ...]:
    """The objects of a kind in a namespace whose labels match a selector. None for an empty selector.

    Workloads are matched by the labels of their pods.
    """
    key = ("labels", kind)
    if key not in snapshot.memo:
        read_labels = (
            get_match_labels if kind in {"StatefulSet", "Deployment", "DaemonSet", "ReplicaSet"} else get_labels
        )
        index: dict[tuple[str | None, str, str], list[Object]] = {}
        for obj in snapshot.of(kind):
            for label, value in read_labels(obj).items():
                index.setdefault((get_namespace(obj), label, value), []).append(obj)
        snapshot.memo[key] = index
    matches = [snapshot.memo[key].get((where, label, value), ()) for label, value in selector.items()]
    if not matches:
        return ()
    first, *others = sorted(matches, key=len)
    return tuple(obj for obj in first if all(any(obj is other for other in several) for several in others))


def find_service_pods(snapshot: ClusterSnapshot, service: Object) -> tuple[Object, ...]:
    """The pods that a Service selects. Empty if it has no selector."""
    return find_selected(snapshot, "Pod", get_namespace(service), get_spec(service).get("selector") or {})


def list_mounted_objects(pod: Object) -> Iterator[tuple[str, str]]:
    """(kind, name) of the claims, Secrets and ConfigMaps that a pod mounts and that are not optional."""
    for volume in get_spec(pod).get("volumes") or ():
        for field, kind, key in (
            ("persistentVolumeClaim", "PersistentVolumeClaim", "claimName"),
            ("secret", "Secret", "secretName"),
            ("configMap", "ConfigMap", "name"),
        ):
            source = volume.get(field)
            if source and source.get(key) and not source.get("optional"):
                yield kind, str(source[key])


#: client-go: tools/record, EventAggregatorByReasonMessageFunc
_COMBINED = "(combined from similar events): "


def _remove_combined_prefix(event: Object) -> Object:
    message = str(event.get("message") or "")
    return {**event, "message": message.removeprefix(_COMBINED)} if message.startswith(_COMBINED) else event


def events_about(snapshot: ClusterSnapshot, obj: Object, kind: str) -> tuple[Object, ...]:
    """Kubernetes events about an object, oldest first, without those about a deleted object of the same name."""
    if "events" not in snapshot.memo:
        index: dict[tuple[object, object, object], list[Object]] = {}
        for event in snapshot.of("Event"):
            involved_object = event.get("involvedObject") or {}
            key = (involved_object.get("kind"), involved_object.get("namespace") or None, involved_object.get("name"))
            index.setdefault(key, []).append(_remove_combined_prefix(event))
        snapshot.memo["events"] = index
    uid = get_metadata(obj).get("uid")
    matching_events = [
        event
        for place in dict.fromkeys((get_namespace(obj), None))
        for event in snapshot.memo["events"].get((kind, place, get_name(obj)), ())
        if not (uid and (event.get("involvedObject") or {}).get("uid"))
        or (event.get("involvedObject") or {}).get("uid") == uid
    ]
    return tuple(sorted(matching_events, key=lambda event: last_seen(event) or 0.0))


#: kubelet: "Back-off pulling image", "Error: ImagePullBackOff", "Error syncing pod, skipping: ... CrashLoopBackOff"
_BACK_OFF = re.compile(r"^back-off |^error: \w+backoff$|^error syncing pod\b.*\w+backoff", re.IGNORECASE | re.DOTALL)


def reports_back_off(event: Object) -> bool:
    """Whether an event only repeats that the kubelet waits before its next attempt. Nothing has failed again then."""
    return event.get("reason") == "BackOff" or bool(_BACK_OFF.search(str(event.get("message") or "").strip()))


def last_seen(event: Object) -> float | None:
    """The time of an event's last occurrence, in seconds since the epoch."""
    return parse_time(_event_time(event))


def count_occurrences(event: Object) -> int:
    """The number of times that an event has occurred."""
    return int((event.get("series") or {}).get("count") or event.get("count") or 1)


def _event_time(event: Object) -> object:
    series = event.get("series") or {}
    return series.get("lastObservedTime") or event.get("lastTimestamp") or event.get("eventTime")


def has_ready_containers(pod: Object) -> bool:
    """Whether all containers in a pod's status are ready. Also true if the status lists none."""
    return all(entry.get("ready") for _, entry in containers(pod))


def has_address(obj: Object) -> bool:
    """Whether a controller has written a load balancer's address to the status of a Service or Ingress."""
    return bool((get_status(obj).get("loadBalancer") or {}).get("ingress"))


def has_balancer_address(service: Object) -> bool:
    """Whether a Service has a load balancer with an address."""
    is_balancer = get_spec(service).get("type") == "LoadBalancer"
    return is_balancer and has_address(service)


def is_name_server(deployment: Object) -> bool:
    """Whether a Deployment runs the cluster's DNS."""
    return get_namespace(deployment) == "kube-system" and get_labels(deployment).get("k8s-app") == "kube-dns"


_RULER = re.compile(r" [-=]{20,}")


def quote(text: object) -> str:
    """Quote a message from a cluster in one line, without control characters and with limited length."""
    line = " ".join("".join(c if c.isprintable() else " " for c in remove_escape_codes(str(text or ""))).split())
    return shorten_line(_RULER.sub("", line), _MAX)


def containers(pod: Object) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """(name, container status) of a pod's init containers, then its containers."""
    for field in ("initContainerStatuses", "containerStatuses"):
        for entry in get_status(pod).get(field) or ():
            yield str(entry.get("name", "")), entry


def has_available_pod(deployment: Object) -> bool:
    """Whether a Deployment still serves. Its condition Available is already false when one of two pods is lost."""
    return bool(get_status(deployment).get("availableReplicas"))


def get_waiting_state(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """The waiting state of a container status, or an empty mapping."""
    value = (entry.get("state") or {}).get("waiting")
    return value if isinstance(value, dict) else {}


def has_ended(pod: Object) -> bool:
    """Whether a pod has ended or is being deleted, so that its state is irrelevant."""
    return get_status(pod).get("phase") in {"Succeeded", "Failed"} or bool(get_metadata(pod).get("deletionTimestamp"))


def workload_of(snapshot: ClusterSnapshot, obj: Object, kind: str) -> tuple[str, str]:
    """(kind, name) of the rendered object to which an object belongs.

    Pods belong to their Job, StatefulSet, DaemonSet or (through the ReplicaSet) Deployment. A claim from a
    volumeClaimTemplate belongs to its StatefulSet. All other objects are returned themselves.
    """
    current, current_kind = obj, kind
    for _ in range(4):
        above = find_owner(current)
        if above is None:
            break
        above_kind, above_name = above
        parent = snapshot.find(above_kind, get_namespace(current), above_name)
        if parent is None:
            if above_kind == "ReplicaSet":  # not watched, but its name is the Deployment's with a hash
                return "Deployment", above_name.rpartition("-")[0]
            return above
        current, current_kind = parent, above_kind
    if current_kind == "PersistentVolumeClaim":
        for candidate in snapshot.of("StatefulSet"):
            for template in get_spec(candidate).get("volumeClaimTemplates") or ():
                prefix = f"{get_metadata(template).get('name')}-{get_name(candidate)}-"
                if get_name(current).startswith(prefix) and get_name(current)[len(prefix) :].isdigit():
                    return "StatefulSet", get_name(candidate)
    return current_kind, get_name(current)


def read_scope_settings(workload: Object) -> dict[str, str]:
    """The ids and filters from the settings of a workload's containers (`operations.watch.watched_kinds` keeps them)."""
    settings: dict[str, str] = get_spec(workload).get("told") or {}
    return settings
