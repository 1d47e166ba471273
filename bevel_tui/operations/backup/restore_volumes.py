"""Create and fill the volumes of a backup that a cluster lacks, before the network is deployed again."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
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
from bevel_tui.operations.backup.decide.decide_restore import read_deployed_network
from bevel_tui.operations.backup.decide.decide_restored_volumes import RestoredVolumes, decide_restored_volumes
from bevel_tui.operations.backup.decide.pull_secrets import list_pull_secrets
from bevel_tui.operations.backup.volume_encryption import compute_digest, decrypt
from bevel_tui.operations.backup.volume_pod import (
    CONCURRENT_PODS,
    build_pull_secret,
    delete_leftover_pods,
    run_volume_pod,
)
from bevel_tui.operations.backup.volume_snapshots import claim_from, import_snapshot
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED, UNFINISHED, network_labels
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import gather_all


@dataclass(frozen=True, slots=True)
class _VolumeRestore:
    """The target cluster, and a backup with the folder of its files and the private keys that decrypt them."""

    access: ConnectedCluster
    network: Network
    backup: Backup
    folder: Path
    keys: Sequence[bytes]
    tell: Callable[[str], None]


async def check(
    backup: Backup, context: str, folder: Path, kubeconfig: str | None = None, storage_class: str | None = None
) -> None:
    """Check that `restore` has all files and can create the volumes. Changes nothing, and is called before any object is
    created. Raises BevelError."""
    await asyncio.to_thread(_verify_files, backup, folder)
    network = read_deployed_network(backup)
    Secrets.resolve(list_pull_secrets(network, backup.organization))
    async with connect_cluster(backup.cluster, context, kubeconfig) as access:
        await evaluate_in(access, partial(decide_restored_volumes, backup, network, storage_class))


async def restore(
    backup: Backup,
    context: str,
    folder: Path,
    keys: Sequence[bytes],
    *,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    tell: Callable[[str], None] = lambda text: None,
) -> int:
    """Create the missing volumes of a backup from the files in `folder` or from snapshots, and return their number.
    `storage_class` is the cluster's StorageClass for them.

    Existing volumes stay as they are, except those that an interrupted restore has not filled completely. Raises
    BevelError.
    """
    await asyncio.to_thread(_verify_files, backup, folder)
    network = read_deployed_network(backup)
    async with (
        connect_cluster(backup.cluster, context, kubeconfig) as access,
        hold_network_leases({backup.cluster: access.client}, network.name, lost=lambda why: None),
    ):
        proposal = await evaluate_in(access, partial(decide_restored_volumes, backup, network, storage_class))
        await execute(proposal, _VolumeRestore(access, network, backup, folder, keys, tell))
    return len(proposal.missing)


async def execute(proposal: RestoredVolumes, run: _VolumeRestore) -> None:
    """Create and fill the missing volumes. The caller holds the Lease. Raises BevelError and ApiError."""
    client = run.access.client
    for note in proposal.notes:
        run.tell(note)
    for step in proposal.pull_secrets:
        await create_missing(client, build_pull_secret(run.network, step))
    for temporary_class in proposal.temporary_classes:
        await create_missing(client, temporary_class)
    await _restore_volumes(run, proposal.missing)
    for temporary_class in proposal.temporary_classes:  # after an error, they stay for the next restore
        with contextlib.suppress(ApiError):  # the deployment then uses the class as it is
            await client.delete(KubeObject(temporary_class).ref)


async def _restore_volumes(run: _VolumeRestore, missing: Sequence[SavedVolume]) -> None:
    for namespace in {volume.namespace for volume in missing}:
        await delete_leftover_pods(run.access, namespace, run.network.name)
    # create all claims first, because they show a deployment that volumes are not filled yet
    for volume in missing:
        await create_missing(run.access.client, _build_claim(volume))
    available, lost = await _import_snapshots(run, missing)
    places = asyncio.Semaphore(CONCURRENT_PODS)

    async def fill_release(release: str) -> None:
        async with places:
            await _fill_volumes(run, [volume for volume in available if volume.release == release])

    await gather_all(fill_release(release) for release in dict.fromkeys(volume.release for volume in available))
    if lost:  # only now, so that the other volumes are complete
        raise lost[0]


async def _import_snapshots(
    run: _VolumeRestore, volumes: Sequence[SavedVolume]
) -> tuple[list[SavedVolume], list[BevelError]]:
    """Return the volumes whose content is available, and the errors of the others."""
    available = [volume for volume in volumes if not volume.snapshot]
    lost = []
    for volume in volumes:
        if volume.snapshot:
            run.tell(f"{volume.name}: waiting for its snapshot")
            try:
                await import_snapshot(run.access, volume.namespace, volume.snapshot, network_labels(run.network.name))
                available.append(volume)
            except BevelError as error:
                lost.append(error)
    return available, lost


def _build_claim(volume: SavedVolume) -> Object:
    claim = KubeObject(claim_from(volume.claim, volume.snapshot) if volume.snapshot else volume.claim)
    return {**claim, "metadata": {**claim.meta, "labels": {**claim.labels, UNFINISHED: "unfinished"}}}


async def _fill_volumes(run: _VolumeRestore, volumes: Sequence[SavedVolume]) -> None:
    """Fill the volumes of one release. The pod that mounts them also lets the driver create those from snapshots."""
    namespace = volumes[0].namespace
    claims = [volume.name for volume in volumes]
    completion = {"metadata": {"labels": {UNFINISHED: None}, "annotations": {RESTORED: run.backup.taken}}}
    async with run_volume_pod(run.access, run.network, namespace, claims, {}) as pod:
        for volume in volumes:
            if not volume.snapshot:
                run.tell(f"{volume.name}: filling it")
                async with pod.fill(volume.name, volume.size) as stream:
                    await decrypt(run.folder / volume.file, run.keys, stream.write)
                    await stream.read()
            ref = ObjectRef("v1", "PersistentVolumeClaim", volume.name, volume.namespace)
            await run.access.client.patch(ref, completion)


def _verify_files(backup: Backup, folder: Path) -> None:
    """Check that each file exists and belongs to this backup. Raises BevelError that names all others."""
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
            remedy="Keep all of the backup's files in the same folder. If they are lost, restore only the keys: --without-volumes",
        )
