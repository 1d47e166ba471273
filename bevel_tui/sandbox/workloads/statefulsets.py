"""Simulates the StatefulSet controller, which creates numbered pods that each have their own volume claims.

Pods are created in order unless the pod management policy is Parallel.
"""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject, Object, Pod, Workload
from bevel_tui.sandbox.workloads.controller import object_key
from bevel_tui.sandbox.workloads.jobs import is_ready, phase
from bevel_tui.sandbox.workloads.pod_templates import WorkloadController, template_hash
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object

REVISION = "controller-revision-hash"


def _get_revision(pod: Object) -> str | None:
    return Pod(pod).labels.get(REVISION)


class StatefulSets(WorkloadController):
    """The StatefulSet controller of one cluster."""

    kind = "StatefulSet"

    def __init__(self, world: World, site: Site) -> None:
        super().__init__(world, site)
        self.view.listen(["PersistentVolumeClaim"], self._on_claim_change)

    def _on_claim_change(self, change: str, _kind: str, claim: MutableObject) -> None:
        if change == "DELETED":  # A pod may have been waiting for this deletion.
            self._queue_neighbours(change, "", claim)

    async def _sync(self, owner: MutableObject) -> None:
        namespace, name = object_key(owner)
        spec = owner["spec"]
        wanted_replicas = spec.get("replicas", 1)
        update = f"{name}-{template_hash(spec['template'])}"
        await self._run_pass(owner, wanted_replicas, update)
        pods = self._find_pods(owner)
        current_set = self.view.get("StatefulSet", namespace, name) or owner
        updated = [p for p in pods.values() if _get_revision(p) == update]
        ready_pods = [p for p in pods.values() if is_ready(p)]
        current = Workload(current_set).status.text("currentRevision") or update
        rolling = Workload(owner).spec.text("updateStrategy", "type") != "OnDelete"
        if rolling and len(updated) == len(pods) == wanted_replicas and len(ready_pods) == wanted_replicas:
            current = update
        status = {
            "replicas": len(pods),
            "readyReplicas": len(ready_pods),
            "availableReplicas": len(ready_pods),
            "currentReplicas": sum(_get_revision(p) == current for p in pods.values()),
            "updatedReplicas": len(updated),
            "currentRevision": current,
            "updateRevision": update,
            "collisionCount": 0,
        }
        await self._write_status(owner, status)

    def _can_adopt(self, owner: Object, dependent: Object) -> bool:
        is_member = dependent["metadata"]["name"].rpartition("-")[0] == owner["metadata"]["name"]
        return is_member and super()._can_adopt(owner, dependent)

    def _find_pods(self, owner: MutableObject) -> dict[int, MutableObject]:
        pods = {pod["metadata"]["name"].rpartition("-")[2]: pod for pod in self._list_dependents(owner)}
        return {int(number): pod for number, pod in pods.items() if number.isdigit()}

    async def _run_pass(self, owner: MutableObject, wanted_replicas: int, update: str) -> None:
        """Run one reconciliation pass that creates, deletes and updates replicas.

        With OrderedReady, the pass stops at the first pod that is not ready, regardless of its template. As a result, a
        pod that never became ready is not replaced after a template change until a user deletes it. [kubernetes:
        pkg/controller/statefulset/stateful_set_control.go, updateStatefulSet]
        """
        pods = self._find_pods(owner)
        ordered = owner["spec"].get("podManagementPolicy", "OrderedReady") == "OrderedReady"
        for number in range(wanted_replicas):
            pod = pods.get(number)
            if pod is not None and phase(pod) in {"Failed", "Succeeded"}:
                await self.writer.delete(pod)
            elif pod is None and not await self._create_replica(owner, number, update):
                return
            elif pod is not None and is_ready(pod):
                continue
            if ordered:
                return
        for number in sorted((n for n in pods if n >= wanted_replicas), reverse=True):
            await self._delete_replica(owner, pods[number])
            if ordered:
                return
        strategy = Workload(owner).spec.part("updateStrategy")
        if strategy.get("type") == "OnDelete":
            return
        partition = strategy.number("rollingUpdate", "partition")
        for number in sorted((n for n in pods if partition <= n < wanted_replicas), reverse=True):
            if _get_revision(pods[number]) != update and not Pod(pods[number]).is_being_deleted:
                await self._delete_replica(owner, pods[number])
                return
            if not is_ready(pods[number]):
                return

    async def _delete_replica(self, owner: MutableObject, pod: Object) -> None:
        await self.writer.delete(pod)
        message = f"delete Pod {pod['metadata']['name']} in StatefulSet {owner['metadata']['name']} successful"
        self._record_event(owner, "Normal", "SuccessfulDelete", message)

    def _report_creation(self, owner: MutableObject, pod_name: str, error: str | None = None) -> None:
        action = f"create Pod {pod_name} in StatefulSet {owner['metadata']['name']}"
        if error is None:
            self._record_event(owner, "Normal", "SuccessfulCreate", f"{action} successful")
        else:
            self._record_event(owner, "Warning", "FailedCreate", f"{action} failed error: {error}")

    async def _create_replica(self, owner: MutableObject, number: int, update: str) -> bool:
        name = f"{owner['metadata']['name']}-{number}"
        namespace = owner["metadata"]["namespace"]
        workload = Workload(owner)
        claimed = {template.name for template in workload.claim_templates}
        volumes = [volume.json for volume in workload.pod_spec.volumes if volume["name"] not in claimed]
        for template in workload.claim_templates:
            claim = f"{template.name}-{name}"
            volumes.append({"name": template.name, "persistentVolumeClaim": {"claimName": claim}})
            existing_claim = self.view.read("PersistentVolumeClaim", namespace, claim)
            if existing_claim.is_being_deleted:
                self._report_creation(owner, name, f"pvc {claim} is being deleted")
                return False
            if not existing_claim:
                metadata = {"labels": {**workload.match_labels, **template.labels}}
                spec = {"volumeMode": "Filesystem", **template["spec"]}
                await self.writer.create(build_object("PersistentVolumeClaim", namespace, claim, metadata, spec=spec))
        labels = {
            REVISION: update,
            "statefulset.kubernetes.io/pod-name": name,
            "apps.kubernetes.io/pod-index": str(number),
        }
        subdomain = owner["spec"].get("serviceName", "")
        return await self._create_pod(owner, labels, name, hostname=name, subdomain=subdomain, volumes=volumes)
