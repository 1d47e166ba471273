"""Before a voter starts on an empty or older volume: could a quorum form without the newest block that anyone holds?

Such a quorum would commit other blocks with the same numbers, which starts a second ledger. This rule answers the
question for one channel, from one `LedgerCopy` per node. It does not know why the data was lost, so it applies equally
to a resumption, a move, a restore and a repair.

A quorum can often be delayed until its voters have caught up, by starting them in stages:

- Validators download blocks from any node, even without a quorum. Each stage is too small to commit a block.
- Raft's orderers only get blocks from an elected leader, never from a peer. The first stage is exactly one quorum, so
  every election needs the vote of the orderer with the newest block, which only votes for a log as long as its own.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.plan.decide.unique_data import has_all_blocks_of
from bevel_tui.platforms.common.quorums import LedgerNode, Service

#: ``kept``: it has everything that the node ever wrote. ``restored``: it is from a backup. ``replaced``: it is new, but
#: the node may have downloaded some blocks since. ``empty``: it is missing, or the node has not joined the channel
VolumeState = Literal["kept", "restored", "replaced", "empty"]
#: whether the node takes part already, will do so after this run, or stays stopped
RunState = Literal["running", "starting", "stopped"]
#: why the voters cannot start safely. Each one is the `Effect.code` of a rule in gate_table.toml
Danger = Literal["other-branch", "peer-ahead", "unequal-copies", "empty-quorum", "holder-ahead", "unknown-height"]

#: how many blocks a validator may trail the others on a live chain, because the heights are read a moment apart
_MAX_LAG = 3


@dataclass(frozen=True, slots=True)
class LedgerCopy:
    """What one node holds of a channel. `block` is the number of its newest block, or None if that is unknown."""

    node: LedgerNode
    volume: VolumeState = "kept"
    state: RunState = "running"
    block: int | None = None
    #: the time of the backup that a restored volume is from
    backup: str = ""
    #: equal for the restored orderers that have the same Raft log
    position: Hashable = None
    #: None unless the node is a Raft voter that responds
    has_leader: bool | None = None
    #: whether the node's volume has nothing of the channel, not even its first block
    needs_join: bool = False
    #: whether it should respond but is down, so that it may have been lost too
    is_unreachable: bool = False
    #: whether it is the only validator in the genesis block, and so needs no other to continue from there
    is_sole_founder: bool = False
    #: (number, hash) of the last block in a restored volume, or of a running voter's blocks with those numbers
    hashes: tuple[tuple[int, str], ...] = ()
    #: the step IDs of the nodes that cannot start before this one, because they need its release
    dependents: frozenset[str] = frozenset()

    @property
    def is_returning(self) -> bool:
        """Whether this run starts the node without some of the data that it had."""
        return self.state == "starting" and self.volume != "kept"


@dataclass(frozen=True, slots=True)
class StartStage:
    """Voters that may only start when the `awaited` nodes have the newest block."""

    voters: tuple[LedgerCopy, ...]
    awaited: tuple[LedgerCopy, ...]

    def list_blocked(self, voter: LedgerCopy) -> list[LedgerCopy]:
        """Return the awaited nodes that a voter cannot wait for. One that has yet to join can wait after it starts."""
        starting = [copy for copy in self.awaited if copy.state == "starting" and not voter.needs_join]
        return [copy for copy in starting if copy.node.id in voter.dependents]


@dataclass(frozen=True, slots=True)
class StartVerdict:
    """The rule's answer for one channel. The `stages` also apply if the user accepts the `danger`."""

    service: Service
    copies: tuple[LedgerCopy, ...]
    danger: Danger | None = None
    #: the nodes that cause the danger, highest first
    holders: tuple[LedgerCopy, ...] = ()
    stages: tuple[StartStage, ...] = ()
    #: the highest known block that the voters have, or can download
    block: int = 0

    @property
    def voters(self) -> list[LedgerCopy]:
        """The copies of the channel's voters."""
        return [copy for copy in self.copies if copy.node in self.service.quorum.parts]

    @property
    def returning(self) -> list[LedgerCopy]:
        """The voters that this run starts without some of their data."""
        return [voter for voter in self.voters if voter.is_returning]

    @property
    def empty_founder(self) -> LedgerCopy | None:
        """The genesis block's only validator, if it starts with an empty volume."""
        return next((voter for voter in self.returning if voter.is_sole_founder and voter.volume == "empty"), None)

    @property
    def rewinds_to(self) -> str:
        """The time of the backup that a channel continues from, or "" if an orderer has kept a longer log."""
        if not self.is_raft or any(voter.volume == "kept" for voter in _list_leading_orderers(self)):
            return ""
        return max((voter.backup for voter in self.returning), default="")

    @property
    def is_raft(self) -> bool:
        """Whether the voters replicate blocks through a leader."""
        return bool(self.service.channel)


