"""What each node holds of a channel, and the verdict on starting its voters. `newest_block` has the rule."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from dataclasses import dataclass
from typing import Literal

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
        if not self.is_raft or any(voter.volume == "kept" for voter in list_leading_orderers(self)):
            return ""
        return max((voter.backup for voter in self.returning), default="")

    @property
    def is_raft(self) -> bool:
        """Whether the voters replicate blocks through a leader."""
        return bool(self.service.channel)


def find_highest(copies: Iterable[LedgerCopy]) -> int:
    """Return the highest known block number, or 0."""
    return max((copy.block or 0 for copy in copies), default=0)


def is_current(verdict: StartVerdict, voter: LedgerCopy) -> bool:
    """Return whether a voter is not known to be behind. One that has been stopped has to prove it."""
    if voter.block is None:
        return voter.volume == "kept" and voter.state == "running"
    producers = {other.node for other in verdict.voters if (other.volume, other.state) == ("kept", "running")}
    is_live = voter.node in producers and verdict.service.quorum.is_met(producers) and not verdict.is_raft
    return voter.block >= verdict.block - (_MAX_LAG if is_live else 0)


def list_survivors(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the voters that have every block that they voted for, and that can take part."""
    survivors = [voter for voter in verdict.voters if voter.volume == "kept" and not is_cut_off(verdict, voter)]
    if not any(voter.has_leader for voter in verdict.voters):
        survivors = [voter for voter in survivors if not voter.is_unreachable]
    responding = [voter for voter in verdict.voters if voter.state == "running" and voter.block]
    caught_up = [voter for voter in responding if is_current(verdict, voter)]
    if verdict.service.quorum.is_met({voter.node for voter in caught_up}):  # the ledger has already resumed
        survivors += caught_up
    return survivors


def is_cut_off(verdict: StartVerdict, voter: LedgerCopy) -> bool:
    """Return whether a voter stays stopped, or is silent while the orderers that respond have no leader."""
    if voter.state == "stopped":
        return True
    reports = {other.has_leader for other in verdict.voters} - {None}
    return voter.state == "running" and voter.block is None and reports == {False}


def list_present_voters(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the voters that no stage delays, because they are running or have kept their data."""
    return [voter for voter in verdict.voters if not voter.is_returning and voter.state != "stopped"]


def list_leading_orderers(verdict: StartVerdict) -> list[LedgerCopy]:
    """Return the orderers that may be ahead of the returning ones. A Raft log can be, even at the same block."""
    returning_block = find_highest(verdict.returning)
    return [voter for voter in list_present_voters(verdict) if voter.block is None or voter.block >= returning_block]
