"""The one judge of what nodes say about their ledger: who lacks blocks, who has other ones, and whether the voters work. Pure.

`Health` holds its result, and the checks ``ledger-channels`` and ``ledger-blocks`` only word it. It is below both, because the
checks also run where no snapshot exists. Nodes are read at different moments, so a gap alone proves nothing: the node must also
have had time to get the blocks.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

from bevel_tui.records.snapshot import LedgerFigures

#: seconds that a block may be late, for slow nodes and clocks that differ
LATENESS = 10.0
#: seconds within which a peer gets a block that others have. A full block can take two
STUCK = 3.0
#: gaps that need less time to count, and none at all
_WIDE = 3
_HUGE = 50
#: seconds within which two readings count as simultaneous
_TOGETHER = 1.0

VoterProblem = Literal["ledger-no-quorum", "ledger-no-leader", "ledger-stopped-consenter"]


class BlockLag(NamedTuple):
    """A node lacks `blocks` that `front` has. `is_stuck`: it gets no new ones. Otherwise it may be catching up."""

    blocks: int
    front: LedgerFigures
    is_stuck: bool


@dataclass(frozen=True, slots=True)
class ChannelHealth:
    """One channel, or a whole ledger without channels, which has no `name`.

    `voters` elect a leader, and `peers` are all other nodes. `pause` is the longest time in seconds between two blocks.
    """

    name: str
    peers: tuple[LedgerFigures, ...]
    voters: tuple[LedgerFigures, ...]
    pause: float

    def count_missing_blocks(self, peer: LedgerFigures) -> int:
        """The blocks that a peer lacks, whether or not it had time to get them."""
        return max(_count_gap(peer, other) for other in (*self.peers, *self.voters))

    def find_lag(self, node: LedgerFigures) -> BlockLag | None:
        """None if the node is in step."""
        ahead = [other for other in (*self.peers, *self.voters) if _is_overdue(node, other, self.pause)]
        if not ahead:
            return None
        front = max(ahead, key=lambda other: _count_gap(node, other))
        return BlockLag(_count_gap(node, front), front, node.since > 0 if node.block_age is None else node.peers == 0)

    def find_fork(self, peer: LedgerFigures) -> tuple[int, str] | None:
        """The newest block in which a peer differs from the majority, with the majority's hash."""
        for number, own_hash in sorted(peer.hashes.items(), reverse=True):
            hash_counts = Counter(other.hashes[number] for other in self.peers if number in other.hashes)
            usual_hash, count = hash_counts.most_common(1)[0]
            if count > hash_counts[own_hash]:
                return number, usual_hash
        return None

    def list_split_organization(self, peer: LedgerFigures) -> list[LedgerFigures]:
        """The peers of its organization, if it does not know them all. Those of others are found later, through anchor peers."""
        siblings = [one for one in self.peers if one.organization == peer.organization and one.peers is not None]
        return siblings if self.name and peer.peers is not None and peer.peers < len(siblings) - 1 else []

    def count_voters(self) -> tuple[int, int]:
        """The active voters, and all that the channel lists. The readings of earlier snapshots have no counts."""
        active = max((voter.active_voters or 0 for voter in self.voters), default=0)
        return active, max((voter.voters or 0 for voter in self.voters), default=0)

    def find_voter_problem(self) -> VoterProblem | None:
        """A follower only repeats its leader's count of active voters, so one voter that claims a leader proves nothing."""
        active, size = self.count_voters()
        if not size:
            return None
        active = active or len(self.voters)  # without a leader, voters count nobody as active
        if 2 * active <= size:
            return "ledger-no-quorum"
        if len(self.voters) == size and not any(voter.is_leader for voter in self.voters):
            return "ledger-no-leader"
        return "ledger-stopped-consenter" if active < size else None

    @property
    def has_leader(self) -> bool:
        """Whether a voter knows a leader, and the counts do not contradict it."""
        is_ordering = self.find_voter_problem() in {None, "ledger-stopped-consenter"}
        return is_ordering and any(voter.has_leader for voter in self.voters)

    def list_contradictors(self, voter: LedgerFigures) -> list[LedgerFigures]:
        """The voters without a leader, if `voter` counts some of them as active.

        A voter that has left a channel keeps its last figures. A new leader needs a moment to reach its followers, too.
        """
        leaderless = [other for other in self.voters if not other.has_leader]
        # with more voters than the channel lists, those without a leader may be the ones that it has dropped
        return (
            leaderless if len(self.voters) <= (voter.voters or 0) < (voter.active_voters or 0) + len(leaderless) else []
        )


def judge_channels(readings: Iterable[LedgerFigures], pause: float = 0.0) -> dict[str, ChannelHealth]:
    """The health of each channel, by its name. Without a `pause`, the recent blocks of the nodes tell it."""
    by_channel: dict[str, list[LedgerFigures]] = {}
    for reading in readings:
        by_channel.setdefault(reading.channel, []).append(reading)
    channels = {}
    for name, nodes in sorted(by_channel.items()):
        peers = tuple(node for node in nodes if node.has_leader is None)
        voters = tuple(node for node in nodes if node.has_leader is not None)
        channels[name] = ChannelHealth(name, peers, voters, pause or 2 * max(node.longest_interval for node in nodes))
    return channels


def select_usual_ledger(readings: Sequence[LedgerFigures]) -> list[LedgerFigures]:
    """The readings with the genesis block of most nodes, or among equals with that of the first one."""
    counts = Counter(reading.genesis for reading in readings)
    usual = max(counts, key=lambda genesis: counts[genesis], default=None)
    return [reading for reading in readings if reading.genesis == usual]


def _count_gap(node: LedgerFigures, other: LedgerFigures) -> int:
    """0 for a voter, which clients do not ask."""
    if node.height is None or other.height is None or node.has_leader is not None:
        return 0
    return max(other.height - node.height, 0)


def _is_overdue(node: LedgerFigures, other: LedgerFigures, pause: float) -> bool:
    gap = _count_gap(node, other)
    if not gap:
        return False
    if node.block_age is not None and other.block_age is not None:
        return node.block_age - other.block_age > pause + LATENESS and (gap >= _WIDE or node.peers == 0)
    head_start = node.asked - (other.asked - other.since)
    if min(head_start, node.since) >= STUCK:
        return True
    return gap > _HUGE or (gap >= _WIDE and node.since > 0 and head_start > -_TOGETHER)
