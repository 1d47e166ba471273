"""Check the rules against `ledger_model` in every small world.

A *sight* is what a rule can see of one node, and stands for all the true states that look the same. The check gives a
rule each multiset of sights. If the rule needs no consent, no world behind those sights may fork.

    python -m tests.plan.decide.start_rules.small_worlds 6    # six voters; this takes about two minutes
"""

from __future__ import annotations

import functools
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain, combinations_with_replacement, groupby, product
from typing import NamedTuple

from bevel_tui.plan.decide.start_rules.bft_rule import check_bft_start
from bevel_tui.plan.decide.start_rules.former_voters import PassingVoters, list_exact_sets, list_passing_voters
from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger
from bevel_tui.plan.decide.start_rules.raft_rule import check_raft_start, follows_former_consenters
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from tests.plan.decide.start_rules import ledger_model
from tests.plan.decide.start_rules.ledger_model import CHANGE, Electorate, Ledger, Node, Stage, Start

#: Block 10 is from before the change of voters, if there was one. Block 30 is mostly out of sight.
HEIGHTS = (0, 10, CHANGE, 30)
#: the number of voters in a quorum. "blind" stands for the ledgers whose heights cannot be read, with Indy's quorum
QUORUMS = {
    "raft": lambda size: size // 2 + 1,
    "bft": lambda size: -(-2 * size // 3),
    "blind": lambda size: size - (size - 1) // 3,
}


class Sight(NamedTuple):
    """`block` is None if the height is hidden. `is_dated` is whether the rule knows on which side of the change it is."""

    volume: str
    state: str
    block: int | None = None
    is_own: bool = True
    backup: str = ""
    is_dated: bool = True
    may_be_voting: bool = False

    def __str__(self) -> str:
        words = [self.volume, self.state] if self.is_own else ["foreign"]
        return " ".join([*words, "hidden" if self.block is None else f"at {self.block}", *filter(None, [self.backup])])


def running(block):
    """One that is cut off looks the same, and so does one whose height we may not ask if `block` is None."""
    return Sight("kept", "running", block)


def resuming(block):
    return Sight("kept", "starting", block)


def stopped(block):
    return Sight("kept", "stopped", block)


def restored(block, backup="monday", *, is_dated=True):
    return Sight("restored", "starting", block, backup=backup, is_dated=is_dated)


def refilling(block):
    """Kubernetes or an interrupted run has started it on a new volume."""
    return Sight("replaced", "running", block)


def foreign(block):
    """Its volume may be kept, restored or empty. If it is hidden, it may also be stopped or lost."""
    return Sight("kept", "running", block, is_own=False)


EMPTY = Sight("empty", "starting", 0)
LOST = Sight("empty", "stopped", 0)
HIDDEN = foreign(None)

#: Each list of voters includes the one before it. The more voters a world has, the shorter the list that is affordable.
FEW = (EMPTY, restored(10), restored(20), running(10), running(20), resuming(None), stopped(None), foreign(20), HIDDEN)
MOST = (*FEW, running(None), restored(None), LOST, refilling(0), foreign(10))
ALL = (
    *MOST,
    resuming(10),
    resuming(20),
    stopped(10),
    stopped(20),
    refilling(10),
    refilling(20),
    refilling(None),
    foreign(0),
)
#: after a change, it also matters whether a copy is known to be later, and whether it is behind nevertheless
AFTER_CHANGE = (restored(20, is_dated=False), running(30))
BLIND = (EMPTY, LOST, restored(None), restored(None, "tuesday"), running(None), resuming(None), stopped(None), HIDDEN)

#: the nodes that do not vote
FEW_HOLDERS = ((), (HIDDEN, EMPTY))
MOST_HOLDERS = (*FEW_HOLDERS, (running(20),), (resuming(None),))
ALL_HOLDERS = (*MOST_HOLDERS, (HIDDEN,), (running(30),), (stopped(30),), (restored(None),))
BLIND_HOLDERS = ((), (running(None),), (restored(None),), (restored(None, "tuesday"),))


class Family(NamedTuple):
    """The worlds with `size` voters. If they have changed, `founders` were there before, and `departed` have left.

    If they have changed twice, there were `middle` voters in between, from block 10. Those may be fewer than at both
    ends. `is_recorded` is whether a deployment asked for them, or the chain only passed through them.
    """

    kind: str
    size: int
    sights: Sequence[Sight] = FEW
    holders: Sequence[Sequence[Sight]] = FEW_HOLDERS
    founders: int = 0
    departed: int = 0
    middle: int = 0
    is_recorded: bool = False

    def __str__(self) -> str:
        change = f"-from-{self.founders}+{self.departed}" if self.founders else ""
        via = f"-via-{self.middle}{'-recorded' * self.is_recorded}" if self.middle else ""
        return f"{self.kind}-{self.size}{change}{via}"

    @property
    def had_one_voter(self) -> bool:
        return 1 in {self.founders + self.departed, self.middle}

    def build_ledger(self) -> Ledger:
        return self._replace(sights=(), holders=())._build_ledger_once()

    @functools.cache  # noqa: B019 - there are few families, and the model's caches compare ledgers by identity
    def _build_ledger_once(self) -> Ledger:
        count_needed = QUORUMS[self.kind]
        current = Electorate(frozenset(range(self.size)), self.size, count_needed(self.size))
        earlier = self.founders + self.departed
        former = []
        if self.founders:
            founders = Electorate(frozenset(range(self.founders)), earlier, count_needed(earlier))
            former.append((founders, 10 if self.middle else CHANGE))
        if self.middle:
            former.append((Electorate(frozenset(range(self.middle)), self.middle, count_needed(self.middle)), CHANGE))
        return Ledger(current, former, has_leader=self.kind == "raft")

    def list_views(self) -> Iterator[tuple[Sight, ...]]:
        """Yield the sights of all nodes, voters first, for each start of a voter on lost data."""
        fewer, more = sorted((self.middle, self.founders))
        counts = (fewer, more - fewer, self.size - more)
        for groups in product(*(combinations_with_replacement(self.sights, count) for count in counts)):
            voters = tuple(chain.from_iterable(groups))
            if any(sight.state == "starting" and sight.volume != "kept" for sight in voters):
                for holders in self.holders:
                    yield (*voters, *holders)


def list_families(size: int) -> list[Family]:
    """Return the families that are checked for a number of voters."""
    # (founders, departed): growth from one voter, growth by two, and the removal of one
    changes = {(1, 0), (size - 2, 0), (size, 1)}
    changing_holders = FEW_HOLDERS
    if size <= 3:
        sights, holders, changing = ALL, ALL_HOLDERS, (*MOST, *AFTER_CHANGE)
        changes |= {(size - 1, 0), (size - 1, 1)}  # growth by one, and a replacement
    elif size == 4:
        sights, holders, changing = MOST, MOST_HOLDERS, (*FEW, *AFTER_CHANGE)
    else:
        sights, holders, changing = (*FEW, running(None), LOST), FEW_HOLDERS, FEW
        changing_holders = ((),)
    families = [Family("blind", size, BLIND, BLIND_HOLDERS)]
    for kind in ("raft", "bft"):
        families.append(Family(kind, size, sights, holders))
        for founders, departed in sorted(changes - {(size, 0)}):
            if founders > 0:
                families.append(Family(kind, size, changing, changing_holders, founders, departed))
        if size in {3, 4}:  # growth from one voter in two steps
            families.append(Family(kind, size, FEW, ((), (HIDDEN,)), founders=1, middle=size - 1))
    if size in {3, 4}:  # validators have left, and others with the same names have joined
        for middle in range(1, size - 1):
            families.append(Family("bft", size, FEW, ((), (HIDDEN,)), size, middle=middle, is_recorded=True))
    return families


# ---------------------------------------------------------------- what the rule sees


@functools.cache
def _make_node(index: int, is_own: bool = True) -> LedgerNode:
    return LedgerNode("mill", "east", "mill", f"node{index}", "node", is_own)


@functools.cache
def _list_quorums(family: Family, owners: tuple[bool, ...]) -> tuple[NodeQuorum, list[NodeQuorum], list[PassingVoters]]:
    """Return the current quorum, the former ones that the product knows, and what it assumes of the others."""
    count_needed = QUORUMS[family.kind]
    nodes = tuple(_make_node(index, is_own) for index, is_own in enumerate(owners))
    founders = (*nodes[: family.founders], *(_make_node(-1 - index) for index in range(family.departed)))
    recorded = (founders, nodes[: family.middle]) if family.kind == "raft" or family.is_recorded else (founders,)
    history = [frozenset(voters) for voters in recorded if voters]
    passing = []
    if family.kind != "raft":
        passing = list_passing_voters([*history, frozenset(nodes)], count_needed)
        history = [voters for voters in list_exact_sets([*history, frozenset(nodes)]) if voters != set(nodes)]
    former = [NodeQuorum(count_needed(len(voters)), tuple(voters)) for voters in history]
    return NodeQuorum(count_needed(family.size), nodes), former, passing


@functools.cache
def _describe(family: Family, index: int, sight: Sight) -> LedgerCopy:
    is_voter = index < family.size
    # A running orderer only reports the number of its consenters, and a stopped one's files name them. For a validator,
    # only the records of a backup can tell.
    is_outdated = None
    if family.founders and is_voter and sight.is_dated and sight.block:
        if family.kind == "raft" and sight.state == "running":
            current, former, _ = _list_quorums(family, (True,) * family.size)
            count = family.build_ledger().find_electorate(sight.block).size
            is_outdated = follows_former_consenters(count, current, former)
        elif family.kind == "raft" or sight.volume == "restored":
            is_outdated = sight.block < CHANGE
    return LedgerCopy(
        _make_node(index, sight.is_own),
        sight.volume,
        sight.state,
        sight.block,
        backup=sight.backup,
        position=sight.block,
        is_outdated=is_outdated,
        may_be_voting=sight.may_be_voting,
        needs_join=family.kind == "raft" and is_voter and sight.volume == "empty",
        was_only_voter=family.kind == "bft" and family.had_one_voter and index == 0,
    )


def ask_rule(family: Family, view: Sequence[Sight], ledger_type: type[KnownLedger] = KnownLedger) -> Start | None:
    """Return the start that the rule permits without consent, if there is one."""
    shape = family._replace(sights=(), holders=())  # a cheap key for the caches
    copies = [_describe(shape, index, sight) for index, sight in enumerate(view)]
    current, former, passing = _list_quorums(shape, tuple(sight.is_own for sight in view[: family.size]))
    service = Service("consensus", "the ledger", current)
    ledger = ledger_type(service, copies, former, has_heights=family.kind != "blind", passing=passing)
    verdict = check_raft_start(ledger) if family.kind == "raft" else check_bft_start(ledger)
    if verdict.danger:
        return None
    stages = []
    for stage in verdict.stages:
        voters = [copies.index(copy) for copy in stage.voters]
        stages.append(Stage(voters, [copies.index(copy) for copy in stage.awaited], stage.needs_new_block))
    return Start(stages, verdict.block)


# ---------------------------------------------------------------- what may be true


@functools.cache
def _list_truths(sight: Sight, hidden_heights: Sequence[int], needs_join: bool) -> list[Node]:
    """Return the true states behind a sight. A foreign node counts as not intact, which includes the intact worlds."""
    heights = hidden_heights if sight.block is None else (sight.block,)
    if not sight.is_own:
        return [Node(height, is_up) for height in heights for is_up in {True, sight.block is not None}]
    is_returning = sight.state == "starting" and sight.volume != "kept"
    # a silent node of ours may have crashed
    choices = {True, False} if sight.state == "running" and sight.block is None else {sight.state != "stopped"}
    is_intact = sight.volume == "kept"
    return [Node(height, is_up, is_intact, is_returning, needs_join) for height in heights for is_up in choices]


def list_worlds(family: Family, view: Sequence[Sight], start: Start) -> Iterator[tuple[Node, ...]]:
    """Yield the worlds that look like `view`, without those that only swap two nodes that nothing tells apart."""

    def classify(index):
        places = [(index in stage.voters, index in stage.awaited) for stage in start.stages]
        return view[index], index < family.size, index < family.founders, index < family.middle, places

    # With no height in sight and no stages, all that matters is whether a node has the newest block.
    heights = (0, HEIGHTS[-1]) if family.kind == "blind" else HEIGHTS
    choices = []
    for (sight, is_voter, *_), indexes in groupby(range(len(view)), classify):
        truths = _list_truths(sight, heights, family.kind == "raft" and is_voter and sight.volume == "empty")
        choices.append(combinations_with_replacement(truths, len(list(indexes))))
    ledger = family.build_ledger()
    ordered = list_ordered_copies(family, view)
    for parts in product(*choices):
        world = tuple(chain.from_iterable(parts))
        follows_backups = not ordered or all(world[earlier].height <= world[later].height for earlier, later in ordered)
        if follows_backups and ledger_model.is_possible(ledger, world):
            yield world


def list_ordered_copies(family: Family, view: Sequence[Sight]) -> list[tuple[int, int]]:
    """Return the pairs of nodes of which the first is not ahead of the second, by the model's assumption on backups."""
    copies = [index for index, sight in enumerate(view) if sight.backup]
    pairs = [(one, other) for one, other in product(copies, copies) if view[one].backup <= view[other].backup]
    if family.kind == "raft":
        return [(one, other) for one, other in pairs if other < family.size <= one and view[one].block is None]
    return pairs if family.kind == "blind" else []


def list_forks(
    family: Family,
    rule: Callable[[Family, Sequence[Sight]], Start | None] = ask_rule,
    counts: Counter[str] | None = None,
    *,
    joins_from_genesis: bool = False,
) -> Iterator[str]:
    """Describe one fork for each view in which the rule needs no consent although a world can fork."""
    counts = Counter() if counts is None else counts
    ledger = family.build_ledger()
    if joins_from_genesis:
        ledger = replace(ledger, joins_from_genesis=True)
    for view in family.list_views():
        counts["views"] += 1
        start = rule(family, view)
        if start is None:
            continue
        counts["permitted"] += 1
        for world in list_worlds(family, view, start):
            counts["worlds"] += 1
            fork = ledger_model.find_fork(ledger, world, start)
            if fork:
                truths = [f"{node.height}{'' if node.is_up else ' (down)'}" for node in world]
                yield f"{family}: [{', '.join(map(str, view))}] at [{', '.join(truths)}], {start}: {fork}"
                break


def main(size: int) -> int:
    totals: Counter[str] = Counter()
    for family in list_families(size):
        counts: Counter[str] = Counter()
        started = time.process_time()
        forks = list(list_forks(family, counts=counts))
        counts.update(forks=len(forks), seconds=round(time.process_time() - started))
        print(family, dict(counts), *forks[:3], sep="\n  " if forks else " ", flush=True)
        totals.update(counts)
    print("total", dict(totals))
    return 1 if totals["forks"] else 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))
