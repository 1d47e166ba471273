"""Check `classify_nodes` together with the rules, from what has happened to each node.

`small_worlds` takes a node's description on trust. Here, a `History` says both what is true and which evidence that
leaves, and the product only gets the evidence. Whether it skips the rules or they need no consent, no world may fork.

Besides the assumptions of `ledger_model`, the histories assume the following. `EXCLUDED` has a counterexample for A to D.

A. A validator that ran on a new volume outside a staged start, and is now stopped, had caught up. This is not assumed of
   one that is a quorum by itself. Without A, every replaced volume would make the next resumption ask for consent.
B. A node has caught up by the time a deployment marks its claims, and its data is only lost together with all of them.
C. Until a deployment has marked a node's first claims, they are only replaced if a Job or a restore shows it.
D. A node without a volume does not start before the run starts it, even if it is not scaled to 0.
E. A deployment has completed. Before that, the ledger is taken to be empty unless one of our nodes reports a block.
F. When only intact voters resume, no other voter is running on lost data, even in a cluster that is away. This is the
   model's assumption 7. Without it, no network could resume without one of its clusters.

    python -m tests.plan.decide.start_rules.node_histories 4    # four voters; this takes over five minutes

CI checks every history for up to three voters, and a selection for four voters and for three that have changed. Only
the examples in `test_second_ledger` cover how `ledger_copies` reads the evidence, lists the voters and plans transfers.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, combinations_with_replacement, pairwise, product
from typing import NamedTuple

from bevel_tui.plan.decide.start_rules import classify_nodes
from bevel_tui.plan.decide.start_rules.classify_nodes import ClaimEvidence
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.common.quorums import LedgerNode
from tests.plan.decide.start_rules import ledger_model
from tests.plan.decide.start_rules.ledger_model import CHANGE, Node, Start
from tests.plan.decide.start_rules.small_worlds import Family, Sight, ask_rule, list_ordered_copies

OLD, NEWEST = 10, CHANGE
CHANNEL = "main"


class Volume(NamedTuple):
    """What has happened to a node's volume. `heights`, `is_intact`, `can_run` and `is_joined` are not visible."""

    name: str
    claim: ClaimEvidence | None
    heights: tuple[int, ...]
    is_intact: bool = False
    has_marked_keys: bool = True
    is_new: bool = False
    is_current_copy: bool = False
    is_join_lost: bool = False
    can_run: bool = True
    is_joined: bool = True


_OPENED = ClaimEvidence(is_opened=True)
_MARKED = _OPENED._replace(is_marked=True)
_COPIED = _OPENED._replace(backup="monday")
_SOME, _ANY = (OLD, NEWEST), (0, OLD, NEWEST)

KEPT = Volume("kept", _MARKED, _SOME, is_intact=True)
DELETED = Volume("deleted", None, (0,), can_run=False)
RESTORED = Volume("restored", _COPIED, _SOME)
REFILLED = Volume("refilled", _OPENED, _ANY)
VOLUMES = (
    KEPT,
    Volume("adopted", _OPENED, _SOME, is_intact=True, has_marked_keys=False),
    Volume("added by an interrupted run", _OPENED, _SOME, is_intact=True, is_new=True),
    Volume("moved", _COPIED, _SOME, is_intact=True, is_current_copy=True),
    DELETED,
    DELETED._replace(name="added and deleted", is_new=True),
    Volume("lost", _MARKED._replace(is_lost=True), (0,), can_run=False),
    Volume("pending", ClaimEvidence(is_blank=True), (0,), can_run=False),
    RESTORED,
    RESTORED._replace(name="added and restored", is_new=True),
    Volume("restored and marked", _COPIED._replace(is_marked=True), _SOME),
    REFILLED,
    Volume("filled by hand", ClaimEvidence(), _ANY),
    Volume("staged", _OPENED._replace(is_catching_up=True), _ANY),
    Volume("staged and marked", _MARKED._replace(is_catching_up=True), _ANY),
    # an orderer's new volume, before a Job has joined it again
    Volume("unjoined", _OPENED, (0,), is_joined=False, is_join_lost=True),
    Volume("unjoined, without the earlier Job", _OPENED, (0,), is_joined=False),
    Volume("adopted and unjoined", _OPENED, (0,), is_joined=False, is_join_lost=True, has_marked_keys=False),
)
EXCLUDED = {
    "A": Volume("stopped before it caught up", _OPENED, (0,)),
    "B": Volume("wiped under its claim", _MARKED, (0,)),
    "C": Volume("added and replaced", ClaimEvidence(), (0,), is_new=True),
    "D": Volume("about to be bound", ClaimEvidence(is_blank=True), (0,)),
}


