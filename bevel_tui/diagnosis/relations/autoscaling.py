"""Read how the cluster autoscaler or Karpenter responded to an unschedulable pod.

Both record this in the pod's events.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.object_fields import events_about
from bevel_tui.records.objects import KubeEvent, Object, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds within which an autoscaler responds [kubernetes/autoscaler: FAQ, service level objectives: 30 s, 60 s in
#: large clusters]
AUTOSCALER_RESPONSE_SECONDS = 60.0
#: seconds within which a requested node should be ready for pods [cluster-autoscaler: --max-node-provision-time;
#: karpenter: liveness of NodeClaims]
PROVISIONING = 900.0
#: event reasons of the cluster autoscaler, and Karpenter's reason for a pod that it has assigned to a node
_SCALE_UP_REASONS = frozenset({"TriggeredScaleUp", "Nominated"})
_NO_SCALE_UP_REASONS = frozenset({"NotTriggerScaleUp"})
#: part of the message for a temporary refusal [cluster-autoscaler: core/scaleup/orchestrator, BackoffReason]
_RETRIES = "in backoff after failed scale-up"
#: scheduling failures that an additional node would fix
_NO_CAPACITY = LazyRegex(r"(?i)insufficient |too many pods|no nodes available|max volume count")


class AutoscalerResponse(NamedTuple):
    """An autoscaler's latest response to a pod. `kind` is one of:

    - adds: the autoscaler has requested a node, or will try again.
    - refuses: another node would not help, or no more nodes are allowed.
    - none: the autoscaler has not responded.
    """

    kind: Literal["adds", "refuses", "none"]
    message: str = ""
    #: seconds since the epoch
    time: float = 0.0


def find_latest_autoscaler_response(events: Iterable[Object]) -> AutoscalerResponse:
    """Return the latest autoscaler response among a pod's events, which must be ordered oldest first."""
    newest = AutoscalerResponse("none")
    for event in map(KubeEvent, events):
        message = event.message
        time = event.last_seen_at or 0.0
        if event.reason in _SCALE_UP_REASONS or (event.reason in _NO_SCALE_UP_REASONS and _RETRIES in message):
            newest = AutoscalerResponse("adds", message, time)
        elif event.reason in _NO_SCALE_UP_REASONS or (event.reason == "FailedScheduling" and _is_from_karpenter(event)):
            newest = AutoscalerResponse("refuses", message, time)
    return newest


def compute_remaining_wait(found: AutoscalerResponse, waited: float, now: float) -> float:
    """Return how many more seconds a pod may wait for a node. `waited` is the time since scheduling failed."""
    if found.kind == "refuses":
        return 0.0
    if found.kind == "adds":
        return PROVISIONING - (now - found.time)
    return AUTOSCALER_RESPONSE_SECONDS - waited


def waits_for_node(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether an autoscaler is adding a node for a pod."""
    if not pod.condition("PodScheduled").is_false:
        return False
    newest_answer = find_latest_autoscaler_response(events_about(snapshot, pod, "Pod"))
    return newest_answer.kind == "adds" and compute_remaining_wait(newest_answer, 0.0, snapshot.now) > 0


def is_ignored_by_autoscaler(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Return whether a pod needs a new node, but no autoscaler has responded to it.

    An unscheduled pod needs a new node if it does not fit on any existing one, or if it selects Karpenter's nodes.
    """
    refusal = pod.condition("PodScheduled")
    node_selector = pod.pod_spec.node_selector
    selects_pool = any(label.startswith("karpenter.") for label in node_selector)
    if not refusal.is_false or not (selects_pool or _NO_CAPACITY.search(refusal.message)):
        return False
    return find_latest_autoscaler_response(events_about(snapshot, pod, "Pod")).kind == "none"


def _is_from_karpenter(event: KubeEvent) -> bool:
    return (event.text("source", "component") or event.text("reportingComponent")) == "karpenter"
