"""Pods that must be deleted so that a run can go on: those with the previous template of their workload, and those
that wait for their next attempt after a cause that may be corrected.

Kubernetes does not replace a StatefulSet's pod that never became ready, even after the template changed
(kubernetes/kubernetes#67250). With OrderedReady the controller waits for that pod, and with OnDelete for the user. The
documented solution is to delete the pod ("Forced rollback" in the manual). Errors of a pod with a previous template do
not end the wait for the new one.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.diagnosis.object_fields import containers
from bevel_tui.diagnosis.relations.rollouts import REVISION
from bevel_tui.records.kubernetes.readiness import is_being_deleted
from bevel_tui.records.objects import (
    Object,
    find_owner,
    get_labels,
    get_metadata,
    get_spec,
    get_status,
    has_ready_condition,
    parse_time,
)

TEMPLATE = "pod-template-hash"


def find_stuck_pods(stateful_set: Object, pods: Iterable[Object]) -> tuple[Object, ...]:
    """Return the pods that must be deleted before Kubernetes applies the StatefulSet's new template to them.

    Empty while the controller has not observed the newest template, and if the controller replaces the pods itself.
    """
    spec = get_spec(stateful_set)
    update = _newest_revision(stateful_set)
    strategy = spec.get("updateStrategy") or {}
    if update is None or (spec.get("podManagementPolicy") == "Parallel" and strategy.get("type") != "OnDelete"):
        return ()
    partition = int((strategy.get("rollingUpdate") or {}).get("partition") or 0)
    return tuple(
        pod
        for pod in pods
        if _belongs_to(pod, stateful_set)
        and get_labels(pod).get(REVISION) != update
        and not is_being_deleted(pod)
        and not has_ready_condition(pod)
        and _ordinal_of(pod) >= partition
    )


def find_outdated_pods(objects: Mapping[str, Iterable[Object]]) -> frozenset[str]:
    """Return the uids of pods with a previous template of their StatefulSet or Deployment. `objects` are by kind."""
    pods = tuple(objects.get("Pod", ()))
    outdated_uids: set[str] = set()
    for workload in objects.get("StatefulSet", ()):
        update = _newest_revision(workload)
        if update is not None:
            outdated_uids |= {
                _uid_of(pod) for pod in pods if _belongs_to(pod, workload) and get_labels(pod).get(REVISION) != update
            }
        elif get_status(workload).get("observedGeneration"):  # the controller has only observed a previous template
            outdated_uids |= {_uid_of(pod) for pod in pods if _belongs_to(pod, workload)}
    by_deployment: dict[str, list[Object]] = {}
    for pod in pods:
        above = find_owner(pod)
        if above is not None and above[0] == "ReplicaSet" and TEMPLATE in get_labels(pod):
            by_deployment.setdefault(above[1].rpartition("-")[0], []).append(pod)
    for deployment_pods in by_deployment.values():
        # ReplicaSets are not watched; the newest pod has the newest template
        newest = max(deployment_pods, key=lambda pod: parse_time(pod["metadata"].get("creationTimestamp")) or 0.0)
        outdated_uids |= {
            _uid_of(pod) for pod in deployment_pods if get_labels(pod)[TEMPLATE] != get_labels(newest)[TEMPLATE]
        }
    return frozenset(outdated_uids)


def is_backing_off(pod: Object) -> bool:
    """Whether a pod only waits for the kubelet's next attempt, which can take 5 minutes. Its controller creates a new
    one at once if it is deleted. Pods with a running container are left out, because its work would be interrupted."""
    states = [entry.get("state") or {} for _, entry in containers(pod)]
    waits = [str((state.get("waiting") or {}).get("reason") or "") for state in states]
    return (
        find_owner(pod) is not None
        and not is_being_deleted(pod)
        and any(reason.endswith("BackOff") for reason in waits)
        and not any("running" in state for state in states)
    )


def may_fail_once_more(job: Object) -> bool:
    """Whether a Job goes on after one more failure. The deletion of its pod counts as one."""
    limit = get_spec(job).get("backoffLimit")
    return int(get_status(job).get("failed") or 0) + 1 < (6 if limit is None else int(limit))


def _newest_revision(stateful_set: Object) -> str | None:
    """Return the revision of the newest template, or None if its controller has not observed it."""
    generation = get_metadata(stateful_set).get("generation")
    observed_generation = get_status(stateful_set).get("observedGeneration")
    if generation is not None and (observed_generation is None or int(observed_generation) < int(generation)):
        return None
    return get_status(stateful_set).get("updateRevision")


def _belongs_to(pod: Object, stateful_set: Object) -> bool:
    references: Iterable[Mapping[str, Any]] = get_metadata(pod).get("ownerReferences") or ()
    return any(reference.get("uid") and reference["uid"] == _uid_of(stateful_set) for reference in references)


def _uid_of(obj: Object) -> str:
    return str(get_metadata(obj).get("uid"))


def _ordinal_of(pod: Object) -> int:
    number = str(get_metadata(pod).get("name")).rpartition("-")[2]
    return int(number) if number.isdigit() else 0
