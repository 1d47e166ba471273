"""Before a voter starts on an empty or older volume: could a quorum form without the newest block that anyone holds?

Such a quorum would commit other blocks with the same numbers, which starts a second ledger. This rule answers the
question for one channel, from one `LedgerCopy` per node. It does not know why the data was lost, so it applies equally
to a resumption, a move, a restore and a repair. `start_stages` can often prevent such a quorum.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.plan.decide.start_stages import add_stages
from bevel_tui.plan.decide.start_verdict import (
    Danger,
    LedgerCopy,
    StartVerdict,
    find_highest,
    is_current,
    is_cut_off,
    list_leading_orderers,
    list_survivors,
)
from bevel_tui.plan.decide.unique_data import has_all_blocks_of
from bevel_tui.platforms.common.quorums import Service


def check_start(service: Service, copies: Sequence[LedgerCopy], stage_size: int) -> StartVerdict:
    """Decide whether and how a consensus service's voters can start. `copies` is in installation order.

    `stage_size` is the most validators that may download the ledger at once, or 0 if their progress cannot be read.
    """
    verdict = StartVerdict(service, tuple(copies), block=find_highest(copies))
    diverging = [copy for copy in copies if _is_on_other_branch(verdict, copy)]
    if diverging:
        block = find_highest(voter for voter in verdict.voters if voter.state == "running")
        return replace(verdict, danger="other-branch", holders=tuple(diverging), block=block)
    if not verdict.returning:
        return verdict
    verdict = _check_quorum(verdict, stage_size)
    blocked = [copy for stage in verdict.stages for voter in stage.voters for copy in stage.list_blocked(voter)]
    if blocked and not verdict.danger:
        return replace(verdict, danger="unknown-height", holders=tuple(dict.fromkeys(blocked)))
    return verdict


def _is_on_other_branch(verdict: StartVerdict, copy: LedgerCopy) -> bool:
    """Return whether a quorum is already running without the last block of a restored volume."""
    running = [voter for voter in verdict.voters if voter.state == "running" and voter.block is not None]
    has_quorum = verdict.service.quorum.is_met({voter.node for voter in running})
    if not has_quorum or not copy.is_returning or copy.volume != "restored" or copy.block is None:
        return False
    hashes = {entry for voter in running for entry in voter.hashes if entry[0] == copy.block}
    return copy.block > find_highest(running) or (bool(hashes and copy.hashes) and hashes.isdisjoint(copy.hashes))


def _check_quorum(verdict: StartVerdict, stage_size: int) -> StartVerdict:
    service = verdict.service
    copies = verdict.copies
    survivors = list_survivors(verdict)
    if has_all_blocks_of(service, {voter.node for voter in survivors if is_current(verdict, voter)}):
        return verdict
    if has_all_blocks_of(service, {voter.node for voter in survivors}):  # some only need time to catch up
        return add_stages(verdict, stage_size)
    if stage_size and verdict.empty_founder is not None:  # at block 0, it is a quorum by itself
        others = sorted((copy for copy in copies if copy.block != 0), key=lambda copy: -(copy.block or 0))
        return replace(verdict, danger="empty-quorum" if others else None, holders=tuple(others), block=0)
    can_download = stage_size > 0 and service.quorum.needed > 1 and not verdict.is_raft
    sources = [copy for copy in (copies if can_download else verdict.voters) if copy.state != "stopped"]
    verdict = add_stages(replace(verdict, block=find_highest(sources)), stage_size)
    # each committed block is on a survivor if the other voters are too few to commit one
    has_witness = not service.quorum.is_met(set(service.quorum.list_nodes()) - {voter.node for voter in survivors})
    unknown = [] if has_witness else _list_unknown_holders(verdict, has_heights=stage_size > 0)
    danger, holders = _find_danger(verdict, unknown, has_witness=has_witness)
    is_empty = all(
        voter.volume == "empty" or (voter.volume, voter.block) == ("replaced", 0) for voter in verdict.voters
    )
    has_source = can_download and (verdict.block > 0 or danger == "unknown-height")
    if danger and is_empty and stage_size and not has_source:
        danger = "empty-quorum"
    return replace(verdict, danger=danger, holders=tuple(holders))


def _find_danger(
    verdict: StartVerdict, unknown: Sequence[LedgerCopy], *, has_witness: bool
) -> tuple[Danger | None, Sequence[LedgerCopy]]:
    """Return what the stages cannot prevent, and the nodes that cause it."""
    ahead = [copy for copy in verdict.copies if (copy.block or 0) > verdict.block]
    ahead.sort(key=lambda copy: -(copy.block or 0))
    unread = [voter for voter in verdict.voters if voter.block is None and not is_cut_off(verdict, voter)]
    unread = [voter for voter in unread if voter.volume == "kept" or voter.is_returning]
    if verdict.is_raft:
        restored = [voter for voter in _list_first_voters(verdict) if voter.is_returning and voter.volume == "restored"]
        positions = {voter.position for voter in restored}
        if len(restored) > 1 and not list_leading_orderers(verdict) and (None in positions or len(positions) > 1):
            return "unequal-copies", restored
        peers = [copy for copy in ahead if copy not in verdict.voters and copy.state != "stopped"]
        if peers and not unread:
            return "peer-ahead", peers
    if ahead and not unread:
        return "holder-ahead", ahead
    # reading a surviving voter may show that it has the blocks of those that are ahead
    survivors = [voter for voter in unread if ahead and not voter.is_returning and voter not in unknown]
    holders = [] if has_witness else [*ahead, *survivors, *unknown]
    return ("unknown-height" if holders else None), holders


def _list_unknown_holders(verdict: StartVerdict, *, has_heights: bool) -> list[LedgerCopy]:
    """Return the nodes of unknown height that a quorum would not have to consult."""
    quorum = verdict.service.quorum
    first_nodes = {voter.node for voter in _list_first_voters(verdict)}
    awaited = verdict.stages[0].awaited if verdict.stages else ()
    # a returning orderer waits for a leader, whose election involves even the voters that cannot be queried
    needs_all_first = not verdict.stages or (verdict.is_raft and any(copy.is_returning for copy in awaited))
    newest_backup = max(voter.backup for voter in verdict.returning)
    unknown = []
    for copy in verdict.copies:
        is_consulted = copy in awaited or (needs_all_first and copy.node in first_nodes)
        if copy.block is not None or (is_consulted and not quorum.is_met(first_nodes - {copy.node})):
            continue
        # A backup copies peers before orderers. On a ledger without readable heights, its time is all that is known.
        is_copied_earlier = (verdict.is_raft and copy not in verdict.voters) or not has_heights
        if not (is_copied_earlier and copy.state != "running" and "" < copy.backup <= newest_backup):
            unknown.append(copy)
    return unknown


def _list_first_voters(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the voters that take part without waiting for a stage."""
    delayed = [voter for stage in verdict.stages for voter in stage.voters]
    return [voter for voter in verdict.voters if voter not in delayed and voter.state != "stopped"]
