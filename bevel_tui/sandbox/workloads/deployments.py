"""The Deployment, ReplicaSet and DaemonSet controllers."""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject, Object, Workload
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.workloads.api_writes import build_owner_metadata
from bevel_tui.sandbox.workloads.controller import object_key
from bevel_tui.sandbox.workloads.jobs import is_ready, phase
from bevel_tui.sandbox.workloads.nodes import assigned_node
from bevel_tui.sandbox.workloads.pod_templates import WorkloadController, template_hash
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.text.json_trees import copy_tree

REVISION = "deployment.kubernetes.io/revision"


class ReplicaSets(WorkloadController):
    """Maintains the desired number of pods for each ReplicaSet."""

    kind = "ReplicaSet"

    async def _sync(self, owner: MutableObject) -> None:
        pods = [p for p in self._list_dependents(owner) if phase(p) not in {"Failed", "Succeeded"}]
        pods = [p for p in pods if not p["metadata"].get("deletionTimestamp")]
        wanted_replicas = owner["spec"].get("replicas", 1)
        for _ in range(wanted_replicas - len(pods)):
            if not await self._create_pod(owner, {}):
                break
        for pod in sorted(pods, key=is_ready)[: max(len(pods) - wanted_replicas, 0)]:
            await self.writer.delete(pod)
        pods = self._list_dependents(owner)
        ready_pods = sum(is_ready(p) for p in pods)
        status = {
            "replicas": min(len(pods), wanted_replicas),
            "fullyLabeledReplicas": len(pods),
            "readyReplicas": ready_pods,
            "availableReplicas": ready_pods,
        }
        await self._write_status(owner, status)


