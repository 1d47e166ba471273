"""Create and fill the volumes of a backup that a cluster lacks, before the network is deployed again."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from bevel_tui.backup import volume_snapshots
from bevel_tui.backup.encrypted_backup_file import Backup, Volume
from bevel_tui.backup.restore import read_deployed_network
from bevel_tui.backup.storage_classes import assign_cluster_classes, provide_classes, temporary_classes
from bevel_tui.backup.volume_encryption import compute_digest, decrypt
from bevel_tui.backup.volume_pod import CONCURRENT_PODS, delete_leftover_pods, run_volume_pod
from bevel_tui.clusters.connect_clusters import cluster_error, connect_client
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.labels import RESTORED, UNFINISHED, network_labels
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.clusters.state.lease import hold_network_leases
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.release_steps import secret_steps
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Storage
from bevel_tui.records.objects import get_annotations, get_labels
from bevel_tui.records.steps import ObjectRef, SecretStep


@dataclass(frozen=True, slots=True)
class _Source:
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
    Secrets.resolve(_pull_secret_steps(network, backup.organization))
    client = await connect_client(context, kubeconfig)
    access = Access(backup.cluster, context, None, client)
    try:
        missing = [volume for volume in backup.volumes if await _is_missing(access, volume)]
        missing = await assign_cluster_classes(client, missing, _find_storage(network, backup), storage_class)
        await temporary_classes(client, missing, _find_storage(network, backup), storage_class)
        if any(volume.snapshot for volume in missing):
            await volume_snapshots.insist_on_controller(access)
    except ApiError as error:
        raise cluster_error(client, error) from None
    finally:
        await client.close()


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
    client = await connect_client(context, kubeconfig)
    access = Access(backup.cluster, context, None, client)
    try:
        async with hold_network_leases({backup.cluster: client}, network.name, lost=lambda why: None):
            await _create_pull_secret(access, network, backup.organization)
            missing = [volume for volume in backup.volumes if await _is_missing(access, volume)]
            for volume in backup.volumes:
                if volume not in missing:
                    tell(await _describe_existing_volume(access, volume))
            missing = await assign_cluster_classes(client, missing, _find_storage(network, backup), storage_class)
            classes = await temporary_classes(client, missing, _find_storage(network, backup), storage_class)
            async with provide_classes(client, classes):
                await _restore_volumes(access, network, _Source(backup, folder, keys, tell), missing)
        return len(missing)
    except ApiError as error:
        raise cluster_error(client, error) from None
    finally:
        await client.close()


async def _restore_volumes(access: Access, network: Network, source: _Source, missing: Sequence[Volume]) -> None:
    for namespace in {_namespace_of(volume) for volume in missing}:
        await delete_leftover_pods(access, namespace, network.name)
    # create all claims first, because they show a deployment that volumes are not filled yet
    for volume in missing:
        await _create_claim(access, volume)
    available = [volume for volume in missing if not volume.snapshot]
    lost: list[BevelError] = []  # complete the other volumes first
    for volume in missing:
        if volume.snapshot:
            source.tell(f"{volume.name}: waiting for its snapshot")
            try:
                await volume_snapshots.import_snapshot(
                    access, _namespace_of(volume), volume.snapshot, network_labels(network.name)
                )
            except BevelError as error:
                lost.append(error)
            else:
                available.append(volume)
    places = asyncio.Semaphore(CONCURRENT_PODS)

    async def fill_release(release: str) -> None:
        async with places:
            of_release = [volume for volume in available if volume.release == release]
            await _fill_volumes(access, network, source, of_release)

    await gather_all(fill_release(release) for release in dict.fromkeys(volume.release for volume in available))
    if lost:
        raise lost[0]


def _find_storage(network: Network, backup: Backup) -> Storage | None:
    return next((cluster.storage for cluster in network.clusters if cluster.name == backup.cluster), None)


async def _describe_existing_volume(access: Access, volume: Volume) -> str:
    """A sentence about a volume that the cluster has already."""
    claim = await access.client.get(ObjectRef("v1", "PersistentVolumeClaim", volume.name, _namespace_of(volume)))
    if RESTORED in get_annotations(claim or {"metadata": {}}):
        return f"{volume.name} was already restored and is left unchanged"
    return (
        f"{volume.name} already exists and keeps its content, which differs from the backup. To use the backup's content, "
        f"back up this volume, stop {volume.release}, delete the PersistentVolumeClaim, and restore again"
    )


async def _create_claim(access: Access, volume: Volume) -> None:
    claim = volume_snapshots.claim_from(volume.claim, volume.snapshot) if volume.snapshot else volume.claim
    meta = claim["metadata"]
    labels = {**(meta.get("labels") or {}), UNFINISHED: "unfinished"}
    await create_missing(access.client, {**claim, "metadata": {**meta, "labels": labels}})


async def _mark_complete(access: Access, volume: Volume, backup: Backup) -> None:
    """Show that a volume has its content."""
    ref = ObjectRef("v1", "PersistentVolumeClaim", volume.name, _namespace_of(volume))
    meta = {"labels": {UNFINISHED: None}, "annotations": {RESTORED: backup.taken}}
    await access.client.patch(ref, {"metadata": meta})


def _namespace_of(volume: Volume) -> str:
    return str(volume.claim["metadata"]["namespace"])


async def _fill_volumes(access: Access, network: Network, source: _Source, volumes: Sequence[Volume]) -> None:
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


def _pull_secret_steps(network: Network, organization: str) -> list[SecretStep]:
    """The step for the Secret with the login of a private registry, if the network has one."""
    if network.registry is None:
        return []
    org = next(candidate for candidate in network.organizations if candidate.name == organization)
    return [step for step in secret_steps(network, org) if step.name == network.registry.pull_secret]


async def _create_pull_secret(access: Access, network: Network, organization: str) -> None:
    """Create the Secret with the login of a private registry. The pod that fills volumes needs it before the
    deployment."""
    for step in _pull_secret_steps(network, organization):
        if await access.client.get(ObjectRef("v1", "Secret", step.name, step.namespace)) is None:
            meta = {"name": step.name, "namespace": step.namespace, "labels": network_labels(network.name)}
            data = Secrets.resolve([step]).data(step)
            await access.client.create(
                {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": step.secret_type, "data": data}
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


async def _is_missing(access: Access, volume: Volume) -> bool:
    claim = await access.client.get(ObjectRef("v1", "PersistentVolumeClaim", volume.name, _namespace_of(volume)))
    return claim is None or UNFINISHED in get_labels(claim)
