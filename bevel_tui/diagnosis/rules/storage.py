"""Rules PVC-*: claims without a volume, because of a missing class, a provisioner's error, zones without nodes, or a
lost volume."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding, may_come
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_DRIVER, load_advice
from bevel_tui.diagnosis.messages.kubernetes_messages import explain
from bevel_tui.diagnosis.object_fields import age, events_about, find_selected, list_mounted_objects, quote
from bevel_tui.diagnosis.relations.awaited_controllers import find_program
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_annotations,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.quantities import number

_DEFAULT = "storageclass.kubernetes.io/is-default-class"
_NO_CLASS = ("no storage class is set", "storageclass.storage.k8s.io")
#: seconds until the volume controller sets the default class
LAG = 5.0


def report_missing_classes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pending claims whose class does not exist, and those without a class if there is no default."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        if get_status(claim).get("phase") != "Pending" or get_spec(claim).get("volumeName"):
            continue
        class_name = get_spec(claim).get("storageClassName")
        if class_name == "":
            continue  # bound manually to an existing volume, which is allowed
        event_messages = [
            quote(event.get("message"))
            for event in events_about(snapshot, claim, "PersistentVolumeClaim")
            if event.get("reason") in {"ProvisioningFailed", "FailedBinding"}
        ]
        if not _lacks_storage_class(snapshot, claim, class_name, event_messages):
            continue
        waits = class_name is not None and may_come(pending, "StorageClass", class_name, None)
        problem = (
            f"StorageClass {class_name} does not exist"
            if class_name
            else "it has no StorageClass, and the cluster has no default class"
        )
        yield make_finding(
            "PVC-NOSC",
            snapshot,
            "PersistentVolumeClaim",
            claim,
            f"The claim {get_name(claim)} cannot get a volume: {problem}.",
            (
                "Set the cluster's provider or storage.provisioner in the preset, or "
                f"{'create the class' if class_name else 'mark a StorageClass as the default'}: "
                "kubectl --context CONTEXT get storageclass"
            ),
            severity="warning" if waits else "error",
            evidence=(*dict.fromkeys(event_messages), f"classes: {_list_classes(snapshot)}"),
            terminal=not waits and age(snapshot, get_metadata(claim).get("creationTimestamp")) >= LAG,
        )


def list_unbound_claims(snapshot: ClusterSnapshot, pod: Object) -> tuple[str, ...]:
    """Names of a pod's claims that are not bound because of a missing class."""
    used = {
        str(volume["persistentVolumeClaim"].get("claimName"))
        for volume in get_spec(pod).get("volumes") or ()
        if volume.get("persistentVolumeClaim")
    }
    return tuple(
        f.name
        for f in report_missing_classes(snapshot, frozenset())
        if f.name in used and f.namespace == get_namespace(pod)
    )


def _lacks_storage_class(
    snapshot: ClusterSnapshot, claim: Object, class_name: str | None, event_messages: list[str]
) -> bool:
    classes = snapshot.of("StorageClass")
    if "StorageClass" in snapshot.objects:
        if class_name is not None:
            return all(get_name(entry) != class_name for entry in classes)
        return not any(get_annotations(entry).get(_DEFAULT) == "true" for entry in classes)
    # if the classes cannot be read, the controller's messages decide
    return any(error_text in message for message in event_messages for error_text in _NO_CLASS)


def _list_classes(snapshot: ClusterSnapshot) -> str:
    if "StorageClass" not in snapshot.objects:
        return "not readable"
    return ", ".join(sorted(get_name(entry) for entry in snapshot.of("StorageClass"))) or "none"


#: seconds for which errors of a provisioner are temporary
_PROVISIONING = 10.0


def _report_lost_claim(snapshot: ClusterSnapshot, claim: Object, event_messages: list[str]) -> Finding:
    """Report PVC-LOST. The volume is either deleted, or refers to another claim, which may only have another uid."""
    volume = snapshot.find("PersistentVolume", None, get_spec(claim).get("volumeName") or "") or {}
    holder = get_spec(volume).get("claimRef")
    command = kubectl(get_namespace(claim), f"describe pvc {get_name(claim)}")
    if not holder:
        reason = ""
        remedy = (
            "Check whether the provider still has the disk. If so, create a new PersistentVolume for it. Otherwise, restore a backup of "
            "the volume. Delete the claim and deploy again only if you have neither the disk nor a backup. In that case, the claim's data is lost."
        )
    elif (holder.get("namespace"), holder.get("name")) == (get_namespace(claim), get_name(claim)):
        reason = f": PersistentVolume {get_name(volume)} is bound to an earlier claim with the same name"
        # a claimRef without a uid is not enough for a claim that was bound before
        remedy = "If the volume has this claim's data, set the uid in its claimRef to that of the claim."
        patch = json.dumps({"spec": {"claimRef": {"uid": claim["metadata"].get("uid")}}}, separators=(",", ":"))
        command = kubectl(None, f"patch persistentvolume {get_name(volume)} -p '{patch}'")
    else:
        reason = f": PersistentVolume {get_name(volume)} is bound to the claim {holder.get('namespace')}/{holder.get('name')}"
        remedy = (
            "Find out which of the two claims the data belongs to, and give the other claim its own volume. "
            "Do not delete either claim before you have a backup."
        )
    return make_finding(
        "PVC-LOST",
        snapshot,
        "PersistentVolumeClaim",
        claim,
        f"The claim {get_name(claim)} has lost its volume{reason}.",
        remedy,
        command=command,
        evidence=event_messages[-2:],
    )


