"""When and in which order the validators of Besu, GoQuorum, Indy and Substrate may start on empty or older volumes.

Three properties of these chains shape this rule:

- A validator downloads blocks from any node, even without a quorum. So validators can start in stages that are too
  small to commit a block, and each stage catches up before the next one starts.
- A validator follows the validators that its own last block names. An empty one starts with those of the genesis, and
  passes through every later set while it downloads. So does one whose volume is from an earlier set.
- The chain produces blocks while it is idle. A new block proves that a quorum has all earlier ones, even if we may not
  ask its validators.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger, select_observable
from bevel_tui.plan.decide.start_rules.start_verdict import (
    Danger,
    LedgerCopy,
    StartStage,
    StartVerdict,
    find_highest,
    sort_by_height,
)


def check_bft_start(ledger: KnownLedger, *, may_await_block: bool = True) -> StartVerdict:
    """Decide whether and how a chain's validators can start.

    `may_await_block` is false if no stage may depend on a new block.
    """
    # 1. A volume from another branch cannot follow the running validators, whether it is a validator's or a member's.
    refusal = ledger.check_branches()
    if refusal is not None:
        return refusal

    # 2. Stages need heights to wait for, and a quorum that one validator cannot form.
    can_stage = ledger.has_heights and ledger.current.needed > 1
    target = ledger.choose_target(ledger.copies if can_stage else ledger.voters)
    verdict = StartVerdict(ledger.service, ledger.copies, block=target)
    if not ledger.returning:
        return verdict

    # 3. All of them may start at once if those that can be behind are too few for a quorum. A silent validator is one of
    # those, so it never makes a start safe.
    missed = _list_missed_holders(ledger, [*ledger.present, *ledger.returning])
    if not missed:
        return verdict

    # 4. Otherwise, try stages. Whatever they cannot prove needs the user's consent.
    if can_stage:
        stages, missed = _plan_stages(ledger, target, may_await_block=may_await_block)
        verdict = replace(verdict, stages=tuple(stages))
    if not missed:
        return verdict
    danger, holders = _name_danger(ledger, missed, target, can_download=can_stage)
    return replace(verdict, danger=danger, holders=tuple(holders))


def _plan_stages(
    ledger: KnownLedger, target: int, *, may_await_block: bool
) -> tuple[list[StartStage], list[LedgerCopy]]:
    """Return the stages, and the nodes whose blocks a quorum may lack in spite of them."""
    smallest_quorum = min(electorate.needed for electorate in (ledger.current, *ledger.former))
    size = max(smallest_quorum - 1, 1)
    members = [copy for copy in ledger.copies if copy not in ledger.voters and copy.state != "stopped"]
    # A member that this run starts may have the newest block, and must be up before a quorum forms.
    starting_holders = [copy for copy in members if copy.state == "starting" and copy.block in (None, target)]
    starting_holders = [copy for copy in starting_holders if copy.block != 0]
    # Validators of unknown height go first, because starting them is how we learn it.
    waiting = sorted(sort_by_height(ledger.returning), key=lambda voter: voter.block is not None)
    missed = []

    # The first group waits for nothing. If only returning validators have the target, it must include one of them, or
    # the others would wait forever.
    started = list(ledger.present)
    if find_highest([*started, *members]) < target == find_highest(waiting):
        started.append(sort_by_height(waiting)[0])
        missed += _list_missed_holders(ledger, started)
    waiting = [voter for voter in waiting if voter not in started]
    started += _choose_group(waiting, size, partial(_is_safe_after_sync, ledger, started, (), 0))

    stages = []
    while waiting := [voter for voter in waiting if voter not in started]:
        # Once the started nodes have caught up with each other, they no longer count as behind.
        awaited = select_observable([*started, *starting_holders])
        group = _choose_group(waiting, size, partial(_is_safe_after_sync, ledger, started, awaited, target))

        # That fails if silent nodes may be ahead or behind. A new block settles it, but some node must show it to us.
        # A member can do that, and is always safe to start because it does not vote.
        needs_new_block = False
        observers = awaited or select_observable(sort_by_height(members))[:1]
        if not group and may_await_block and _may_advance(ledger, started, observers):
            group = _choose_group(waiting, size, partial(_is_safe_after_new_block, ledger, started, observers))
            if group:
                awaited = observers
                needs_new_block = True

        # Nothing proves another start safe. If the user consents, small stages still make a fork less likely.
        if not group:
            group = waiting[:size]
            missed += _list_missed_holders(ledger, [*started, *group], awaited, target)

        if awaited:
            stages.append(StartStage(tuple(group), awaited, needs_new_block))
        started += group
    return stages, missed


def _choose_group(
    waiting: Sequence[LedgerCopy], size: int, is_safe: Callable[[Sequence[LedgerCopy]], bool]
) -> list[LedgerCopy]:
    """Return up to `size` of the `waiting` validators that are safe to start together."""
    group: list[LedgerCopy] = []
    for voter in waiting:
        if len(group) < size and is_safe([*group, voter]):
            group.append(voter)
    return group


def _list_missed_holders(
    ledger: KnownLedger, started: Sequence[LedgerCopy], synced: Collection[LedgerCopy] = (), target: int = 0
) -> list[LedgerCopy]:
    """Return the nodes that may have a block that some quorum of the `started` validators lacks."""
    return ledger.list_missed_holders(started, ledger.select_outdated(started, synced), synced, target)


def _is_safe_after_sync(
    ledger: KnownLedger,
    started: Sequence[LedgerCopy],
    synced: Collection[LedgerCopy],
    target: int,
    group: Sequence[LedgerCopy],
) -> bool:
    return not _list_missed_holders(ledger, [*started, *group], synced, target)


def _may_advance(ledger: KnownLedger, started: Sequence[LedgerCopy], observers: Sequence[LedgerCopy]) -> bool:
    """Return whether waiting for a new block can succeed. If not, it is better to refuse before anything changes."""
    working = [voter for voter in started if not voter.is_unreachable]
    if not observers or len(working) < ledger.current.needed:
        return False
    gains_voters = any(voter.state == "starting" for voter in started)
    return gains_voters or not all(observer.is_stalled for observer in observers)


def _is_safe_after_new_block(
    ledger: KnownLedger, started: Sequence[LedgerCopy], synced: Collection[LedgerCopy], group: Sequence[LedgerCopy]
) -> bool:
    """Return whether a `group` may start once the `started` validators have committed a block without it."""
    # A quorum has that block, so all others are too few for a second one. But they may be enough under former rules.
    spare = len(started) - ledger.current.needed
    for former in ledger.former:
        outdated = former.members & ledger.select_outdated([*started, *group], ())
        late = outdated.intersection(group)
        unconfirmed = outdated.difference(group, synced)
        if late and len(late) + min(len(unconfirmed), spare) >= former.needed:
            return False
    return True


def _name_danger(
    ledger: KnownLedger, missed: Sequence[LedgerCopy], target: int, *, can_download: bool
) -> tuple[Danger, list[LedgerCopy]]:
    """Return why the proof failed, which decides the remedy and the consent, and the nodes to name."""
    known = sort_by_height(copy for copy in ledger.copies if copy.block is not None and copy in missed)
    ahead = [copy for copy in known if (copy.block or 0) > target]
    unknown = [copy for copy in ledger.copies if copy.block is None and copy in missed]
    unknown += [voter for voter in ledger.voters if voter.is_silent and voter not in unknown]

    # If no validator has a block or can download one first, the chain would restart at block 0.
    is_empty = all(voter.volume == "empty" or (voter.volume, voter.block) == ("replaced", 0) for voter in ledger.voters)
    has_former_sole_voter = any(voter.was_only_voter for voter in ledger.returning)
    has_source = can_download and not has_former_sole_voter and (target > 0 or bool(unknown))
    if is_empty and ledger.has_heights and not has_source:
        return "empty-quorum", [*known, *unknown]
    if unknown:
        return "unknown-height", [*ahead, *unknown]
    if ahead:
        return "holder-ahead", ahead
    return "former-quorum", known