def check_start(service: Service, copies: Sequence[LedgerCopy], stage_size: int) -> StartVerdict:
    """Decide whether and how a consensus service's voters can start. `copies` is in installation order.

    `stage_size` is the most validators that may download the ledger at once, or 0 if their progress cannot be read.
    """
    verdict = StartVerdict(service, tuple(copies), block=_find_highest(copies))
    diverging = [copy for copy in copies if _is_on_other_branch(verdict, copy)]
    if diverging:
        block = _find_highest(voter for voter in verdict.voters if voter.state == "running")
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
    return copy.block > _find_highest(running) or (bool(hashes and copy.hashes) and hashes.isdisjoint(copy.hashes))


def _check_quorum(verdict: StartVerdict, stage_size: int) -> StartVerdict:
    service = verdict.service
    copies = verdict.copies
    survivors = _list_survivors(verdict)
    if has_all_blocks_of(service, {voter.node for voter in survivors if _is_current(verdict, voter)}):
        return verdict
    if has_all_blocks_of(service, {voter.node for voter in survivors}):  # some only need time to catch up
        return _add_stages(verdict, stage_size)
    if stage_size and verdict.empty_founder is not None:  # at block 0, it is a quorum by itself
        others = sorted((copy for copy in copies if copy.block != 0), key=lambda copy: -(copy.block or 0))
        return replace(verdict, danger="empty-quorum" if others else None, holders=tuple(others), block=0)
    can_download = stage_size > 0 and service.quorum.needed > 1 and not verdict.is_raft
    sources = [copy for copy in (copies if can_download else verdict.voters) if copy.state != "stopped"]
    verdict = _add_stages(replace(verdict, block=_find_highest(sources)), stage_size)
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


def _find_highest(copies: Iterable[LedgerCopy]) -> int:
    return max((copy.block or 0 for copy in copies), default=0)


def _is_current(verdict: StartVerdict, voter: LedgerCopy) -> bool:
    """Return whether a voter is not known to be behind. One that has been stopped has to prove it."""
    if voter.block is None:
        return voter.volume == "kept" and voter.state == "running"
    producers = {other.node for other in verdict.voters if (other.volume, other.state) == ("kept", "running")}
    is_live = voter.node in producers and verdict.service.quorum.is_met(producers) and not verdict.is_raft
    return voter.block >= verdict.block - (_MAX_LAG if is_live else 0)


