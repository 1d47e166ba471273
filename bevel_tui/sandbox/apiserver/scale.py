"""Implements the scale subresource, which presents each workload as an autoscaling/v1 Scale."""

from __future__ import annotations

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Workload
from bevel_tui.sandbox.apiserver.errors import bad_request
from bevel_tui.sandbox.apiserver.kinds import Kind

_PATHS = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}


def scale_of(kind: Kind, obj: MutableObject) -> MutableObject:
    """Return the Scale object for a workload."""
    paths = {**_PATHS, **(kind.scale_paths or {})}
    meta = obj["metadata"]
    keys = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    status: MutableObject = {"replicas": _get_field(obj, paths["statusReplicasPath"]) or 0}
    replica_count = _get_field(obj, paths["specReplicasPath"])
    labels = Workload(obj).match_labels if not kind.custom else None
    if labels:
        status["selector"] = ",".join(f"{k}={v}" for k, v in sorted(labels.items()))
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": {k: meta[k] for k in keys if k in meta},
        "spec": {"replicas": replica_count} if replica_count else {},
        "status": status,
    }


def parse_scale(document: object) -> tuple[int, str]:
    """Return a Scale's replica count and the resourceVersion that it requires.

    Raise ApiRefusal(400) if it is invalid.
    """
    scale = KubeObject(document) if isinstance(document, dict) else None
    number = None if scale is None else scale.spec.get("replicas", 0)
    if scale is None or not isinstance(number, int) or isinstance(number, bool) or number < 0:
        raise bad_request("spec.replicas must be a non-negative integer")
    return number, scale.resource_version


def set_replicas(kind: Kind, obj: MutableObject, number: int) -> MutableObject:
    """Set a workload's replica count in place."""
    node = obj
    path = {**_PATHS, **(kind.scale_paths or {})}["specReplicasPath"].strip(".").split(".")
    for key in path[:-1]:
        node = node.setdefault(key, {})
    node[path[-1]] = number
    return obj


def _get_field(obj: MutableObject, path: str) -> object:
    return JsonView(obj).value(*path.strip(".").split("."))
