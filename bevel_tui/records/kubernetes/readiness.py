"""Readiness of objects by kind, judged from the object alone. Objects of other kinds count as ready.

The rules follow kstatus (kubernetes-sigs/cli-utils): a status older than the spec is ignored. Unlike in kstatus, a Job
must complete, because some of Bevel's Jobs are plain objects without hooks, for which Helm does not wait. There is no
generic rule for custom resources, because a wait would never end for those that set no conditions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Literal

from bevel_tui.records.gateways.facts import GATEWAY_API, GATEWAY_API_ROUTES
from bevel_tui.records.gateways.routes import describe_refusal
from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod, Workload
from bevel_tui.records.steps import Produced

State = Literal["pending", "progressing", "ready", "failed", "gone"]


@dataclass(frozen=True, slots=True)
class Readiness:
    """The state of an object, with a short reason (``1 of 3 ready``)."""

    state: State
    message: str = ""


READY = Readiness("ready")
MISSING = Readiness("pending", "not there yet")


def judge_readiness(kind: str, obj: Object | None) -> Readiness:
    """Return the readiness of an object of a kind. `obj` is None if the object does not exist."""
    if obj is None:
        return MISSING
    if is_being_deleted(obj):
        return Readiness("progressing", "being deleted")
    view = KubeObject(obj)
    if kind in _WORKLOADS and _is_stale(view):
        return Readiness("progressing", "not processed by its controller yet")
    rule = _RULES.get(kind)
    return rule(view) if rule is not None else READY


def has_exited_successfully(pod: Object) -> bool:
    """Whether all containers of a Job's pod have exited with code 0.

    The pod only gets the phase Succeeded after the kubelet has removed its network, and the Job completes after that.
    """
    pod = Pod(pod)
    exit_codes = {status.terminated.value("exitCode") for status in pod.statuses}
    # a script that is told to stop may exit with 0 before its work is done
    is_stopped = pod.is_being_deleted or pod.status.flag("reason") or pod.condition("DisruptionTarget")
    return exit_codes == {0} and not is_stopped


def is_job_finishing(job: Object, pods: Iterable[Object]) -> bool:
    """Whether the only pod that a Job needs has done its work. `pods` may contain those of other owners."""
    job = KubeObject(job)
    if job.is_being_deleted or job.spec.get("completions", 1) != 1:
        return False
    own_pods = (pod for pod in map(Pod, pods) if any(owner.uid == job.uid for owner in pod.owners))
    return any(map(has_exited_successfully, own_pods))


def is_being_deleted(obj: Object | None) -> bool:
    """Whether an object is being deleted."""
    return KubeObject(obj).is_being_deleted


def is_complete(made: Produced, found: Object | None) -> bool:
    """Whether an object that a release produces exists, with the data keys that are added after its creation."""
    return found is not None and not is_being_deleted(found) and set(made.awaited) <= set(found.get("data") or ())


def has_readiness_rule(kind: str) -> bool:
    """Whether there is a readiness rule for the kind. The engine does not wait for objects of other kinds."""
    return kind in _RULES


def _is_stale(obj: KubeObject) -> bool:
    return obj.status.number("observedGeneration", default=-1) < obj.meta.number("generation", default=-1)


def _count(count: int, desired: int, description: str) -> Readiness:
    return Readiness("progressing", f"{count} of {desired} {description}")


def _judge_deployment(obj: KubeObject) -> Readiness:
    if obj.condition("Progressing").reason == "ProgressDeadlineExceeded":
        return Readiness("failed", "exceeded its progress deadline")
    desired = Workload(obj).replicas
    updated = obj.status.number("updatedReplicas")
    available = obj.status.number("availableReplicas")
    if updated < desired:
        return _count(updated, desired, "updated")
    if obj.status.number("replicas") > updated:
        return Readiness("progressing", "old pods are still terminating")
    if available < desired:
        return _count(available, desired, "available")
    return Readiness("ready", f"{desired} of {desired} available")


def _judge_stateful_set(obj: KubeObject) -> Readiness:
    desired = Workload(obj).replicas
    ready = obj.status.number("readyReplicas")
    updated = obj.status.number("updatedReplicas")
    if ready < desired:
        return _count(ready, desired, "ready")
    if obj.spec.text("updateStrategy", "type") != "OnDelete":
        partition = obj.spec.number("updateStrategy", "rollingUpdate", "partition")
        if partition and updated < desired - partition:
            return _count(updated, desired - partition, "updated")
        if not partition and obj.status.text("currentRevision") != obj.status.text("updateRevision"):
            return _count(updated, desired, "updated")
    return Readiness("ready", f"{desired} of {desired} ready")


def _judge_daemon_set(obj: KubeObject) -> Readiness:
    desired = obj.status.number("desiredNumberScheduled")
    descriptions = {"updatedNumberScheduled": "updated", "numberAvailable": "available", "numberReady": "ready"}
    for field, description in descriptions.items():
        if obj.status.number(field) < desired:
            return _count(obj.status.number(field), desired, description)
    return Readiness("ready", f"{desired} of {desired} ready")


def _judge_job(job: KubeObject) -> Readiness:
    if job.condition("Complete").is_true:
        return Readiness("ready", "complete")
    failed = job.condition("Failed")
    if failed.is_true:
        return Readiness("failed", failed.reason or "failed")
    if job.spec.flag("suspend"):
        return Readiness("progressing", "suspended")
    failures = job.status.number("failed")
    if failures:
        return Readiness("progressing", f"{failures} failed so far")
    return Readiness("progressing", "running") if job.status.number("active") else Readiness("pending")


def _judge_claim(claim: KubeObject) -> Readiness:
    phase = claim.phase or "Pending"
    return Readiness("ready", "bound") if phase == "Bound" else Readiness("progressing", phase.lower())


def _judge_service(service: KubeObject) -> Readiness:
    if service.spec.text("type") != "LoadBalancer" or balancer_addresses(service):
        return READY
    return Readiness("progressing", "no load balancer address yet")


def balancer_addresses(service: Object) -> tuple[str, ...]:
    """Return the addresses or host names at which a Service can be reached from outside, in the provider's order.

    Without a load balancer, these are its external IPs.
    """
    service = KubeService(service)
    addresses = [entry.text("ip") or entry.text("hostname") for entry in service.balancer_entries]
    return tuple(address for address in addresses if address) or service.spec.texts("externalIPs")


def _judge_definition(definition: KubeObject) -> Readiness:
    accepted = definition.condition("NamesAccepted")
    if accepted.is_false:
        return Readiness("failed", accepted.message or "names not accepted")
    if definition.condition("Established").is_true:
        return Readiness("ready", "established")
    return Readiness("progressing", "not established yet")


def _judge_pod(pod: KubeObject) -> Readiness:
    if pod.phase == "Succeeded":
        return Readiness("ready", "succeeded")
    if pod.phase == "Failed":
        return Readiness("failed", pod.status.text("reason") or "failed")
    return READY if pod.is_ready else Readiness("progressing", (pod.phase or "Pending").lower())


def _judge_route(route: KubeObject) -> Readiness:
    refusal = describe_refusal(route)
    return Readiness("progressing", f"not accepted by its Gateway: {refusal}") if refusal else READY


#: the kinds whose controllers report the generation that they have seen
_WORKLOADS = frozenset({"Deployment", "StatefulSet", "DaemonSet"})
_RULES: dict[str, Callable[[KubeObject], Readiness]] = {
    "Deployment": _judge_deployment,
    "StatefulSet": _judge_stateful_set,
    "DaemonSet": _judge_daemon_set,
    "Job": _judge_job,
    "PersistentVolumeClaim": _judge_claim,
    "Service": _judge_service,
    "CustomResourceDefinition": _judge_definition,
    "Pod": _judge_pod,
    **dict.fromkeys(GATEWAY_API_ROUTES, _judge_route),
}

#: apiVersion under which each understood kind is watched
API_VERSION: dict[str, str] = {
    "Deployment": "apps/v1",
    "StatefulSet": "apps/v1",
    "DaemonSet": "apps/v1",
    "Job": "batch/v1",
    "PersistentVolumeClaim": "v1",
    "Service": "v1",
    "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "Pod": "v1",
    "Event": "v1",
    "Secret": "v1",
    "ConfigMap": "v1",
    "ResourceQuota": "v1",
    "StorageClass": "storage.k8s.io/v1",
    **dict.fromkeys(("Gateway", *GATEWAY_API_ROUTES), GATEWAY_API),
}
