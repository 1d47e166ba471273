"""Evaluate the state of a Kubernetes object from the object alone, with a short note.

Finding causes is left to the diagnosis.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from bevel_tui.records.objects import KubeObject, KubeService, Object, Pod
from bevel_tui.text.display.state_labels import plural

#: waiting reasons that mean that a container is starting normally
STARTING = ("", "ContainerCreating", "PodInitializing")


class ObjectHealth(NamedTuple):
    """An object's state (see `text.display.state_labels`) and a short note from its status."""

    state: str
    note: str = ""


def health(obj: Object, kind: str = "") -> ObjectHealth:
    """Return an object's health. Kinds without a status count as ``ok``.

    Pass `kind` if the object does not include its own.
    """
    view = KubeObject(obj)
    if view.is_being_deleted:
        return ObjectHealth("waiting", "being deleted")
    evaluate = _EVALUATORS.get(kind or view.kind)
    return evaluate(view) if evaluate is not None else ObjectHealth("ok")


def _evaluate_pod(obj: KubeObject) -> ObjectHealth:
    pod = Pod(obj)
    if pod.phase == "Succeeded":
        return ObjectHealth("ok", "completed")
    restarts = sum(status.restarts for status in pod.all_statuses)
    state, note = _evaluate_containers(pod, has_restarted=restarts > 0)
    return ObjectHealth(state, f"{note}, restarted {restarts}x" if restarts else note)


def _evaluate_containers(pod: Pod, *, has_restarted: bool) -> tuple[str, str]:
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


def _evaluate_job(job: KubeObject) -> ObjectHealth:
    if job.condition("Complete").is_true:
        return ObjectHealth("ok", "complete")
    if job.condition("Failed").is_true:
        return ObjectHealth("failed", "failed")
    failures = job.status.number("failed")
    if failures:
        return ObjectHealth("waiting", f"running, {plural(failures, 'attempt')} failed")
    return ObjectHealth("waiting", "running" if job.status.flag("active") else "not started")


def _evaluate_replicas(workload: KubeObject) -> ObjectHealth:
    wanted = workload.spec.number("replicas", default=workload.status.number("desiredNumberScheduled", default=1))
    ready = workload.status.number("readyReplicas") or workload.status.number("numberReady")
    return ObjectHealth("ok" if ready >= wanted else "waiting", f"{ready}/{wanted} ready")


def _evaluate_claim(claim: KubeObject) -> ObjectHealth:
    return ObjectHealth({"Bound": "ok", "Lost": "failed"}.get(claim.phase, "waiting"), claim.phase.lower() or "pending")


def _evaluate_service(obj: KubeObject) -> ObjectHealth:
    service = KubeService(obj)
    if service.type != "LoadBalancer":
        return ObjectHealth("ok", service.type or "ClusterIP")
    addresses = list_addresses(service)
    return ObjectHealth("ok", ", ".join(addresses)) if addresses else ObjectHealth("waiting", "no address yet")


def list_addresses(service: KubeService) -> list[str]:
    """Return the IP addresses or hostnames of a Service's load balancer."""
    addresses = (entry.text("ip") or entry.text("hostname") for entry in service.balancer_entries)
    return [address for address in addresses if address]


_EVALUATORS: dict[str, Callable[[KubeObject], ObjectHealth]] = {
    "Pod": _evaluate_pod,
    "Job": _evaluate_job,
    **dict.fromkeys(("StatefulSet", "Deployment", "DaemonSet"), _evaluate_replicas),
    "PersistentVolumeClaim": _evaluate_claim,
    "Service": _evaluate_service,
}