def report_unprovisioned_claims(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-PROV and PVC-TOPOLOGY from the provisioner's messages about claims with an existing class, and
    PVC-LOST for the phase Lost."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        claim_namespace, claim_name = get_namespace(claim), get_name(claim)
        phase = get_status(claim).get("phase")
        event_messages = [
            str(event.get("message"))
            for event in events_about(snapshot, claim, "PersistentVolumeClaim")
            if event.get("reason") in {"ProvisioningFailed", "ClaimLost", "ClaimMisbound"}
        ]
        if phase == "Lost":
            yield _report_lost_claim(snapshot, claim, event_messages)
            continue
        if phase == "Pending" and not event_messages:
            yield from _no_driver(snapshot, claim)
        if (
            phase != "Pending"
            or not event_messages
            or _lacks_storage_class(snapshot, claim, _requested_class(claim), event_messages)
        ):
            continue
        if age(snapshot, get_metadata(claim).get("creationTimestamp")) < _PROVISIONING:
            continue
        if any(error_text in event_messages[-1] for error_text in _NO_CLASS):
            continue  # the class exists now, and the controller will retry
        explanation = explain(
            "provision",
            event_messages[-1],
            claim,
            code="PVC-PROV",
            remedy=UNKNOWN_DRIVER,
            command="-n {ns} describe pvc {name}",
        )
        yield make_finding(
            explanation.code,
            snapshot,
            "PersistentVolumeClaim",
            claim,
            f"No volume can be created for the claim {claim_name}: {explanation.cause}.",
            explanation.remedy,
            command=explanation.command or kubectl(claim_namespace, f"describe pvc {claim_name}"),
            evidence=event_messages[-2:],
        )


def report_reserved_volumes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-RELEASED if a claim waits for a volume that is still reserved for an earlier, deleted claim."""
    volumes_by_name = {get_name(volume): volume for volume in snapshot.of("PersistentVolume")}
    for claim in snapshot.of("PersistentVolumeClaim"):
        if get_status(claim).get("phase") != "Pending":
            continue
        requested_volume = str(get_spec(claim).get("volumeName") or "")
        for volume_name, volume in volumes_by_name.items():
            former_claim = get_spec(volume).get("claimRef") or {}
            is_same_claim = (former_claim.get("namespace"), former_claim.get("name")) == (
                get_namespace(claim),
                get_name(claim),
            )
            if get_status(volume).get("phase") != "Released" or not (
                volume_name == requested_volume or (is_same_claim and not requested_volume)
            ):
                continue
            patch = '[{"op":"remove","path":"/spec/claimRef"}]'
            yield make_finding(
                "PVC-RELEASED",
                snapshot,
                "PersistentVolumeClaim",
                claim,
                f"The claim {get_name(claim)} is waiting for volume {volume_name}, which is reserved for an earlier claim "
                f"({former_claim.get('namespace')}/{former_claim.get('name')}) that was deleted.",
                "Remove claimRef from the volume. The new claim then binds to the volume and keeps the data.",
                command=kubectl(None, f"patch pv {volume_name} --type=json -p '{patch}'"),
                evidence=(f"PersistentVolume {volume_name}: Released",),
            )
            break


#: message of the volume controller while it waits for an external provisioner [kubernetes:
#: pkg/controller/volume/persistentvolume]
_EXTERNAL = re.compile(r"external provisioner ['\"](?P<driver>[^'\"]+)['\"]")
#: seconds after which a driver without any events counts as missing
_SILENT = 180.0


def _no_driver(snapshot: ClusterSnapshot, claim: Object) -> Iterator[Finding]:
    """Report PVC-PROV if the volume controller waits for a driver without any events."""
    claim_name = get_name(claim)
    claim_events = events_about(snapshot, claim, "PersistentVolumeClaim")
    if any(event.get("reason") == "Provisioning" for event in claim_events) or not claim_events:
        return
    match = _EXTERNAL.search(str(claim_events[-1].get("message")))
    if match and age(snapshot, get_metadata(claim).get("creationTimestamp")) >= _SILENT:
        driver = match["driver"]
        program = find_program(snapshot, f"PersistentVolumeClaim/{get_namespace(claim)}/{claim_name}", "driver")
        add_on = " (on EKS: the add-on aws-ebs-csi-driver)" if driver == "ebs.csi.aws.com" else ""
        remedy = f"Install the driver {driver} in the cluster{add_on}, or use a StorageClass whose driver is running (storage.class in the preset)."
        if program and program.workloads:
            remedy = f"Check the pods and logs of {program.workloads[0]}, which creates the volumes for {driver}."
        elif add_on and find_selected(snapshot, "Node", None, {"eks.amazonaws.com/compute-type": "auto"}):
            remedy = "EKS Auto Mode has its own driver. Use a StorageClass with the provisioner ebs.csi.eks.amazonaws.com (storage.provisioner in the preset)."
        yield make_finding(
            "PVC-PROV",
            snapshot,
            "PersistentVolumeClaim",
            claim,
            f"No volume can be created for the claim {claim_name}: "
            + (f"{program.described_state}." if program else f"the storage driver {driver} is not running."),
            remedy,
            command=kubectl(None, "get csidrivers,storageclasses"),
            evidence=(claim_events[-1].get("message"),),
        )


def advise_on_full_disk(pod: Object) -> str:
    """The remedy for a pod that has no space left. Only a claim can be expanded."""
    if any(kind == "PersistentVolumeClaim" for kind, _ in list_mounted_objects(pod)):
        return load_advice("check-full-volume")
    return (
        "The pod has no claim. Run df and df -i in the container to see which volume is full: "
        "the node's disk, an emptyDir or /dev/shm. Expand it, or move the data to a larger claim."
    )


def build_resize_arguments(snapshot: ClusterSnapshot, pod: Object) -> str:
    """Arguments for kubectl that double the size of a pod's volume. Empty if the pod has several volumes, or if their
    class does not allow it."""
    used = [claim_name for kind, claim_name in list_mounted_objects(pod) if kind == "PersistentVolumeClaim"]
    claim = snapshot.find("PersistentVolumeClaim", get_namespace(pod), used[0]) if len(used) == 1 else None
    spec = get_spec(claim or {})
    storage_class = snapshot.find("StorageClass", None, str(spec.get("storageClassName") or "")) or {}
    size = number(((spec.get("resources") or {}).get("requests") or {}).get("storage"))
    if not size or not storage_class.get("allowVolumeExpansion"):
        return ""
    patch = f'{{"spec":{{"resources":{{"requests":{{"storage":"{size * 2 / 2**20:.0f}Mi"}}}}}}}}'
    return f"patch pvc {used[0]} -p '{patch}'"


def report_failed_resizes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-RESIZE with the resizer's last message, if a claim requests more than its capacity."""
    for claim in snapshot.of("PersistentVolumeClaim"):
        requested_size = ((get_spec(claim).get("resources") or {}).get("requests") or {}).get("storage")
        current_size = (get_status(claim).get("capacity") or {}).get("storage")
        if get_status(claim).get("phase") != "Bound" or (number(current_size) or 0) >= (number(requested_size) or 0):
            continue
        resize_events = [
            e for e in events_about(snapshot, claim, "PersistentVolumeClaim") if e.get("reason") == "VolumeResizeFailed"
        ]
        if resize_events:
            explanation = explain(
                "resize",
                str(resize_events[-1].get("message")),
                claim,
                code="PVC-RESIZE",
                remedy=UNKNOWN_DRIVER,
                command="-n {ns} describe pvc {name}",
            )
            yield make_finding(
                explanation.code,
                snapshot,
                "PersistentVolumeClaim",
                claim,
                f"The claim {get_name(claim)} cannot be expanded from {current_size} to {requested_size}: {explanation.cause}.",
                explanation.remedy,
                command=explanation.command,
                evidence=(resize_events[-1].get("message"),),
            )


def _requested_class(claim: Object) -> str | None:
    class_name = get_spec(claim).get("storageClassName")
    return None if class_name is None else str(class_name)


#: seconds after which the claims of a pod that the scheduler has placed are known to be bound
_BINDING = 60.0


def report_bypassed_scheduler(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-PROV if a claim waits for the scheduler, although its pod has a node. The scheduler binds claims before pods."""
    for pod in snapshot.of("Pod"):
        if get_status(pod).get("phase") != "Pending" or not get_spec(pod).get("nodeName"):
            continue
        if age(snapshot, (find_condition(pod, "PodScheduled") or {}).get("lastTransitionTime")) < _BINDING:
            continue
        for kind, claim_name in list_mounted_objects(pod):
            claim = snapshot.find(kind, get_namespace(pod), claim_name)
            if claim is None or get_status(claim).get("phase") != "Pending":
                continue
            if {event.get("reason") for event in events_about(snapshot, claim, kind)} == {"WaitForFirstConsumer"}:
                yield make_finding(
                    "PVC-PROV",
                    snapshot,
                    kind,
                    claim,
                    f"The claim {claim_name} is waiting for the scheduler (WaitForFirstConsumer), but pod "
                    f"{get_name(pod)} bypasses the scheduler with nodeName.",
                    "Replace nodeName in the pod's template with a nodeSelector for kubernetes.io/hostname. Then delete the pod.",
                    command=kubectl(get_namespace(pod), f"get pod {get_name(pod)} -o yaml"),
                )