class History(NamedTuple):
    """One node's true state."""

    volume: Volume
    height: int
    #: "up", "crashed" or "stopped"
    process: str
    #: "present", "left out" by ``--as``, or "away" with its cluster, which looks like another operator's node
    attendance: str = "present"
    #: whether it responds or, if it is stopped, a backup or a restore has read its files
    is_read: bool = False

    def __str__(self) -> str:
        return f"{self.volume.name} at {self.height} ({self.process}, {self.attendance}{', read' * self.is_read})"


class Seat(NamedTuple):
    """A node's place in the ledger."""

    kind: str
    is_voter: bool
    was_only_voter: bool
    has_one_validator: bool

    @property
    def is_orderer(self) -> bool:
        return self.kind == "raft" and self.is_voter


def find_seat(family: Family, index: int) -> Seat:
    has_validators = family.kind != "raft"
    founders = family.founders + family.departed or family.size
    was_only_voter = has_validators and founders == 1 and index == 0
    return Seat(family.kind, index < family.size, was_only_voter, has_validators and family.size == 1)


# ---------------------------------------------------------------- what may be true


def list_histories(seat: Seat, volumes: Sequence[Volume]) -> Iterator[History]:
    choices = product(volumes, ("up", "crashed", "stopped"), ("present", "left out", "away"), (False, True))
    for volume, process, attendance, is_read in choices:
        if (process == "up" and not volume.can_run) or not (volume.is_joined or seat.is_orderer):
            continue
        has_files = process == "stopped" and attendance != "away" and volume.can_run
        if is_read and (seat.kind == "blind" or not (process == "up" or has_files)):
            continue
        for height in volume.heights:
            yield History(volume, height, process, attendance, is_read)


def tell_truth(seat: Seat, history: History, *, is_skipped: bool) -> Node:
    """Return what the node has and does. Only a run that skips the rules may rely on assumption A."""
    volume = history.volume
    could_catch_up = not (seat.is_orderer or seat.was_only_voter or seat.has_one_validator)
    is_resuming = volume.name == REFILLED.name and history.process == "stopped"
    is_intact = volume.is_intact or (is_skipped and is_resuming and could_catch_up)
    needs_join = seat.is_orderer and not (volume.is_joined and volume.can_run)
    is_waiting = history.process == "stopped" or needs_join or not volume.can_run
    is_started = is_waiting and history.attendance == "present"
    is_up = is_started or (history.process == "up" and not is_waiting)
    return Node(history.height, is_up, is_intact, is_started and not is_intact, needs_join)


# ---------------------------------------------------------------- what the product sees


class Evidence:
    """The `NodeEvidence` that a history leaves."""

    def __init__(self, seat: Seat, history: History) -> None:
        self.seat = seat
        self.history = history
        self.node = LedgerNode("mill", "east", "mill", "node", "node", history.attendance != "away")
        self.can_affect_voters = seat.is_voter or seat.kind != "raft"
        self.is_orderer = seat.is_orderer
        self.is_current_copy = history.volume.is_current_copy

    def _read(self) -> History:
        assert self.node.managed, "a cluster that is away cannot be read"
        return self.history

    def was_only_voter(self):
        return self.seat.was_only_voter

    def is_new(self):
        return self.history.volume.is_new

    def is_left_out(self):
        return self.history.attendance != "present"

    def list_claims(self):
        claim = self._read().volume.claim
        return [] if claim is None else [claim]

    def has_marked_keys(self):
        return self._read().volume.has_marked_keys

    def is_stopped(self):
        return self._read().process == "stopped"

    def has_joins(self):
        return self.is_orderer

    def is_join_lost(self, channel=None):
        return self._read().volume.is_join_lost


def classify(evidence: Evidence) -> Sight:
    """Return the product's description of a node."""
    history = evidence.history
    blocks = {CHANNEL: history.height} if history.volume.is_joined else {}
    copy = classify_nodes.classify_node(evidence)
    reported = positions = None
    if history.is_read and history.process == "stopped":
        positions = {channel: ChainPosition(block + 1) for channel, block in blocks.items()}
    elif history.is_read and copy.volume != "empty":
        reported = blocks
    copy = classify_nodes.classify_on_channel(evidence, copy, CHANNEL, reported, lambda: positions)
    backup = "" if copy.volume == "kept" else copy.backup
    return Sight(copy.volume, copy.state, copy.block, copy.node.managed, backup, may_be_voting=copy.may_be_voting)


