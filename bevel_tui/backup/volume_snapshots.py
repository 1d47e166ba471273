"""Save volumes as VolumeSnapshots. The storage provider holds the data, and the backup only contains a handle to it.

The snapshots survive the deletion of the cluster or namespace, because their deletion policy is set to Retain
[kubernetes-csi/external-snapshotter, VolumeSnapshotContent].
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.backup.decide.decide_volumes import SNAPSHOTS
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.connections import read_object
from bevel_tui.platforms.common.manifest_builders import meta
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef
from bevel_tui.text.quantities import quantity

_VERSION = f"{SNAPSHOTS}/v1"
#: timeouts in seconds for taking a snapshot, for the provider to store it, and for importing it into another cluster
_TAKE_TIMEOUT = 300.0
_STORE_TIMEOUT = 6 * 3600.0
_IMPORT_TIMEOUT = 300.0
#: how many seconds an error may persist, because the controller retries after failures
_REPEATED = 60.0


async def take_snapshots(
    access: ConnectedCluster, namespace: str, wanted: Mapping[str, str], name: str, labels: Mapping[str, str]
) -> list[str]:
    """Snapshot each claim in `wanted`, which maps claims to VolumeSnapshotClasses, and return the snapshots' names.

    Waits until the snapshots have been taken. On failure, deletes them and raises BevelError or ApiError.
    """
    snapshot_names: list[str] = []
    try:
        for claim, kind in wanted.items():
            snapshot_names.append(f"{claim}-{name}")
            spec = {"volumeSnapshotClassName": kind, "source": {"persistentVolumeClaimName": claim}}
            await access.client.create(
                _build_object("VolumeSnapshot", meta(snapshot_names[-1], namespace, labels), spec)
            )
        for snapshot_name in snapshot_names:
            await _wait_for_status(access, namespace, snapshot_name, "creationTime", _TAKE_TIMEOUT, _REPEATED)
    except BaseException:
        await delete_snapshots(access, namespace, snapshot_names)
        raise
    return snapshot_names


async def wait_until_stored(access: ConnectedCluster, namespace: str, names: Sequence[str]) -> list[dict[str, str]]:
    """Wait until the snapshots are stored, and set their deletion policy to Retain.

    Returns the name, driver, handle and size of each snapshot. An error in a snapshot's status does not end the wait,
    because the controller keeps showing old errors until the snapshot is stored. Raises BevelError or ApiError.
    """
    states = [
        await _wait_for_status(access, namespace, name, "readyToUse", _STORE_TIMEOUT, _STORE_TIMEOUT) for name in names
    ]
    snapshots = []
    for name, status in zip(names, states, strict=True):
        ref = ObjectRef(_VERSION, "VolumeSnapshotContent", str(status["boundVolumeSnapshotContentName"]))
        content = await access.client.patch(ref, {"spec": {"deletionPolicy": "Retain"}})
        described = {"name": name, "driver": content["spec"]["driver"], "handle": content["status"]["snapshotHandle"]}
        snapshots.append({**described, "size": status.text("restoreSize") or "0"})
    return snapshots


async def delete_snapshots(access: ConnectedCluster, namespace: str, names: Iterable[str]) -> None:
    """Delete the snapshots of a failed backup, even if their deletion policy is Retain. Errors are ignored."""
    for name in names:
        with contextlib.suppress(ApiError, BevelError):
            ref = ObjectRef(_VERSION, "VolumeSnapshot", name, namespace)
            content = (await read_object(access, ref)).status.text("boundVolumeSnapshotContentName")
            if content:
                policy = {"spec": {"deletionPolicy": "Delete"}}
                await access.client.patch(ObjectRef(_VERSION, "VolumeSnapshotContent", content), policy)
            await access.client.delete(ref)


async def _wait_for_status(
    access: ConnectedCluster, namespace: str, name: str, field: str, seconds: float, error_timeout: float
) -> JsonView:
    """Wait until `field` is set in a snapshot's status, and return the status.

    Raises BevelError after `seconds`, or once an error has persisted for `error_timeout` seconds.
    """
    loop = asyncio.get_running_loop()
    end = loop.time() + seconds
    error = ""
    try:
        async with asyncio.timeout_at(end) as limit:
            async for change, snapshot in access.client.watch(
                _VERSION, "VolumeSnapshot", namespace, fields=f"metadata.name={name}"
            ):
                if change == "SYNCED":  # has no object, and must not clear an error that the snapshot had already
                    continue
                status = KubeObject(snapshot).status
                if status.flag(field):
                    return status
                last_error = error
                error = status.text("error", "message")
                if bool(error) != bool(last_error):
                    limit.reschedule(min(end, loop.time() + error_timeout) if error else end)
    except TimeoutError:
        pass
    command = kubectl(namespace, f"describe volumesnapshot {name}").for_context(access.context)
    raise BevelError(
        Code.STEP_FAILED,
        f"VolumeSnapshot {namespace}/{name} in cluster {access.name} "
        + (f"failed: {error}" if error else "was not ready in time"),
        remedy=advise("For details, run: ", command),
    )


async def import_snapshot(
    access: ConnectedCluster, namespace: str, snapshot: Mapping[str, str], labels: Mapping[str, str]
) -> None:
    """Import a stored snapshot into a cluster, and wait until volumes can be created from it.

    Raises BevelError if the cluster's driver cannot find the snapshot, or ApiError. The call can be retried.
    """
    name = snapshot["name"]
    if not await read_object(access, ObjectRef(_VERSION, "VolumeSnapshot", name, namespace)):
        await _create_snapshot_objects(access, namespace, snapshot, labels)
    await _wait_for_status(access, namespace, name, "readyToUse", _IMPORT_TIMEOUT, _REPEATED)


def build_claim_from_snapshot(claim: MutableObject, snapshot: Mapping[str, str]) -> MutableObject:
    """Return a copy of the claim that uses the snapshot as its data source.

    The claim is enlarged to the snapshot's size if necessary, because a driver may have provisioned more than was
    requested and rejects smaller claims [VolumeSnapshotContent, restoreSize].
    """
    resources = claim["spec"]["resources"]
    largest = max(resources["requests"]["storage"], snapshot["size"], key=quantity)
    source = {"apiGroup": SNAPSHOTS, "kind": "VolumeSnapshot", "name": snapshot["name"]}
    snapshot_spec = {"resources": {**resources, "requests": {"storage": largest}}, "dataSource": source}
    return {**claim, "spec": {**claim["spec"], **snapshot_spec}}


async def _create_snapshot_objects(
    access: ConnectedCluster, namespace: str, snapshot: Mapping[str, str], labels: Mapping[str, str]
) -> None:
    """Create a VolumeSnapshot and a VolumeSnapshotContent for a snapshot that the provider has stored.

    The VolumeSnapshotContent gets a new name each time, because one from an earlier restore stays bound to its old
    VolumeSnapshot.
    """
    name = snapshot["name"]
    content = f"{name}-{secrets.token_hex(4)}"
    spec = {
        "deletionPolicy": "Retain",
        "driver": snapshot["driver"],
        "source": {"snapshotHandle": snapshot["handle"]},
        "volumeSnapshotRef": {"name": name, "namespace": namespace},
    }
    await access.client.create(_build_object("VolumeSnapshotContent", meta(content, None, labels), spec))
    source = {"volumeSnapshotContentName": content}
    await access.client.create(_build_object("VolumeSnapshot", meta(name, namespace, labels), {"source": source}))


def _build_object(kind: str, metadata: Object, spec: Object) -> Object:
    return {"apiVersion": _VERSION, "kind": kind, "metadata": metadata, "spec": spec}
