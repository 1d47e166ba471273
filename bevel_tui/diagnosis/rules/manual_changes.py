"""Rule CHANGED: objects that differ from their release. `link_causes` only reports them as the cause of another
problem."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, advise_rollback, kubectl, make_finding
from bevel_tui.diagnosis.object_fields import age, has_ended, list_mounted_objects
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import get_name, get_namespace, get_spec, has_ready_condition
from bevel_tui.records.snapshot import ChangedObject, ClusterSnapshot

#: units for times, by their length in seconds
_UNITS = ((86400, "days"), (3600, "hours"), (60, "minutes"))


def report_changed_objects(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report each changed object, with the command that restores it."""
    for change in snapshot.changed:
        obj = snapshot.find(change.kind, change.namespace, change.name) or {}
        if change.fields == ("replicas",) and get_spec(obj).get("replicas") == 0:
            continue  # WL-ZERO reports it
        remedy, command = advise_rollback(change.release, change.namespace, change.revision)
        readers = _find_mounting_pods(snapshot, change.namespace, change.name) if change.kind == "ConfigMap" else []
        pods = readers or _find_stuck_pods(snapshot, change)
        if pods:
            remedy += " Then restart the pods that read it." if readers else " Then delete its pods that are not ready."
            command = f"({command}) && " + kubectl(change.namespace, f"delete pod {' '.join(pods)}")
        by = f" with {change.by}" if change.by else ""
        yield make_finding(
            "CHANGED",
            snapshot,
            change.kind,
            change.name,
            f"{change.kind} {change.namespace}/{change.name} differs from release {change.release}: someone changed "
            f"{_list_fields(change.fields)}{by}{_describe_age(snapshot, change.when)}.",
            remedy,
            where=change.namespace,
            command=command,
            facts=Facts(is_image_changed=any(".image" in path for path in change.fields)),
            evidence=(
                *(_describe_change(change, path) for path in change.fields[:8]),
                f"{change.by or 'somebody'} {change.when}".strip(),
            ),
        )


def _describe_change(change: ChangedObject, path: str) -> str:
    """A field with its old and new value. Snapshots of earlier versions only have the field."""
    if path not in change.values:
        return f"changed: {path}"
    old, new = change.values[path]
    return f"changed: {path} from {old or '(nothing)'} to {new or '(nothing)'}"


def _find_stuck_pods(snapshot: ClusterSnapshot, change: ChangedObject) -> list[str]:
    """The pods of a StatefulSet that keep a changed template after a rollback, because they are not ready."""
    if change.kind != "StatefulSet" or not any(path.startswith("template.") for path in change.fields):
        return []
    return [
        get_name(pod)
        for pod in snapshot.of("Pod")
        if (get_namespace(pod), get_name(pod).rpartition("-")[0]) == (change.namespace, change.name)
        and not has_ready_condition(pod)
    ]


def _find_mounting_pods(snapshot: ClusterSnapshot, map_namespace: str, map_name: str) -> list[str]:
    """The pods that mount a ConfigMap. They need a restart, because most programs read it only when they start."""
    return [
        get_name(pod)
        for pod in snapshot.of("Pod")
        if get_namespace(pod) == map_namespace
        and not has_ended(pod)
        and ("ConfigMap", map_name) in list_mounted_objects(pod)
    ]


def _list_fields(fields: tuple[str, ...]) -> str:
    field_names = [field.removeprefix("data.") for field in fields]
    return ", ".join(field_names[:3]) + (" and more" if len(field_names) > 3 else "")


def _describe_age(snapshot: ClusterSnapshot, when: str) -> str:
    old = age(snapshot, when)
    for size, unit in _UNITS:
        if old >= 2 * size:
            return f" {old / size:.0f} {unit} ago"
    return " a moment ago" if when else ""
