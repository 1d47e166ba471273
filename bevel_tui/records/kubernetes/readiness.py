"""Readiness of objects by kind, judged from the object alone. Objects of other kinds count as ready.

The rules follow kstatus (kubernetes-sigs/cli-utils): a status older than the spec is ignored. Unlike in kstatus, a Job
must complete, because some of Bevel's Jobs are plain objects without hooks, for which Helm does not wait. There is no
generic rule for custom resources, because a wait would never end for those that set no conditions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from bevel_tui.records.gateways.facts import GATEWAY_API, GATEWAY_API_ROUTES
from bevel_tui.records.gateways.routes import describe_refusal
from bevel_tui.records.objects import Object, get_metadata, get_spec, get_status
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
    rule = _RULES.get(kind)
    return rule(obj) if rule is not None else READY


def has_exited_successfully(pod: Object) -> bool:
    """Whether all containers of a Job's pod have exited with code 0.

    The pod only gets the phase Succeeded after the kubelet has removed its network, and the Job completes after that.
    """
    statuses = get_status(pod).get("containerStatuses") or ()
    exit_codes = {((entry.get("state") or {}).get("terminated") or {}).get("exitCode") for entry in statuses}
    # a script that is told to stop may exit with 0 before its work is done
    is_stopped = is_being_deleted(pod) or get_status(pod).get("reason") or _find_condition(pod, "DisruptionTarget")
    return exit_codes == {0} and not is_stopped


def is_job_finishing(job: Object, pods: Iterable[Object]) -> bool:
    """Whether the only pod that a Job needs has done its work. `pods` may contain those of other owners."""
    if is_being_deleted(job) or get_spec(job).get("completions", 1) != 1:
        return False
    for pod in pods:
        owners = {owner.get("uid") for owner in pod["metadata"].get("ownerReferences") or ()}
        if job["metadata"].get("uid") in owners and has_exited_successfully(pod):
            return True
    return False


def is_being_deleted(obj: Object | None) -> bool:
    """Whether an object is being deleted."""
    return obj is not None and bool(get_metadata(obj).get("deletionTimestamp"))


def is_complete(made: Produced, found: Object | None) -> bool:
    """Whether an object that a release produces exists, with the data keys that are added after its creation."""
    return found is not None and not is_being_deleted(found) and set(made.awaited) <= set(found.get("data") or ())


def has_readiness_rule(kind: str) -> bool:
    """Whether there is a readiness rule for the kind. The engine does not wait for objects of other kinds."""
    return kind in _RULES


def _find_condition(obj: Object, kind: str) -> Mapping[str, Any]:
    for entry in get_status(obj).get("conditions") or ():
        if entry.get("type") == kind:
            return dict(entry)
    return {}


def _is_stale(obj: Object) -> bool:
    generation = get_metadata(obj).get("generation")
    observed = get_status(obj).get("observedGeneration")
    return generation is not None and (observed is None or int(observed) < int(generation))


def _desired_replicas(obj: Object) -> int:
    replicas = get_spec(obj).get("replicas")
    return 1 if replicas is None else int(replicas)


def _status_count(obj: Object, field: str) -> int:
    return int(get_status(obj).get(field) or 0)


def _judge_deployment(obj: Object) -> Readiness:
    if _is_stale(obj):
        return Readiness("progressing", "not processed by its controller yet")
    desired_replicas = _desired_replicas(obj)
    progress = _find_condition(obj, "Progressing")
    if progress.get("reason") == "ProgressDeadlineExceeded":
        return Readiness("failed", "exceeded its progress deadline")
    if _status_count(obj, "updatedReplicas") < desired_replicas:
        return Readiness("progressing", f"{_status_count(obj, 'updatedReplicas')} of {desired_replicas} updated")
    if _status_count(obj, "replicas") > _status_count(obj, "updatedReplicas"):
        return Readiness("progressing", "old pods are still terminating")
    if _status_count(obj, "availableReplicas") < desired_replicas:
        return Readiness("progressing", f"{_status_count(obj, 'availableReplicas')} of {desired_replicas} available")
    return Readiness("ready", f"{desired_replicas} of {desired_replicas} available")


def _judge_stateful_set(obj: Object) -> Readiness:
    if _is_stale(obj):
        return Readiness("progressing", "not processed by its controller yet")
    desired_replicas = _desired_replicas(obj)
    if _status_count(obj, "readyReplicas") < desired_replicas:
        return Readiness("progressing", f"{_status_count(obj, 'readyReplicas')} of {desired_replicas} ready")
    strategy = get_spec(obj).get("updateStrategy") or {}
    if strategy.get("type") != "OnDelete":
        partition = int((strategy.get("rollingUpdate") or {}).get("partition") or 0)
        if partition:
            if _status_count(obj, "updatedReplicas") < desired_replicas - partition:
                return Readiness(
                    "progressing", f"{_status_count(obj, 'updatedReplicas')} of {desired_replicas - partition} updated"
                )
        elif get_status(obj).get("currentRevision") != get_status(obj).get("updateRevision"):
            return Readiness("progressing", f"{_status_count(obj, 'updatedReplicas')} of {desired_replicas} updated")
    return Readiness("ready", f"{desired_replicas} of {desired_replicas} ready")


def _judge_daemon_set(obj: Object) -> Readiness:
    if _is_stale(obj):
        return Readiness("progressing", "not processed by its controller yet")
    desired_pods = _status_count(obj, "desiredNumberScheduled")
    for field, description in (
        ("updatedNumberScheduled", "updated"),
        ("numberAvailable", "available"),
        ("numberReady", "ready"),
    ):
        if _status_count(obj, field) < desired_pods:
            return Readiness("progressing", f"{_status_count(obj, field)} of {desired_pods} {description}")
    return Readiness("ready", f"{desired_pods} of {desired_pods} ready")


def _judge_job(obj: Object) -> Readiness:
    if _find_condition(obj, "Complete").get("status") == "True":
        return Readiness("ready", "complete")
    failed = _find_condition(obj, "Failed")
    if failed.get("status") == "True":
        return Readiness("failed", str(failed.get("reason") or "failed"))
    if get_spec(obj).get("suspend"):
        return Readiness("progressing", "suspended")
    if _status_count(obj, "failed"):
        return Readiness("progressing", f"{_status_count(obj, 'failed')} failed so far")
    return Readiness(
        "progressing" if _status_count(obj, "active") else "pending", "running" if _status_count(obj, "active") else ""
    )


def _judge_claim(obj: Object) -> Readiness:
    phase = str(get_status(obj).get("phase") or "Pending")
    return Readiness("ready", "bound") if phase == "Bound" else Readiness("progressing", phase.lower())


def _judge_service(obj: Object) -> Readiness:
    if get_spec(obj).get("type") != "LoadBalancer" or balancer_addresses(obj):
        return READY
    return Readiness("progressing", "no load balancer address yet")


def balancer_addresses(service: Object) -> tuple[str, ...]:
    """Return the addresses or host names at which a Service can be reached from outside, in the provider's order.

    Without a load balancer, these are its external IPs.
    """
    entries = (get_status(service).get("loadBalancer") or {}).get("ingress") or ()
    addresses = [entry.get("ip") or entry.get("hostname") for entry in entries]
    return tuple(map(str, filter(None, addresses))) or tuple(map(str, get_spec(service).get("externalIPs") or ()))


def _judge_definition(obj: Object) -> Readiness:
    if _find_condition(obj, "NamesAccepted").get("status") == "False":
        return Readiness("failed", str(_find_condition(obj, "NamesAccepted").get("message") or "names not accepted"))
    if _find_condition(obj, "Established").get("status") == "True":
        return Readiness("ready", "established")
    return Readiness("progressing", "not established yet")


def _judge_pod(obj: Object) -> Readiness:
    phase = get_status(obj).get("phase")
    if phase == "Succeeded":
        return Readiness("ready", "succeeded")
    if phase == "Failed":
        return Readiness("failed", str(get_status(obj).get("reason") or "failed"))
    if _find_condition(obj, "Ready").get("status") == "True":
        return READY
    return Readiness("progressing", str(phase or "Pending").lower())


def _judge_route(obj: Object) -> Readiness:
    refusal = describe_refusal(obj)
    return Readiness("progressing", f"not accepted by its Gateway: {refusal}") if refusal else READY


_RULES: dict[str, Callable[[Object], Readiness]] = {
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
