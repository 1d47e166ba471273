"""Select the warning events that still describe an object. Kubernetes keeps events for an hour after their cause has gone."""

from __future__ import annotations

from bevel_tui.diagnosis.object_fields import list_recent_events
from bevel_tui.records.objects import KubeEvent, KubeObject, Pod
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.snapshots.objects import ScreenSubject

_MAX_EVENTS = 4


def list_current_events(snapshot: Snapshot, subject: ScreenSubject) -> list[str]:
    """Return an object's latest warning event for each reason, oldest first."""
    cluster = snapshot.cluster(subject.cluster)
    obj = cluster.find(subject.kind, subject.namespace, subject.name) if cluster else None
    if cluster is None or obj is None:
        return []
    events = [event for event in list_recent_events(cluster, obj, subject.kind) if event.type == "Warning"]
    current = [event for event in events if subject.kind != "Pod" or not _has_pod_recovered(obj, event)]
    messages = {event.reason: event.message for event in reversed(current[:_MAX_EVENTS])}
    return [f"Event {reason}: {message}" for reason, message in messages.items()]


def _has_pod_recovered(obj: KubeObject, event: KubeEvent) -> bool:
    """Return whether the pod has since got past the stage that the event is about."""
    pod = Pod(obj)
    if event.reason == "FailedScheduling":
        return bool(pod.pod_spec.node_name)
    last_seen = event.last_seen_at or 0.0
    ready = pod.condition("Ready")
    if ready.is_true:
        return last_seen <= (ready.changed_at or 0.0)
    initialized = pod.condition("Initialized")
    return initialized.is_true and last_seen < (initialized.changed_at or 0.0)
