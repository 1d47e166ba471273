"""A model of a replicated ledger that says whether a start can fork it. It imports nothing of the product.

A world gives each node's true height. A *fork* is a quorum that can commit a block at a height that some node already
has. The network is hostile: any connection may be down for any time, so a node that is cut off is simply a running
one, and nodes only catch up when a stage waits for it or when that helps to form a quorum.

The model assumes the following, and proves nothing about a world in which one of these is false:

1. No node lies, and all copies are prefixes of one chain. Diverged copies are compared by hash, outside this model.
2. A voter that has kept its volume has every block that it voted for. An orderer's height stands for its Raft log.
3. No further volume is lost, and no stopped node starts, while the run is in progress.
4. The voters have changed at most twice. Each new set has committed a block, and those that left stay down, or have
   joined again. A set that was smaller than both the first and the last is in the records.
5. An empty orderer joins from the last configuration block of any one other orderer, or else from block 0. The
   orderers of adopted organizations always join from block 0, which only `test_start_rules` covers.
6. A backup copies peers before orderers. Where heights cannot be read, a copy is never ahead of one with the same or a
   later backup time, although a backup under load can break that.
7. A start is not to blame if the world can already fork without the voters that it starts on lost data. So the rules
   do not guard against Kubernetes or another operator starting empty voters, or the resumption of intact ones.
8. A wait for a block number ends only when the awaited nodes have it, and a wait for a new block only when a quorum has
   committed one.

`node_histories` adds the assumptions under which a node's claims tell whether it has kept its volume.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import NamedTuple

#: the block that last changed the voters. Heights are ten apart, which leaves room for new blocks
CHANGE = 20

#: Many worlds raise the same question, so the answers are cached. The limit is for the searches with six voters.
_cache = functools.lru_cache(maxsize=1 << 16)


class Node(NamedTuple):
    height: int
    #: whether it runs, or will once its stage has come
    is_up: bool
    #: whether its volume is known to have every block that it voted for
    is_intact: bool = False
    #: whether the run starts it without its earlier data
    is_returning: bool = False
    needs_join: bool = False


class Electorate(NamedTuple):
    """`size` includes the voters that have left, which have no index in `members`."""

    members: frozenset[int]
    size: int
    needed: int


@dataclass(frozen=True, eq=False)  # its identity is a cheap key for the caches
class Ledger:
    """The rules of a ledger. Nodes are identified by their index in the world."""

    current: Electorate
    #: the earlier voters, oldest first, each with the block that replaced them
    former: Sequence[tuple[Electorate, int]] = ()
    #: whether only voters pass on blocks, as in Raft
    has_leader: bool = False
    joins_from_genesis: bool = False

    def find_electorate(self, height: int) -> Electorate:
        """Return the voters that a node at `height` follows."""
        for electorate, end in self.former:
            if height < end:
                return electorate
        return self.current


class Stage(NamedTuple):
    voters: Sequence[int]
    awaited: Sequence[int]
    needs_new_block: bool = False


class Start(NamedTuple):
    """The nodes that are in no stage start at once. Each wait is for `block` at least."""

    stages: Sequence[Stage] = ()
    block: int = 0


@_cache
def is_possible(ledger: Ledger, world: tuple[Node, ...]) -> bool:
    """Return whether a quorum can have voted for each block, given the intact voters that lack it."""
    committed = [(ledger.current, max(node.height for node in world))]
    for electorate, end in ledger.former:
        committed += [(electorate, end), (ledger.find_electorate(end), end)]
    for electorate, block in committed:
        absent = [index for index in electorate.members if world[index].is_intact and world[index].height < block]
        if electorate.size - len(absent) < electorate.needed:
            return False
    return True


def find_fork(ledger: Ledger, world: Sequence[Node], start: Start) -> str:
    """Return how the start can fork the ledger, or "" if it cannot."""
    heights = [node.height for node in world]
    up = [index for index, node in enumerate(world) if node.is_up]
    delayed = {index for stage in start.stages for index in stage.voters}
    running = [index for index in up if not (world[index].is_returning and index in ledger.current.members)]
    if _find_stale_quorum(ledger, tuple(heights), tuple(running)):
        return ""
    first = [index for index in up if index not in running and index not in delayed]
    return _play(ledger, world, heights, running, first, start)


def can_finish(ledger: Ledger, world: Sequence[Node], start: Start) -> bool:
    """Return whether every wait ends if all connections work."""
    delayed = {index for stage in start.stages for index in stage.voters}
    running = [index for index, node in enumerate(world) if node.is_up and index not in delayed]
    heights = [node.height for node in world]
    for stage in start.stages:
        has_quorum = len(ledger.current.members.intersection(running)) >= ledger.current.needed
        if not has_quorum and (ledger.has_leader or stage.needs_new_block):
            return False
        if max(start.block, *(heights[index] for index in stage.awaited)) > _find_reach(ledger, heights, running):
            return False
        running += stage.voters
    return True


def _play(
    ledger: Ledger, world: Sequence[Node], heights: list[int], running: list[int], starting: Sequence[int], start: Start
) -> str:
    """Start some voters, and then play the remaining stages in every way that they can go."""
    heights = list(heights)
    starting = [index for index in starting if index not in running]  # a stage cannot delay a node that already runs
    joining = [index for index in starting if world[index].needs_join]
    running = [*running, *starting]
    if joining and not ledger.joins_from_genesis:
        sources = [heights[index] for index in running if index in ledger.current.members and index not in joining]
        if configurations := [end for _, end in ledger.former if end <= min(sources, default=0)]:
            for index in joining:
                heights[index] = configurations[-1]
    fork = _find_stale_quorum(ledger, tuple(heights), tuple(running))
    if fork or not start.stages:
        return fork
    stage, later = start.stages[0], Start(start.stages[1:], start.block)
    assert set(running).issuperset(stage.awaited), "a stage waits for a node that is not running"
    for outcome in _list_outcomes(ledger, heights, running, stage, start.block):
        fork = _play(ledger, world, outcome, running, stage.voters, later)
        if fork:
            return fork
    return ""


def _list_outcomes(
    ledger: Ledger, heights: list[int], running: list[int], stage: Stage, block: int
) -> Iterable[list[int]]:
    """Yield the lowest heights with which a stage's wait can end. There are none if it never ends."""
    reach = _find_reach(ledger, heights, running)
    if stage.needs_new_block:
        # No stale quorum exists, so a new block can only follow the newest one.
        electorate = ledger.find_electorate(reach)
        quorums = combinations(electorate.members.intersection(running), electorate.needed)
        for quorum in quorums:
            yield _raise(heights, (*quorum, *stage.awaited), reach + 1)
        return
    block = max(block, *map(heights.__getitem__, stage.awaited))
    if block <= reach:
        yield _raise(heights, stage.awaited, block)


def _raise(heights: list[int], indexes: Sequence[int], block: int) -> list[int]:
    return [block if height < block and index in indexes else height for index, height in enumerate(heights)]


def _find_reach(ledger: Ledger, heights: Sequence[int], running: Sequence[int]) -> int:
    """Return the highest block that a running voter can get."""
    sources = ledger.current.members.intersection(running) if ledger.has_leader else running
    return max(map(heights.__getitem__, sources), default=0)


@_cache
def _find_stale_quorum(ledger: Ledger, heights: tuple[int, ...], running: tuple[int, ...]) -> str:
    """Describe running voters that can all be at one height below the newest block, and form a quorum there."""
    newest = max(heights)
    reach = _find_reach(ledger, heights, running)
    for height in {*heights, *(end for _, end in ledger.former)}:
        if height >= newest or height > reach:
            continue
        electorate = ledger.find_electorate(height)
        quorum = [index for index in running if index in electorate.members and heights[index] <= height]
        if len(quorum) >= electorate.needed:
            return f"nodes {sorted(quorum)} continue from block {height}, but node {heights.index(newest)} has {newest}"
    return ""