def _list_survivors(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the voters that have every block that they voted for, and that can take part."""
    survivors = [voter for voter in verdict.voters if voter.volume == "kept" and not _is_cut_off(verdict, voter)]
    if not any(voter.has_leader for voter in verdict.voters):
        survivors = [voter for voter in survivors if not voter.is_unreachable]
    responding = [voter for voter in verdict.voters if voter.state == "running" and voter.block]
    caught_up = [voter for voter in responding if _is_current(verdict, voter)]
    if verdict.service.quorum.is_met({voter.node for voter in caught_up}):  # the ledger has already resumed
        survivors += caught_up
    return survivors


def _is_cut_off(verdict: StartVerdict, voter: LedgerCopy) -> bool:
    """Return whether an orderer stays stopped, or is silent while those that respond have no leader."""
    if voter.state == "stopped":
        return verdict.is_raft
    reports = {other.has_leader for other in verdict.voters} - {None}
    return voter.state == "running" and voter.block is None and reports == {False}


def _find_danger(
    verdict: StartVerdict, unknown: Sequence[LedgerCopy], *, has_witness: bool
) -> tuple[Danger | None, Sequence[LedgerCopy]]:
    """Return what the stages cannot prevent, and the nodes that cause it."""
    ahead = [copy for copy in verdict.copies if (copy.block or 0) > verdict.block]
    ahead.sort(key=lambda copy: -(copy.block or 0))
    unread = [voter for voter in verdict.voters if voter.block is None and not _is_cut_off(verdict, voter)]
    unread = [voter for voter in unread if voter.volume == "kept" or voter.is_returning]
    if verdict.is_raft:
        restored = [voter for voter in _list_first_voters(verdict) if voter.is_returning and voter.volume == "restored"]
        positions = {voter.position for voter in restored}
        if len(restored) > 1 and not _list_leading_orderers(verdict) and (None in positions or len(positions) > 1):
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


def _add_stages(verdict: StartVerdict, stage_size: int) -> StartVerdict:
    if not stage_size or verdict.service.quorum.needed == 1:
        return verdict
    stages = _plan_orderer_stages(verdict) if verdict.is_raft else _plan_validator_stages(verdict, stage_size)
    return replace(verdict, stages=tuple(stage for stage in stages if stage.voters and stage.awaited))


def _list_present_voters(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the voters that no stage delays, because they are running or have kept their data."""
    return [voter for voter in verdict.voters if not voter.is_returning and voter.state != "stopped"]


def _select_observable(copies: Iterable[LedgerCopy]) -> tuple[LedgerCopy, ...]:
    """Omit the running nodes that don't respond, because waiting for them would never end."""
    return tuple(copy for copy in copies if copy.block is not None or copy.state == "starting")


def _list_leading_orderers(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the orderers that may be ahead of the returning ones. A Raft log can be, even at the same block."""
    returning_block = _find_highest(verdict.returning)
    return [voter for voter in _list_present_voters(verdict) if voter.block is None or voter.block >= returning_block]


def _plan_orderer_stages(verdict: StartVerdict) -> list[StartStage]:
    first = _list_present_voters(verdict)
    behind = sorted(verdict.returning, key=lambda voter: (voter.volume == "empty", -(voter.block or 0)))
    if not _list_leading_orderers(verdict):
        sources = [voter for voter in behind if voter.volume != "empty" and voter.block in (None, verdict.block)]
        if not sources:
            return []
        first += sources
        behind = [voter for voter in behind if voter not in sources]
    count = max(verdict.service.quorum.needed - len(first), 0)
    return [StartStage(tuple(behind[count:]), _select_observable([*first, *behind[:count]]))]


def _plan_validator_stages(verdict: StartVerdict, stage_size: int) -> list[StartStage]:
    if all(copy.block is not None for copy in verdict.copies) and all(
        _is_current(verdict, voter) for voter in verdict.voters
    ):
        return []
    size = min(stage_size, verdict.service.quorum.needed - 1)
    present = _list_present_voters(verdict)
    lagging = [voter for voter in present if voter.block is None or not _is_current(verdict, voter)]
    behind = sorted(verdict.returning, key=lambda voter: (voter.block is not None, -(voter.block or 0)))
    others = [copy for copy in verdict.copies if copy not in verdict.returning and copy.state != "stopped"]
    # a quorum must also wait for the stopped holders, which only report their height once they run
    stopped_holders = [copy for copy in others if copy.state == "starting" and copy.block in (None, verdict.block)]
    has_unread_holder = any(copy.block is None for copy in stopped_holders)
    count = max(size - len(present if has_unread_holder else lagging), 0)
    is_on_survivor = has_all_blocks_of(verdict.service, {voter.node for voter in _list_survivors(verdict)})
    if not is_on_survivor and _find_highest(others) < verdict.block:  # the newest block is on a returning validator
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
