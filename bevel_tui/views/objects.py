"""What a snapshot says about one object: its pods and containers, its state, and its events."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

from bevel_tui.records.objects import Object, get_metadata, get_spec, get_status
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.state_labels import Line, glyph, style


class ScreenSubject(NamedTuple):
    """The object that a screen or an action is about."""

    cluster: str
    kind: str
    namespace: str | None
    name: str


def _namespace_and_name(obj: Object) -> tuple[str, str]:
    meta = get_metadata(obj)
    return str(meta.get("namespace") or ""), str(meta.get("name"))


def find_pods(snapshot: Snapshot, subject: ScreenSubject) -> list[Object]:
    """The pod itself, or the pods that a workload owns, directly or through a ReplicaSet."""
    cluster = snapshot.cluster(subject.cluster)
    if cluster is None:
        return []
    here = [pod for pod in cluster.of("Pod") if _namespace_and_name(pod)[0] == (subject.namespace or "")]
    if subject.kind == "Pod":
        return [pod for pod in here if _namespace_and_name(pod)[1] == subject.name]
    owners = {(subject.kind, subject.name)}
    for middle in cluster.of("ReplicaSet"):
        if _namespace_and_name(middle)[0] == (subject.namespace or "") and _owner_keys(middle) & owners:
            owners.add(("ReplicaSet", _namespace_and_name(middle)[1]))
    return [pod for pod in here if _owner_keys(pod) & owners]


def _owner_keys(obj: Object) -> set[tuple[str, str]]:
    references = get_metadata(obj).get("ownerReferences") or ()
    return {(str(owner.get("kind")), str(owner.get("name"))) for owner in references}


def find_containers(snapshot: Snapshot, subject: ScreenSubject) -> tuple[tuple[str, str], ...]:
    """(pod, container) of all logs that belong to the subject; init containers come first."""
    pod_containers = []
    for pod in find_pods(snapshot, subject):
        spec = get_spec(pod)
        for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
            pod_containers.append((_namespace_and_name(pod)[1], str(container.get("name"))))
    return tuple(pod_containers)


def describe_object(snapshot: Snapshot, subject: ScreenSubject) -> list[Line]:
    """Conditions of the object and its pods, states of their containers, then their events, newest first.

    What is wrong has a sign. The lines are neither wrapped nor cleaned.
    """
    cluster = snapshot.cluster(subject.cluster)
    if cluster is None:
        return []
    observed_object = cluster.find(subject.kind, subject.namespace, subject.name)
    objects = [] if observed_object is None or subject.kind == "Pod" else [(subject.kind, observed_object)]
    objects += [("Pod", pod) for pod in find_pods(snapshot, subject)]
    lines = [line for kind, obj in objects for line in _state_lines(kind, obj)]
    events = _list_events(snapshot, subject)
    return [*lines, (("Events", "bold"),), *events] if events else [*lines, (("No events.", "dim"),)]


def _mark(state: str, text: str) -> Line:
    sign = " " if state == "info" else glyph(state)
    return ((f"  {sign} ", style(state)), (text, style(state) if state in ("failed", "warning") else ""))


def _judge_condition(condition: Object) -> str:
    kind, is_true = str(condition.get("type")), condition.get("status") == "True"
    is_bad_if_true = kind.endswith(("Pressure", "Unavailable", "Failed", "Failure", "Target"))
    return "warning" if is_true == is_bad_if_true and condition.get("reason") != "PodCompleted" else "ok"


def _state_lines(kind: str, obj: Object) -> Iterator[Line]:
    status = get_status(obj)
    phase = f": {status['phase']}" if isinstance(status.get("phase"), str) else ""
    conditions = status.get("conditions") or ()
    containers = [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]
    if not (phase or conditions or containers):
        return
    yield ((f"{kind} {_namespace_and_name(obj)[1]}", "bold"), (phase, ""))
    yield from map(_describe_condition, conditions)
    yield from map(_describe_container, containers)
    yield ()


def _describe_condition(condition: Object) -> Line:
    why = ": ".join(str(condition[field]) for field in ("reason", "message") if condition.get(field))
    text = f"{condition.get('type')}={condition.get('status')}"
    return _mark(_judge_condition(condition), f"{text}  {why}" if why else text)


def _describe_container(container: Object) -> Line:
    state, details = next(iter((container.get("state") or {"waiting": None}).items()))
    details = details or {}
    facts = [state, *(str(details[field]) for field in ("reason", "message") if details.get(field))]
    if details.get("exitCode"):
        facts.append(f"exit code {details['exitCode']}")
    if container.get("restartCount"):
        facts.append(f"{container['restartCount']} restarts")
    reason = details.get("reason")
    if container.get("ready") or reason == "Completed":
        verdict = "ok"
    else:
        verdict = "waiting" if reason in (None, "ContainerCreating", "PodInitializing") else "failed"
    return _mark(verdict, f"container {container.get('name')}: {', '.join(facts)} ({container.get('image')})")


def _list_events(snapshot: Snapshot, subject: ScreenSubject) -> list[Line]:
    """The events of an object and its pods, newest first. The lines are neither wrapped nor cleaned."""
    cluster, pods = snapshot.cluster(subject.cluster), find_pods(snapshot, subject)
    if cluster is None:
        return []
    names = {(subject.kind, subject.name), *(("Pod", _namespace_and_name(pod)[1]) for pod in pods)}
    dated_lines = []
    for event in cluster.of("Event"):
        involved_object = event.get("involvedObject") or {}
        if (str(involved_object.get("kind")), str(involved_object.get("name"))) not in names:
            continue
        if subject.namespace and involved_object.get("namespace") not in (subject.namespace, None):
            continue
        when = str(event.get("lastTimestamp") or event.get("eventTime") or "")
        times = f" ({event.get('count')} x)" if int(event.get("count") or 1) > 1 else ""
        reason, message = str(event.get("reason")), str(event.get("message"))
        text = f"{message}{times}" if message.startswith(reason) else f"{reason}{times}: {message}"
        sign, words = _mark("warning" if event.get("type") == "Warning" else "info", text)
        dated_lines.append((when, (sign, (f"{format_age(cluster.now, when):>4}  ", "dim"), words)))
    return [line for _, line in sorted(dated_lines, reverse=True)]


def format_age(now: float, when: str) -> str:
    """The age of an RFC 3339 time as kubectl shows it, such as ``5m``. Empty if it is no time."""
    try:
        seconds = max(0.0, now - datetime.fromisoformat(when).timestamp())
    except ValueError:
        return ""
    unit, length = next((pair for pair in (("d", 86400), ("h", 3600), ("m", 60)) if seconds >= 2 * pair[1]), ("s", 1))
    return f"{seconds // length:.0f}{unit}"
