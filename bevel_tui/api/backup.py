"""Back up and restore the keys, genesis and certificates of organizations."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from bevel_tui.backup.backup_file import Backup
    from bevel_tui.network.model import Network
    from bevel_tui.records.errors import BevelError


async def write_backup(
    network: Network,
    recipients: Sequence[str],
    folder: Path,
    *,
    volumes: Literal["needed", "copy", "snapshot", "none"] | None = None,
    kubeconfig: str | None = None,
    vault: str | None = None,
    tell: Callable[[str], None] = lambda text: None,
) -> None:
    """Write an encrypted backup of each managed organization to `folder`, like a scheduled `bevel-tui backup`.

    `volumes` has the meaning of ``--volumes``, so without it no node is stopped. `tell` receives progress messages and
    results. See `take_backup` for `vault`.

    Raises BevelError, after saving everything else, if the backup is not enough to recover from the loss of a cluster
    and `volumes` is not ``none``.
    """
    from bevel_tui.backup.backup_folder import BackupOptions, read_recipients, write_backups
    from bevel_tui.clusters.stop_pause_retry import Cancellation

    keys = read_recipients(recipients)
    options = BackupOptions(recipients=keys, folder=folder, volumes=volumes, vault=vault, kubeconfig=kubeconfig)
    await write_backups(network, options, Cancellation(), tell=tell, warn=tell)


async def take_backup(
    network: Network,
    *,
    kubeconfig: str | None = None,
    vault: str | None = None,
    on_failure: Callable[[str, BevelError], None] | None = None,
    retired_contexts: Sequence[str] = (),
) -> tuple[Backup, ...]:
    """Read the keys, genesis and certificates of each managed organization, like ``--volumes none``.

    That may not be enough to recover, so prefer `write_backup`, or add volumes with `save_volumes`.

    The result is not encrypted, so call `seal_backup` before you write it anywhere. `vault` is the address at which
    this machine reaches HashiCorp Vault, if it differs from the preset's; ``none`` skips Vault. A cluster that the
    network has left is only backed up if its context is in `retired_contexts`.

    If an organization cannot be backed up, `on_failure` is called with its name and the error, and the other backups
    are still returned. Raises BevelError if there is no `on_failure` or if every organization fails.
    """
    from bevel_tui.backup.take_backups import take_backups

    return await take_backups(network, kubeconfig, vault, on_failure, retired_contexts)


def seal_backup(backup: Backup, recipients: Iterable[str]) -> bytes:
    """Encrypt a backup for the given public keys (``age1...``, ``ssh-ed25519 ...``). Raises BevelError(usage)."""
    from bevel_tui.backup.backup_file import seal

    return seal(backup, recipients)


def unseal_backup(content: bytes, identities: Sequence[bytes]) -> Backup:
    """Decrypt a backup, given the contents of age or SSH key files. Raises BevelError(usage)."""
    from bevel_tui.backup.backup_file import unseal

    return unseal(content, identities)


async def restore_backup(
    backup: Backup,
    context: str,
    *,
    kubeconfig: str | None = None,
    vault: str | None = None,
    allow_destructive: Sequence[str] = (),
    warn: Callable[[str], None] = lambda text: None,
) -> int:
    """Create the backed-up objects that are missing from the cluster and Vault, and return how many were created.

    Deploy the network afterwards. See `take_backup` for `vault`. To restore a backup that conflicts with the cluster's
    records, pass the organization's name in `allow_destructive`. `warn` is called if the cluster that the backup came
    from cannot be reached.

    Raises BevelError: a cluster error, or destructive-change (before changing anything) if the cluster has different
    keys or the organization's nodes are still running in the cluster that the backup came from.
    """
    from bevel_tui.backup.restore import restore

    return await restore(backup, context, kubeconfig, vault, allow_destructive, warn)


async def save_volumes(
    network: Network,
    backup: Backup,
    recipients: Sequence[str],
    folder: Path,
    *,
    method: Literal["copy", "snapshot"] = "copy",
    releases: Sequence[str] = (),
    kubeconfig: str | None = None,
    tell: Callable[[str], None] = lambda text: None,
) -> Backup:
    """Save the volumes of a backup's organization, stopping each node while its volumes are saved.

    The ``copy`` method writes encrypted files to `folder`, and ``snapshot`` creates VolumeSnapshots where the storage
    driver supports them. `releases` selects the nodes, and `tell` receives progress messages. Nodes that are already
    stopped are saved too, and stay stopped.

    Returns the backup with its volumes listed. Seal it, call `publish_volumes`, then write it.

    Raises BevelError on failure, including a missing volume, after restarting the nodes that it stopped.
    """
    (saved,) = await save_network_volumes(
        network, [backup], recipients, folder, method=method, releases=releases, kubeconfig=kubeconfig, tell=tell
    )
    return saved


async def save_network_volumes(
    network: Network,
    backups: Sequence[Backup],
    recipients: Sequence[str],
    folder: Path,
    *,
    method: Literal["copy", "snapshot"] = "copy",
    releases: Sequence[str] = (),
    kubeconfig: str | None = None,
    tell: Callable[[str], None] = lambda text: None,
    on_failure: Callable[[str, BevelError], None] | None = None,
) -> tuple[Backup, ...]:
    """Run `save_volumes` for several organizations, concurrently where consensus and endorsement allow.

    If an organization's volumes cannot be saved, `on_failure` is called with its name and the error. Its backup is then
    returned without volumes, or with the remaining volumes if only some claims are missing. If there is no
    `on_failure`, or if an error affects all organizations, BevelError is raised and no files are left behind.

    A peer with the wrong state is saved too. `tell` gets a warning about it, and `on_failure` BevelError(data-damaged).
    """
    from bevel_tui.backup.decide.damaged_volumes import find_state_error
    from bevel_tui.backup.save_volumes import save

    saved = await save(
        network,
        backups,
        recipients,
        folder,
        method=method,
        releases=releases,
        kubeconfig=kubeconfig,
        tell=tell,
        on_failure=on_failure,
    )
    for backup in saved:
        state_error = find_state_error([backup])
        if state_error and on_failure:
            on_failure(backup.organization, state_error)
    return saved


def publish_volumes(backup: Backup, folder: Path) -> None:
    """Rename the files written by `save_volumes` to the final names recorded in the backup.

    Raises BevelError on failure, including when a name is already taken.
    """
    from bevel_tui.backup.save_volumes import publish

    publish(folder, backup.volumes)


async def check_volumes(
    backup: Backup,
    context: str,
    folder: Path,
    *,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    allow_destructive: Sequence[str] = (),
) -> None:
    """Raise BevelError unless `folder` has all files that `restore_volumes` needs and the volumes can be created.

    Call this before `restore_backup`. If the keys were restored but the volumes then could not be, the next deployment
    would start the nodes with their old keys and empty volumes. Nothing is modified.
    """
    import asyncio

    from bevel_tui.backup.check_archives import require_unchanged_files
    from bevel_tui.backup.restore_volumes import check_cluster

    await asyncio.to_thread(require_unchanged_files, backup, folder)
    await check_cluster(backup, context, kubeconfig, storage_class, allow_destructive)


async def restore_volumes(
    backup: Backup,
    context: str,
    folder: Path,
    identities: Sequence[bytes],
    *,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    allow_destructive: Sequence[str] = (),
    tell: Callable[[str], None] = lambda text: None,
) -> int:
    """Create and populate the backed-up volumes that are missing from the cluster, and return how many there were.

    Call this after `restore_backup`. `folder` contains the backup's files. `storage_class` is the StorageClass for the
    volumes, and defaults to the preset's class or else the cluster's default class. Volumes that are left from a
    rehearsal or from before a move are an error, unless `allow_destructive` contains ``older-volume``.

    Raises BevelError on failure. The next call then restarts from the unfinished volume. If an archive is cut off or
    corrupted, its volume is not created, and the error is raised after the other volumes have been restored.
    """
    from bevel_tui.backup.restore_volumes import restore

    return await restore(
        backup,
        context,
        folder,
        identities,
        kubeconfig=kubeconfig,
        storage_class=storage_class,
        allowed=allow_destructive,
        tell=tell,
    )
