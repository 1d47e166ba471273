"""Simulates storage: a default StorageClass, volume provisioning and expansion for every class, and claim binding."""

from __future__ import annotations

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object, ObjectReference
from bevel_tui.sandbox.apiserver.admission.defaults import DEFAULT_CLASS
from bevel_tui.sandbox.workloads.controller import Controller, Key, object_key
from bevel_tui.sandbox.workloads.pod_requirements import claim_names
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.text.quantities import quantity

PROVISIONER = "sandbox.bevel-tui.io/simulated"
#: The claim annotation that identifies the provisioner responsible for its volume.
STORAGE_PROVISIONER = "volume.kubernetes.io/storage-provisioner"
#: The volume annotation that identifies the provisioner that created it.
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
#: The provisioner of StorageClasses whose volumes are created manually.
NO_PROVISIONER = "kubernetes.io/no-provisioner"
#: Maps the in-tree cloud provisioners to the CSI drivers that replaced them. Each works only in its own cloud.
CLOUD_DRIVERS = {
    "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
    "kubernetes.io/azure-disk": "disk.csi.azure.com",
    "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
}
BIND_SECONDS = 0.2
#: The interval between retries of a failing provisioner.
RETRY_SECONDS = 10.0
_NO_VOLUMES = "no persistent volumes available for this claim and no storage class is set"


