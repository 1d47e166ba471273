"""Say what to do about a backup's damaged volumes: archives that cannot be read, and peers with the wrong state.

A restore leaves out a damaged archive. Its volume gets no claim, so it counts as lost: another backup can supply it, or a
deployment creates an empty one under its usual rules.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.decide.completeness import describe_unsaved_data
from bevel_tui.network.ledger.damage_marks import read_state_mark
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.recovery.second_ledger import OLDER_VOLUME
from bevel_tui.records.commands import ANY_PRESET, DIAGNOSE, bevel_tui_command, next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import PEER_STATE, RESTORED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import advise
from bevel_tui.text.shell import quoted

#: A Fabric peer rebuilds an empty state database from its blocks, but does not start with one that is ahead of them.
#: [fabric-peernode/templates/node-statefulset.yaml; fabric: core/ledger/kvledger/kv_ledger.go, recoverDBs]
_STATE_DATABASE_PREFIX = "datadir-couchdb-"
#: `PEER_STATE` in a backup: the state differs from another peer's, but there is no majority to say which is wrong
DIFFERS = "differs"
_WRONG_STATE = (
    "In this backup, {damage}. Its blocks and private data are usable, but a peer that is restored from it must be rebuilt. "
    "See docs/recovery.md#a-peer-with-the-wrong-state."
)
_DIFFERENT_STATE = (
    "In this backup, the state of {peer} differs from that of another peer, and may be wrong. Keep the earlier backups. See "
    "docs/recovery.md#a-peer-with-the-wrong-state."
)


def describe_marked_states(organization: str, volumes: Iterable[SavedVolume]) -> list[str]:
    """Return a warning for each peer whose saved state is wrong, or differs from that of other peers."""
    warnings = {}
    for volume in volumes:
        peer = f"{organization}/{volume.release}"
        claim = KubeObject(volume.claim)
        mark = read_state_mark([claim])
        if mark:
            warnings[peer] = _WRONG_STATE.format(damage=mark.describe(peer))
        elif claim.annotations.get(PEER_STATE) == DIFFERS:
            warnings[peer] = _DIFFERENT_STATE.format(peer=peer)
    return list(warnings.values())


def find_state_error(backups: Iterable[Backup]) -> BevelError | None:
    """Return the error for backups that were written, but are not enough to recover a peer, or None if they are."""
    warnings = [warning for one in backups for warning in describe_marked_states(one.organization, one.volumes)]
    if not warnings:
        return None
    return BevelError(
        Code.DATA_DAMAGED,
        "The volumes were saved, but the state of a peer in them cannot be trusted.",
        details=tuple(warnings),
        remedy=advise(
            "Keep the earlier backups. If you have saved the peer in order to rebuild it, continue with the next step. "
            "Otherwise, get the steps from: ",
            DIAGNOSE,
        ),
    )


def select_omitted(
    missing: Sequence[SavedVolume], unused: Sequence[SavedVolume], damaged: Collection[str]
) -> list[SavedVolume]:
    """Return the `missing` volumes that are damaged, and the state databases that depend on those.

    `unused` are the volumes that an earlier restore has filled, and that no node has started on.
    """
    omitted = [volume for volume in missing if volume.name in damaged]
    incomplete_releases = {volume.release for volume in omitted if not _is_state_database(volume)}
    for volume in (*missing, *unused):
        if _is_state_database(volume) and volume.release in incomplete_releases and volume not in omitted:
            omitted.append(volume)
    return omitted


def select_ahead_of_blocks(
    backup: Backup, missing: Sequence[SavedVolume], claims: Mapping[str, KubeObject]
) -> list[SavedVolume]:
    """Return the `missing` state databases whose peer already has blocks from an older backup.

    `claims` are the existing claims, by the name of their volume.
    """
    older_releases = set()
    for volume in backup.volumes:
        claim = claims.get(volume.name)
        if claim and volume not in missing and claim.annotations.get(RESTORED, backup.taken) < backup.taken:
            older_releases.add(volume.release)
    absent = [volume for volume in missing if volume.name not in claims]
    return [volume for volume in absent if _is_state_database(volume) and volume.release in older_releases]


def _is_state_database(volume: SavedVolume) -> bool:
    return volume.name.startswith(_STATE_DATABASE_PREFIX)


def build_damage_error(
    backup: Backup,
    network: Network,
    damaged: Mapping[str, str],
    omitted: Sequence[SavedVolume],
    context: str,
    kubeconfig: str | None,
) -> BevelError:
    """Return the error that ends a restore once all usable volumes are in place. `damaged` has a sentence for each file."""
    first, *details = damaged.values()
    kubeconfig_option = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
    assignment = "" if context == backup.context else f" --context {quoted(f'{backup.cluster}={context}')}"
    deploy = bevel_tui_command(ANY_PRESET, f"deploy{assignment}{kubeconfig_option}").spell()
    drill = ""
    if context != backup.context:
        cleanup = next_command(f"cleanup {backup.network} --context {quoted(context)}{kubeconfig_option}").spell()
        drill = f"If this was a drill, don't deploy. Delete the copy, and take a new backup: {cleanup}\n"
    if not omitted:
        details.append("The cluster already has the volumes in question, so nothing is missing.")
        remedy = f"{drill}Deploy the network, and then take a new backup: {deploy}"
        return BevelError(Code.STEP_FAILED, first, details=tuple(details), remedy=remedy)
    for volume in omitted:
        if volume.name in damaged:
            details.append(f"Volume {volume.name} was not restored.")
        else:
            details.append(f"Volume {volume.name} was not restored either, because {volume.release} rebuilds it.")
    details.append("All other volumes were restored.")
    releases = {volume.release for volume in omitted if not _is_state_database(volume)}
    unaffected = tuple(volume for volume in backup.volumes if volume.release not in releases)
    known_gaps = describe_unsaved_data(network, backup)
    details += [
        gap for gap in describe_unsaved_data(network, replace(backup, volumes=unaffected)) if gap not in known_gaps
    ]
    restore = next_command(f"restore OTHER-FILE --key KEY-FILE --context {quoted(context)}{kubeconfig_option}").spell()
    if releases:
        remedy = (
            f"If you have another backup, restore the missing volumes from it: {restore} --allow-destructive {OLDER_VOLUME}\n"
            f"Then deploy, which creates an empty volume for any that is still missing: {deploy}"
        )
    else:
        remedy = f"Deploy the network. A peer rebuilds its state database from its blocks: {deploy}"
    return BevelError(Code.STEP_FAILED, first, details=tuple(details), remedy=drill + remedy)
