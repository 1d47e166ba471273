"""Decide whether a backup is known to be from the ledger in a cluster, or from another one. Does no I/O.

The identities answer that at once. If they cannot, any key that both sides have proves the same ledger. `decide_restore`
looks for keys that differ.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.ledger_identity import read_identity
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState
from bevel_tui.plan.observed.recorded_state_loader import list_genesis_names
from bevel_tui.plan.observed.stored_records import StoredHistory
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.network import Network
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef


def compare_identities(backup: Backup, history: StoredHistory) -> list[str]:
    """Return the reason why a cluster's records are known to be about another ledger, if they are."""
    saved = read_identity(read_saved_records(backup).founding)
    present = read_identity(history.founding)
    if saved is None or present is None or not saved.is_other_than(present):
        return []
    return [f"the backup is from ledger {saved.id}, but the cluster has ledger {present.id}"]


def is_unverified(backup: Backup, running: ObservedState, namespaces: Collection[str]) -> bool:
    """Return whether a wrong backup could harm a deployed ledger, and nothing shows that this one is right."""
    site = running.placement.standings[backup.cluster].site
    if not site.is_deployed:
        return False
    saved = read_saved_records(backup).founding
    saved_identity = read_identity(saved)
    identity = read_identity(site.history.founding)
    if saved_identity is not None and identity is not None and saved_identity.is_same_as(identity):
        return False
    recorded = fingerprints.read_recorded(site.history.founding)
    if fingerprints.matches(recorded.get(backup.organization, {}), backup.objects):
        return False
    saved_keys = fingerprints.read_recorded(saved)
    if any(keys.items() & saved_keys.get(name, {}).items() for name, keys in recorded.items()):
        return False
    network = site.stored_preset
    has_partners = network is None or any(one.name != backup.organization for one in network.organizations)
    has_volumes = any(running.namespace(backup.cluster, name).claims for name in namespaces)
    if not (has_partners or has_volumes):  # nothing is left of the recorded ledger
        return False
    if _has_saved_keys(backup, running, namespaces):
        return False
    return network is None or not _has_saved_neighbours(backup, running, network)


def _has_saved_keys(backup: Backup, running: ObservedState, namespaces: Collection[str]) -> bool:
    """Return whether the organization's namespaces still have a key of the backup, or a mark of one."""
    for namespace in (running.namespace(backup.cluster, name) for name in namespaces):
        marks = [fingerprints.read_mark(KubeObject(obj))[1] for obj in (namespace.manifest, *namespace.claims)]
        if any(fingerprints.matches(keys, backup.objects) for keys in marks):
            return True
        if fingerprints.has_common_entry(namespace.secrets, backup.objects):
            return True
    return False


def _has_saved_neighbours(backup: Backup, running: ObservedState, network: Network) -> bool:
    """Return whether another organization in the cluster has the backup's genesis, or a key that it has recorded."""
    saved_keys = fingerprints.read_recorded(read_saved_records(backup).founding)
    genesis = [obj for obj in map(KubeObject, backup.objects) if obj.name in list_genesis_names(network)]
    for neighbour in network.organizations:
        if neighbour.cluster != backup.cluster or neighbour.name == backup.organization:
            continue
        namespace = running.namespace(backup.cluster, namespace_of(network, neighbour))
        with contextlib.suppress(Forbidden):  # the namespace belongs to another operator
            if fingerprints.matches(saved_keys.get(neighbour.name, {}), namespace.secrets):
                return True
            copies = [
                running.view(backup.cluster, ObjectRef("v1", obj.kind, obj.name, namespace.name)) for obj in genesis
            ]
            if fingerprints.has_common_entry(filter(None, copies), genesis):
                return True
    return False