class Volumes(Controller):
    """Provisions volumes and binds claims to them. If `binder` is False, binding is left to a real control plane."""

    kind = "PersistentVolumeClaim"
    component = "persistentvolume-controller"

    def __init__(self, world: World, site: Site, *, binder: bool) -> None:
        super().__init__(world, site)
        self.binder = binder
        self._released: set[str] = set()
        #: The driver of the cloud that this cluster runs in, inferred from its oldest volumes.
        self._cloud: str | None = None
        self.view.listen(["StorageClass"], self._queue_all)
        self.view.listen(["Pod"], self._queue_claims)
        if binder:
            self.view.listen(["PersistentVolume"], self._queue_unbound)

    async def prepare(self) -> None:
        """Create the default StorageClass, `standard`."""
        metadata = {"annotations": {DEFAULT_CLASS: "true"}}
        storage_class = build_object("StorageClass", None, "standard", metadata, provisioner=PROVISIONER)
        policies = {"reclaimPolicy": "Delete", "volumeBindingMode": "Immediate", "allowVolumeExpansion": True}
        await self.writer.create(storage_class | policies)

    def _handle_change(self, change: str, _kind: str, claim: MutableObject) -> None:
        if change == "DELETED":
            self._released.add(claim["metadata"]["uid"])
        self._add(object_key(claim))

    def _queue_all(self, *_: object) -> None:
        for claim in self.view.all("PersistentVolumeClaim"):
            self._add(object_key(claim))

    def _queue_unbound(self, change: str, _kind: str, volume: MutableObject) -> None:
        """Queue all unbound claims, and the volume's former one, when an unclaimed volume appears."""
        if change != "DELETED" and not JsonView(volume).value("spec", "claimRef", "uid"):
            for claim in self.view.all("PersistentVolumeClaim"):
                if KubeObject(claim).phase != "Bound" or claim["spec"].get("volumeName") == volume["metadata"]["name"]:
                    self._add(object_key(claim))

    def _queue_claims(self, change: str, _kind: str, pod: MutableObject) -> None:
        if change == "ADDED":
            for claim in claim_names(pod):
                self._add((pod["metadata"]["namespace"], claim))

    async def reconcile(self, key: Key) -> None:
        """Provision and bind a volume for one claim, or report why that is not possible."""
        for uid in tuple(self._released):
            await self._release_volume(uid)
            self._released.discard(uid)
        claim = self.view.get("PersistentVolumeClaim", *key)
        if claim is None:
            return
        await self._notice_lost_binding(claim)
        if claim["metadata"].get("deletionTimestamp"):
            return
        if KubeObject(claim).phase in {"Bound", "Lost"}:
            await self._expand_volume(claim)
        elif not await self._bind_existing(claim):
            await self._provide_volume(claim)

    async def _notice_lost_binding(self, claim: MutableObject) -> None:
        """Mark a bound claim as lost once its volume is only reserved for its name, and make that volume available.

        [kubernetes: pkg/controller/volume/persistentvolume, syncBoundClaim and syncVolume]
        """
        volume = self.view.read("PersistentVolume", None, KubeObject(claim).spec.text("volumeName"))
        holder = volume.spec.part_as(ObjectReference, "claimRef")
        if self.binder and KubeObject(claim).phase == "Bound" and holder.name and not holder.uid:
            await self.writer.update_status(volume, phase="Available")
            await self.writer.update_status(claim, phase="Lost")
            message = "Two claims are bound to the same volume, this one is bound incorrectly"
            self._record_event(claim, "Warning", "ClaimMisbound", message)

    async def _provide_volume(self, claim: MutableObject) -> None:
        name = claim["spec"].get("storageClassName")
        if name is None:
            name = self._find_default_class()
        if name is None:
            return await self._keep_waiting(claim, "Normal", "FailedBinding", _NO_VOLUMES)
        storage_class = self.view.get("StorageClass", None, name)
        if storage_class is None:
            message = f'storageclass.storage.k8s.io "{name}" not found'
            return await self._keep_waiting(claim, "Warning", "ProvisioningFailed", message)
        provisioner = storage_class["provisioner"]
        key = object_key(claim)
        if provisioner == NO_PROVISIONER:
            return await self._keep_waiting(claim, "Normal", "FailedBinding", _NO_VOLUMES)
        waits_for_consumer = storage_class.get("volumeBindingMode") == "WaitForFirstConsumer"
        if waits_for_consumer and not any(key[1] in claim_names(p) for p in self.view.all("Pod", key[0])):
            message = "waiting for first consumer to be created before binding"
            return await self._keep_waiting(claim, "Normal", "WaitForFirstConsumer", message)
        if JsonView(claim).text("spec", "dataSource", "kind") == "VolumeSnapshot" or not self._has_driver(provisioner):
            return await self._leave_to_driver(claim, provisioner)
        effect = self.world.active_faults.at("provision", self.site.name, claim)
        if effect:
            self.writer.event(claim, "Warning", effect.reason, effect.format_message(claim), provisioner)
            await self._set_pending(claim)
            self._add_later(key, RETRY_SECONDS / self.clock.speed)
        else:
            await self._provision_volume(claim, storage_class)

    def _has_driver(self, provisioner: str) -> bool:
        """Return whether the driver for a provisioner is installed in the cluster.

        A cluster has the driver of only one cloud, so a claim for another cloud's driver never gets a volume.
        """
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
        """Hand a claim to a driver that this module does not simulate, such as one that restores snapshots.

        The driver acts once the claim is annotated with its name [kubernetes: pkg/controller/volume/persistentvolume,
        provisionClaimOperationExternal].
        """
        if self.binder and STORAGE_PROVISIONER not in KubeObject(claim).annotations:
            await self.writer.update(claim, metadata={"annotations": {STORAGE_PROVISIONER: provisioner}})
        message = (
            f"Waiting for a volume to be created either by the external provisioner '{provisioner}' or manually by the "
            "system administrator. If volume creation is delayed, please verify that the provisioner is running and "
            "correctly registered."
        )
        await self._keep_waiting(claim, "Normal", "ExternalProvisioning", message)

    async def _release_volume(self, uid: str) -> None:
        """Release the volume of a deleted claim, and delete it if its reclaim policy is Delete."""
        for volume in self.view.all("PersistentVolume"):
            if JsonView(volume).value("spec", "claimRef", "uid") != uid:
                continue
            if self.binder:
                await self.writer.status(volume, {"phase": "Released"})
            if volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
                await self.writer.delete(volume)

    async def _expand_volume(self, claim: MutableObject) -> None:
        """Expand a volume to its claim's requested size without a restart, like a CSI driver's resizer."""
        requested_size = JsonView(claim).mapping("spec", "resources", "requests").get("storage")
        current_size = JsonView(claim).value("status", "capacity", "storage")
        if not requested_size or not current_size or quantity(requested_size) <= quantity(current_size):
            return
        size = {"storage": requested_size}
        await self.writer.patch("PersistentVolume", None, claim["spec"]["volumeName"], {"spec": {"capacity": size}})
        await self.writer.update_status(claim, capacity=size)
        message = "MountVolume.NodeExpandVolume succeeded"
        self.writer.event(claim, "Normal", "FileSystemResizeSuccessful", message, "kubelet")

    async def _bind_existing(self, claim: MutableObject) -> bool:
        """Bind a claim to the existing volume that it specifies or that is reserved for it.

        Return True if the claim does not need a new volume [kubernetes: pkg/controller/volume/persistentvolume,
        syncUnboundClaim].
        """
        meta = claim["metadata"]
        volume_name = claim["spec"].get("volumeName")
        if not self.binder:
            return bool(volume_name)
        volume = self.view.get("PersistentVolume", None, volume_name) if volume_name else None
        for candidate in self.view.all("PersistentVolume") if not volume_name else ():
            holder = JsonView(candidate).part_as(ObjectReference, "spec", "claimRef")
            if (holder.namespace, holder.name) == object_key(claim) and not holder.uid:
                volume = candidate
        if volume is None:
            if volume_name:
                await self._set_pending(claim)
            return bool(volume_name)
        if JsonView(volume).value("spec", "claimRef", "uid") not in {None, meta["uid"]}:
            message = f'volume "{volume["metadata"]["name"]}" already bound to a different claim.'
            await self._keep_waiting(claim, "Warning", "FailedBinding", message)
            return True
        await self.writer.update(volume, spec={"claimRef": _build_claim_reference(claim)})
        await self._record_binding(claim, volume, volume["spec"].get("storageClassName"), {})
        return True

    def _find_default_class(self) -> str | None:
        for storage_class in self.view.read_all("StorageClass"):
            if storage_class.annotations.get(DEFAULT_CLASS) == "true":
                return storage_class.name
        return None

    async def _keep_waiting(self, claim: MutableObject, kind: str, reason: str, message: str) -> None:
        if self.binder:
            self._record_event(claim, kind, reason, message)
        await self._set_pending(claim)

    async def _set_pending(self, claim: MutableObject) -> None:
        if self.binder:
            await self.writer.status(claim, {"phase": "Pending"})

    async def _provision_volume(self, claim: MutableObject, storage_class: MutableObject) -> None:
        name = f"pvc-{claim['metadata']['uid']}"
        provisioner = storage_class["provisioner"]
        spec = {
            "capacity": {"storage": JsonView(claim).mapping("spec", "resources", "requests").get("storage", "1Gi")},
            "accessModes": claim["spec"].get("accessModes") or ["ReadWriteOnce"],
            "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
            "storageClassName": storage_class["metadata"]["name"],
            "volumeMode": "Filesystem",
            "csi": {"driver": PROVISIONER.partition("/")[0], "volumeHandle": name},
            "claimRef": _build_claim_reference(claim),
        }
        metadata = {"annotations": {PROVISIONED_BY: provisioner}}
        await self.clock.sleep(BIND_SECONDS)
        created_volume = await self.writer.create(build_object("PersistentVolume", None, name, metadata, spec=spec))
        if not self.binder:
            return
        volume = created_volume or self.view.get("PersistentVolume", None, name)
        if volume:
            await self._record_binding(claim, volume, spec["storageClassName"], {STORAGE_PROVISIONER: provisioner})
        message = f"Successfully provisioned volume {name}"
        self.writer.event(claim, "Normal", "ProvisioningSucceeded", message, provisioner)

    async def _record_binding(
        self, claim: Object, volume: Object, storage_class: str | None, extra_annotations: Object
    ) -> None:
        """Mark a claim and its volume as bound."""
        await self.writer.update_status(volume, phase="Bound")
        annotations = {
            "pv.kubernetes.io/bind-completed": "yes",
            "pv.kubernetes.io/bound-by-controller": "yes",
            **extra_annotations,
        }
        spec = {"volumeName": volume["metadata"]["name"]}
        if storage_class:
            spec["storageClassName"] = storage_class
        await self.writer.update(claim, metadata={"annotations": annotations}, spec=spec)
        modes = volume["spec"]["accessModes"]
        capacity = volume["spec"]["capacity"]
        await self.writer.update_status(claim, phase="Bound", accessModes=modes, capacity=capacity)


def _build_claim_reference(claim: Object) -> dict[str, object]:
    identity = {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **identity}
