"""Restore an organization's keys, genesis and certificates into a cluster that does not have them.

Bevel's charts use existing keys and an existing genesis. The next deployment therefore restores the same organization
in the same ledger.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path
from typing import Any

from bevel_tui.backup import vault_secrets
from bevel_tui.backup.encrypted_backup_file import Backup
from bevel_tui.backup.restore_changes import compare_records, describe_restore
from bevel_tui.backup.restore_conflicts import Identity, contradicts, identity_of
from bevel_tui.clusters.connect_clusters import cluster_error, connect_client
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.labels import HOME, RESTORED
from bevel_tui.clusters.state import fingerprints, inventory, recorded_state
from bevel_tui.clusters.state.lease import hold_network_leases
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.deploy.decide import loss_gate
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.kube.readiness import is_being_deleted
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import get_status
from bevel_tui.records.shell import kubectl
from bevel_tui.records.steps import ObjectRef

#: timeout in seconds for the backup's cluster, which may be lost
_OLD_CLUSTER = 15.0
#: timeout in seconds for the deletion of the organization's namespace
_DELETION = 90.0
#: the object whose uid identifies a cluster
_IDENTITY = ObjectRef("v1", "Namespace", "kube-system")


async def restore(
    backup: Backup, context: str, kubeconfig: str | None = None, vault: str | None = None, allowed: Collection[str] = ()
) -> int:
    """Create the missing objects of a backup, and return their number, including secrets in Vault. Existing objects
    stay as they are: the network may have changed since the backup. `vault` is the address at which this machine
    reaches Vault, or ``none`` to skip Vault. `allowed` are the names of ``--allow-destructive``.

    Raises BevelError(destructive-change) if the cluster has another private key or genesis, if its records describe
    another ledger, or if the organization's nodes still run in the backup's cluster. Nothing is changed then.
    """
    client = await connect_client(context, kubeconfig)
    try:
        await _wait_for_deletion(client, backup)
        identity = _read_identity(backup)
        missing = await _find_missing_objects(client, backup, identity)
        if not missing and not backup.vault:
            return 0
        changes = await compare_records(client, backup) if missing else []
        if missing and (running := await _list_running_nodes(client, backup, kubeconfig)):
            nodes = tuple(f"statefulset/{ref.name}" for ref in running)
            former_kubectl = kubectl(backup.context, running[0].namespace, kubeconfig=find_saved_kubeconfig(backup))
            command = f"{former_kubectl} scale --replicas=0 {' '.join(nodes)}"
            changes.append(replace(describe_restore(backup, context, "", command), users=nodes))
        loss_gate.enforce(loss_gate.judge(changes, allowed))
        async with hold_network_leases({backup.cluster: client}, backup.network, lost=lambda why: None):
            missing = await _find_missing_objects(client, backup, identity)
            changes = await compare_records(client, backup) if missing else []
            permit = loss_gate.issue_permit([describe_restore(backup, context, ""), *changes], allowed)
            written = await _restore_into_vault(backup, vault)
            with permit.use(backup.organization, context):
                created = [await create_missing(client, _mark_restored(obj, backup)) for obj in missing]
        if not all(created):  # a controller of the cluster has created objects meanwhile
            await _find_missing_objects(client, backup, identity)
        return sum(created) + written
    except ApiError as error:
        raise cluster_error(client, error) from None
    finally:
        await client.close()


async def _wait_for_deletion(client: Cluster, backup: Backup) -> None:
    """Wait until a namespace of the backup is gone if it is being deleted. Raises BevelError and ApiError."""
    for obj in backup.objects:
        ref = ref_of(obj)
        if ref.kind == "Namespace" and is_being_deleted(await client.get(ref)):
            try:
                async with asyncio.timeout(_DELETION):
                    await until_gone(client, ref)
            except TimeoutError:
                message = f"Namespace {ref.name} is still being deleted after {_DELETION:.0f} s. Nothing was changed."
                remedy = f"Find out what is blocking the deletion: {kubectl(client.context)} get namespace {ref.name} -o yaml"
                raise BevelError(Code.STEP_FAILED, message, remedy=remedy) from None


async def _list_running_nodes(client: Cluster, backup: Backup, kubeconfig: str | None) -> list[ObjectRef]:
    """The organization's nodes that run in the backup's cluster, if that is another one. Empty if it does not respond."""
    former_kubeconfig = find_saved_kubeconfig(backup) or kubeconfig
    if (client.context, kubeconfig) == (backup.context, former_kubeconfig):
        return []
    try:
        async with asyncio.timeout(_OLD_CLUSTER):
            former = await connect_client(backup.context, former_kubeconfig)
            try:
                new_identity, former_identity = [
                    await cluster_client.get(_IDENTITY) for cluster_client in (client, former)
                ]
                if (
                    new_identity is None
                    or former_identity is None
                    or new_identity["metadata"]["uid"] == former_identity["metadata"]["uid"]
                ):
                    return []
                spaces = [obj["metadata"]["name"] for obj in backup.objects if obj["kind"] == "Namespace"]
                sets = [
                    stateful_set
                    for space in spaces
                    for stateful_set in await former.list("apps/v1", "StatefulSet", space)
                ]
            finally:
                await former.close()
    except (ApiError, BevelError, TimeoutError):
        return []
    return [ref_of(stateful_set) for stateful_set in sets if get_status(stateful_set).get("readyReplicas")]


async def _restore_into_vault(backup: Backup, address: str | None) -> int:
    if not backup.vault:
        return 0
    network = read_deployed_network(backup)
    org = next(organization for organization in network.organizations if organization.name == backup.organization)
    return await vault_secrets.write(network, org, backup.vault, address)


def read_deployed_network(backup: Backup) -> Network:
    """The network as deployed at the time of the backup. Raises BevelError."""
    history = recorded_state.group_records(obj for obj in backup.objects if obj["metadata"].get("namespace") == HOME)
    saved = history.get(backup.network, recorded_state.StoredHistory()).last_inventory
    if inventory.NETWORK_KEY not in saved:
        raise BevelError(Code.USAGE, "The backup does not contain the preset used for the deployment.")
    return parse_stored(saved[inventory.NETWORK_KEY], source="the preset in the backup")


def find_saved_kubeconfig(backup: Backup) -> str | None:
    """The kubeconfig of the backup's cluster, if the preset gave it one of its own and this machine has that file.

    The context alone does not name such a cluster: every kubeconfig of k3s calls its context ``default``.
    """
    with contextlib.suppress(BevelError, OSError):
        for cluster in read_deployed_network(backup).clusters:
            if (
                cluster.name == backup.cluster
                and cluster.kubeconfig
                and Path(cluster.kubeconfig).expanduser().is_file()
            ):
                return cluster.kubeconfig
    return None


def _read_identity(backup: Backup) -> Identity | None:
    """None if the backup has no preset that this version can read."""
    with contextlib.suppress(BevelError):
        return identity_of(read_deployed_network(backup), backup.organization)
    return None


def _mark_restored(obj: dict[str, Any], backup: Backup) -> dict[str, Any]:
    """An object as it is created. Records of the network are marked, because other clusters may have newer ones."""
    meta = obj["metadata"]
    if meta.get("namespace") != HOME:
        return obj
    return {**obj, "metadata": {**meta, "annotations": {**(meta.get("annotations") or {}), RESTORED: backup.taken}}}


async def _find_missing_objects(client: Cluster, backup: Backup, identity: Identity | None) -> list[dict[str, Any]]:
    """The objects that the cluster lacks, without replaced passwords. Raises BevelError if others contradict the backup, and ApiError."""
    missing, changes = [], []
    history = await recorded_state.read_history(client, backup.network)
    is_record_older = backup.taken > history.founding_backup != ""
    recorded = {} if is_record_older else fingerprints.read_recorded(history.founding).get(backup.organization, {})
    for obj in backup.objects:
        present = await client.get(ref_of(obj))
        if present is None:
            if not fingerprints.is_replaced(recorded, obj):  # the next deployment generates another one
                missing.append(obj)
        else:
            subject = f"{obj['kind']} {obj['metadata'].get('namespace')}/{obj['metadata']['name']}"
            change = describe_restore(backup, client.context, subject)
            changes.append(replace(change, has_other_content=contradicts(obj, present, identity)))
    loss_gate.enforce(loss_gate.judge(changes))
    return missing
