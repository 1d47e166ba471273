"""Read which claims are being deleted while a pod still holds them. A read that fails raises, so it is never safe."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable

from bevel_tui.kubernetes_objects.deleted_claims import (
    DEPLOYED,
    DeletedClaim,
    find_deleted_claim,
    list_held_claims,
    locate_volume,
)
from bevel_tui.kubernetes_objects.workload_pods import is_pod_of
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, apply_to_each
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.steps import ObjectRef, ReleaseStep


def read_claims_of_pods(running: ObservedState, cluster: str, pods: Iterable[Pod]) -> list[DeletedClaim]:
    """Return the deleted claims that the pods hold. A pod that is already terminating cannot be stopped any more."""

    def look_up(ref: ObjectRef) -> KubeObject | None:
        try:
            return KubeObject.maybe(running.get(cluster, ref))
        except Forbidden:  # the volume then does not count as retained
            return KubeObject()

    held = [(pod, ref) for pod in pods if not pod.is_being_deleted for ref in list_held_claims(pod)]
    found = apply_to_each(
        lambda pair: find_deleted_claim(cluster, pair[0], running.view(cluster, pair[1]), look_up), held
    )
    return [one for one in found if one is not None]


def read_claims_of_workloads(
    running: ObservedState, cluster: str, workloads: Collection[ObjectRef]
) -> list[DeletedClaim]:
    """Return the deleted claims that the pods of some workloads hold. The workloads must share a namespace."""
    if not workloads:
        return []
    pods = map(Pod, running.namespace(cluster, next(iter(workloads)).namespace).pods)
    return read_claims_of_pods(running, cluster, filter(select_pods_of(workloads), pods))


def read_claims_of_release(running: ObservedState, step: ReleaseStep) -> list[DeletedClaim]:
    """Return the deleted claims that a release's pods hold. Unless there are any, only the list of claims is read."""
    workloads = list_workloads_with_claims(step)
    claims = running.namespace(step.cluster, step.namespace).claims if workloads else ()
    if not any(KubeObject(claim).is_being_deleted for claim in claims):
        return []
    return read_claims_of_workloads(running, step.cluster, workloads)


def has_lost_volume(running: ObservedState, step: ReleaseStep, claim: KubeObject) -> bool:
    """Return whether one of a release's claims is without its volume. A reserved volume only makes it look so."""
    if claim.phase != "Lost":
        return False
    return not any(one.claim.name == claim.name and one.is_reserved for one in read_claims_of_release(running, step))


def has_marked_volume(running: ObservedState, step: ReleaseStep, claim: KubeObject) -> bool:
    """Return whether a complete deployment has marked one of a release's claims, or an earlier claim for its volume."""
    if fingerprints.is_marked(claim):
        return True
    volume = locate_volume(claim)
    if volume.name in ("", f"pvc-{claim.uid}"):  # a volume that was provisioned for this claim has had no other
        return False
    try:
        return DEPLOYED in running.view(step.cluster, volume).annotations
    except Forbidden:
        return False


def list_workloads_with_claims(step: ReleaseStep) -> list[ObjectRef]:
    """Return a release's workloads, or none if it has no volumes."""
    has_claims = list_rendered(step, "StatefulSet", "PersistentVolumeClaim")
    return list(list_rendered(step, "StatefulSet", "Deployment")) if has_claims else []


def select_pods_of(workloads: Collection[ObjectRef]) -> Callable[[Pod], bool]:
    """Return a filter for the pods of some workloads."""
    return lambda pod: any(is_pod_of(workload, pod) for workload in workloads)
