"""A restore as irreversible changes, with the facts that the cluster's records hold. Only reads.

After a loss there are no objects that could contradict a backup. The records outlive the organization's namespace, and
say which network was there, and with which keys. So do the fingerprints on a namespace and its claims.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.backup.encrypted_backup_file import Backup
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.labels import HOME, NETWORK
from bevel_tui.clusters.state import cluster_identities, fingerprints, inventory, recorded_state
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.network.history import of_data
from bevel_tui.network.load import parse_stored
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, get_labels, get_name


def describe_restore(backup: Backup, context: str, subject: str, command: str = "") -> IrreversibleChange:
    """Return a restore without facts. `command` is the one that a remedy names."""
    words = {"network": backup.network, "source": backup.context, "context": context, "command": command}
    name = backup.organization
    return IrreversibleChange(kind="restore", subject=subject, steps=(name,), organization=name, words=words)


async def compare_records(client: Cluster, backup: Backup) -> list[IrreversibleChange]:
    """Return the restore with what the cluster's records and fingerprints say about it. Raises ApiError."""
    founding = await client.get(recorded_state.ref(backup.network))
    applied = await client.get(inventory.ref(backup.network))
    changes = await _compare_marks(client, backup)
    history = recorded_state.StoredHistory((applied or {}).get("data") or {}, (founding or {}).get("data") or {})
    if (role := history.last_inventory.get("cluster")) and role != backup.cluster:
        subject = f"it is cluster {role} of the network, but the backup is of cluster {backup.cluster}"
        changes.append(_describe_contradiction(client, backup, subject))
    if founding is None and applied is None:
        return changes + await _compare_neighbours(client, backup) + await _list_other_owners(client, backup)
    recorded = fingerprints.read_recorded((founding or {}).get("data") or {}).get(backup.organization)
    if recorded:
        # the record may come from an older backup
        is_newer = backup.taken > inventory.read_backup_time(founding) != ""
        if not is_newer and fingerprints.contradicts(recorded, backup.objects):
            changes.append(_describe_contradiction(client, backup, "the backup has other keys or another genesis"))
    elif applied is not None and not inventory.read_backup_time(applied):
        # Earlier versions recorded no fingerprints. A backup that shares no cluster with the network is of another one.
        saved = [obj.get("data") or {} for obj in backup.objects if ref_of(obj) == inventory.ref(backup.network)]
        saved_uids = set(cluster_identities.recorded_uids(saved).values())
        present_uids = set(cluster_identities.recorded_uids([applied.get("data") or {}]).values())
        if saved_uids and present_uids and saved_uids.isdisjoint(present_uids):
            changes.append(_describe_contradiction(client, backup, "the backup is of a network in other clusters"))
    return changes


def _describe_contradiction(client: Cluster, backup: Backup, subject: str) -> IrreversibleChange:
    change, name = describe_restore(backup, client.context, subject), backup.organization
    return replace(change, contradicts_records=True, consents=frozenset({name}), permission=name)


async def _compare_marks(client: Cluster, backup: Backup) -> list[IrreversibleChange]:
    """Return a change for each namespace and claim whose fingerprint has other keys than the backup."""
    changes = []
    for ref in (ref_of(obj) for obj in backup.objects if obj["kind"] == "Namespace"):
        for obj in (await client.get(ref) or {}, *await client.list("v1", "PersistentVolumeClaim", ref.name)):
            if fingerprints.contradicts(fingerprints.read_mark(obj)[1], backup.objects):
                subject = f"{obj['kind']} {get_name(obj)} was used with other keys"
                changes.append(_describe_contradiction(client, backup, subject))
    return changes


async def _compare_neighbours(client: Cluster, backup: Backup) -> list[IrreversibleChange]:
    """Return a change for each other organization in the cluster whose keys are not those that the backup has recorded."""
    saved = next(
        (obj.get("data") or {} for obj in backup.objects if ref_of(obj) == recorded_state.ref(backup.network)), {}
    )
    try:
        past = of_data(saved)
    except (ValueError, KeyError, TypeError, AttributeError, BevelError):  # no record, or one of a newer version
        return []
    changes = []
    for name, keys in fingerprints.read_recorded(saved).items():
        neighbour = past.joined.get(name)
        if neighbour is not None and name != backup.organization and neighbour.cluster == backup.cluster:
            try:
                secrets = await client.list(
                    "v1", "Secret", namespace_of(past.founding, neighbour), fields=WITHOUT_HELM_RECORDS
                )
            except ApiError as error:
                if error.status != 403:  # the namespace of another operator
                    raise
                continue
            if fingerprints.contradicts(keys, secrets):
                changes.append(_describe_contradiction(client, backup, f"the backup knows {name} with other keys"))
    return changes


async def _list_other_owners(client: Cluster, backup: Backup) -> list[IrreversibleChange]:
    """Return a change for each network whose inventory has an organization of that name in the backup's namespace."""
    places = {(backup.organization, get_name(obj)) for obj in backup.objects if obj["kind"] == "Namespace"}
    changes = []
    for record in await client.list("v1", "ConfigMap", HOME, labels=NETWORK):
        data = record.get("data") or {}
        try:
            other = parse_stored(data[inventory.NETWORK_KEY], source=get_name(record))
        except (KeyError, BevelError):  # another kind of record, or a network of a newer version
            continue
        for organization in other.organizations:
            namespace = namespace_of(other, organization)
            if organization.cluster == data.get("cluster") and (organization.name, namespace) in places:
                change = describe_restore(backup, client.context, f"namespace {namespace}")
                changes.append(replace(change, owner=get_labels(record)[NETWORK]))
    return changes
