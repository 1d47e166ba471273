"""Volumes: a default StorageClass, a provisioner for every class, which also expands volumes, and the binder."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.records.text.quantities import quantity
from bevel_tui.sandbox.clock import Clock
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.api_writes import ClusterWriter
from bevel_tui.sandbox.workloads.pod_requirements import claim_names
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.sandbox.workloads.work_queue import Key, Queue

DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
PROVISIONER = "sandbox.bevel-tui.io/simulated"
#: annotation of a claim that names who provisions its volume
STORAGE_PROVISIONER = "volume.kubernetes.io/storage-provisioner"
#: annotation of a volume that names who created it
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
#: the provisioner of classes whose volumes are created manually
NO_PROVISIONER = "kubernetes.io/no-provisioner"
#: provisioners of clouds, by the driver that creates the volumes today; each works in its own cloud only
CLOUD_DRIVERS = {
    "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
    "kubernetes.io/azure-disk": "disk.csi.azure.com",
    "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
}
COMPONENT = "persistentvolume-controller"
BIND_SECONDS = 0.2
#: seconds between retries of a provisioner that fails
RETRY_SECONDS = 10.0
FindFault = Callable[[MutableObject], FaultEffect | None]


class Volumes:
    """Provisions volumes and binds claims to them. With `binder` False it only provisions, because a real control
    plane binds."""

    def __init__(
        self,
        view: WatchCache,
        cluster_writer: ClusterWriter,
        clock: Clock,
        *,
        binder: bool = True,
        trouble: FindFault | None = None,
    ) -> None:
        self.view = view
        self.cluster_writer = cluster_writer
        self.clock = clock
        self.binder = binder
        self._trouble = trouble
        self.queue = Queue("volumes", self.reconcile)
        self._released: set[str] = set()
        #: the driver of the cloud that this cluster runs in: that of its oldest volumes
        self._cloud: str | None = None
        view.listen(["PersistentVolumeClaim"], self._handle_change)
        view.listen(["StorageClass"], lambda _change, _kind, _obj: self._queue_all())
        view.listen(["Pod"], self._pod)
        if binder:
            view.listen(["PersistentVolume"], self._volume)

    async def prepare(self) -> None:
        """Create the StorageClass `standard`, the default."""
        await self.cluster_writer.create(
            {
                "apiVersion": "storage.k8s.io/v1",
                "kind": "StorageClass",
                "metadata": {"name": "standard", "annotations": {DEFAULT_CLASS: "true"}},
                "provisioner": PROVISIONER,
                "reclaimPolicy": "Delete",
                "volumeBindingMode": "Immediate",
                "allowVolumeExpansion": True,
            }
        )

    def _handle_change(self, change: str, _kind: str, claim: MutableObject) -> None:
        meta = claim["metadata"]
        if change == "DELETED":
            self._released.add(meta["uid"])
        self.queue.add((meta["namespace"], meta["name"]))

    def _queue_all(self) -> None:
        for claim in self.view.all("PersistentVolumeClaim"):
            self._handle_change("", "", claim)

    def _volume(self, change: str, _kind: str, volume: MutableObject) -> None:
        """Queue the unbound claims if a volume without a claim appears."""
        if change != "DELETED" and not JsonView(volume).value("spec", "claimRef", "uid"):
            for claim in self.view.all("PersistentVolumeClaim"):
                if KubeObject(claim).phase != "Bound":
                    self._handle_change("", "", claim)

    def _pod(self, change: str, _kind: str, pod: MutableObject) -> None:
        if change == "ADDED":
            for claim in claim_names(pod):
                self.queue.add((pod["metadata"]["namespace"], claim))

    async def reconcile(self, key: Key) -> None:
        """Provision a volume for one claim and bind it, or report the reason why not."""
        for uid in tuple(self._released):
            await self._release_volume(uid)
            self._released.discard(uid)
        claim = self.view.get("PersistentVolumeClaim", *key)
        if claim is None or claim["metadata"].get("deletionTimestamp"):
            return
        if KubeObject(claim).phase in {"Bound", "Lost"}:
            await self._expand_volume(claim)
            return
        if await self._bind_existing(claim):
            return
        name = claim["spec"].get("storageClassName")
        if name is None:
            name = self._find_default_class()
            if name is None:
                self._report_waiting(
                    claim,
                    "Normal",
                    "FailedBinding",
                    "no persistent volumes available for this claim and no storage class is set",
                )
                return await self._set_pending(claim)
        storage_class = self.view.get("StorageClass", None, name)
        if storage_class is None:
            self._report_waiting(
                claim, "Warning", "ProvisioningFailed", f'storageclass.storage.k8s.io "{name}" not found'
            )
            return await self._set_pending(claim)
        if storage_class["provisioner"] == NO_PROVISIONER:
            self._report_waiting(claim, "Normal", "FailedBinding", "no persistent volumes available for this claim and no storage class is set")  # fmt: skip
            return await self._set_pending(claim)
        late = storage_class.get("volumeBindingMode") == "WaitForFirstConsumer"
        if late and not any(key[1] in claim_names(p) for p in self.view.all("Pod", key[0])):
            self._report_waiting(
                claim, "Normal", "WaitForFirstConsumer", "waiting for first consumer to be created before binding"
            )
            return await self._set_pending(claim)
        if JsonView(claim).text("spec", "dataSource", "kind") == "VolumeSnapshot":
            return await self._leave_to_driver(claim, str(storage_class["provisioner"]))
        if not self._has_driver(str(storage_class["provisioner"])):
            return await self._leave_to_driver(claim, str(storage_class["provisioner"]))
        trouble = self._trouble(claim) if self._trouble else None
        if trouble is not None:
            self.cluster_writer.event(
                claim, "Warning", trouble.reason, trouble.words(claim), str(storage_class["provisioner"])
            )
            await self._set_pending(claim)
            self.queue.add_later(key, RETRY_SECONDS / self.clock.speed)
            return None
        await self._provision_volume(claim, storage_class)
        return None

    def _has_driver(self, provisioner: str) -> bool:
        """Whether this cluster has the driver of a provisioner. The driver of another cloud never creates a volume."""
        driver = CLOUD_DRIVERS.get(provisioner, provisioner)
        if driver not in CLOUD_DRIVERS.values():
            return True
        if self._cloud is None or not self._has_cloud_volumes():
            self._cloud = driver
        return self._cloud == driver

    def _has_cloud_volumes(self) -> bool:
        for volume in self.view.read_all("PersistentVolume"):
            provisioner = volume.annotations.get(PROVISIONED_BY, "")
            if CLOUD_DRIVERS.get(provisioner, provisioner) in CLOUD_DRIVERS.values():
                return True
        return False

    async def _leave_to_driver(self, claim: MutableObject, provisioner: str) -> None:
        """Leave a claim to a driver that this module does not simulate, such as one with snapshots: it acts once the
        claim has its name [kubernetes: pkg/controller/volume/persistentvolume, provisionClaimOperationExternal]."""
        meta = claim["metadata"]
        if self.binder and STORAGE_PROVISIONER not in KubeObject(claim).annotations:
            annotation_patch = {"metadata": {"annotations": {STORAGE_PROVISIONER: provisioner}}}
            await self.cluster_writer.patch("PersistentVolumeClaim", meta["namespace"], meta["name"], annotation_patch)
        self._report_waiting(
            claim,
            "Normal",
            "ExternalProvisioning",
            f"Waiting for a volume to be created either by the external provisioner '{provisioner}' or manually by the "
            "system administrator. If volume creation is delayed, please verify that the provisioner is running and "
            "correctly registered.",
        )
        await self._set_pending(claim)

    async def _release_volume(self, uid: str) -> None:
        """Release the volume of a deleted claim, and delete it if its reclaim policy is Delete."""
        for volume in self.view.all("PersistentVolume"):
            if JsonView(volume).value("spec", "claimRef", "uid") != uid:
                continue
            if self.binder:
                await self.cluster_writer.status(volume, {"phase": "Released"})
            if volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
                await self.cluster_writer.delete(volume)

    async def _expand_volume(self, claim: MutableObject) -> None:
        """Expand a volume to the size that its claim requests, without a restart, like a CSI driver's resizer."""
        requested_size = JsonView(claim).mapping("spec", "resources", "requests").get("storage")
        current_size = JsonView(claim).value("status", "capacity", "storage")
        if not requested_size or not current_size or quantity(requested_size) <= quantity(current_size):
            return
        size, meta = {"storage": requested_size}, claim["metadata"]
        await self.cluster_writer.patch(
            "PersistentVolume", None, claim["spec"]["volumeName"], {"spec": {"capacity": size}}
        )
        await self.cluster_writer.patch(
            "PersistentVolumeClaim",
            meta["namespace"],
            meta["name"],
            {"status": {"capacity": size}},
            subresource="status",
        )
        self.cluster_writer.event(
            claim, "Normal", "FileSystemResizeSuccessful", "MountVolume.NodeExpandVolume succeeded", "kubelet"
        )

    async def _bind_existing(self, claim: MutableObject) -> bool:
        """Bind a claim to an existing volume: the one that it names, or one that is reserved for it. Returns True if
        no volume must be provisioned [kubernetes: pkg/controller/volume/persistentvolume, syncUnboundClaim]."""
        meta, volume_name = claim["metadata"], claim["spec"].get("volumeName")
        if not self.binder:
            return bool(volume_name)
        volume = self.view.get("PersistentVolume", None, volume_name) if volume_name else None
        for each in self.view.all("PersistentVolume") if not volume_name else ():
            claim_reference = JsonView(each).part("spec", "claimRef")
            if (claim_reference.get("namespace"), claim_reference.get("name")) == (
                meta["namespace"],
                meta["name"],
            ) and not claim_reference.get("uid"):
                volume = each
        if volume is None:
            if volume_name:
                await self._set_pending(claim)
            return bool(volume_name)
        holder = JsonView(volume).part("spec", "claimRef")
        if holder.get("uid") not in {None, meta["uid"]}:
            name = volume["metadata"]["name"]
            self._report_waiting(
                claim, "Warning", "FailedBinding", f'volume "{name}" already bound to a different claim.'
            )
            await self._set_pending(claim)
            return True
        new_reference = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "namespace": meta["namespace"],
            "name": meta["name"],
            "uid": meta["uid"],
        }
        await self.cluster_writer.patch(
            "PersistentVolume", None, volume["metadata"]["name"], {"spec": {"claimRef": new_reference}}
        )
        await self._record_binding(claim, volume, volume["spec"].get("storageClassName"), {})
        return True

    def _find_default_class(self) -> str | None:
        for storage_class in self.view.read_all("StorageClass"):
            if storage_class.annotations.get(DEFAULT_CLASS) == "true":
                return storage_class.name
        return None

    def _report_waiting(self, claim: MutableObject, kind: str, reason: str, message: str) -> None:
        if self.binder:
            self.cluster_writer.event(claim, kind, reason, message, COMPONENT)

    async def _set_pending(self, claim: MutableObject) -> None:
        if self.binder:
            await self.cluster_writer.status(claim, {"phase": "Pending"})

    async def _provision_volume(self, claim: MutableObject, storage_class: MutableObject) -> None:
        meta = claim["metadata"]
        volume = f"pvc-{meta['uid']}"
        modes = claim["spec"].get("accessModes") or ["ReadWriteOnce"]
        size = JsonView(claim).mapping("spec", "resources", "requests").get("storage", "1Gi")
        await self.clock.sleep(BIND_SECONDS)
        created_volume = await self.cluster_writer.create(_build_volume(volume, claim, storage_class, modes, size))
        if not self.binder:
            return
        provisioner = {STORAGE_PROVISIONER: storage_class["provisioner"]}
        bound_volume = created_volume or self.view.get("PersistentVolume", None, volume)
        if bound_volume is not None:
            await self._record_binding(claim, bound_volume, storage_class["metadata"]["name"], provisioner)
        self.cluster_writer.event(
            claim,
            "Normal",
            "ProvisioningSucceeded",
            f"Successfully provisioned volume {volume}",
            storage_class["provisioner"],
        )

    async def _record_binding(
        self, claim: MutableObject, volume: MutableObject, storage_class: str | None, notes: Mapping[str, str]
    ) -> None:
        """Record the binding in a claim and its volume."""
        meta, volume_name = claim["metadata"], volume["metadata"]["name"]
        await self.cluster_writer.patch(
            "PersistentVolume", None, volume_name, {"status": {"phase": "Bound"}}, subresource="status"
        )
        annotations = {"pv.kubernetes.io/bind-completed": "yes", "pv.kubernetes.io/bound-by-controller": "yes", **notes}
        spec = {"volumeName": volume_name, **({"storageClassName": storage_class} if storage_class else {})}
        body = {"metadata": {"annotations": annotations}, "spec": spec}
        await self.cluster_writer.patch("PersistentVolumeClaim", meta["namespace"], meta["name"], body)
        volume_spec = volume["spec"]
        status = {"phase": "Bound", "accessModes": volume_spec["accessModes"], "capacity": volume_spec["capacity"]}
        await self.cluster_writer.patch(
            "PersistentVolumeClaim", meta["namespace"], meta["name"], {"status": status}, subresource="status"
        )


def _build_volume(name: str, claim: Object, storage_class: Object, modes: list[str], size: str) -> dict[str, object]:
    meta = claim["metadata"]
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name, "annotations": {PROVISIONED_BY: storage_class["provisioner"]}},
        "spec": {
            "capacity": {"storage": size},
            "accessModes": modes,
            "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
            "storageClassName": storage_class["metadata"]["name"],
            "volumeMode": "Filesystem",
            "csi": {"driver": PROVISIONER.partition("/")[0], "volumeHandle": name},
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "namespace": meta["namespace"],
                "name": meta["name"],
                "uid": meta["uid"],
            },
        },
    }