class Deployments(WorkloadController):
    """Maintains one ReplicaSet per pod template, scaling down old ReplicaSets once the new one is ready."""

    kind = "Deployment"
    dependent = "ReplicaSet"

    async def _sync(self, owner: MutableObject) -> None:
        wanted_replicas = owner["spec"].get("replicas", 1)
        digest = template_hash(owner["spec"]["template"])
        sets = self._list_dependents(owner)
        new = next((s for s in sets if s["metadata"]["labels"].get("pod-template-hash") == digest), None)
        if new is None:
            revision = 1 + max((int(Workload(s).annotations.get(REVISION, 0)) for s in sets), default=0)
            new = await self._create_set(owner, digest, wanted_replicas, revision)
            if new is None:
                self._add_later(object_key(owner), 0.1)
                return
        elif new["spec"].get("replicas") != wanted_replicas:
            new = await self.writer.update(new, spec={"replicas": wanted_replicas}) or new
        counts = Workload(new).status
        old = [s for s in sets if s["metadata"]["uid"] != new["metadata"]["uid"] and s["spec"].get("replicas")]
        is_complete = counts.number("readyReplicas") >= wanted_replicas and counts.number("replicas") == wanted_replicas
        strategy = Workload(owner).spec.part("strategy")
        recreate = strategy.get("type") == "Recreate" or strategy.value("rollingUpdate", "maxSurge") == 0
        if is_complete or recreate:
            for old_set in old:
                await self.writer.update(old_set, spec={"replicas": 0})
        await self._update_status(owner, new, old, is_complete and not old)

    async def _create_set(
        self, owner: MutableObject, digest: str, wanted_replicas: int, revision: int
    ) -> MutableObject | None:
        template = copy_tree(owner["spec"]["template"])
        template.setdefault("metadata", {}).setdefault("labels", {})["pod-template-hash"] = digest
        selector = copy_tree(owner["spec"]["selector"])
        selector.setdefault("matchLabels", {})["pod-template-hash"] = digest
        name = f"{owner['metadata']['name']}-{digest}"
        annotations = {REVISION: str(revision)}
        metadata = {
            "labels": dict(template["metadata"]["labels"]),
            "annotations": annotations,
            **build_owner_metadata(owner),
        }
        spec = {"replicas": wanted_replicas, "selector": selector, "template": template}
        replica_set = build_object("ReplicaSet", owner["metadata"]["namespace"], name, metadata, spec=spec)
        created_set = await self.writer.create(replica_set)
        if created_set:
            message = f"Scaled up replica set {name} from 0 to {wanted_replicas}"
            self._record_event(owner, "Normal", "ScalingReplicaSet", message)
            await self.writer.update(owner, metadata={"annotations": annotations})
        return created_set

    async def _update_status(self, owner: Object, new: Object, old: list[MutableObject], is_complete: bool) -> None:
        wanted_replicas = owner["spec"].get("replicas", 1)
        current_deployment = self.view.get("Deployment", *object_key(owner)) or owner
        old_conditions = {condition.type: condition.json for condition in Workload(current_deployment).conditions}
        statuses = [Workload(replica_set).status for replica_set in (*old, new)]
        available = sum(counts.number("availableReplicas") for counts in statuses)
        total = sum(counts.number("replicas") for counts in statuses)
        updated = Workload(new).status.number("replicas")
        name = new["metadata"]["name"]
        if is_complete:
            progress = ("NewReplicaSetAvailable", f'ReplicaSet "{name}" has successfully progressed.')
        else:
            progress = ("ReplicaSetUpdated", f'ReplicaSet "{name}" is progressing.')
        is_available = available >= max(wanted_replicas - wanted_replicas // 4, 0)
        availability = (
            ("MinimumReplicasAvailable", "Deployment has minimum availability.")
            if is_available
            else ("MinimumReplicasUnavailable", "Deployment does not have minimum availability.")
        )
        status = {
            "replicas": total,
            "updatedReplicas": updated,
            "readyReplicas": available,
            "availableReplicas": available,
            "unavailableReplicas": max(wanted_replicas - available, 0) or None,
            "conditions": [
                build_condition(old_conditions.get("Available"), "Available", is_available, *availability),
                build_condition(old_conditions.get("Progressing"), "Progressing", True, *progress),
            ],
        }
        await self._write_status(owner, status)


class DaemonSets(WorkloadController):
    """Runs one pod of each DaemonSet on every Kubernetes node."""

    kind = "DaemonSet"
    neighbours = ("ServiceAccount", "Node")

    async def _sync(self, owner: MutableObject) -> None:
        nodes = [n["metadata"]["name"] for n in self.view.all("Node")]
        label = "controller-revision-hash"
        digest = template_hash(owner["spec"]["template"])
        try:
            await self._manage_pods(owner, nodes, label, digest)
        finally:  # also if a pod was rejected [kubernetes: pkg/controller/daemon/daemon_controller.go, syncDaemonSet]
            await self._count_pods(owner, nodes, label, digest)

    async def _manage_pods(self, owner: MutableObject, nodes: list[str], label: str, digest: str) -> None:
        labels = {label: digest}
        pods = [p for p in self._list_dependents(owner) if not p["metadata"].get("deletionTimestamp")]
        outdated = [p for p in pods if p["metadata"]["labels"].get(label) != digest]
        occupied_nodes = {assigned_node(p) for p in pods}
        for node in nodes:
            if node not in occupied_nodes and not await self._create_pod(
                owner, labels, affinity=_build_node_affinity(owner, node)
            ):
                break
        # Unready pods are replaced immediately, the rest one at a time [kubernetes: pkg/controller/daemon/update.go].
        broken = [p for p in outdated if not is_ready(p)]
        for pod in broken or (outdated[:1] if all(is_ready(p) for p in pods) else ()):
            await self.writer.delete(pod)

    async def _count_pods(self, owner: MutableObject, nodes: list[str], label: str, digest: str) -> None:
        pods = self._list_dependents(owner)
        current = [p for p in pods if p["metadata"]["labels"].get(label) == digest]
        ready_pods = sum(is_ready(p) for p in pods)
        status = {
            "desiredNumberScheduled": len(nodes),
            "currentNumberScheduled": min(len(pods), len(nodes)),
            "numberMisscheduled": 0,
            "numberReady": ready_pods,
            "numberAvailable": ready_pods,
            "numberUnavailable": max(len(nodes) - ready_pods, 0) or None,
            "updatedNumberScheduled": len(current),
        }
        await self._write_status(owner, status)


def _build_node_affinity(owner: MutableObject, node: str) -> dict[str, object]:
    """Return the affinity that makes the scheduler place a DaemonSet's pod on `node`."""
    affinity = Workload(owner).pod_spec.part("affinity")
    fields = [{"key": "metadata.name", "operator": "In", "values": [node]}]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    return {**affinity, "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}


def build_condition(previous: Object | None, kind: str, is_true: bool, reason: str, message: str) -> dict[str, object]:
    """Build a condition, reusing the previous timestamps if nothing changed so that the status is not rewritten."""
    value = "True" if is_true else "False"
    if previous and (previous["status"], previous.get("reason"), previous.get("message")) == (value, reason, message):
        return dict(previous)
    current_time = timestamp()
    transition_time = previous["lastTransitionTime"] if previous and previous["status"] == value else current_time
    return {
        "type": kind,
        "status": value,
        "reason": reason,
        "message": message,
        "lastUpdateTime": current_time,
        "lastTransitionTime": transition_time,
    }
