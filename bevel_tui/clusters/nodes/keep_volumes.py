"""Keep the volumes of the pods that a command is about to stop. Every stop of a pod with a claim happens in `keep_volumes`.

A claim can be deleted at any time, also during a long rollout, so the gate is asked again before each stop. A retained
volume is reserved before its pod stops, so even a run that is killed leaves the node with its data. Only the claim's
labels and annotations, which record what has run on the volume, depend on the run to continue.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.wait_until_gone import wait_until_deleted
from bevel_tui.kubernetes_objects.deleted_claims import CLAIM, FIRST_CLAIMED, DeletedClaim, read_creation_time
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.volumes.volume_losses import advise_on_claims, describe_volume_losses
from bevel_tui.plan.observed.held_claims import read_claims_of_pods, select_pods_of
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef

#: seconds for a pod to terminate, and for its volume to get a new claim
_TIMEOUT_SECONDS = 300.0
#: the prefixes of the annotations with which Kubernetes tracks one claim's binding
_BINDING_ANNOTATIONS = ("pv.kubernetes.io/", "volume.kubernetes.io/", "volume.beta.kubernetes.io/")
_COPIED_FIELDS = ("accessModes", "resources", "storageClassName", "volumeMode", "volumeName")


async def _check_stop(access: ConnectedCluster, pods: Sequence[Pod]) -> list[DeletedClaim]:
    """Raise BevelError if stopping the pods would delete a volume, or if their claims cannot be read.

    Return the deleted claims whose volumes must get new ones.
    """

    def decide(running: ObservedState) -> list[DeletedClaim]:
        claims = read_claims_of_pods(running, access.name, pods)
        effects = describe_volume_losses(running, claims, accepts_consent=access.allowed is not None)
        error = loss_gate.make_error(loss_gate.evaluate(effects, access.allowed or ()))
        if error is not None:  # unlike a refusal, it may follow other changes
            message = f"bevel-tui did not stop {', '.join(pod.name for pod in pods)}, because a volume would be lost."
            raise BevelError(Code.STEP_FAILED, message, details=error.details, remedy=error.advice)
        return [one for one in claims if one.is_kept]

    return await evaluate_in(access, decide)


async def read_workload_pods(access: ConnectedCluster, workloads: Sequence[ObjectRef]) -> list[Pod]:
    """Return the pods of some workloads in one namespace. May raise ApiError."""
    pods = await access.client.list("v1", "Pod", workloads[0].namespace) if workloads else ()
    return list(filter(select_pods_of(workloads), map(Pod, pods)))


@asynccontextmanager
async def keep_volumes(access: ConnectedCluster, pods: Sequence[Pod]) -> AsyncIterator[None]:
    """Let the `with` block stop pods, unless that would delete a volume. May raise BevelError or ApiError.

    Afterwards, a pod with a deleted claim and a retained volume is gone even if the block has left it alone, and the
    volume has a new claim.
    """
    kept = await _check_stop(access, pods)
    for deleted in kept:
        await _reserve_volume(access, deleted)
    yield
    for deleted in kept:
        await _replace_claim(access, deleted)


async def _reserve_volume(access: ConnectedCluster, deleted: DeletedClaim) -> None:
    if deleted.is_reserved:
        return
    try:
        await access.client.patch(deleted.volume_ref, deleted.rescue_patch)
    except ApiError as error:
        if error.status != 403:
            raise
        advice = await evaluate_in(access, lambda running: advise_on_claims(running, [deleted]))
        raise BevelError(
            Code.ACCESS_DENIED,
            f"bevel-tui did not stop {deleted.pod.name}, because it would start again with an empty volume. Its claim "
            "is being deleted, and you do not have permission to change PersistentVolumes.",
            remedy="Ask the cluster administrator to run the kubectl command. " + advice,
        ) from None


async def _replace_claim(access: ConnectedCluster, deleted: DeletedClaim) -> None:
    """Give a reserved volume a claim like its old one. A StatefulSet may be faster, and its claim binds just as well."""
    client = access.client
    old = deleted.claim
    annotations = {key: text for key, text in old.annotations.items() if not key.startswith(_BINDING_ANNOTATIONS)}
    annotations[FIRST_CLAIMED] = read_creation_time(old)
    marks = {"labels": dict(old.labels), "annotations": annotations}
    new = {
        "apiVersion": "v1",
        "kind": CLAIM,
        "metadata": {"name": old.name, "namespace": old.namespace, **marks},
        "spec": {field: old.spec.value(field) for field in _COPIED_FIELDS if old.spec.value(field) is not None},
    }
    await _delete_holder(access, deleted.pod)
    try:
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            await wait_until_deleted(client, deleted.ref)
            await create_missing(client, new)
            volume = await _wait_for_volume(access, deleted.ref)
    except TimeoutError:
        volume = ""
    if volume != deleted.volume_ref.name:
        command = kubectl(old.namespace, f"describe pvc {old.name}").for_context(access.context)
        raise BevelError(
            Code.STEP_FAILED,
            f"PersistentVolume {deleted.volume_ref.name} has the data of {deleted.pod.name}, but did not get a new claim.",
            remedy=advise("Do not delete that volume. To see the state of the claim, run: ", command),
        )
    await client.patch(deleted.ref, {"metadata": marks})


async def delete_reader(access: ConnectedCluster, ref: ObjectRef) -> None:
    """Delete a pod by name if it exists, so that it reads a changed Secret. May raise BevelError or ApiError."""
    pod = Pod(await access.client.get(ref))
    async with keep_volumes(access, [pod]):
        await access.client.delete(ref)


async def _delete_holder(access: ConnectedCluster, pod: Pod) -> None:
    try:
        await access.client.delete(ObjectRef("v1", "Pod", pod.name, pod.namespace), uid=pod.uid)
    except ApiError as error:
        if error.status != 409:  # the pod has already been replaced
            raise


async def _wait_for_volume(access: ConnectedCluster, ref: ObjectRef) -> str:
    """Wait until a claim is bound, and return the name of its volume."""
    async for _, obj in access.client.watch("v1", CLAIM, ref.namespace, fields=f"metadata.name={ref.name}"):
        claim = KubeObject(obj)
        if claim.phase == "Bound" and not claim.is_being_deleted:
            return claim.spec.text("volumeName")
    return ""
