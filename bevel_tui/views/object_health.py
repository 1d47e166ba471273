"""The state of a Kubernetes object, with a short note. It uses only the object itself; the diagnosis finds causes."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod

#: the reasons of a container that is not ready yet, but has no fault
STARTING = ("", "ContainerCreating", "PodInitializing")


class ObjectHealth(NamedTuple):
    """`state` is a state of `views.state_labels`, `note` a text from the object."""

    state: str
    note: str = ""


def health(obj: Object, kind: str = "") -> ObjectHealth:
    """The state of an object. Kinds without a state are ``ok`` if they exist. `kind` is for objects that lack theirs."""
    view = KubeObject(obj)
    if view.is_being_deleted:
        return ObjectHealth("waiting", "being deleted")
    judge = _JUDGES.get(kind or view.kind)
    return judge(view) if judge is not None else ObjectHealth("ok")


def _judge_pod(obj: KubeObject) -> ObjectHealth:
    pod = Pod(obj)
    if pod.phase == "Succeeded":
        return ObjectHealth("ok", "completed")
    restarts = sum(status.restarts for status in pod.all_statuses)
    state, note = _judge_containers(pod, has_restarted=restarts > 0)
    return ObjectHealth(state, f"{note}, restarted {restarts} x" if restarts else note)


def _judge_containers(pod: Pod, *, has_restarted: bool) -> tuple[str, str]:
    if pod.phase == "Failed":
        return "failed", pod.status.text("reason") or "failed"
    for status in pod.all_statuses:
        reason = status.waiting.reason
        if reason not in STARTING:
            return "failed" if has_restarted or "Err" in reason or "BackOff" in reason else "waiting", reason
    if pod.is_ready:
        return "ok", "ready"
    for status in pod.init_statuses:
        if "running" in status.part("state"):
            return "waiting", f"init container {status.name}"
    return "waiting", {"Running": "not ready", "": "pending"}.get(pod.phase, pod.phase.lower())


def _judge_job(job: KubeObject) -> ObjectHealth:
    if job.condition("Complete").is_true:
        return ObjectHealth("ok", "complete")
    if job.condition("Failed").is_true:
        return ObjectHealth("failed", "failed")
    failures = job.status.number("failed")
    if failures:
        return ObjectHealth("waiting", f"running, {failures} attempts failed")
    return ObjectHealth("waiting", "running" if job.status.flag("active") else "not started")


def _judge_replicas(workload: KubeObject) -> ObjectHealth:
    wanted = workload.spec.number("replicas", default=workload.status.number("desiredNumberScheduled", default=1))
    ready = workload.status.number("readyReplicas") or workload.status.number("numberReady")
    return ObjectHealth("ok" if ready >= wanted else "waiting", f"{ready}/{wanted} ready")


def _judge_claim(claim: KubeObject) -> ObjectHealth:
    return ObjectHealth({"Bound": "ok", "Lost": "failed"}.get(claim.phase, "waiting"), claim.phase.lower() or "pending")


def _judge_service(obj: KubeObject) -> ObjectHealth:
    service = KubeService(obj)
    if service.type != "LoadBalancer":
        return ObjectHealth("ok", service.type or "ClusterIP")
    addresses = list_addresses(service)
    return ObjectHealth("ok", ", ".join(addresses)) if addresses else ObjectHealth("waiting", "no address yet")


def list_addresses(service: KubeService) -> list[str]:
    """The addresses or host names of a load balancer."""
    return [address for entry in service.balancer_entries if (address := entry.text("ip") or entry.text("hostname"))]


_JUDGES: dict[str, Callable[[KubeObject], ObjectHealth]] = {
    "Pod": _judge_pod,
    "Job": _judge_job,
    **dict.fromkeys(("StatefulSet", "Deployment", "DaemonSet"), _judge_replicas),
    "PersistentVolumeClaim": _judge_claim,
    "Service": _judge_service,
}
