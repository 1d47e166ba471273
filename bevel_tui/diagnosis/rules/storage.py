"""Rules for claims that have no volume, or are about to lose it (PVC-*).

Typical causes are a missing StorageClass, a provisioner error, a zone without nodes, and a lost volume.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate, may_be_created, snapshot_rule
from bevel_tui.diagnosis.knowledge.advice import load_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import report_message
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_selected,
    identify_object,
    list_claim_names,
    list_claims,
)
from bevel_tui.diagnosis.preflight.facts import read_snapshot
from bevel_tui.diagnosis.preflight.storage import (
    advise_missing_driver,
    check_static_volumes,
    describe_missing_class,
    find_default_class,
)
from bevel_tui.diagnosis.relations.awaited_controllers import AwaitedProgram, find_program
from bevel_tui.diagnosis.relations.endangered_volumes import advise_on_claims, group_by_network, list_deleted_claims
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.kubernetes_objects.deleted_claims import DeletedClaim
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, FindingDraft
from bevel_tui.records.objects import KubeObject, ObjectReference, Pod
from bevel_tui.records.remedy import Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.quantities import number

_CLAIM = "PersistentVolumeClaim"
_BINDING_ERRORS = ("ProvisioningFailed", "FailedBinding")
_NO_CLASS = ("no storage class is set", "storageclass.storage.k8s.io")
#: how many seconds the volume controller may take to assign the default class
LAG = 5.0


@cluster_rule
def report_missing_classes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-NOSC for pending claims whose StorageClass does not exist, or that need a default class that is
    missing.
    """
    for claim in snapshot.of(_CLAIM):
        if not needs_missing_class(snapshot, claim):
            continue
        problem = "it has no StorageClass, and the cluster has no default class"
        class_name = claim.spec.text("storageClassName")
        if class_name:
            problem = f"StorageClass {class_name} does not exist"
        waits = may_be_created(pending, "StorageClass", class_name, None)
        yield locate(snapshot, _CLAIM, claim).report(
            "PVC-NOSC",
            f"The claim {claim.name} cannot get a volume: {problem}.",
            describe_missing_class(read_snapshot(snapshot), class_name).remedy,
            severity="warning" if waits else "error",
            evidence=(*_list_messages(snapshot, claim, *_BINDING_ERRORS), f"classes: {_list_classes(snapshot)}"),
            terminal=not waits and age(snapshot, claim.created_at) >= LAG,
        )


def needs_missing_class(snapshot: ClusterSnapshot, claim: KubeObject) -> bool:
    """Return whether a claim is pending because its StorageClass is missing."""
    # an empty class is valid, and means that the claim is bound to an existing volume manually
    if claim.phase != "Pending" or claim.spec.flag("volumeName") or claim.spec.value("storageClassName") == "":
        return False
    return _is_storage_class_missing(snapshot, claim, _list_messages(snapshot, claim, *_BINDING_ERRORS))


def _list_messages(snapshot: ClusterSnapshot, claim: KubeObject, *reasons: str) -> list[str]:
    return [event.message for event in events_about(snapshot, claim, _CLAIM) if event.reason in reasons]


def _is_storage_class_missing(snapshot: ClusterSnapshot, claim: KubeObject, event_messages: list[str]) -> bool:
    classes = snapshot.of("StorageClass")
    class_name = claim.spec.value("storageClassName")
    if "StorageClass" in snapshot.objects:
        if class_name is not None:
            return all(entry.name != class_name for entry in classes)
        return find_default_class(classes) is None
    # if the classes cannot be read, rely on the controller's messages
    return any(error_text in message for message in event_messages for error_text in _NO_CLASS)


def _list_classes(snapshot: ClusterSnapshot) -> str:
    if "StorageClass" not in snapshot.objects:
        return "not readable"
    return ", ".join(sorted(entry.name for entry in snapshot.of("StorageClass"))) or "none"


