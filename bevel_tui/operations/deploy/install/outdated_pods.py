"""Find pods that hold up a run: those with an outdated template, and those in back-off for a cause that may be fixed.

Kubernetes does not replace a StatefulSet pod that never became ready, even after the template changes
(kubernetes/kubernetes#67250). With OrderedReady the controller waits for that pod, and with OnDelete it waits for the
user. The documented workaround is to delete the pod (see "Forced rollback" in the Kubernetes docs). Errors from pods
with an outdated template do not abort the wait for their replacements.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.diagnosis.relations.rollouts import REVISION
from bevel_tui.records.objects import TEMPLATE_HASH_LABEL, KubeObject, Pod, Workload


def find_stuck_pods(stateful_set: KubeObject, pods: Iterable[Pod]) -> tuple[Pod, ...]:
    """Return the pods that must be deleted before the StatefulSet's new template can take effect.

    These are outdated pods that never became ready. The result is empty if the controller has not observed the latest
    template yet, or if it will replace the pods itself.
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
    """Return the UIDs of pods with an outdated template. Their errors should not abort the wait for new pods."""
    outdated = [pod for stateful_set in stateful_sets for pod in _select_outdated_in_set(stateful_set, pods)]
    by_deployment: dict[str, list[Pod]] = {}
    for pod in pods:
        if pod.workload.kind == "Deployment" and TEMPLATE_HASH_LABEL in pod.labels:
            by_deployment.setdefault(pod.workload.name, []).append(pod)
    for deployment_pods in by_deployment.values():
        # ReplicaSets are not watched, so assume that the newest pod has the latest template.
        newest = max(deployment_pods, key=lambda pod: pod.created_at or 0.0)
        latest_hash = newest.labels[TEMPLATE_HASH_LABEL]
        outdated += [pod for pod in deployment_pods if pod.labels[TEMPLATE_HASH_LABEL] != latest_hash]
    return frozenset(pod.uid for pod in outdated)


def _select_outdated_in_set(stateful_set: KubeObject, pods: Iterable[Pod]) -> list[Pod]:
    own_pods = [pod for pod in pods if any(owner.uid and owner.uid == stateful_set.uid for owner in pod.owners)]
    update = _newest_revision(stateful_set)
    if update is not None:
        return [pod for pod in own_pods if pod.labels.get(REVISION) != update]
    has_observed_previous_template = stateful_set.status.flag("observedGeneration")
    return own_pods if has_observed_previous_template else []


def is_backing_off(pod: Pod) -> bool:
    """Return whether a pod is just waiting for the kubelet's next retry, which can take up to 5 minutes.

    If such a pod is deleted, its controller replaces it immediately. Pods with a running container are excluded,
    because deleting them would interrupt its work.
    """
    if not pod.owner or pod.is_being_deleted or any("running" in status.part("state") for status in pod.all_statuses):
        return False
    return any(status.waiting.reason.endswith("BackOff") for status in pod.all_statuses)


def can_survive_another_failure(job: Workload) -> bool:
    """Return whether a Job can survive one more failure. Deleting its pod counts as a failure."""
    return job.status.number("failed") + 1 < job.spec.number("backoffLimit", default=6)


def _newest_revision(stateful_set: KubeObject) -> str | None:
    """Return the StatefulSet's latest revision, or None if the controller has not observed the latest template."""
    if stateful_set.status.number("observedGeneration") < stateful_set.meta.number("generation"):
        return None
    return stateful_set.status.text("updateRevision") or None


def _ordinal_of(pod: Pod) -> int:
    number = pod.name.rpartition("-")[2]
    return int(number) if number.isdigit() else 0
