"""Find the pods of a workload, including those that keep running after ``kubectl delete --cascade=orphan``.

A node whose pod runs is running, whoever owns the pod. A missing workload therefore never proves that a node is stopped.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.records.commands import DEPLOY, ShellCommand, kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Object, Pod, Workload
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef


class DeletedStatefulSet(Workload):
    """Represents a deleted StatefulSet whose pod is still running. Its `template` is that pod."""


def is_pod_of(workload: ObjectRef, pod: Pod) -> bool:
    """Return whether a pod was created for a workload, which may no longer exist."""
    return (pod.namespace, pod.workload.kind, pod.workload.name) == (workload.namespace, workload.kind, workload.name)


def list_deleted_sets(stateful_sets: Iterable[Workload], pods: Iterable[Object]) -> list[DeletedStatefulSet]:
    """Return a StatefulSet for each of a namespace's pods that has outlived its own."""
    names = {stateful_set.name for stateful_set in stateful_sets}
    deleted = []
    for pod in map(Pod, pods):
        if pod.workload.kind != "StatefulSet" or pod.workload.name in names or pod.has_ended:
            continue
        stateful_set = {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "metadata": {"name": pod.workload.name, "namespace": pod.namespace},
            "spec": {"replicas": 1, "template": pod.json},
            "status": {"readyReplicas": int(pod.is_ready)},
        }
        deleted.append(DeletedStatefulSet(stateful_set))
    return deleted


def refuse_orphans(cluster: str, orphans: Sequence[Pod]) -> None:
    """Raise BevelError if there are any `orphans`, for a command that would have to stop and start them."""
    if orphans:
        raise BevelError(
            Code.STEP_FAILED,
            f"Some pods in cluster {cluster} are running without a controller, so bevel-tui cannot restart them.",
            details=tuple(f"{pod.workload.kind} {pod.namespace}/{pod.workload.name} was deleted" for pod in orphans),
            remedy=advise("Deploy the network first, which recreates their controllers: ", DEPLOY),
        )


def build_stop_commands(namespace: str | None, stateful_sets: Sequence[Workload]) -> list[ShellCommand]:
    """Return the commands that stop the pods of StatefulSets in a namespace."""
    scalable = [one.name for one in stateful_sets if one.replicas and not isinstance(one, DeletedStatefulSet)]
    orphans = [one.template.name for one in stateful_sets if isinstance(one, DeletedStatefulSet)]
    commands = []
    if scalable:
        commands.append(kubectl(namespace, f"scale --replicas=0 statefulset {' '.join(scalable)}"))
    if orphans:
        commands.append(kubectl(namespace, f"delete pod {' '.join(orphans)}"))
    return commands
