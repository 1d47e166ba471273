"""Describe what somebody has changed with ``helm upgrade``, after which a node's release no longer says what is planned.

Helm copies the labels of the previous revision, whereas a deployment of another plan changes them. So the oldest of the
latest revisions with the same labels is the planned one.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import takewhile

from bevel_tui.diagnosis.siblings.object_traits import make_trait, name_pod_field, read_pod_fields
from bevel_tui.diagnosis.siblings.replicas import Replica
from bevel_tui.kubernetes_objects.changed_objects import WORKLOADS, mask_field_names, show_value
from bevel_tui.plan.observed.release_records import KEPT, SECRET_PREFIX, ReleaseRecord
from bevel_tui.records.labels import DIGEST, US
from bevel_tui.records.node_traits import Trait
from bevel_tui.records.objects import KubeObject, Workload, parse_time
from bevel_tui.text.structured_files import FieldPath, join_path, read_fields


def find_compared_records(replica: Replica) -> tuple[str, str] | None:
    """Return the names of the Secrets with the planned and the current revision, unless these are the same."""
    prefix = f"{SECRET_PREFIX}{replica.node.release}.v"
    records = {}
    for secret in replica.cluster.of("Secret"):
        revision = secret.name.removeprefix(prefix)
        if secret.namespace == replica.node.namespace and secret.name.startswith(prefix) and revision.isdecimal():
            records[int(revision)] = secret
    newest_first = [records[revision] for revision in sorted(records, reverse=True)]
    if not newest_first or newest_first[0].labels.get(DIGEST, KEPT) == KEPT:
        return None
    current, *earlier = newest_first
    alike = takewhile(lambda record: _select_own_labels(record) == _select_own_labels(current), earlier)
    complete = [record for record in alike if record.labels.get("status") in {"superseded", "deployed"}]
    return (complete[-1].name, current.name) if complete else None


def _select_own_labels(record: KubeObject) -> dict[str, str]:
    return {name: value for name, value in record.labels.items() if US in name}


def describe_upgrade(replica: Replica, planned: ReleaseRecord, current: ReleaseRecord) -> Iterator[Trait]:
    """Yield the fields of the pod's template and of the ConfigMaps in which two revisions differ."""
    before = _read_release_fields(planned)
    after = _read_release_fields(current)
    for key in {**before, **after}:
        name, path = key
        if before.get(key) != after.get(key):
            yield replace(
                make_trait("revision", replica.generalize(name), path, after.get(key, "")),
                planned=show_value(path, before.get(key, "")),
                origin=f"Revision/{planned.revision}",
                since=parse_time(current.modified),
            )


def _read_release_fields(record: ReleaseRecord) -> dict[tuple[str, FieldPath], str]:
    """Return the values by their fields' names and paths."""
    fields = {}
    for obj in map(Workload, record.objects):
        if obj.kind in WORKLOADS:
            for path, value in read_pod_fields(obj.template, obj.template).items():
                fields[name_pod_field(path), path] = value
        for key, text in obj.data.items() if obj.kind == "ConfigMap" else ():
            for path, value in (read_fields(key, str(text)) or {(): str(text)}).items():
                name = f"{join_path(mask_field_names(path))} in {key}" if path else f"{key} in ConfigMap {obj.name}"
                fields[name, ("data", key, *path)] = value
    return fields
