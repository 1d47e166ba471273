"""The StatefulSet controller: numbered pods with their own claims, created in order unless the policy is Parallel."""

from __future__ import annotations

import copy

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Pod, Workload
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter, owner_reference
from bevel_tui.sandbox.workloads.jobs import is_ready, phase
from bevel_tui.sandbox.workloads.pod_templates import Controller, create_pod, dependents, template_hash
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.sandbox.workloads.work_queue import Key

REVISION = "controller-revision-hash"


def _revision_of(pod: Object) -> str | None:
    return Pod(pod).labels.get(REVISION)


class StatefulSets(Controller):
    """One cluster's StatefulSet controller."""

    kind = "StatefulSet"
    dependent = "Pod"

    def __init__(self, view: WatchCache, cluster_writer: ClusterWriter) -> None:
        super().__init__(view, cluster_writer)
        view.listen(["PersistentVolumeClaim"], self._claim)

    def _claim(self, change: str, _kind: str, claim: MutableObject) -> None:
        if change == "DELETED":  # a pod may have waited for it to go
            self._queue_neighbours(change, "", claim)

    async def reconcile(self, key: Key) -> None:
        """Do the next step for one StatefulSet and update its status."""
        owner = self.view.get("StatefulSet", *key)
        if owner is None or owner["metadata"].get("deletionTimestamp"):
            return
        namespace, name = key
        spec = owner["spec"]
        wanted_replicas = spec.get("replicas", 1)
        update = f"{name}-{template_hash(spec['template'])}"
        await self._adopt_pods(owner)
        pods = self._find_pods(owner)
        await self._run_pass(owner, pods, wanted_replicas, update)
        pods = self._find_pods(owner)
        current_set = self.view.get("StatefulSet", namespace, name) or owner
        updated = [p for p in pods.values() if _revision_of(p) == update]
        ready_pods = [p for p in pods.values() if is_ready(p)]
        current = Workload(current_set).status.text("currentRevision") or update
        rolling = Workload(owner).spec.text("updateStrategy", "type") != "OnDelete"
        if rolling and len(updated) == len(pods) == wanted_replicas and len(ready_pods) == wanted_replicas:
            current = update
        await self.cluster_writer.status(
            current_set,
            {
                "observedGeneration": owner["metadata"].get("generation", 1),
                "replicas": len(pods),
                "readyReplicas": len(ready_pods),
                "availableReplicas": len(ready_pods),
                "currentReplicas": sum(_revision_of(p) == current for p in pods.values()),
                "updatedReplicas": len(updated),
                "currentRevision": current,
                "updateRevision": update,
                "collisionCount": 0,
            },
        )

    async def _adopt_pods(self, owner: MutableObject) -> None:
        """Become the owner of the pods that a StatefulSet of the same name has left behind."""
        namespace = owner["metadata"]["namespace"]
        for number in range(owner["spec"].get("replicas", 1)):
            name = f"{owner['metadata']['name']}-{number}"
            pod = self.view.get("Pod", namespace, name)
            if pod is not None and not pod["metadata"].get("ownerReferences"):
                await self.cluster_writer.patch(
                    "Pod", namespace, name, {"metadata": {"ownerReferences": [owner_reference(owner)]}}
                )

    def _find_pods(self, owner: MutableObject) -> dict[int, MutableObject]:
        pods = {pod["metadata"]["name"].rpartition("-")[2]: pod for pod in dependents(self.view, "Pod", owner)}
        return {int(number): pod for number, pod in pods.items() if number.isdigit()}

    async def _run_pass(
        self, owner: MutableObject, pods: dict[int, MutableObject], wanted_replicas: int, update: str
    ) -> None:
        """Run one pass with the steps of [kubernetes: pkg/controller/statefulset/stateful_set_control.go,
        updateStatefulSet].

        With OrderedReady, a pod that is not ready ends the pass, whatever its template. A pod that never became ready
        is therefore not replaced after a change of the template until a user deletes it.
        """
        ordered = owner["spec"].get("podManagementPolicy", "OrderedReady") == "OrderedReady"
        for number in range(wanted_replicas):
            pod = pods.get(number)
            if pod is not None and phase(pod) in {"Failed", "Succeeded"}:
                await self.cluster_writer.delete(pod)
            elif pod is None and not await self._create_replica(owner, number, update):
                return
            elif pod is not None and is_ready(pod):
                continue
            if ordered:
                return
        for number in sorted((n for n in pods if n >= wanted_replicas), reverse=True):
            await self.cluster_writer.delete(pods[number])
            self._record_event(
                owner, "SuccessfulDelete", f"delete Pod {pods[number]['metadata']['name']} in StatefulSet"
            )
            if ordered:
                return
        strategy = Workload(owner).spec.part("updateStrategy")
        if strategy.get("type") == "OnDelete":
            return
        partition = strategy.number("rollingUpdate", "partition")
        for number in sorted((n for n in pods if partition <= n < wanted_replicas), reverse=True):
            if self._is_outdated(pods[number], update):
                await self.cluster_writer.delete(pods[number])
                self._record_event(
                    owner, "SuccessfulDelete", f"delete Pod {pods[number]['metadata']['name']} in StatefulSet"
                )
                return
            if not is_ready(pods[number]):
                return

    def _is_outdated(self, pod: MutableObject, update: str) -> bool:
        return _revision_of(pod) != update and not Pod(pod).is_being_deleted

    def _record_event(self, owner: MutableObject, reason: str, message: str) -> None:
        self.cluster_writer.event(
            owner, "Normal", reason, f"{message} {owner['metadata']['name']} successful", self.component
        )

    async def _create_replica(self, owner: MutableObject, number: int, update: str) -> bool:
        name = f"{owner['metadata']['name']}-{number}"
        namespace = owner["metadata"]["namespace"]
        volumes = [
            v
            for v in owner["spec"]["template"]["spec"].get("volumes") or ()
            if v["name"] not in {t["metadata"]["name"] for t in owner["spec"].get("volumeClaimTemplates") or ()}
        ]
        for template in owner["spec"].get("volumeClaimTemplates") or ():
            claim = f"{template['metadata']['name']}-{name}"
            volumes.append({"name": template["metadata"]["name"], "persistentVolumeClaim": {"claimName": claim}})
            existing_claim = self.view.get("PersistentVolumeClaim", namespace, claim)
            if existing_claim is not None and existing_claim["metadata"].get("deletionTimestamp"):
                message = f"create Pod {name} in StatefulSet {owner['metadata']['name']} failed error: pvc {claim} is being deleted"
                self.cluster_writer.event(owner, "Warning", "FailedCreate", message, self.component)
                return False
            if existing_claim is None:
                await self.cluster_writer.create(
                    {
                        "apiVersion": "v1",
                        "kind": "PersistentVolumeClaim",
                        "metadata": {
                            "name": claim,
                            "namespace": namespace,
                            "labels": {**Workload(owner).match_labels, **KubeObject(template).labels},
                        },
                        "spec": {"volumeMode": "Filesystem", **copy.deepcopy(template["spec"])},
                    }
                )
        labels = {
            REVISION: update,
            "statefulset.kubernetes.io/pod-name": name,
            "apps.kubernetes.io/pod-index": str(number),
        }
        spec = {"hostname": name, "subdomain": owner["spec"].get("serviceName", ""), "volumes": volumes}
        try:
            created_pod = await create_pod(
                self.view, self.cluster_writer, owner, name, owner["spec"]["template"], labels, spec
            )
        except ApiError as error:
            message = f"create Pod {name} in StatefulSet {owner['metadata']['name']} failed error: {error.message}"
            self.cluster_writer.event(owner, "Warning", "FailedCreate", message, self.component)
            if error.status == 403 and "service account" in error.message:
                return False
            raise
        if created_pod:
            self._record_event(owner, "SuccessfulCreate", f"create Pod {name} in StatefulSet")
        return True
