"""Copy a Job so that it can be run again."""

from __future__ import annotations

import copy

from bevel_tui.records.objects import MutableObject, Object, get_mutable

#: labels that the Job controller adds to a Job and that a new Job must not have [kubernetes: pkg/apis/batch/types.go]
CONTROLLER_LABELS = (
    "controller-uid",
    "batch.kubernetes.io/controller-uid",
    "job-name",
    "batch.kubernetes.io/job-name",
)


def copy_job(job: Object) -> MutableObject:
    """Convert a live Job back into a manifest by removing the fields that the server and the controller added."""
    manifest = copy.deepcopy(dict(job))
    manifest.update(apiVersion="batch/v1", kind="Job")  # list items have neither field
    manifest.pop("status", None)
    meta = manifest["metadata"]
    manifest["metadata"] = {
        field: meta[field]
        for field in ("name", "namespace", "labels", "annotations", "ownerReferences")
        if field in meta
    }
    spec = get_mutable(manifest, "spec")
    if not spec.get("manualSelector"):
        spec.pop("selector", None)
    for labels in (get_mutable(manifest, "metadata", "labels"), get_mutable(spec, "template", "metadata", "labels")):
        for label in CONTROLLER_LABELS:
            labels.pop(label, None)
    return manifest
