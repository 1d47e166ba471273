"""When and in which order Fabric's orderers may start on empty or older volumes.

Three properties of Raft shape this rule:

- An orderer only gets new blocks from an elected leader, never from a peer. So a majority has to start before any of
  them can catch up.
- An orderer only votes for a log that is as long as its own. So if the first stage is exactly one majority, every
  election needs the vote of the orderer with the newest block, and the leader has that block.
- An orderer follows the consenters in its own last configuration block. An empty one joins from the highest
  configuration block that another orderer gives it.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger, select_observable
from bevel_tui.plan.decide.start_rules.start_verdict import (
    Danger,
    LedgerCopy,
    StartStage,
    StartVerdict,
    find_highest,
    sort_by_height,
)
from bevel_tui.platforms.common.quorums import NodeQuorum


def check_raft_start(ledger: KnownLedger) -> StartVerdict:
    """Decide whether and how a channel's orderers can start."""
    # 1. A volume from another branch cannot follow the running orderers, whether it is an orderer's or a peer's.
    refusal = ledger.check_branches()
    if refusal is not None:
        return refusal
    target = ledger.choose_target(ledger.voters)
    verdict = StartVerdict(ledger.service, ledger.copies, block=target)
    if not ledger.returning:
        return verdict

    # 2. The channel continues from the orderers that may be ahead of the returning ones. That includes one at the same
    # block, because its log can have further entries. If none of them kept its volume, it continues from a backup.
    restored = [voter for voter in ledger.returning if voter.volume == "restored"]
    restored_block = find_highest(ledger.returning)
    leading = [voter for voter in ledger.present if voter.block is None or voter.block >= restored_block]
    if not any(voter.volume == "kept" for voter in leading):
        verdict = replace(verdict, rewinds_to=max(voter.backup for voter in ledger.returning))

    # 3. Some restored volumes cannot work at all, so no consent helps. One from before a change of the consenters
    # rejects the orderers that were added since, and may elect itself. Beside a survivor, an empty volume loses nothing.
    outdated = [voter for voter in restored if voter.is_outdated and _has_later_survivor(ledger, voter)]
    if outdated:
        return replace(verdict, danger="outdated-volume", holders=tuple(outdated))
    torn = [voter for voter in restored if voter.is_torn]
    if torn:
        return replace(verdict, danger="torn-log", holders=tuple(torn))

    # 4. Choose who starts first. If a majority already has the newest block, the others cannot win an election.
    # Otherwise, start just enough orderers for one majority. The others wait until it has a leader and has caught up.
    waiting = sort_by_height(ledger.returning)
    up_to_date = [voter for voter in ledger.present if voter.block == target]
    if len(up_to_date) >= ledger.current.needed and not _list_missed_holders(ledger, [*ledger.present, *waiting]):
        return verdict
    first = []
    if not leading:  # the newest copies are equal, so none of them has to wait
        first = [voter for voter in waiting if voter.volume != "empty" and voter.block in (None, target)]
        first = first or list(waiting)
    first += [voter for voter in waiting if voter.may_be_voting and voter not in first]
    waiting = [voter for voter in waiting if voter not in first]
    while waiting and len(ledger.present) + len(first) < ledger.current.needed:
        first.append(waiting.pop(0))
    started = [*ledger.present, *first]
    awaited = select_observable(started)
    if waiting and awaited:
        verdict = replace(verdict, stages=(StartStage(tuple(waiting), awaited),))

    # 5. Restored orderers that elect a leader among themselves crash or diverge unless their logs are equal.
    together = [voter for voter in restored if voter in first]
    positions = {voter.position for voter in together}
    if not leading and len(together) > 1 and (None in positions or len(positions) > 1):
        return replace(verdict, danger="unequal-copies", holders=tuple(together))

    # 6. Prove that no majority lacks a block that any node may have, both before the wait and after it.
    missed = _list_missed_holders(ledger, started)
    if waiting:
        missed += _list_missed_holders(ledger, [*started, *waiting], awaited, target)
    if missed:
        danger, holders = _name_danger(ledger, missed, target)
        return replace(verdict, danger=danger, holders=tuple(holders))

    # 7. The proof assumes that the wait happens, but an orderer cannot wait for one that needs its release.
    blocked = [copy for stage in verdict.stages for voter in stage.voters for copy in stage.list_blocked(voter)]
    if blocked:
        return replace(verdict, danger="unknown-height", holders=tuple(dict.fromkeys(blocked)))
    return verdict


