"""The state of a Kubernetes object, with a short note. It uses only the object itself; causes are found by the
diagnosis.
"""

from __future__ import annotations

from typing import Any, Literal, NamedTuple

from bevel_tui.records.objects import Object, get_metadata, get_spec, get_status

#: states of `views.state_labels`
State = Literal["ok", "waiting", "warning", "failed", "skipped"]


class ObjectHealth(NamedTuple):
    """`state` is a state of `views.state_labels`, `note` a text from the object."""

    state: State
    note: str = ""


def health(obj: Object) -> ObjectHealth:
    """The state of an object, by its kind. Kinds without a state are ``ok`` if they exist."""
    kind = str(obj.get("kind") or "")
    if get_metadata(obj).get("deletionTimestamp"):
        return ObjectHealth("waiting", "being deleted")
    judge = _BY_KIND.get(kind)
    return judge(get_spec(obj), get_status(obj)) if judge is not None else ObjectHealth("ok")


def _pod_health(spec: Any, status: Any) -> ObjectHealth:
    phase = str(status.get("phase") or "Pending")
    entries = [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]
    restarts = sum(int(entry.get("restartCount") or 0) for entry in entries)
    restarts_text = f", restarted {restarts} x" if restarts else ""
    if phase == "Succeeded":
        return ObjectHealth("ok", "completed")
    if phase == "Failed":
        return ObjectHealth("failed", str(status.get("reason") or "failed") + restarts_text)
    for entry in entries:
        waiting = (entry.get("state") or {}).get("waiting") or {}
        reason = str(waiting.get("reason") or "")
        if reason and reason not in ("ContainerCreating", "PodInitializing"):
            return ObjectHealth(
                "failed" if restarts or "Err" in reason or "BackOff" in reason else "waiting",
                f"{reason}{restarts_text}",
            )
    if _condition_status(status, "Ready") == "True":
        return ObjectHealth("ok", f"ready{restarts_text}")
    started = [e for e in status.get("initContainerStatuses") or () if "running" in (e.get("state") or {})]
    if started:
        return ObjectHealth("waiting", f"init container {started[0].get('name')}{restarts_text}")
    return ObjectHealth("waiting", ("not ready" if phase == "Running" else phase.lower()) + restarts_text)


def _job_health(spec: Any, status: Any) -> ObjectHealth:
    if _condition_status(status, "Complete") == "True":
        return ObjectHealth("ok", "complete")
    if _condition_status(status, "Failed") == "True":
        return ObjectHealth("failed", "failed")
    tries = int(status.get("failed") or 0)
    return ObjectHealth(
        "waiting",
        f"running, {tries} attempts failed" if tries else "running" if status.get("active") else "not started",
    )


def _replicas_health(spec: Any, status: Any) -> ObjectHealth:
    stated_replicas = (spec.get("replicas"), status.get("desiredNumberScheduled"), 1)
    wanted_replicas = int(next(number for number in stated_replicas if number is not None))
    ready = int(status.get("readyReplicas") or status.get("numberReady") or 0)
    return ObjectHealth("ok" if ready >= wanted_replicas else "waiting", f"{ready}/{wanted_replicas} ready")


def _claim_health(spec: Any, status: Any) -> ObjectHealth:
    phase = str(status.get("phase") or "Pending")
    return ObjectHealth("ok" if phase == "Bound" else "failed" if phase == "Lost" else "waiting", phase.lower())


def _service_health(spec: Any, status: Any) -> ObjectHealth:
    if spec.get("type") != "LoadBalancer":
        return ObjectHealth("ok", str(spec.get("type") or "ClusterIP"))
    service_addresses = addresses(status)
    return (
        ObjectHealth("ok", ", ".join(service_addresses))
        if service_addresses
        else ObjectHealth("waiting", "no address yet")
    )


def addresses(status: Any) -> tuple[str, ...]:
    """The addresses or host names of a load balancer, from a Service's status."""
    entries = ((status.get("loadBalancer") or {}).get("ingress")) or ()
    return tuple(
        str(entry.get("ip") or entry.get("hostname")) for entry in entries if entry.get("ip") or entry.get("hostname")
    )


def _condition_status(status: Any, kind: str) -> str:
    return next((str(c.get("status")) for c in status.get("conditions") or () if c.get("type") == kind), "")


def ready(obj: Object) -> bool:
    """Whether a pod or node has the condition Ready."""
    return _condition_status(get_status(obj), "Ready") == "True"


_BY_KIND: dict[str, Any] = {
    "Pod": _pod_health,
    "Job": _job_health,
    "StatefulSet": _replicas_health,
    "Deployment": _replicas_health,
    "DaemonSet": _replicas_health,
    "PersistentVolumeClaim": _claim_health,
    "Service": _service_health,
}
