"""Recreate missing volumes from a backup, before the network is redeployed."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import connect_cluster, evaluate_in
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.clusters.state.lease import hold_network_leases
from bevel_tui.network.model import Network
from bevel_tui.operations.backup.backup_file import Backup, SavedVolume
from bevel_tui.operations.backup.decide.backup_source import list_volume_origins
from bevel_tui.operations.backup.decide.decide_restore import read_deployed_network
from bevel_tui.operations.backup.decide.decide_restored_volumes import RestoredVolumes, decide_restored_volumes
from bevel_tui.operations.backup.volume_encryption import compute_digest, decrypt
from bevel_tui.operations.backup.volume_snapshots import build_claim_from_snapshot, import_snapshot
from bevel_tui.operations.volumes.read_positions import record_positions
from bevel_tui.operations.volumes.volume_pod import (
    CONCURRENT_PODS,
    LONG_IDLE_TIMEOUT,
    VolumePod,
    build_pull_secret,
    delete_leftover_pods,
    run_volume_pod,
)
from bevel_tui.plan.decide.pull_secrets import list_pull_secrets
from bevel_tui.plan.observed import data_origins
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED, UNFINISHED, network_labels
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_all


@dataclass(frozen=True, slots=True)
class _VolumeRestore:
    """The inputs of a volume restore: the target cluster, the backup, its directory and the keys that decrypt its
    files.
    """

    access: ConnectedCluster
    network: Network
    backup: Backup
    folder: Path
    keys: Sequence[bytes]
    tell: Callable[[str], None]


async def check(
    backup: Backup,
    context: str,
    folder: Path,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    allowed: Collection[str] = (),
) -> None:
    """Check that all of the backup's files are present and that the volumes can be created. Raises BevelError if not.

    This changes nothing, and is called before any object is restored.
    """
    await asyncio.to_thread(_verify_files, backup, folder)
    network = read_deployed_network(backup)
    Secrets.resolve(list_pull_secrets(network, backup.organization))
    async with connect_cluster(backup.cluster, context, kubeconfig) as access:
        rule = partial(decide_restored_volumes, backup, network, storage_class, allowed)
        await evaluate_in(access, rule, backup.network)


async def restore(
    backup: Backup,
    context: str,
    folder: Path,
    keys: Sequence[bytes],
    *,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    allowed: Collection[str] = (),
    tell: Callable[[str], None] = lambda text: None,
) -> int:
    """Restore the backup's missing volumes from the files in `folder` or from snapshots, and return how many were
    restored.

    `storage_class` is the existing StorageClass to use. Existing volumes are left unchanged, unless an interrupted
    restore left them incomplete. Raises BevelError.
    """
    await asyncio.to_thread(_verify_files, backup, folder)
    network = read_deployed_network(backup)
    async with (
        connect_cluster(backup.cluster, context, kubeconfig) as access,
        hold_network_leases({backup.cluster: access.client}, network.name, lost=lambda why: None),
    ):
        rule = partial(decide_restored_volumes, backup, network, storage_class, allowed)
        proposal = await evaluate_in(access, rule, backup.network)
        await execute(proposal, _VolumeRestore(access, network, backup, folder, keys, tell))
    return len(proposal.missing)


async def execute(proposal: RestoredVolumes, run: _VolumeRestore) -> None:
    """Create and fill the missing volumes. The caller must hold the Lease. Raises BevelError or ApiError."""
    client = run.access.client
    for note in proposal.notes:
        run.tell(note)
    for step in proposal.pull_secrets:
        await create_missing(client, build_pull_secret(run.network, step))
    for temporary_class in proposal.temporary_classes:
        await create_missing(client, temporary_class)
    await _restore_volumes(run, proposal.missing, proposal.unused)
    for temporary_class in proposal.temporary_classes:  # skipped after an error, so the next restore can reuse them
        with contextlib.suppress(ApiError):  # if the class remains, the deployment uses it as is
            await client.delete(KubeObject(temporary_class).ref)


async def _restore_volumes(run: _VolumeRestore, missing: Sequence[SavedVolume], unused: Sequence[SavedVolume]) -> None:
    for namespace in {volume.namespace for volume in (*missing, *unused)}:
        await delete_leftover_pods(run.access, namespace, run.network.name)
    # create all claims first, so that a deployment can see that the volumes are not filled yet
    for volume in missing:
        await create_missing(run.access.client, _build_claim(run.backup, volume))
    available, errors = await _import_snapshots(run, missing)
    available += unused
    pod_slots = asyncio.Semaphore(CONCURRENT_PODS)

    async def fill_release(release: str) -> None:
        async with pod_slots:
            await _fill_volumes(run, [volume for volume in available if volume.release == release], unused)

    await gather_all(fill_release(release) for release in dict.fromkeys(volume.release for volume in available))
    if errors:  # raise last, so that the other volumes are restored first
        raise errors[0]


async def _import_snapshots(
    run: _VolumeRestore, volumes: Sequence[SavedVolume]
) -> tuple[list[SavedVolume], list[BevelError]]:
    """Import the snapshots. Return the volumes whose data is available, and an error for each failed import."""
    available = [volume for volume in volumes if not volume.snapshot]
    errors = []
    for volume in volumes:
        if volume.snapshot:
            run.tell(f"{volume.name}: waiting for the snapshot")
            try:
                await import_snapshot(run.access, volume.namespace, volume.snapshot, network_labels(run.network.name))
                available.append(volume)
            except BevelError as error:
                errors.append(error)
    return available, errors


def _build_claim(backup: Backup, volume: SavedVolume) -> Object:
    claim = KubeObject(build_claim_from_snapshot(volume.claim, volume.snapshot) if volume.snapshot else volume.claim)
    labels = {**claim.labels, UNFINISHED: "unfinished", data_origins.RESTORED_FOR: backup.network}
    return {**claim, "metadata": {**claim.meta, "labels": labels}}


def build_completion_patch(backup: Backup, volume: SavedVolume) -> Object:
    """Return the patch for a filled claim. An interrupted restore may have created it from another backup."""
    annotations = {
        **KubeObject(volume.claim).annotations,
        RESTORED: backup.taken,
        data_origins.IDLE_SINCE: backup.taken,
        data_origins.RESTORED_FROM: data_origins.format_origins(list_volume_origins(backup, volume)),
    }
    return {"metadata": {"labels": {UNFINISHED: None}, "annotations": annotations}}


async def _fill_volumes(run: _VolumeRestore, volumes: Sequence[SavedVolume], filled: Collection[SavedVolume]) -> None:
    """Fill the volumes of one release, unless they are `filled` already, and record where their chains end.

    Mounting them in a pod also makes the driver provision the volumes that come from snapshots.
    """
    namespace = volumes[0].namespace
    claims = [volume.name for volume in volumes]
    async with run_volume_pod(run.access, run.network, namespace, claims, {}, LONG_IDLE_TIMEOUT) as pod:
        for volume in volumes:
            if volume not in filled:
                await _fill_volume(run, pod, volume)
            await record_positions(pod, run.network, volume.name, run.tell)


async def _fill_volume(run: _VolumeRestore, pod: VolumePod, volume: SavedVolume) -> None:
    if not volume.snapshot:
        run.tell(f"{volume.name}: restoring data")
        async with pod.fill(volume.name, volume.size) as stream:
            await decrypt(run.folder / volume.file, run.keys, stream.write)
            await stream.read()
    ref = ObjectRef("v1", "PersistentVolumeClaim", volume.name, volume.namespace)
    await run.access.client.patch(ref, build_completion_patch(run.backup, volume))


def _verify_files(backup: Backup, folder: Path) -> None:
    """Check that every volume file exists and belongs to this backup.

    Raises BevelError listing the files that do not.
    """
    wrong = []
    for volume in (volume for volume in backup.volumes if not volume.snapshot):
        path = folder / volume.file
        try:
            if compute_digest(path) != volume.digest:
                wrong.append(f"{path} is corrupted or belongs to another backup")
        except OSError as error:
            wrong.append(f"{path}, which contains volume {volume.name}, cannot be read: {error.strerror}")
    if wrong:
        raise BevelError(
            Code.USAGE,
            f"{wrong[0]}. Nothing was changed.",
            details=tuple(wrong[1:]),
            remedy="Keep all of the backup's files in one directory. If they are lost, restore only the keys with --without-volumes.",
        )
