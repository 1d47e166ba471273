"""Pods that must be deleted so that a run can go on: those with the previous template of their workload, and those
that wait for their next attempt after a cause that may be corrected.

Kubernetes does not replace a StatefulSet's pod that never became ready, even after the template changed
(kubernetes/kubernetes#67250). With OrderedReady the controller waits for that pod, and with OnDelete for the user. The
documented solution is to delete the pod ("Forced rollback" in the manual). Errors of a pod with a previous template do
not end the wait for the new one.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.diagnosis.relations.rollouts import REVISION
from bevel_tui.records.objects import KubeObject, Pod, Workload

TEMPLATE = "pod-template-hash"


def find_stuck_pods(stateful_set: KubeObject, pods: Iterable[Pod]) -> tuple[Pod, ...]:
    """Return the pods that must be deleted before Kubernetes applies the StatefulSet's new template to them.

    Kubernetes does not replace a StatefulSet's pod that never became ready, even after the template changed
    (kubernetes/kubernetes#67250). With OrderedReady the controller waits for that pod, and with OnDelete for the user. The
    documented solution is to delete the pod ("Forced rollback" in the manual).

    Empty while the controller has not observed the newest template, and if the controller replaces the pods itself.
    """
    spec = stateful_set.spec
    update = _newest_revision(stateful_set)
    is_parallel = spec.text("podManagementPolicy") == "Parallel"
    if update is None or (is_parallel and spec.text("updateStrategy", "type") != "OnDelete"):
        return ()
    partition = spec.number("updateStrategy", "rollingUpdate", "partition")
    outdated = _select_outdated_in_set(stateful_set, pods)
    return tuple(
        pod for pod in outdated if not pod.is_being_deleted and not pod.is_ready and _ordinal_of(pod) >= partition
    )


def find_outdated_pods(stateful_sets: Iterable[KubeObject], pods: Sequence[Pod]) -> frozenset[str]:
    """Return the uids of pods with a previous template of their workload. Their errors do not end the wait for the new one."""
    outdated = [pod for stateful_set in stateful_sets for pod in _select_outdated_in_set(stateful_set, pods)]
    by_deployment: dict[str, list[Pod]] = {}
    for pod in pods:
        if pod.owner.kind == "ReplicaSet" and TEMPLATE in pod.labels:
            by_deployment.setdefault(pod.owner.name.rpartition("-")[0], []).append(pod)
    for deployment_pods in by_deployment.values():
        # ReplicaSets are not watched; the newest pod has the newest template
        newest = max(deployment_pods, key=lambda pod: pod.created_at or 0.0)
        outdated += [pod for pod in deployment_pods if pod.labels[TEMPLATE] != newest.labels[TEMPLATE]]
    return frozenset(pod.uid for pod in outdated)


def _select_outdated_in_set(stateful_set: KubeObject, pods: Iterable[Pod]) -> list[Pod]:
    own_pods = [pod for pod in pods if any(owner.uid and owner.uid == stateful_set.uid for owner in pod.owners)]
    update = _newest_revision(stateful_set)
    if update is not None:
        return [pod for pod in own_pods if pod.labels.get(REVISION) != update]
    has_observed_previous_template = stateful_set.status.flag("observedGeneration")
    return own_pods if has_observed_previous_template else []


def is_backing_off(pod: Pod) -> bool:
    """Whether a pod only waits for the kubelet's next attempt, which can take 5 minutes. Its controller creates a new
    one at once if it is deleted. Pods with a running container are left out, because its work would be interrupted."""
    if not pod.owner or pod.is_being_deleted or any("running" in status.part("state") for status in pod.all_statuses):
        return False
    return any(status.waiting.reason.endswith("BackOff") for status in pod.all_statuses)


def may_fail_once_more(job: Workload) -> bool:
    """Whether a Job goes on after one more failure. The deletion of its pod counts as one."""
    return job.status.number("failed") + 1 < job.spec.number("backoffLimit", default=6)


def _newest_revision(stateful_set: KubeObject) -> str | None:
    """Return the revision of the newest template, or None if its controller has not observed it."""
    if stateful_set.status.number("observedGeneration") < stateful_set.meta.number("generation"):
        return None
    return stateful_set.status.text("updateRevision") or None


def _ordinal_of(pod: Pod) -> int:
    number = pod.name.rpartition("-")[2]
    return int(number) if number.isdigit() else 0
