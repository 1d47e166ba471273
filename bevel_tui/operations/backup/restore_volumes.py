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
from bevel_tui.operations.backup import volume_snapshots
from bevel_tui.operations.backup.backup_file import Backup, SavedVolume
from bevel_tui.operations.backup.decide.decide_restore import read_deployed_network
from bevel_tui.operations.backup.decide.decide_restored_volumes import (
    RestoredVolumes,
    decide_restored_volumes,
    list_pull_secrets,
)
from bevel_tui.operations.backup.volume_encryption import compute_digest, decrypt
from bevel_tui.operations.backup.volume_pod import CONCURRENT_PODS, delete_leftover_pods, run_volume_pod
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED, UNFINISHED, network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, SecretStep
from bevel_tui.tasks import gather_all


@dataclass(frozen=True, slots=True)
class _BackupSource:
    """A backup with the folder of its files and the private keys that decrypt them."""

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
        await execute(proposal, access, network, _BackupSource(backup, folder, keys, tell))
    return len(proposal.missing)


async def execute(proposal: RestoredVolumes, access: ConnectedCluster, network: Network, source: _BackupSource) -> None:
    """Create and fill the missing volumes. The caller holds the Lease. Raises BevelError and ApiError."""
    for note in proposal.notes:
        source.tell(note)
    for step in proposal.pull_secrets:
        await _create_pull_secret(access, network, step)
    for temporary_class in proposal.temporary_classes:
        await create_missing(access.client, temporary_class)
    await _restore_volumes(access, network, source, proposal.missing)
    for temporary_class in proposal.temporary_classes:  # after an error, they stay for the next restore
        with contextlib.suppress(ApiError):  # the deployment then uses the class as it is
            await access.client.delete(KubeObject(temporary_class).ref)


async def _restore_volumes(
    access: ConnectedCluster, network: Network, source: _BackupSource, missing: Sequence[SavedVolume]
) -> None:
    for namespace in {_namespace_of(volume) for volume in missing}:
        await delete_leftover_pods(access, namespace, network.name)
    # create all claims first, because they show a deployment that volumes are not filled yet
    for volume in missing:
        await _create_claim(access, volume)
    available, lost = await _import_snapshots(access, network, source, missing)
    places = asyncio.Semaphore(CONCURRENT_PODS)

    async def fill_release(release: str) -> None:
        async with places:
            of_release = [volume for volume in available if volume.release == release]
            await _fill_volumes(access, network, source, of_release)

    await gather_all(fill_release(release) for release in dict.fromkeys(volume.release for volume in available))
    if lost:  # only now, so that the other volumes are complete
        raise lost[0]


async def _import_snapshots(
    access: ConnectedCluster, network: Network, source: _BackupSource, volumes: Sequence[SavedVolume]
) -> tuple[list[SavedVolume], list[BevelError]]:
    """Return the volumes whose content is available, and the errors of the others."""
    available, lost = [volume for volume in volumes if not volume.snapshot], []
    for volume in volumes:
        if not volume.snapshot:
            continue
        source.tell(f"{volume.name}: waiting for its snapshot")
        try:
            await volume_snapshots.import_snapshot(
                access, _namespace_of(volume), volume.snapshot, network_labels(network.name)
            )
        except BevelError as error:
            lost.append(error)
        else:
            available.append(volume)
    return available, lost


async def _create_claim(access: ConnectedCluster, volume: SavedVolume) -> None:
    claim = KubeObject(volume_snapshots.claim_from(volume.claim, volume.snapshot) if volume.snapshot else volume.claim)
    labels = {**claim.labels, UNFINISHED: "unfinished"}
    await create_missing(access.client, {**claim, "metadata": {**claim.meta, "labels": labels}})


async def _mark_complete(access: ConnectedCluster, volume: SavedVolume, backup: Backup) -> None:
    """Show that a volume has its content."""
    ref = ObjectRef("v1", "PersistentVolumeClaim", volume.name, _namespace_of(volume))
    meta = {"labels": {UNFINISHED: None}, "annotations": {RESTORED: backup.taken}}
    await access.client.patch(ref, {"metadata": meta})


def _namespace_of(volume: SavedVolume) -> str:
    return str(volume.claim["metadata"]["namespace"])


async def _fill_volumes(
    access: ConnectedCluster, network: Network, source: _BackupSource, volumes: Sequence[SavedVolume]
) -> None:
    """Fill the volumes of one release. The pod that mounts them also lets the driver create those from snapshots."""
    async with run_volume_pod(
        access, network, _namespace_of(volumes[0]), [volume.name for volume in volumes], {}
    ) as pod:
        for volume in volumes:
            if not volume.snapshot:
                source.tell(f"{volume.name}: filling it")
                async with pod.fill(volume.name, volume.size) as stream:
                    await decrypt(source.folder / volume.file, source.keys, stream.write)
                    await stream.read()
            await _mark_complete(access, volume, source.backup)


async def _create_pull_secret(access: ConnectedCluster, network: Network, step: SecretStep) -> None:
    meta = {"name": step.name, "namespace": step.namespace, "labels": network_labels(network.name)}
    data = Secrets.resolve([step]).data(step)
    await create_missing(
        access.client, {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": step.secret_type, "data": data}
    )


def _verify_files(backup: Backup, folder: Path) -> None:
    """Check that each file exists and belongs to this backup. Raises BevelError that names all others."""
    wrong = []
    for volume in backup.volumes:
        if not volume.snapshot:
            try:
                if compute_digest(folder / volume.file) != volume.digest:
                    wrong.append(f"{folder / volume.file} is corrupted or belongs to another backup")
            except OSError as error:
                wrong.append(
                    f"{folder / volume.file}, which contains volume {volume.name}, cannot be read: {error.strerror}"
                )
    if wrong:
        raise BevelError(
            Code.USAGE,
            f"{wrong[0]}. Nothing was changed.",
            details=tuple(wrong[1:]),
            remedy="Keep all of the backup's files in the same folder. If they are lost, restore only the keys: --without-volumes",
        )
