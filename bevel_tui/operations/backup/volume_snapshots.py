"""Save volumes as VolumeSnapshots. The storage provider keeps the content, and the backup contains only its handle.

The snapshots remain if the cluster or namespace is deleted, because their deletion policy becomes Retain
[kubernetes-csi/external-snapshotter, VolumeSnapshotContent].
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.backup.decide.decide_volumes import SNAPSHOTS
from bevel_tui.operations.connections import read_object
from bevel_tui.platforms.common.manifest_builders import meta
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.records.text.quantities import quantity
from bevel_tui.records.text.shell import kubectl

_VERSION = f"{SNAPSHOTS}/v1"
#: timeouts in seconds until a snapshot is taken, until the provider has stored it, and until another cluster knows it
_CUT = 300.0
_STORED = 6 * 3600.0
_KNOWN = 300.0
#: seconds for which an error may persist; the controller repeats what has failed
_REPEATED = 60.0


async def take_snapshots(
    access: ConnectedCluster, namespace: str, wanted: Mapping[str, str], name: str, labels: Mapping[str, str]
) -> list[str]:
    """Create a snapshot of each claim in `wanted`, which maps claims to classes, and wait until they are taken.

    Returns the names of the snapshots. Raises BevelError and ApiError; the snapshots are deleted then.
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
            await _wait_for_status(access, namespace, snapshot_name, "creationTime", _CUT, _REPEATED)
    except BaseException:
        await delete_snapshots(access, namespace, snapshot_names)
        raise
    return snapshot_names


async def wait_until_stored(access: ConnectedCluster, namespace: str, names: Sequence[str]) -> list[dict[str, str]]:
    """Wait until snapshots are stored. Then set their deletion policy to Retain, and return the name, driver, handle and
    size of each.

    An error does not end the wait, because the controller shows an old one until the snapshot is stored. Raises
    BevelError and ApiError.
    """
    states = [await _wait_for_status(access, namespace, name, "readyToUse", _STORED, _STORED) for name in names]
    snapshots = []
    for name, status in zip(names, states, strict=True):
        ref = ObjectRef(_VERSION, "VolumeSnapshotContent", str(status["boundVolumeSnapshotContentName"]))
        content = await access.client.patch(ref, {"spec": {"deletionPolicy": "Retain"}})
        described = {"name": name, "driver": content["spec"]["driver"], "handle": content["status"]["snapshotHandle"]}
        snapshots.append({**described, "size": status.text("restoreSize") or "0"})
    return snapshots


async def delete_snapshots(access: ConnectedCluster, namespace: str, names: Iterable[str]) -> None:
    """Delete snapshots of a backup that has failed, also those that the provider would retain. What cannot be deleted
    stays."""
    for name in names:
        with contextlib.suppress(ApiError, BevelError):
            ref = ObjectRef(_VERSION, "VolumeSnapshot", name, namespace)
            content = (await read_object(access, ref)).status.text("boundVolumeSnapshotContentName")
            if content:
                policy = {"spec": {"deletionPolicy": "Delete"}}
                await access.client.patch(ObjectRef(_VERSION, "VolumeSnapshotContent", content), policy)
            await access.client.delete(ref)


async def _wait_for_status(
    access: ConnectedCluster, namespace: str, name: str, field: str, seconds: float, patience: float
) -> JsonView:
    """Wait until a field of a snapshot's status is set, and return the status. An error may persist for `patience`
    seconds."""
    loop = asyncio.get_running_loop()
    end = loop.time() + seconds
    error = ""
    try:
        async with asyncio.timeout_at(end) as limit:
            async for _, snapshot in access.client.watch(
                _VERSION, "VolumeSnapshot", namespace, fields=f"metadata.name={name}"
            ):
                status = KubeObject(snapshot).status
                if status.flag(field):
                    return status
                last_error = error
                error = status.text("error", "message")
                if bool(error) != bool(last_error):
                    limit.reschedule(min(end, loop.time() + patience) if error else end)
    except TimeoutError:
        pass
    raise BevelError(
        Code.STEP_FAILED,
        f"VolumeSnapshot {namespace}/{name} in cluster {access.name} "
        + (f"failed: {error}" if error else "was not ready in time"),
        remedy=f"See: {kubectl(access.context, namespace)} describe volumesnapshot {name}",
    )


async def import_snapshot(
    access: ConnectedCluster, namespace: str, snapshot: Mapping[str, str], labels: Mapping[str, str]
) -> None:
    """Make a stored snapshot known to a cluster, and wait until volumes can be made from it.

    Raises BevelError if the cluster's driver does not find it, and ApiError. The next call begins again.
    """
    name = snapshot["name"]
    if not await read_object(access, ObjectRef(_VERSION, "VolumeSnapshot", name, namespace)):
        await _create_snapshot_objects(access, namespace, snapshot, labels)
    await _wait_for_status(access, namespace, name, "readyToUse", _KNOWN, _REPEATED)


def claim_from(claim: MutableObject, snapshot: Mapping[str, str]) -> MutableObject:
    """A claim for a volume from a snapshot. It is at least as large as the snapshot, because a driver may have made the
    volume larger than its claim, and refuses smaller ones [VolumeSnapshotContent, restoreSize]."""
    resources = claim["spec"]["resources"]
    largest = max(resources["requests"]["storage"], snapshot["size"], key=quantity)
    source = {"apiGroup": SNAPSHOTS, "kind": "VolumeSnapshot", "name": snapshot["name"]}
    snapshot_spec = {"resources": {**resources, "requests": {"storage": largest}}, "dataSource": source}
    return {**claim, "spec": {**claim["spec"], **snapshot_spec}}


async def _create_snapshot_objects(
    access: ConnectedCluster, namespace: str, snapshot: Mapping[str, str], labels: Mapping[str, str]
) -> None:
    """Create the objects for a snapshot that the provider has.

    The content has a new name each time, because one that was restored before stays bound to its former VolumeSnapshot.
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