def can_skip(nodes: Sequence[Evidence]) -> bool:
    return classify_nodes.can_skip_rules(nodes, has_one_validator=nodes[0].seat.has_one_validator)


# ---------------------------------------------------------------- the check


class Lookalikes(NamedTuple):
    """The histories that the product treats alike."""

    evidence: Evidence
    sight: Sight
    #: an example of each true state, by whether the rules are skipped
    truths: dict[bool, dict[Node, History]]


def _group_lookalikes(nodes: Iterable[Evidence]) -> list[Lookalikes]:
    groups = {}
    for evidence in nodes:
        sight = classify(evidence)
        group = groups.setdefault((sight, can_skip([evidence])), Lookalikes(evidence, sight, {False: {}, True: {}}))
        for is_skipped, truths in group.truths.items():
            truths.setdefault(tell_truth(evidence.seat, evidence.history, is_skipped=is_skipped), evidence.history)
    return list(groups.values())


def _list_views(family: Family, holders: int, volumes: Sequence[Volume]) -> Iterator[list[Lookalikes]]:
    """Yield the founders, the other voters and the holders, for each start of a voter that may have lost data."""
    choices = []
    for first, end in pairwise((0, family.founders, family.size, family.size + holders)):
        seat = find_seat(family, first)
        groups = _group_lookalikes(Evidence(seat, history) for history in list_histories(seat, volumes))
        choices.append(combinations_with_replacement(groups, end - first))
    for parts in product(*choices):
        view = list(chain.from_iterable(parts))
        if any(node.is_returning for group in view[: family.size] for node in group.truths[False]):
            yield view


def _drop_stalled_stages(world: Sequence[Node], start: Start) -> tuple[Sequence[Node], Start]:
    """A wait for a node that has crashed never ends, so the voters after it never start."""
    for number, stage in enumerate(start.stages):
        if all(world[index].is_up for index in stage.awaited):
            continue
        nodes = list(world)
        for index in chain.from_iterable(later.voters for later in start.stages[number:]):
            if nodes[index].is_returning:
                nodes[index] = nodes[index]._replace(is_up=False)
        return nodes, start._replace(stages=start.stages[:number])
    return world, start


def list_forks(
    family: Family,
    holders: int = 0,
    volumes: Sequence[Volume] = VOLUMES,
    counts: Counter[str] | None = None,
) -> Iterator[str]:
    """Describe one fork for each view that needs no consent although a world can fork. `holders` nodes do not vote."""
    counts = Counter() if counts is None else counts
    ledger = family.build_ledger()
    for view in _list_views(family, holders, volumes):
        sights = [group.sight for group in view]
        is_skipped = can_skip([group.evidence for group in view])
        start = Start() if is_skipped else ask_rule(family, sights)
        if start is None:
            continue
        counts["skipped" if is_skipped else "permitted"] += 1
        truths = [group.truths[is_skipped] for group in view]
        ordered = list_ordered_copies(family, sights)
        for world in product(*truths):
            follows_backups = not ordered or all(
                world[earlier].height <= world[later].height for earlier, later in ordered
            )
            if not follows_backups or not ledger_model.is_possible(ledger, world):
                continue
            counts["worlds"] += 1
            fork = ledger_model.find_fork(ledger, *_drop_stalled_stages(world, start))
            if fork:
                histories = "; ".join(str(examples[node]) for examples, node in zip(truths, world, strict=True))
                yield f"{family}: [{histories}], {'skipped' if is_skipped else start}: {fork}"
                break


def list_families(size: int) -> list[Family]:
    """Return each kind of ledger with its first voters, after growth from one voter, and after the removal of one."""
    changes = sorted({(0, 0), (1, 0), (size, 1)} - {(size, 0)})
    return [Family(kind, size, (), (), *change) for kind in ("raft", "bft", "blind") for change in changes]


def main(size: int) -> int:
    has_forks = False
    for family in list_families(size):
        counts: Counter[str] = Counter()
        forks = list(list_forks(family, counts=counts))
        print(family, dict(counts, forks=len(forks)), *forks[:3], sep="\n  " if forks else " ", flush=True)
        has_forks |= bool(forks)
    return int(has_forks)


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1])))
