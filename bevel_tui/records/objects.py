"""Kubernetes objects as JSON, and the accessors for their common fields.

Objects stay mappings, because snapshots store them and most kinds are custom resources. The API omits empty fields, and
manifests may hold null, so each accessor returns an empty value for both.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from bevel_tui.records.steps import ObjectRef

#: an object, or a part of one, that the code only reads
Object = Mapping[str, Any]
#: the field selector that omits the large Secrets in which Helm stores its releases
WITHOUT_HELM_RECORDS = "type!=helm.sh/release.v1"
#: the API server gives every namespace this label with its name
NAMESPACE_LABEL = "kubernetes.io/metadata.name"
#: an object, or a part of one, that the code builds or changes
MutableObject = dict[str, Any]
#: where a container finds the token of its ServiceAccount
TOKEN_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount"  # noqa: S105 - a path


def get_metadata(obj: Object) -> Object:
    """The metadata, or an empty mapping."""
    return obj.get("metadata") or {}


def get_spec(obj: Object) -> Object:
    """The spec, or an empty mapping."""
    return obj.get("spec") or {}


def get_status(obj: Object) -> Object:
    """The status, or an empty mapping. Objects of kind Status have a word there, which counts as no status."""
    status = obj.get("status")
    return status if isinstance(status, dict) else {}


def get_mutable(obj: MutableObject, *path: str) -> MutableObject:
    """The part at a path, to remove or replace fields in place. If it is missing, changes of the result have no effect."""
    part = obj
    for field in path:
        part = part.get(field) or {}
    return part


def get_name(obj: Object) -> str:
    """The name, or an empty string."""
    return str(get_metadata(obj).get("name") or "")


def get_namespace(obj: Object) -> str | None:
    """The namespace. None for an object of the whole cluster."""
    namespace = get_metadata(obj).get("namespace")
    return str(namespace) if namespace else None


def get_labels(obj: Object) -> Mapping[str, str]:
    """The labels, or an empty mapping."""
    return get_metadata(obj).get("labels") or {}


def get_annotations(obj: Object) -> Mapping[str, str]:
    """The annotations, or an empty mapping."""
    return get_metadata(obj).get("annotations") or {}


def get_pod_spec(workload: Object) -> Object:
    """The spec in a workload's pod template, or an empty mapping."""
    return get_spec(get_spec(workload).get("template") or {})


def get_match_labels(workload: Object) -> Mapping[str, str]:
    """The labels by which a workload selects its pods."""
    return (get_spec(workload).get("selector") or {}).get("matchLabels") or {}


def find_condition(obj: Object, condition_type: str) -> Object | None:
    """The condition of a type, with any status. None if it is missing."""
    for condition in get_status(obj).get("conditions") or ():
        if condition.get("type") == condition_type:
            return dict(condition)
    return None


def has_ready_condition(obj: Object) -> bool:
    """Whether an object has the condition Ready=True."""
    return (find_condition(obj, "Ready") or {}).get("status") == "True"


def find_owner(obj: Object) -> tuple[str, str] | None:
    """(kind, name) of the controlling owner, or else of the first one."""
    references = get_metadata(obj).get("ownerReferences") or ()
    for reference in references:
        if reference.get("controller"):
            return str(reference.get("kind")), str(reference.get("name"))
    return (str(references[0].get("kind")), str(references[0].get("name"))) if references else None


def parse_time(timestamp: object) -> float | None:
    """Convert an RFC 3339 time of the API server to seconds since the epoch. None without a time."""
    if not isinstance(timestamp, str) or not timestamp:
        return None
    try:
        return datetime.fromisoformat(timestamp).timestamp()
    except ValueError:
        return None


def matches_selector(selector: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    """Whether labels match a label selector (matchLabels and matchExpressions). An empty selector matches all."""
    if not (selector.get("matchLabels") or {}).items() <= labels.items():
        return False
    for rule in selector.get("matchExpressions") or ():
        value, values = labels.get(str(rule.get("key"))), rule.get("values") or ()
        fits = {
            "In": value in values,
            "NotIn": value not in values,
            "Exists": value is not None,
            "DoesNotExist": value is None,
        }.get(str(rule.get("operator")), False)
        if not fits:
            return False
    return True


def ref_of(obj: Object) -> ObjectRef:
    """Return the reference of an object given as JSON."""
    metadata = get_metadata(obj)
    return ObjectRef(obj["apiVersion"], obj["kind"], metadata.get("name", ""), metadata.get("namespace"))