def follows_former_consenters(count: int, current: NodeQuorum, former: Sequence[NodeQuorum]) -> bool | None:
    """Return whether a running orderer that reports `count` consenters is outdated, or None if that does not tell."""
    if count != len(current.parts):
        return True
    return None if any(len(quorum.parts) == count for quorum in former) else False


def _has_later_survivor(ledger: KnownLedger, restored: LedgerCopy) -> bool:
    """Return whether an orderer is known to have survived, and may have more blocks than a restored one."""
    for voter in ledger.voters:
        if voter.block is None and voter.is_intact:
            return True
        if voter.volume == "kept" and (voter.block or 0) > (restored.block or 0):
            return True
    return False


def _list_missed_holders(
    ledger: KnownLedger, started: Sequence[LedgerCopy], synced: Collection[LedgerCopy] = (), target: int = 0
) -> list[LedgerCopy]:
    """Return the nodes that may have a block that some majority of the `started` orderers lacks."""
    # An empty orderer is as outdated as the configuration block that it gets, and any other orderer may be the only
    # one to respond. If there is no other, it starts from block 0. One that always does is already marked as outdated.
    joining = [voter for voter in started if voter.needs_join and not voter.is_outdated and voter not in synced]
    sources = [voter for voter in started if voter not in joining]
    outdated = ledger.select_outdated(sources, synced)
    if outdated or not sources:
        outdated.update(joining)

    # A backup copies the peers before the orderers, so an unread peer is not ahead of the orderers in the same backup.
    newest_backup = max(voter.backup for voter in ledger.returning)
    missed = []
    for holder in ledger.list_missed_holders(started, outdated, synced, target):
        is_unread_peer = holder.block is None and holder.state != "running" and holder not in ledger.voters
        if not (is_unread_peer and "" < holder.backup <= newest_backup):
            missed.append(holder)
    return missed


def _name_danger(ledger: KnownLedger, missed: Sequence[LedgerCopy], target: int) -> tuple[Danger, list[LedgerCopy]]:
    """Return why the proof failed, which decides the remedy and the consent, and the nodes to name."""
    ahead = sort_by_height(copy for copy in ledger.copies if (copy.block or 0) > target)
    unknown = [copy for copy in ledger.copies if copy.block is None and copy in missed]
    unknown += [voter for voter in ledger.voters if voter.is_silent and voter not in unknown]

    # No orderer has a block, and none can get one from a peer.
    if all(voter.volume == "empty" or (voter.volume, voter.block) == ("replaced", 0) for voter in ledger.voters):
        return "empty-quorum", ahead or unknown

    # An orderer that has not been read may turn out to have the missing blocks. A silent one does not count if those
    # that respond have no leader, because it is then not among them.
    is_leaderless = {voter.has_leader for voter in ledger.voters} - {None} == {False}
    unread = [voter for voter in ledger.voters if voter.block is None and voter.state == "starting"]
    if not is_leaderless:
        unread += [voter for voter in ledger.voters if voter.is_silent and voter.volume == "kept"]
    if ahead and not unread:
        # A running peer with later blocks would certainly fork, so the user cannot accept that.
        peers = [copy for copy in ahead if copy not in ledger.voters and copy.state != "stopped"]
        return ("peer-ahead", peers) if peers else ("holder-ahead", ahead)
    if ahead:
        return "unknown-height", list(dict.fromkeys([*ahead, *unread, *unknown]))
    if unknown:
        return "unknown-height", unknown
    return "former-quorum", sort_by_height(dict.fromkeys(missed))
