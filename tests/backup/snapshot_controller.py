"""Plays a storage driver with snapshots in simulated clusters, as external-snapshotter v8.7 and a CSI driver do.

A snapshot is first cut, then stored, and only then ready. Errors are repeated, and an old one is shown until the snapshot
is ready. A content stays bound to the VolumeSnapshot that it was restored for.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import Any

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.workloads.volumes import STORAGE_PROVISIONER
from bevel_tui.text.quantities import quantity

GROUP = "snapshot.storage.k8s.io"
VERSION = f"{GROUP}/v1"
DRIVER = "sandbox.bevel-tui.io"
#: seconds for each of the driver's steps
STEP = 0.1

Object = dict[str, Any]


@dataclass(frozen=True)
class Stored:
    """What the provider keeps: the content, and the size in bytes of the volume."""

    content: bytes
    size: int


class SnapshotController:
    """One provider: what it has stored can be used in every cluster. `stored` holds snapshots by their handle.

    `failures` is how often the driver still fails to cut a snapshot, `smallest` the size in bytes of its smallest volume.
    """

    def __init__(self, *, failures: int = 0, smallest: int = 0) -> None:
        self.stored: dict[str, Stored] = {}
        self.failures = failures
        self.smallest = smallest

    async def install(self, client: KubeClient, *, with_class: bool = True) -> None:
        """The kinds, and a VolumeSnapshotClass of the sandbox's driver."""
        for kind, scope, fields in (
            ("VolumeSnapshotClass", "Cluster", ("driver", "deletionPolicy")),
            ("VolumeSnapshotContent", "Cluster", ("spec",)),
            ("VolumeSnapshot", "Namespaced", ("spec",)),
        ):
            plural = kind.lower() + ("es" if kind.endswith("Class") else "s")
            schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "required": list(fields)}
            version: Object = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
            if not kind.endswith("Class"):
                version["subresources"] = {"status": {}}
            await client.create(
                {
                    "apiVersion": "apiextensions.k8s.io/v1",
                    "kind": "CustomResourceDefinition",
                    "metadata": {"name": f"{plural}.{GROUP}"},
                    "spec": {
                        "group": GROUP,
                        "scope": scope,
                        "names": {"kind": kind, "listKind": f"{kind}List", "plural": plural, "singular": kind.lower()},
                        "versions": [version],
                    },
                }
            )
        await asyncio.sleep(STEP)
        if with_class:
            meta = {"name": "snapshots"}
            await client.create(
                {
                    "apiVersion": VERSION,
                    "kind": "VolumeSnapshotClass",
                    "metadata": meta,
                    "driver": DRIVER,
                    "deletionPolicy": "Delete",
                }
            )

    async def run(self, client: KubeClient, volumes: Any) -> None:
        """Take, import and delete snapshots, and provision claims from them, for ever. `volumes` are the cluster's."""
        async with asyncio.TaskGroup() as group:
            group.create_task(self._snapshots(group, client, volumes))
            group.create_task(self._claims(group, client, volumes))

    async def _snapshots(self, group: asyncio.TaskGroup, client: KubeClient, volumes: Any) -> None:
        async for change, found in client.watch(VERSION, "VolumeSnapshot"):
            if change == "DELETED":
                group.create_task(self._deleted(client, found))
            elif change == "ADDED" and not (found.get("status") or {}).get("readyToUse"):
                source = found["spec"]["source"]
                assert len(source) == 1, "exactly one source is allowed"
                if "persistentVolumeClaimName" in source:
                    group.create_task(self._take(client, volumes, found))
                else:
                    group.create_task(self._import(client, found))

    async def _take(self, client: KubeClient, volumes: Any, snapshot: Object) -> None:
        meta, spec = snapshot["metadata"], snapshot["spec"]
        kind = await client.get(ObjectRef(VERSION, "VolumeSnapshotClass", spec["volumeSnapshotClassName"]))
        wanted = ObjectRef(
            "v1", "PersistentVolumeClaim", spec["source"]["persistentVolumeClaimName"], meta["namespace"]
        )
        claim = await client.get(wanted)
        assert kind is not None and claim is not None and claim["status"]["phase"] == "Bound"
        volume, content = claim["spec"]["volumeName"], f"snapcontent-{meta['uid']}"
        reference = {"name": meta["name"], "namespace": meta["namespace"], "uid": meta["uid"]}
        body = {"driver": kind["driver"], "deletionPolicy": kind["deletionPolicy"], "source": {"volumeHandle": volume}}
        await client.create(_content(content, {**body, "volumeSnapshotRef": reference}))
        await _state(client, snapshot, {"boundVolumeSnapshotContentName": content, "readyToUse": False})
        while self.failures:
            self.failures -= 1
            await _state(client, snapshot, {"error": {"message": "Failed to take snapshot: DeadlineExceeded"}})
            await asyncio.sleep(STEP)
        handle = f"snap-{len(self.stored)}"
        size = max(int(quantity(claim["status"]["capacity"]["storage"])), self.smallest)
        self.stored[handle] = Stored(volumes.read(volume), size)
        await self._report(client, snapshot, content, handle, ready=False)
        await asyncio.sleep(STEP)
        await self._report(client, snapshot, content, handle, ready=True)

    async def _import(self, client: KubeClient, snapshot: Object) -> None:
        meta, name = snapshot["metadata"], snapshot["spec"]["source"]["volumeSnapshotContentName"]
        content = await client.get(ObjectRef(VERSION, "VolumeSnapshotContent", name))
        assert content is not None
        reference = content["spec"]["volumeSnapshotRef"]
        if reference.get("uid") not in {None, meta["uid"]}:
            words = f"VolumeSnapshotContent [{name}] is bound to a different snapshot"
            return await _state(client, snapshot, {"error": {"message": words}})
        assert (reference["name"], reference["namespace"]) == (meta["name"], meta["namespace"])
        bound = {"spec": {"volumeSnapshotRef": {"uid": meta["uid"]}}}
        await client.patch(ObjectRef(VERSION, "VolumeSnapshotContent", name), bound)
        handle = content["spec"]["source"]["snapshotHandle"]
        if handle not in self.stored:
            words = f"Failed to check and update snapshot content: snapshot {handle} not found"
            return await _state(client, snapshot, {"readyToUse": False, "error": {"message": words}})
        return await self._report(client, snapshot, name, handle, ready=True)

    async def _report(self, client: KubeClient, snapshot: Object, content: str, handle: str, *, ready: bool) -> None:
        size = self.stored[handle].size
        status = {"snapshotHandle": handle, "creationTime": 1, "readyToUse": ready, "restoreSize": size}
        ref = ObjectRef(VERSION, "VolumeSnapshotContent", content)
        await client.patch(ref, {"status": status}, subresource="status")
        told: Object = {"boundVolumeSnapshotContentName": content, "creationTime": "2027-03-01T00:00:00Z"}
        told |= {"readyToUse": ready, "restoreSize": str(size), **({"error": None} if ready else {})}
        await _state(client, snapshot, told)

    async def _deleted(self, client: KubeClient, snapshot: Object) -> None:
        name = (snapshot.get("status") or {}).get("boundVolumeSnapshotContentName")
        content = await client.get(ObjectRef(VERSION, "VolumeSnapshotContent", name)) if name else None
        if content is not None and content["spec"]["deletionPolicy"] == "Delete":
            self.stored.pop((content.get("status") or {}).get("snapshotHandle"), None)
            await client.delete(ObjectRef(VERSION, "VolumeSnapshotContent", content["metadata"]["name"]))

    async def _claims(self, group: asyncio.TaskGroup, client: KubeClient, volumes: Any) -> None:
        begun: set[str] = set()
        async for change, claim in client.watch("v1", "PersistentVolumeClaim"):
            meta = claim.get("metadata") or {}
            if change == "DELETED" or not (claim.get("spec") or {}).get("dataSource") or meta["uid"] in begun:
                continue
            if STORAGE_PROVISIONER in (meta.get("annotations") or {}) and not claim["spec"].get("volumeName"):
                begun.add(meta["uid"])
                group.create_task(self._provision(client, volumes, claim))

    async def _provision(self, client: KubeClient, volumes: Any, claim: Object) -> None:
        """Make a volume from a snapshot that is ready and not larger than the claim."""
        meta, spec = claim["metadata"], claim["spec"]
        ref = ObjectRef(VERSION, "VolumeSnapshot", spec["dataSource"]["name"], meta["namespace"])
        while not ((await client.get(ref) or {}).get("status") or {}).get("readyToUse"):
            await asyncio.sleep(STEP)
        snapshot = await client.get(ref)
        assert snapshot is not None
        content = ObjectRef(VERSION, "VolumeSnapshotContent", snapshot["status"]["boundVolumeSnapshotContentName"])
        stored = self.stored[(await client.get(content) or {})["status"]["snapshotHandle"]]
        size = spec["resources"]["requests"]["storage"]
        if quantity(size) < stored.size:
            return  # the driver refuses it for ever, and the claim stays Pending
        name = f"pvc-{meta['uid']}"
        volumes.write(name, stored.content)
        await client.create(
            {
                "apiVersion": "v1",
                "kind": "PersistentVolume",
                "metadata": {"name": name},
                "spec": {
                    "capacity": {"storage": size},
                    "accessModes": spec["accessModes"],
                    "persistentVolumeReclaimPolicy": "Delete",
                    "storageClassName": spec["storageClassName"],
                    "csi": {"driver": DRIVER, "volumeHandle": name},
                    "claimRef": {"namespace": meta["namespace"], "name": meta["name"]},
                },
            }
        )


def _content(name: str, spec: Object) -> Object:
    return {"apiVersion": VERSION, "kind": "VolumeSnapshotContent", "metadata": {"name": name}, "spec": spec}


async def _state(client: KubeClient, snapshot: Object, status: Object) -> None:
    meta = snapshot["metadata"]
    ref = ObjectRef(VERSION, "VolumeSnapshot", meta["name"], meta["namespace"])
    if await client.get(ref) is not None:
        await client.patch(ref, {"status": status}, subresource="status")
