"""Look up a single object's pods, containers, state and events in a snapshot."""

from __future__ import annotations

from collections.abc import Container, Iterator
from typing import NamedTuple

from bevel_tui.records.objects import ContainerStatus, KubeEvent, KubeObject, ObjectCondition, Pod
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, glyph, plural, style
from bevel_tui.text.display.time_formats import format_age
from bevel_tui.views.snapshots.object_health import STARTING


class ScreenSubject(NamedTuple):
    """The object that a screen shows or an action applies to."""

    cluster: str
    kind: str
    namespace: str | None
    name: str


def find_pods(snapshot: Snapshot, subject: ScreenSubject) -> list[Pod]:
    """Return the subject itself if it is a pod, or else the pods that it owns or that were created for it."""
    cluster = snapshot.cluster(subject.cluster)
    namespace = subject.namespace or None
    if cluster is None:
        return []
    pods = [pod for pod in cluster.of("Pod") if pod.namespace == namespace]
    if subject.kind == "Pod":
        return [pod for pod in pods if pod.name == subject.name]
    key = (subject.kind, subject.name)
    return [pod for pod in pods if key in ((pod.owner.kind, pod.owner.name), (pod.workload.kind, pod.workload.name))]


def find_containers(snapshot: Snapshot, subject: ScreenSubject) -> tuple[tuple[str, str], ...]:
    """Return (pod, container) for every container that belongs to the subject, with each pod's init containers first."""
    pods = find_pods(snapshot, subject)
    return tuple((pod.name, container.name) for pod in pods for container in pod.pod_spec.all_containers)


def describe_object(snapshot: Snapshot, subject: ScreenSubject) -> list[Line]:
    """Describe the conditions of an object and its pods, the states of their containers, and their events (newest
    first).

    Problems are marked with a symbol. The lines are not wrapped or sanitized.
    """
    cluster = snapshot.cluster(subject.cluster)
    pods = find_pods(snapshot, subject)
    if cluster is None:
        return []
    lines: list[Line] = []
    obj = cluster.find(subject.kind, subject.namespace, subject.name)
    if obj is not None and subject.kind != "Pod":
        lines += _describe_state(subject.kind, obj)
    for pod in pods:
        lines += _describe_state("Pod", pod)
    names = {(subject.kind, subject.name), *(("Pod", pod.name) for pod in pods)}
    events = [event for event in cluster.of("Event") if _is_about(event, names, subject.namespace)]
    events.sort(key=lambda event: event.last_seen_at or 0.0, reverse=True)
    lines.append((("Events", "bold"),) if events else (("No events.", "dim"),))
    return lines + [_describe_event(event, cluster.now) for event in events]


def _draw_marked_line(state: str, text: str) -> Line:
    sign = " " if state == "info" else glyph(state)
    return ((f"  {sign} ", style(state)), (text, style(state) if state in ("failed", "warning") else ""))


def _describe_state(kind: str, obj: KubeObject) -> Iterator[Line]:
    containers = obj.all_statuses if isinstance(obj, Pod) else ()
    if obj.phase or obj.conditions or containers:
        yield ((f"{kind} {obj.name}", "bold"), (f": {obj.phase}" if obj.phase else "", ""))
        yield from map(_describe_condition, obj.conditions)
        yield from map(_describe_container, containers)
        yield ()


def _describe_condition(condition: ObjectCondition) -> Line:
    is_bad_if_true = condition.type.endswith(("Pressure", "Unavailable", "Failed", "Failure", "Target"))
    is_bad = condition.is_true == is_bad_if_true and condition.reason != "PodCompleted"
    why = ": ".join(text for text in (condition.reason, condition.message) if text)
    return _draw_marked_line("warning" if is_bad else "ok", f"{condition.type}={condition.status}  {why}".rstrip())


def _describe_container(container: ContainerStatus) -> Line:
    details = container.waiting or container.running or container.terminated
    facts = [next(iter(container.part("state")), "waiting")]
    facts += [text for text in (details.reason, details.message) if text]
    if details.exit_code:
        facts.append(f"exit code {details.exit_code}")
    if container.restarts:
        facts.append(plural(container.restarts, "restart"))
    if container.is_ready or details.reason == "Completed":
        verdict = "ok"
    else:
        verdict = "waiting" if details.reason in STARTING else "failed"
    return _draw_marked_line(verdict, f"container {container.name}: {', '.join(facts)} ({container.image})")


def _is_about(event: KubeEvent, names: Container[tuple[str, str]], namespace: str | None) -> bool:
    is_elsewhere = namespace and event.subject.namespace not in (namespace, "")
    return (event.subject.kind, event.subject.name) in names and not is_elsewhere


def _describe_event(event: KubeEvent, now: float) -> Line:
    times = f" (x{event.count})" if event.count > 1 else ""
    has_reason = event.message.startswith(event.reason)
    text = f"{event.message}{times}" if has_reason else f"{event.reason}{times}: {event.message}"
    sign, words = _draw_marked_line("warning" if event.type == "Warning" else "info", text)
    return sign, (f"{format_age(now, event.last_seen_at):>4}  ", "dim"), words
