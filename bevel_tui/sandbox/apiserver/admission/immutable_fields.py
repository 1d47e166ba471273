"""Fields that cannot change after an object is created."""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.sandbox.apiserver.admission.pod_defaults import list_containers
from bevel_tui.sandbox.apiserver.errors import Cause, not_allowed, wrong
from bevel_tui.sandbox.apiserver.store import copy_tree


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
    return [not_allowed("spec", f"updates to statefulset spec for fields other than '{quoted_fields}' are forbidden")]


def _data_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    causes = []
    if old.get("kind") == "Secret":
        causes += _check_unchanged("type", old, new)
    if old.get("immutable"):
        fields = [field for field in ("data", "binaryData", "immutable") if old.get(field) != new.get(field)]
        causes += [not_allowed(field, "field is immutable when `immutable` is set") for field in fields]
    return causes


def _claim_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    changing = {"volumeName"}
    if KubeObject(old).phase == "Bound":
        changing |= {"resources", "volumeAttributesClassName"}
    old_volume, new_volume = (JsonView(claim).text("spec", "volumeName") for claim in (old, new))
    old_spec = _spec_without(old, changing)
    new_spec = _spec_without(new, changing)
    if "storageClassName" not in old_spec:  # a default that came later (KEP-3333)
        new_spec.pop("storageClassName", None)
    if old_spec == new_spec and (not old_volume or old_volume == new_volume):
        return []
    text = "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"
    return [not_allowed("spec", text)]


def _storage_class_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    fields = ("parameters", "provisioner", "reclaimPolicy", "volumeBindingMode")
    return [
        not_allowed(field, f"updates to {field} are forbidden.") for field in fields if old.get(field) != new.get(field)
    ]


def _role_ref_fixed(old: MutableObject, new: MutableObject) -> list[Cause]:
    role = new.get("roleRef")
    return [] if old.get("roleRef") == role else [wrong("roleRef", role, "cannot change roleRef")]


def _pod_change(old: MutableObject, new: MutableObject) -> list[Cause]:
    def rest(obj: MutableObject) -> object:
        spec = copy_tree(KubeObject(obj).spec.json)
        for container in list_containers(spec):
            container.pop("image", None)
        for key in ("activeDeadlineSeconds", "tolerations", "terminationGracePeriodSeconds", "nodeName"):
            spec.pop(key, None)
        return spec

    if rest(old) == rest(new):
        return []
    text = (
        "pod updates may not change fields other than "
        "`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` "
        "(only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 "
        "if it was previously negative)"
    )
    return [not_allowed("spec", text)]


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
