"""Observe a network's clusters that a run does not change, for example because of ``--as``.

Such a cluster is only trusted if it has the recorded UID.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.network.model import Network
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each
from bevel_tui.plan.observed.questions import OtherCluster
from bevel_tui.plan.observed.stored_records import StoredHistory
from bevel_tui.records.errors import BevelError


def observe_other_cluster(
    running: ObservedState, network: Network, cluster: str, namespaces: tuple[str, ...] = ()
) -> ObservedState | None:
    """Return the observed state of a cluster that the run does not change, or None if its UID is not the recorded one.

    Raise BevelError if the cluster cannot be read.
    """
    uid = running.placement.uids.get(cluster)
    if uid is None:  # the cluster belongs to another operator
        return None
    other = running.answer(OtherCluster(cluster, namespaces, network))
    return other if other.identity(cluster) == uid else None


def find_newer_records(preset: Network, running: ObservedState) -> list[StoredHistory]:
    """Look for newer records in the unconnected clusters, if the connected ones were restored from a backup.

    The ledger may have changed since the backup, for example through a fork, and nodes must not start without that
    change.
    """
    sites = [each.site for each in running.placement.standings.values()]
    backup_time = max((site.history.founding_backup for site in sites), default="")
    if not backup_time or any(site.is_deployed for site in sites):
        return []
    unconnected = [cluster.name for cluster in preset.clusters if cluster.name not in running.clusters]
    histories = apply_to_each(partial(_read_shared_records, preset, running), unconnected)
    return [history for history in histories if history is not None and history.written >= backup_time]


def _read_shared_records(preset: Network, running: ObservedState, cluster: str) -> StoredHistory | None:
    """Return a cluster's records if the run that wrote them also deployed the connected clusters."""
    try:
        other = observe_other_cluster(running, preset, cluster)
        history = other.records_in(cluster) if other else StoredHistory()
        applied = stored_records.find_applied_network(preset.name, [history])
    except BevelError:  # a recovery must not depend on a cluster that it does not change
        return None
    if applied is None or history.is_restored:
        return None
    is_shared = all(org.managed for org in applied.organizations if org.cluster in running.clusters)
    return history if is_shared else None
