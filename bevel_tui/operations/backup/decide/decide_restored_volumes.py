"""Which volumes of a backup a restore creates, and with which StorageClasses."""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.network.model import Network
from bevel_tui.operations.backup.backup_file import Backup, SavedVolume
from bevel_tui.operations.backup.decide.decide_volumes import SNAPSHOTS
from bevel_tui.operations.backup.decide.storage_classes import assign_cluster_classes, list_temporary_classes
from bevel_tui.plan.running.running import Running, UnknownKind, apply_to_each
from bevel_tui.platforms.common.release_steps import secret_steps
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED, UNFINISHED
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef, SecretStep


@dataclass(frozen=True, slots=True)
class RestoredVolumes:
    """`missing` includes the volumes that an interrupted restore has not filled. `notes` describe those that stay."""

    missing: tuple[SavedVolume, ...]
    temporary_classes: tuple[Object, ...]
    #: the missing Secret with the login of a private registry. The pod that fills volumes needs it before the deployment
    pull_secrets: tuple[SecretStep, ...]
    notes: tuple[str, ...]


def decide_restored_volumes(
    backup: Backup, network: Network, storage_class: str | None, running: Running
) -> RestoredVolumes:
    """`storage_class` is the class that the user names. Raises BevelError if the cluster cannot create the volumes."""
    cluster, missing, notes = backup.cluster, [], []
    claims = apply_to_each(lambda volume: running.get(cluster, KubeObject(volume.claim).ref), backup.volumes)
    for volume, claim in zip(backup.volumes, map(KubeObject, claims), strict=True):
        if not claim or UNFINISHED in claim.labels:
            missing.append(volume)
        else:
            notes.append(_describe_existing_volume(volume, claim))
    storage = next((each.storage for each in network.clusters if each.name == cluster), None)
    missing = assign_cluster_classes(running, cluster, missing, storage, storage_class)
    classes = list_temporary_classes(running, cluster, missing, storage, storage_class)
    if any(volume.snapshot for volume in missing):
        _require_snapshot_controller(running, cluster)
    pull_secrets = [
        step
        for step in list_pull_secrets(network, backup.organization)
        if running.get(cluster, ObjectRef("v1", "Secret", step.name, step.namespace)) is None
    ]
    return RestoredVolumes(tuple(missing), tuple(classes), tuple(pull_secrets), tuple(notes))


def list_pull_secrets(network: Network, organization: str) -> list[SecretStep]:
    """The step for the Secret with the login of a private registry, if the network has one."""
    if network.registry is None:
        return []
    org = next(candidate for candidate in network.organizations if candidate.name == organization)
    return [step for step in secret_steps(network, org) if step.name == network.registry.pull_secret]


def _describe_existing_volume(volume: SavedVolume, claim: KubeObject) -> str:
    if RESTORED in claim.annotations:
        return f"{volume.name} was already restored and is left unchanged"
    return (
        f"{volume.name} already exists and keeps its content, which differs from the backup. To use the backup's content, "
        f"back up this volume, stop {volume.release}, delete the PersistentVolumeClaim, and restore again"
    )


def _require_snapshot_controller(running: Running, cluster: str) -> None:
    try:
        running.list(cluster, f"{SNAPSHOTS}/v1", "VolumeSnapshotClass")
    except UnknownKind:
        raise BevelError(
            Code.STEP_FAILED,
            f"The backup contains volume snapshots, but the cluster in context {running.clusters[cluster].context!r} has no snapshot controller.",
            remedy="Install the external-snapshotter and the storage driver that created the snapshots. To restore without "
            "volumes, add: --without-volumes",
        ) from None
