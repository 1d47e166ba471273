"""Answers of autoscalers to pods that no node takes. Both projects below write them as events about the pod."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.object_fields import events_about
from bevel_tui.records.objects import KubeEvent, Object, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds within which an autoscaler answers [kubernetes/autoscaler: FAQ, service level objectives: 30 s, 60 s in
#: large clusters]
ANSWERING = 60.0
#: seconds within which a requested node can take pods [cluster-autoscaler: --max-node-provision-time; karpenter:
#: liveness of NodeClaims]
PROVISIONING = 900.0
#: events of the cluster autoscaler, and Karpenter's for a pod that it has planned for a node
_ADDS = frozenset({"TriggeredScaleUp", "Nominated"})
_REFUSES = frozenset({"NotTriggerScaleUp"})
#: part of a refusal that ends by itself [cluster-autoscaler: core/scaleup/orchestrator, BackoffReason]
_RETRIES = "in backoff after failed scale-up"
#: reasons of the scheduler against which one more node helps
_NO_ROOM = LazyRegex(r"(?i)insufficient |too many pods|no nodes available|max volume count")


class AutoscalerAnswer(NamedTuple):
    """The newest answer of an autoscaler about a pod.

    - adds: it has requested a node, or will try again
    - refuses: another node would not help, or none is allowed
    - none: there is no answer
    """

    kind: Literal["adds", "refuses", "none"]
    message: str = ""
    #: seconds since the epoch
    time: float = 0.0


def find_newest_answer(events: Iterable[Object]) -> AutoscalerAnswer:
    """Return the newest answer among a pod's events, which are ordered from old to new."""
    newest = AutoscalerAnswer("none")
    for event in map(KubeEvent, events):
        message = event.message
        time = event.last_seen_at or 0.0
        if event.reason in _ADDS or (event.reason in _REFUSES and _RETRIES in message):
            newest = AutoscalerAnswer("adds", message, time)
        elif event.reason in _REFUSES or (event.reason == "FailedScheduling" and _by_karpenter(event)):
            newest = AutoscalerAnswer("refuses", message, time)
    return newest


def compute_remaining_wait(found: AutoscalerAnswer, waited: float, now: float) -> float:
    """The seconds that a pod may still wait for a node. `waited` are the seconds since the scheduler's refusal."""
    if found.kind == "refuses":
        return 0.0
    if found.kind == "adds":
        return PROVISIONING - (now - found.time)
    return ANSWERING - waited


def waits_for_node(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Whether an autoscaler is adding a node for a pod."""
    if not pod.condition("PodScheduled").is_false:
        return False
    newest_answer = find_newest_answer(events_about(snapshot, pod, "Pod"))
    return newest_answer.kind == "adds" and compute_remaining_wait(newest_answer, 0.0, snapshot.now) > 0


def is_ignored_by_autoscaler(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    """Whether a pod lacks room on the nodes or selects those of Karpenter, and has no answer from an autoscaler."""
    refusal = pod.condition("PodScheduled")
    node_selector = pod.pod_spec.node_selector
    selects_pool = any(label.startswith("karpenter.") for label in node_selector)
    if not refusal.is_false or not (selects_pool or _NO_ROOM.search(refusal.message)):
        return False
    return find_newest_answer(events_about(snapshot, pod, "Pod")).kind == "none"


def _by_karpenter(event: KubeEvent) -> bool:
    return (event.text("source", "component") or event.text("reportingComponent")) == "karpenter"
