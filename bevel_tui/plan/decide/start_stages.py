"""Delay a quorum until its voters have caught up, by starting them in stages.

- Validators download blocks from any node, even without a quorum. Each stage is too small to commit a block.
- Raft's orderers only get blocks from an elected leader, never from a peer. The first stage is exactly one quorum, so
  every election needs the vote of the orderer with the newest block, which only votes for a log as long as its own.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.plan.decide.start_verdict import (
    LedgerCopy,
    StartStage,
    StartVerdict,
    find_highest,
    is_current,
    list_leading_orderers,
    list_present_voters,
    list_survivors,
)
from bevel_tui.plan.decide.unique_data import has_all_blocks_of


def add_stages(verdict: StartVerdict, stage_size: int) -> StartVerdict:
    """Return the verdict with the stages in which its returning voters start. See `check_start` for `stage_size`."""
    if not stage_size or verdict.service.quorum.needed == 1:
        return verdict
    stages = _plan_orderer_stages(verdict) if verdict.is_raft else _plan_validator_stages(verdict, stage_size)
    return replace(verdict, stages=tuple(stage for stage in stages if stage.voters and stage.awaited))


def _select_observable(copies: Iterable[LedgerCopy]) -> tuple[LedgerCopy, ...]:
    """Omit the running nodes that don't respond, because waiting for them would never end."""
    return tuple(copy for copy in copies if copy.block is not None or copy.state == "starting")


def _plan_orderer_stages(verdict: StartVerdict) -> list[StartStage]:
    first = list_present_voters(verdict)
    behind = sorted(verdict.returning, key=lambda voter: (voter.volume == "empty", -(voter.block or 0)))
    if not list_leading_orderers(verdict):
        sources = [voter for voter in behind if voter.volume != "empty" and voter.block in (None, verdict.block)]
        if not sources:
            return []
        first += sources
        behind = [voter for voter in behind if voter not in sources]
    count = max(verdict.service.quorum.needed - len(first), 0)
    return [StartStage(tuple(behind[count:]), _select_observable([*first, *behind[:count]]))]


def _plan_validator_stages(verdict: StartVerdict, stage_size: int) -> list[StartStage]:
    if all(copy.block is not None for copy in verdict.copies) and all(
        is_current(verdict, voter) for voter in verdict.voters
    ):
        return []
    size = min(stage_size, verdict.service.quorum.needed - 1)
    present = list_present_voters(verdict)
    lagging = [voter for voter in present if voter.block is None or not is_current(verdict, voter)]
    behind = sorted(verdict.returning, key=lambda voter: (voter.block is not None, -(voter.block or 0)))
    others = [copy for copy in verdict.copies if copy not in verdict.returning and copy.state != "stopped"]
    # a quorum must also wait for the stopped holders, which only report their height once they run
    stopped_holders = [copy for copy in others if copy.state == "starting" and copy.block in (None, verdict.block)]
    has_unread_holder = any(copy.block is None for copy in stopped_holders)
    count = max(size - len(present if has_unread_holder else lagging), 0)
    is_on_survivor = has_all_blocks_of(verdict.service, {voter.node for voter in list_survivors(verdict)})
    if not is_on_survivor and find_highest(others) < verdict.block:  # the newest block is on a returning validator
        source = next(voter for voter in behind if voter.block == verdict.block)
        behind.sort(key=lambda voter: voter is not source)
        count = max(count, 1)
    awaited = _select_observable(dict.fromkeys([*present, *behind[:count], *stopped_holders]))
    stages = []
    for start in range(count, len(behind), size):
        voters = tuple(behind[start : start + size])
        stages.append(StartStage(voters, awaited))
        awaited = (*awaited, *voters)
    return stages
