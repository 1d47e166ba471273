"""Refuse a restore that would leave older keys or volumes in place of the backup's.

A restore never overwrites anything. In the live cluster, that is what the user wants, because the existing data is at
least as new as the backup. In any other cluster, the existing data is left over from a rehearsal or from before a
move, and nodes would silently start with it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.decide.backup_source import (
    find_source,
    is_left_behind,
    list_volume_origins,
    read_saved_records,
)
from bevel_tui.kubernetes_objects.deleted_claims import read_creation_time
from bevel_tui.plan.decide.moves.placement_rules import build_cleanup_command, describe_cluster_problem
from bevel_tui.plan.decide.recovery.second_ledger import OLDER_VOLUME
from bevel_tui.plan.observed import data_origins, fingerprints
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.records.commands import kubectl
from bevel_tui.records.effects import Effect
from bevel_tui.records.labels import RESTORED, UNFINISHED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.text.shell import quoted


def list_stale_volumes(backup: Backup, observed: ObservedState) -> list[Effect]:
    """Return an effect for each existing claim that would stand in for one of the backup's volumes."""
    site = observed.placement.standings[backup.cluster].site
    claims = pair_each(lambda volume: observed.view(backup.cluster, KubeObject(volume.claim).ref), backup.volumes)
    stale = [claim for volume, claim in claims if claim and _is_stale(backup, volume, claim, site)]
    return list(_describe_stale_objects(backup, site, stale))


def list_stale_secrets(backup: Backup, observed: ObservedState) -> list[Effect]:
    """Return an effect for each leftover Secret that the backup has a newer version of, such as after a renewal."""
    site = observed.placement.standings[backup.cluster].site
    if find_source(backup).is_at(site) or _is_live(backup, site):
        return []
    stale = []
    for saved in map(KubeObject, backup.objects):
        present = observed.view(backup.cluster, saved.ref)
        is_leftover = fingerprints.read_mark(present)[0] or data_origins.RESTORED_FOR in present.labels
        is_older = data_origins.find_backup_time(present) < backup.taken
        if saved.kind == "Secret" and is_leftover and is_older and present.data != saved.data:
            stale.append(present)
    return list(_describe_stale_objects(backup, site, stale))


def is_restored_from(backup: Backup, volume: SavedVolume, claim: KubeObject) -> bool:
    """Return whether a claim was filled with the data that the backup has for `volume`."""
    saved = list_volume_origins(backup, volume)[0]
    origin = data_origins.find_origin(claim)
    if origin is None:
        return claim.annotations.get(RESTORED) == backup.taken
    if (origin.claim, origin.stop_token) != (saved.claim, saved.stop_token):
        return False
    return bool(saved.stop_token) or origin.backup == saved.backup  # all backups during one stop have the same data


def can_fill(volume: SavedVolume, claim: KubeObject) -> bool:
    """Return whether a claim is left from an interrupted restore, and can still get the data of `volume`.

    An archive replaces all files, but the snapshot that a claim was created from cannot be changed.
    """
    has_other_snapshot = volume.snapshot and claim.spec.text("dataSource", "name") != volume.snapshot["name"]
    return UNFINISHED in claim.labels and not has_other_snapshot


def _is_live(backup: Backup, site: NetworkSite) -> bool:
    return site.is_deployed and not is_left_behind(backup, site)


def _is_stale(backup: Backup, volume: SavedVolume, claim: KubeObject, site: NetworkSite) -> bool:
    if UNFINISHED in claim.labels:
        return not can_fill(volume, claim)
    saved = list_volume_origins(backup, volume)[0]
    if is_restored_from(backup, volume, claim) or claim.uid == saved.claim:
        return False
    if find_source(backup).is_at(site) and (site.uid or site.is_deployed):
        return False
    if not _is_live(backup, site):
        return True
    # Organizations can move one at a time, and a rehearsal can include a deployment.
    is_older = (data_origins.find_backup_time(claim) or read_creation_time(claim)) < backup.taken
    is_source_retired = read_saved_records(backup).successor is not None
    return is_older and (RESTORED in claim.annotations or not is_source_retired)


def _describe_stale_objects(backup: Backup, site: NetworkSite, objects: Sequence[KubeObject]) -> Iterable[Effect]:
    if not objects:
        return
    remedy = _advise_on_stale_objects(backup, site, objects)
    problem = f"Context {quoted(site.context)} already has data of {backup.organization} that is not from this backup."
    for obj in objects:
        backup_time = data_origins.find_backup_time(obj)
        origin = (
            f"was restored from the backup of {backup_time}" if backup_time else "is left from an earlier deployment"
        )
        reason = f"{obj.kind} {obj.namespace}/{obj.name} {origin}"
        yield describe_cluster_problem(backup.cluster, problem, reason, remedy, OLDER_VOLUME)


def _advise_on_stale_objects(backup: Backup, site: NetworkSite, objects: Sequence[KubeObject]) -> Remedy:
    consent = f"To keep that data and restore only what is missing, add: --allow-destructive {OLDER_VOLUME}"
    can_clean_up = site.cluster and not _is_live(backup, site) and not find_source(backup).is_at(site)
    if can_clean_up:
        return advise(
            "Empty the cluster, then restore all of its organizations: ", build_cleanup_command(site), f"\n{consent}"
        )
    delete = kubectl(objects[0].namespace, f"delete {objects[0].kind.lower()} {' '.join(obj.name for obj in objects)}")
    command = delete.for_context(site.context, site.kubeconfig)
    return advise(f"{consent}\nIf nobody needs that data, stop its nodes, delete it and restore again: ", command)