@snapshot_rule
def report_deleted_claims(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report PVC-DELETED for the claims that are being deleted, except during a run, which may delete them on purpose.

    Each network gets one finding for each namespace, and one command for all of them.
    """
    for network, claims in group_by_network(snapshot).items():
        if is_run_active(snapshot, network):
            continue
        remedy = advise_on_claims(snapshot, claims)
        for cluster, namespace in dict.fromkeys((one.cluster, str(one.claim.namespace)) for one in claims):
            own = [one for one in claims if (one.cluster, one.claim.namespace) == (cluster, namespace)]
            evidence = [f"claim {one.claim.name}: Terminating, volume {one.volume_ref.name}" for one in own]
            item = ClusterItem(cluster, _CLAIM, namespace, own[0].claim.name)
            yield item.report("PVC-DELETED", _describe_deletion(own), remedy, evidence=evidence)


def _describe_deletion(claims: Sequence[DeletedClaim]) -> str:
    names = join_names([one.claim.name for one in claims], most=3)
    # The names come last, because the board cuts off a long sentence.
    subject = "A claim is" if len(claims) == 1 else f"{len(claims)} claims are"
    if all(one.can_be_rebound and one.is_reserved for one in claims):
        return f"{subject} being deleted. The data is safe, but each volume still needs a new claim: {names}."
    if all(one.is_kept for one in claims):
        return f"{subject} being deleted, so each pod's next restart gives it an empty volume: {names}."
    return f"{subject} being deleted, so each volume is lost as soon as its pod stops: {names}."


#: how long provisioner errors are considered transient
_PROVISIONING_GRACE_SECONDS = 10.0


def _report_lost_claim(snapshot: ClusterSnapshot, claim: KubeObject, messages: list[str]) -> FindingDraft:
    """Report PVC-LOST for a claim whose volume was deleted or is bound to a different claim.

    The other claim may have the same name and differ only in its UID.
    """
    volume = snapshot.find("PersistentVolume", None, claim.spec.text("volumeName")) or KubeObject()
    holder = volume.spec.part_as(ObjectReference, "claimRef")
    command = kubectl(claim.namespace, f"describe pvc {claim.name}")
    if not holder:
        reason = ""
        remedy = (
            "Check whether the provider still has the disk. If so, create a new PersistentVolume for it. Otherwise, restore a backup of "
            "the volume. Delete the claim and its pod only if you have neither the disk nor a backup. In that case, the claim's data is lost."
        )
    elif (holder.namespace, holder.name) == (claim.namespace, claim.name):
        reason = f": PersistentVolume {volume.name} is bound to an earlier claim with the same name"
        # a claimRef without a UID is not enough for a claim that was bound before
        remedy = "If the volume holds this claim's data, set the uid in its claimRef to the claim's UID."
        patch = json.dumps({"spec": {"claimRef": {"uid": claim.uid}}}, separators=(",", ":"))
        command = kubectl(None, f"patch persistentvolume {volume.name} -p '{patch}'")
    else:
        reason = f": PersistentVolume {volume.name} is bound to the claim {holder.namespace}/{holder.name}"
        remedy = (
            "Find out which of the two claims the data belongs to, and give the other claim its own volume. "
            "Do not delete either claim before you have a backup."
        )
    cause = f"The claim {claim.name} has lost its volume{reason}."
    return locate(snapshot, _CLAIM, claim).report("PVC-LOST", cause, remedy, command=command, evidence=messages[-2:])


@cluster_rule
def report_unprovisioned_claims(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report claims that cannot be provisioned (PVC-PROV, PVC-TOPOLOGY) or have lost their volume (PVC-LOST).

    Provisioner errors are reported only if the claim's StorageClass exists.
    """
    reserved = {(one.claim.namespace, one.claim.name) for one in list_deleted_claims(snapshot) if one.is_reserved}
    for claim in snapshot.of(_CLAIM):
        if claim.phase not in {"Lost", "Pending"} or (claim.namespace, claim.name) in reserved:
            continue
        messages = _list_messages(snapshot, claim, "ProvisioningFailed", "ClaimLost", "ClaimMisbound")
        if claim.phase == "Lost":
            yield _report_lost_claim(snapshot, claim, messages)
        elif not messages:
            yield from _report_silent_driver(snapshot, claim)
            yield from _report_missing_volume(snapshot, claim)
        elif _has_driver_error(snapshot, claim, messages):
            effect = f"No volume can be created for the claim {claim.name}"
            finding = report_message("provision", snapshot, claim, messages[-1], effect, evidence=messages[-2:])
            command = finding.advice.command or kubectl(claim.namespace, f"describe pvc {claim.name}")
            yield finding.add(Clue(remedy=make_remedy(finding.advice, command)))


def _report_missing_volume(snapshot: ClusterSnapshot, claim: KubeObject) -> Iterator[FindingDraft]:
    """Report PVC-PROV if a claim is waiting for a volume that must be created manually."""
    storage_class = snapshot.find("StorageClass", None, claim.spec.text("storageClassName"))
    is_reserved = any(_waits_for_volume(claim, volume) for volume in snapshot.of("PersistentVolume"))
    if storage_class is None or is_reserved or age(snapshot, claim.created_at) < _PROVISIONING_GRACE_SECONDS:
        return
    problem = check_static_volumes(read_snapshot(snapshot), storage_class, 1)
    if problem:
        cause = f"The claim {claim.name} cannot get a volume: {problem.cause}."
        command = kubectl(None, "get persistentvolumes")
        yield locate(snapshot, _CLAIM, claim).report(problem.code, cause, problem.remedy, command=command)


def _has_driver_error(snapshot: ClusterSnapshot, claim: KubeObject, messages: list[str]) -> bool:
    if (
        _is_storage_class_missing(snapshot, claim, messages)
        or age(snapshot, claim.created_at) < _PROVISIONING_GRACE_SECONDS
    ):
        return False
    # the class exists now, so the controller will retry after its error about the missing class
    return not any(error_text in messages[-1] for error_text in _NO_CLASS)


@cluster_rule
def report_reserved_volumes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-RELEASED if a claim is waiting for a volume that is still reserved for a deleted claim."""
    released = [volume for volume in snapshot.of("PersistentVolume") if volume.phase == "Released"]
    for claim in snapshot.of(_CLAIM):
        volume = next((volume for volume in released if _waits_for_volume(claim, volume)), None)
        if volume is None:
            continue
        holder = volume.spec.part_as(ObjectReference, "claimRef")
        patch = '[{"op":"remove","path":"/spec/claimRef"}]'
        yield locate(snapshot, _CLAIM, claim).report(
            "PVC-RELEASED",
            f"The claim {claim.name} is waiting for volume {volume.name}, which is reserved for an earlier claim "
            f"({holder.namespace}/{holder.name}) that was deleted.",
            "Remove claimRef from the volume. The new claim then binds to the volume and keeps the data.",
            command=kubectl(None, f"patch pv {volume.name} --type=json -p '{patch}'"),
            evidence=(f"PersistentVolume {volume.name}: Released",),
        )


def _waits_for_volume(claim: KubeObject, volume: KubeObject) -> bool:
    if claim.phase != "Pending":
        return False
    requested = claim.spec.text("volumeName")
    if requested:
        return requested == volume.name
    holder = volume.spec.part_as(ObjectReference, "claimRef")
    return (holder.namespace, holder.name) == (claim.namespace, claim.name)


#: the volume controller's message while it waits for an external provisioner [kubernetes:
#: pkg/controller/volume/persistentvolume]
AWAITED_DRIVER = LazyRegex(r"external provisioner ['\"](?P<driver>[^'\"]+)['\"]")
#: how long a driver can go without creating an event before it counts as missing
_DRIVER_TIMEOUT_SECONDS = 180.0


def _report_silent_driver(snapshot: ClusterSnapshot, claim: KubeObject) -> Iterator[FindingDraft]:
    """Report PVC-PROV if the volume controller is waiting for a driver that has not created any events."""
    events = events_about(snapshot, claim, _CLAIM)
    match = AWAITED_DRIVER.search(events[-1].message) if events else None
    if (
        match is None
        or age(snapshot, claim.created_at) < _DRIVER_TIMEOUT_SECONDS
        or _list_messages(snapshot, claim, "Provisioning")
    ):
        return
    program = find_program(snapshot, identify_object(_CLAIM, claim), "driver")
    state = program.described_state if program else f"the storage driver {match['driver']} is not running"
    yield locate(snapshot, _CLAIM, claim).report(
        "PVC-PROV",
        f"No volume can be created for the claim {claim.name}: {state}.",
        _advise_on_driver(snapshot, match["driver"], program),
        command=kubectl(None, "get csidrivers,storageclasses"),
        evidence=(match.string,),
    )


def _advise_on_driver(snapshot: ClusterSnapshot, driver: str, program: AwaitedProgram | None) -> str:
    if program and program.workloads:
        return f"Check the pods and logs of {program.workloads[0]}, which creates the volumes for {driver}."
    if driver == "ebs.csi.aws.com" and find_selected(
        snapshot, "Node", None, {"eks.amazonaws.com/compute-type": "auto"}
    ):
        return "EKS Auto Mode has its own driver. Use a StorageClass with the provisioner ebs.csi.eks.amazonaws.com (storage.provisioner in the preset)."
    return advise_missing_driver(driver)


def advise_on_full_disk(snapshot: ClusterSnapshot, pod: Pod) -> Remedy:
    """Return the remedy for a pod that has run out of disk space.

    If the pod has exactly one claim and its StorageClass allows expansion, the remedy includes a command that doubles
    the claim's size.
    """
    used = list_claim_names(pod)
    if not used:
        return Remedy(
            "The pod has no claim. Run df and df -i in the container to see which volume is full: "
            "the Kubernetes node's disk, an emptyDir or /dev/shm. Expand it, or move the data to a larger claim."
        )
    spec = KubeObject(snapshot.find(_CLAIM, pod.namespace, used[0]) if len(used) == 1 else None).spec
    storage_class = snapshot.find("StorageClass", None, spec.text("storageClassName"))
    size = number(spec.value("resources", "requests", "storage"))
    command = None
    if size and storage_class and storage_class.flag("allowVolumeExpansion"):
        patch = f'{{"spec":{{"resources":{{"requests":{{"storage":"{size * 2 / 2**20:.0f}Mi"}}}}}}}}'
        command = kubectl(pod.namespace, f"patch pvc {used[0]} -p '{patch}'")
    fixed_classes = _list_unexpandable_classes(snapshot, pod)
    if fixed_classes:
        return Remedy(
            f"StorageClass {fixed_classes[0]} does not allow volume expansion. If its driver supports it, set "
            "allowVolumeExpansion, raise `pods.volume` or `pods.database_volume` in the preset, and deploy again. "
            "Otherwise, free up space on the disk behind the volume. Do not delete the node's data."
        )
    return make_remedy(load_advice("check-full-volume"), command)


def _list_unexpandable_classes(snapshot: ClusterSnapshot, pod: Pod) -> list[str]:
    claims = (KubeObject(snapshot.find(_CLAIM, pod.namespace, name)) for name in list_claim_names(pod))
    classes = (snapshot.find("StorageClass", None, claim.spec.text("storageClassName")) for claim in claims)
    return [one.name for one in classes if one and not one.flag("allowVolumeExpansion")]


@cluster_rule
def report_failed_resizes(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-RESIZE, quoting the resizer's latest error, for claims that request more than their current capacity."""
    for claim in snapshot.of(_CLAIM):
        is_too_small = claim.phase == "Bound" and not has_requested_size(claim)
        messages = _list_messages(snapshot, claim, "VolumeResizeFailed") if is_too_small else []
        if messages:
            current, requested = _read_sizes(claim)
            effect = f"The claim {claim.name} cannot be expanded from {current} to {requested}"
            yield report_message("resize", snapshot, claim, messages[-1], effect)


def _read_sizes(claim: KubeObject) -> tuple[str, str]:
    return claim.status.text("capacity", "storage"), claim.spec.text("resources", "requests", "storage")


def has_requested_size(claim: KubeObject) -> bool:
    """Return whether a claim's volume is at least as large as requested."""
    current, requested = _read_sizes(claim)
    return (number(current) or 0) >= (number(requested) or 0)


#: how long after a pod is scheduled its claims can be expected to be bound
_BINDING_GRACE_SECONDS = 60.0


@cluster_rule
def report_bypassed_scheduler(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-PROV if a claim is waiting for the scheduler even though its pod already has a node.

    The scheduler binds claims before it binds pods, so the pod must have bypassed it.
    """
    for pod in snapshot.of("Pod"):
        if pod.phase != "Pending" or not pod.pod_spec.node_name:
            continue
        if age(snapshot, pod.condition("PodScheduled").changed_at) < _BINDING_GRACE_SECONDS:
            continue
        for claim in list_claims(snapshot, pod):
            reasons = {event.reason for event in events_about(snapshot, claim, _CLAIM)}
            if claim.phase == "Pending" and reasons == {"WaitForFirstConsumer"}:
                yield locate(snapshot, _CLAIM, claim).report(
                    "PVC-PROV",
                    f"The claim {claim.name} is waiting for the scheduler (WaitForFirstConsumer), but pod "
                    f"{pod.name} bypasses the scheduler with nodeName.",
                    "Replace nodeName in the pod's template with a nodeSelector for kubernetes.io/hostname. Then delete the pod.",
                    command=kubectl(pod.namespace, f"get pod {pod.name} -o yaml"),
                )
