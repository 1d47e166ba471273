"""Fields that cannot change after an object is created."""

from __future__ import annotations

import json
from collections.abc import Callable

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.sandbox.apiserver.admission.object_names import wrong
from bevel_tui.sandbox.apiserver.errors import Cause


def forbidden_changes(resource: str, old: MutableObject, new: MutableObject) -> list[Cause]:
    """The problems with replacing `old` by `new`."""
    causes = [cause for field in _FIXED.get(resource, ()) for cause in _check_unchanged(field, old, new)]
    return causes + (_UPDATES[resource](old, new) if resource in _UPDATES else [])


def _check_unchanged(field: str, old: MutableObject, new: MutableObject) -> list[Cause]:
    path = field.split(".")
    value = JsonView(new).value(*path)
    return [] if JsonView(old).value(*path) == value else [wrong(field, value, "field is immutable")]


_STATEFUL = "replicas, ordinals, template, updateStrategy, revisionHistoryLimit, persistentVolumeClaimRetentionPolicy and minReadySeconds"  # fmt: skip


def _spec_without(obj: Object, fields: set[str]) -> dict[str, object]:
    return {field: value for field, value in KubeObject(obj).spec.items() if field not in fields}


def _stateful_set_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    allowed = set(_STATEFUL.replace(" and ", ", ").split(", "))
    if _spec_without(old, allowed) == _spec_without(new, allowed):
        return []
    quoted_fields = _STATEFUL.replace(", ", "', '").replace(" and ", "' and '")
    text = f"Forbidden: updates to statefulset spec for fields other than '{quoted_fields}' are forbidden"
    return [Cause("FieldValueForbidden", text, "spec")]


def _data_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    causes = []
    if old.get("kind") == "Secret":
        causes += _check_unchanged("type", old, new)
    if old.get("immutable"):
        for part in ("data", "binaryData"):
            if old.get(part) != new.get(part):
                causes.append(
                    Cause("FieldValueForbidden", "Forbidden: field is immutable when `immutable` is set", part)
                )
        if not new.get("immutable"):
            causes.append(
                Cause("FieldValueForbidden", "Forbidden: field is immutable when `immutable` is set", "immutable")
            )
    return causes


def _claim_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    changing = {"volumeName"}
    if KubeObject(old).phase == "Bound":
        changing |= {"resources", "volumeAttributesClassName"}
    old_volume, new_volume = (JsonView(claim).text("spec", "volumeName") for claim in (old, new))
    old_spec, new_spec = _spec_without(old, changing), _spec_without(new, changing)
    if "storageClassName" not in old_spec:  # a default that came later (KEP-3333)
        new_spec.pop("storageClassName", None)
    if old_spec == new_spec and (not old_volume or old_volume == new_volume):
        return []
    text = "Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"
    return [Cause("FieldValueForbidden", text, "spec")]


def _storage_class_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    causes = []
    for field in ("parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"):
        if old.get(field) != new.get(field):
            causes.append(Cause("FieldValueForbidden", f"Forbidden: updates to {field} are forbidden.", field))
    return causes


def _role_ref_fixed(old: MutableObject, new: MutableObject) -> list[Cause]:
    return (
        []
        if old.get("roleRef") == new.get("roleRef")
        else [wrong("roleRef", new.get("roleRef"), "cannot change roleRef")]
    )


def _pod_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    def rest(obj: MutableObject) -> object:
        spec = json.loads(json.dumps(KubeObject(obj).spec.json))
        for group in ("containers", "initContainers"):
            for container in spec.get(group) or ():
                container.pop("image", None)
        for key in ("activeDeadlineSeconds", "tolerations", "terminationGracePeriodSeconds", "nodeName"):
            spec.pop(key, None)
        return spec

    if rest(old) == rest(new):
        return []
    text = (
        "Forbidden: pod updates may not change fields other than "
        "`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` "
        "(only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 "
        "if it was previously negative)"
    )
    return [Cause("FieldValueForbidden", text, "spec")]


#: fields that never change
_FIXED = {
    "deployments.apps": ("spec.selector",),
    "daemonsets.apps": ("spec.selector",),
    "replicasets.apps": ("spec.selector",),
    "jobs.batch": ("spec.selector", "spec.template", "spec.completionMode", "spec.completions"),
}
_UPDATES: dict[str, Callable[[MutableObject, MutableObject], list[Cause]]] = {
    "pods": _pod_change,
    "configmaps": _data_change,
    "secrets": _data_change,
    "persistentvolumeclaims": _claim_change,
    "statefulsets.apps": _stateful_set_change,
    "storageclasses.storage.k8s.io": _storage_class_change,
    "rolebindings.rbac.authorization.k8s.io": _role_ref_fixed,
    "clusterrolebindings.rbac.authorization.k8s.io": _role_ref_fixed,
}
