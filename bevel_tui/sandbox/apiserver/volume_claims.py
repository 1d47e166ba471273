"""Admission for PersistentVolumeClaims and PersistentVolumes: adds protection finalizers and restricts expansion."""

from __future__ import annotations

from decimal import Decimal

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.errors import forbidden
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.store import Store
from bevel_tui.text.quantities import quantity

#: finalizers that protect a claim or volume while it is in use [kubernetes:
#: admission/storage/storageobjectinuseprotection]
FINALIZERS = {
    "persistentvolumeclaims": "kubernetes.io/pvc-protection",
    "persistentvolumes": "kubernetes.io/pv-protection",
}


def protect(kind: Kind, obj: MutableObject) -> None:
    """Add the protection finalizer to a new claim or volume, in place."""
    finalizer = FINALIZERS.get(kind.resource)
    finalizers = obj["metadata"].get("finalizers") or []
    if finalizer and finalizer not in finalizers:
        obj["metadata"]["finalizers"] = [*finalizers, finalizer]


def check_size(store: Store, kind: Kind, obj: MutableObject, old: MutableObject) -> None:
    """Raise ApiRefusal(403) if an update increases the size of a claim that cannot be expanded.

    [kubernetes: admission/storage/persistentvolume/resize/admission.go]
    """
    if kind.resource != "persistentvolumeclaims" or _requested_size(obj) <= _requested_size(old):
        return
    name = obj["metadata"]["name"]
    if KubeObject(old).phase != "Bound":
        raise forbidden(kind.plural, "", name, "Only bound persistent volume claims can be expanded")
    class_name = obj["spec"].get("storageClassName")
    storage_class = store.get("storageclasses.storage.k8s.io", None, class_name) if class_name else None
    if not JsonView(storage_class).flag("allowVolumeExpansion"):
        refusal_reason = "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize"
        raise forbidden(kind.plural, "", name, refusal_reason)


def in_use(store: Store, resource: str, obj: MutableObject) -> bool:
    """Return whether a claim is used by a scheduled pod, or a volume is bound to a claim.

    [kubernetes: controller/volume/pvcprotection, pvprotection]
    """
    if resource == "persistentvolumes":
        return KubeObject(obj).phase == "Bound"
    name = obj["metadata"]["name"]
    return any(
        volume.value("persistentVolumeClaim", "claimName") == name
        for pod in map(Pod, store.collection("pods").all(obj["metadata"]["namespace"]))
        if pod.pod_spec.node_name
        for volume in pod.pod_spec.volumes
    )


def _requested_size(claim: MutableObject) -> Decimal:
    return quantity(JsonView(claim).value("spec", "resources", "requests", "storage") or "0")
