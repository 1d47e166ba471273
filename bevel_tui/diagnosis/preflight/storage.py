"""Predict whether new claims will get volumes: the StorageClass must exist, and its provisioner must be running."""

from __future__ import annotations

import json
from collections.abc import Sequence

from bevel_tui.diagnosis.preflight.facts import ClusterFacts, is_eks_auto_mode
from bevel_tui.records.commands import CommandAccess, kubectl
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.problem import Problem
from bevel_tui.records.remedy import Explanation, Remedy, make_remedy
from bevel_tui.text.shell import quoted

DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
_NO_PROVISIONER = "kubernetes.io/no-provisioner"
#: annotation in which the kubelet lists the CSI drivers that run on its node
_NODE_DRIVERS = "csi.volume.kubernetes.io/nodeid"
#: former in-tree provisioners, with the CSI drivers that have taken over their volumes
_MIGRATED = {
    "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
    "kubernetes.io/azure-disk": "disk.csi.azure.com",
    "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
    "kubernetes.io/cinder": "cinder.csi.openstack.org",
    "kubernetes.io/vsphere-volume": "csi.vsphere.vmware.com",
}
#: provisioners that are not CSI drivers, each with a substring of its Deployment's name or image
_DEPLOYMENTS = {
    "rancher.io/local-path": "local-path",
    "microk8s.io/hostpath": "hostpath-provisioner",
    "openebs.io/local": "localpv",
}
#: EKS Auto Mode only attaches volumes from its own driver, even though the cluster has a gp2 class
_NOT_IN_AUTO_MODE = ("kubernetes.io/aws-ebs", "ebs.csi.aws.com")
_AUTO_MODE_DRIVER = "ebs.csi.eks.amazonaws.com"
_OTHER_CLASS = "Before the first deployment, you can also choose a different class with `clusters[].storage.class`."


def find_default_class(classes: Sequence[Object]) -> KubeObject | None:
    """Return the default StorageClass. If there are several, Kubernetes uses the newest ("Storage Classes", default)."""
    defaults = [entry for entry in map(KubeObject, classes) if entry.annotations.get(DEFAULT_CLASS) == "true"]
    return max(defaults, key=lambda candidate: candidate.meta.text("creationTimestamp"), default=None)


def check_storage(
    facts: ClusterFacts, class_name: str | None = None, claims: int = 1, context: str = ""
) -> Problem | None:
    """Report why new claims would stay Pending.

    `claims` is their number, and `class_name` is None for the default class. `context` is used in commands.
    """
    if not facts.is_readable("StorageClass"):
        return None
    usable = _list_usable_classes(facts)
    chosen = next((entry for entry in usable if entry.name == class_name), None)
    chosen = chosen if class_name else find_default_class(usable)
    if chosen is None:
        missing = describe_missing_class(facts, class_name)
        return Problem(missing.cause, missing.remedy.bind(CommandAccess(context)).text, code=missing.code)
    if chosen.text("provisioner") == _NO_PROVISIONER:
        return check_static_volumes(facts, chosen, claims)
    return _check_provisioner(facts, chosen)


def _list_usable_classes(facts: ClusterFacts) -> list[KubeObject]:
    unusable_drivers = _NOT_IN_AUTO_MODE if is_eks_auto_mode(facts.nodes) else ()
    return [entry for entry in facts.list_views("StorageClass") if entry.text("provisioner") not in unusable_drivers]


def describe_missing_class(facts: ClusterFacts, class_name: str | None) -> Explanation:
    """Return the problem to report if a StorageClass does not exist, or if the cluster has no default class."""
    names = sorted(entry.name for entry in _list_usable_classes(facts))
    cause = f"the cluster has no StorageClass {class_name}" if class_name else "the cluster has no default StorageClass"
    if len(names) < len(facts.list_views("StorageClass")):
        cause += " that works with EKS Auto Mode"
    choice = f"set `clusters[].storage.class` in the preset to one of: {', '.join(names)}"
    remedy: str | Remedy
    if names and class_name:
        remedy = f"Create the StorageClass. Before the first deployment, you can also {choice}."
    elif names:
        mark = kubectl(None, f"annotate --overwrite storageclass {quoted(names[0])} {DEFAULT_CLASS}=true")
        remedy = Remedy(f"Before the first deployment, {choice}. Or mark a class as the default: `") + mark + "`."
    elif is_eks_auto_mode(facts.nodes):
        remedy = f"Create a StorageClass with the provisioner {_AUTO_MODE_DRIVER}, and set `clusters[].storage.class` to its name."
    else:
        wanted = f"the StorageClass {class_name}" if class_name else "a default StorageClass"
        remedy = f"Install a storage driver, such as Longhorn or local-path-provisioner, with {wanted}."
    return Explanation(cause, make_remedy(remedy), "PVC-NOSC")


def check_static_volumes(facts: ClusterFacts, storage_class: KubeObject, claims: int) -> Problem | None:
    """Warn if a class without a provisioner has too few volumes.

    This is not an error, because volumes can still be added while the claims are pending.
    """
    if storage_class.text("provisioner") != _NO_PROVISIONER or not facts.is_readable("PersistentVolume"):
        return None
    available = sum(
        volume.phase == "Available" and volume.spec.text("storageClassName") == storage_class.name
        for volume in facts.list_views("PersistentVolume")
    )
    if available >= claims:
        return None
    cause = (
        f"StorageClass {storage_class.name} does not provision volumes, and has too few available PersistentVolumes "
        f"({available} of {claims})"
    )
    remedy = f"Create a PersistentVolume of this class for each claim. {_OTHER_CLASS}"
    return Problem(cause, remedy, code="PVC-PROV", severity="warning")


def _check_provisioner(facts: ClusterFacts, storage_class: KubeObject) -> Problem | None:
    provisioner = storage_class.text("provisioner")
    driver = _MIGRATED.get(provisioner, provisioner)
    if not _is_driver_missing(facts, driver):
        return None
    cause = f"the storage driver {driver} for StorageClass {storage_class.name} does not seem to be running"
    return Problem(cause, advise_missing_driver(driver), code="PVC-PROV", severity="warning")


def _is_driver_missing(facts: ClusterFacts, driver: str) -> bool:
    """Return whether a storage driver is known not to be running. Unfamiliar provisioners are assumed to be running."""
    part = _DEPLOYMENTS.get(driver)
    if part:
        is_empty = facts.is_readable("Node") and not facts.nodes  # no pod can be ready before the first node
        running = [each for each in facts.deployments if is_empty or each.status.number("readyReplicas")]
        names = [f"{each.name} {container.image}" for each in running for container in each.pod_spec.containers]
        return facts.is_readable("Deployment") and not any(part in name for name in names)
    is_csi = "csi" in driver.split(".") or driver == "driver.longhorn.io"
    if not is_csi or driver == _AUTO_MODE_DRIVER or not facts.nodes:  # Auto Mode adds its nodes on demand
        return False
    return not any(json.dumps(driver) in node.annotations.get(_NODE_DRIVERS, "") for node in facts.nodes)


def advise_missing_driver(driver: str) -> str:
    """Return the remedy for a storage driver that is not running."""
    add_on = " (on EKS, the aws-ebs-csi-driver add-on)" if driver == "ebs.csi.aws.com" else ""
    return f"Install the driver {driver} in the cluster{add_on}. {_OTHER_CLASS}"
