"""Back up keys, genesis and certificates of organizations, and restore them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.backup.backup_file import Backup
    from bevel_tui.records.errors import BevelError


async def take_backup(
    network: Network,
    *,
    kubeconfig: str | None = None,
    vault: str | None = None,
    on_failure: Callable[[str, BevelError], None] | None = None,
) -> tuple[Backup, ...]:
    """Read the keys, genesis and certificates of each managed organization. Volumes are not included, see `save_volumes`.

    The result is not encrypted: use `seal_backup` before you write it anywhere. `vault` is the address of HashiCorp Vault
    for this machine, if it differs from the preset's; ``none`` skips Vault.

    `on_failure` gets the name and the error of each organization that cannot be saved, and the others are returned.
    Without it, or if none can be saved, BevelError is raised.
    """
    from bevel_tui.operations.backup.take_backups import take_backups

    return await take_backups(network, kubeconfig, vault, on_failure)


def seal_backup(backup: Backup, recipients: Iterable[str]) -> bytes:
    """Encrypt a backup to public keys (``age1...``, ``ssh-ed25519 ...``). Raises BevelError(usage)."""
    from bevel_tui.operations.backup.backup_file import seal

    return seal(backup, recipients)


def unseal_backup(content: bytes, identities: Sequence[bytes]) -> Backup:
    """Decrypt a backup with the contents of key files of age or SSH. Raises BevelError(usage)."""
    from bevel_tui.operations.backup.backup_file import unseal

    return unseal(content, identities)


async def restore_backup(
    backup: Backup,
    context: str,
    *,
    kubeconfig: str | None = None,
    vault: str | None = None,
    allow_destructive: Sequence[str] = (),
) -> int:
    """Create the objects of a backup that the cluster and Vault do not have. Returns their number. Deploy the network
    afterwards. `vault` is as in `take_backup`. The organization's name in `allow_destructive` accepts a backup that the
    cluster's records contradict.

    Raises BevelError: destructive-change if the cluster has other keys, or if the organization's nodes still run in the
    backup's cluster (nothing was changed), or an error of the cluster.
    """
    from bevel_tui.operations.backup.restore import restore

    return await restore(backup, context, kubeconfig, vault, allow_destructive)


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
    """Save the volumes of a backup's organization, each while its node is stopped: ``copy`` into encrypted files in `folder`,
    ``snapshot`` as VolumeSnapshots where the storage driver has them.

    Returns the backup that names them: seal it, call `publish_volumes`, then write it. `releases` limits it to these nodes;
    `tell` hears what is done, in sentences. Nodes that are stopped already are saved too, and stay stopped.
    Raises BevelError, also if a volume is missing; the nodes that it stopped are running again then.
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
    """As `save_volumes`, for several organizations at the same time, as far as consensus and endorsement allow.

    `on_failure` gets the name and the error of each organization whose volumes cannot be saved, and its backup is returned
    without volumes, or with the remaining ones if only some claims are missing. Without it,
    or after an error that concerns all, BevelError is raised and no file remains.
    """
    from bevel_tui.operations.backup.save_volumes import save

    return await save(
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


def publish_volumes(backup: Backup, folder: Path) -> None:
    """Give the files of `save_volumes` the names that the backup has for them. Raises BevelError, also if one exists."""
    from bevel_tui.operations.backup.save_volumes import publish

    publish(folder, backup.volumes)


async def check_volumes(
    backup: Backup, context: str, folder: Path, *, kubeconfig: str | None = None, storage_class: str | None = None
) -> None:
    """Check that `restore_volumes` has all files in `folder` and can create the volumes. Call it before `restore_backup`:
    a deployment would start restored keys with empty volumes. Changes nothing. Raises BevelError."""
    from bevel_tui.operations.backup.restore_volumes import check

    await check(backup, context, folder, kubeconfig, storage_class)


async def restore_volumes(
    backup: Backup,
    context: str,
    folder: Path,
    identities: Sequence[bytes],
    *,
    kubeconfig: str | None = None,
    storage_class: str | None = None,
    tell: Callable[[str], None] = lambda text: None,
) -> int:
    """Create and fill the volumes that a cluster lacks of a backup, after `restore_backup`, and return their number.

    `folder` has the backup's files. `storage_class` is the cluster's StorageClass for the volumes; by default the one of the
    preset, or the cluster's default class. Raises BevelError; the next call begins again with the volume that was not
    finished.
    """
    from bevel_tui.operations.backup.restore_volumes import restore

    return await restore(
        backup, context, folder, identities, kubeconfig=kubeconfig, storage_class=storage_class, tell=tell
    )
