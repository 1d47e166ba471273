"""Work out from the newest blocks who the validators are, and which of them take their turns.

Validators propose blocks in the order of their addresses. Those between one block's proposer and the next one's have
missed their turn. This needs no access to a validator, so it also covers other operators' nodes and addresses that no
node has. [besu: BftProposerSelector.java]
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import cycle, islice, pairwise

from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.platforms.registry import platform
from bevel_tui.records.chain_activity import BlockSummary, ChainActivity
from bevel_tui.records.snapshot import ListedVoters

#: How many turns in a row a validator must miss. A node that responds may only have been slow, so it gets one more.
_MISSED_TURNS = 2
_MISSED_TURNS_IF_RESPONDING = 3


@dataclass(frozen=True, slots=True)
class Seat:
    """One address in the chain's validator set.

    - `state`: the preset's node that has it, or None if there is none left that could.
    - `is_identified`: the node is known to have this address. A node that does not respond cannot report its address,
      so it gets the one whose turns fit its state best.
    - `missed`: how many turns it has missed since its last block, or since its node started.
    - `has_proposed`: one of the newest blocks is its own.
    """

    address: str
    state: NodeState | None = field(default=None, repr=False)
    is_identified: bool = False
    missed: int = 0
    has_proposed: bool = False

    @property
    def name(self) -> str:
        """The node's name if it is known, and otherwise the address."""
        return str(self.state.node) if self.state is not None and self.is_identified else self.address

    @property
    def is_missing(self) -> bool:
        """Whether the validator keeps missing its turn, so that its vote cannot be counted on."""
        is_responding = self.state is not None and self.state.has_answered
        return self.missed >= (_MISSED_TURNS_IF_RESPONDING if is_responding else _MISSED_TURNS)

    @property
    def is_proposing(self) -> bool:
        """Whether the validator made a block on its last turn. That may be long ago if the chain has stopped."""
        return self.has_proposed and not self.missed


@dataclass(frozen=True, slots=True)
class ValidatorSet:
    """The validators of the next block, of which `needed` must vote.

    - `seats`: in the order of their next turns.
    - `unlisted`: the preset's validators whose keys are not among them.
    - `longest_pause`: the seconds after the newest block by which the next one is due: the period of empty blocks,
      plus the timeouts of the rounds that may fail.
    """

    seats: tuple[Seat, ...]
    needed: int
    unlisted: tuple[NodeState, ...] = field(default=(), repr=False)
    longest_pause: float = 0.0

    @property
    def missing(self) -> tuple[Seat, ...]:
        """The validators that keep missing their turn."""
        return tuple(seat for seat in self.seats if seat.is_missing)

    @property
    def has_unseen_votes(self) -> bool:
        """Whether the newest blocks needed the votes of some validators that keep missing their turn."""
        return len(self.seats) - len(self.missing) < self.needed

    @property
    def voters(self) -> ListedVoters:
        """The set as a list of nodes and of addresses that no node of the preset has."""
        nodes = [seat.state.node for seat in self.seats if seat.state is not None]
        strangers = tuple(sorted(seat.address for seat in self.seats if seat.state is None))
        return ListedVoters("", self.needed, tuple((node.organization, node.release) for node in nodes), strangers)


def find_activity(state: NodeState) -> ChainActivity | None:
    """Return what a node has reported about the chain, if anything."""
    return next((answer.activity for answer in state.answers if answer.activity is not None), None)


def find_history(states: Sequence[NodeState]) -> ChainActivity | None:
    """Return the report with the newest series of blocks, or None if no node has sent more than one."""
    activities = [activity for activity in map(find_activity, states) if activity is not None and activity.blocks]
    histories = [activity for activity in activities if activity.validators or len(activity.blocks) > 1]
    return max(histories, key=lambda activity: activity.blocks[-1].number, default=None)


def find_validator_set(shape: LedgerShape, states: Sequence[NodeState]) -> ValidatorSet | None:
    """Return the chain's own validators, or None if no node has listed them."""
    history = find_history(states)
    rules = platform(shape.network.platform.type).checks().validator_rules
    if history is None or not history.validators or rules is None:
        return None
    # If two nodes have the same key, the seat belongs to the one that the others have let in.
    by_peer_count = sorted(states, key=lambda state: sum(one.peers or 0 for one in state.figures))
    by_address = {activity.address: state for state in by_peer_count if (activity := find_activity(state))}
    by_address.pop("", None)
    external = {host: state for state in states if state.is_external for host in state.hosts}
    listed = {address: external[host] for host, address in history.peer_addresses.items() if host in external}
    by_address = {address: state for address, state in listed.items() if address in history.validators} | by_address
    seats = [_build_seat(address, by_address.get(address), history.blocks) for address in history.validators]
    validators = [state for state in states if state.node.role == "validator"]
    unidentified = [state for state in validators if state not in by_address.values() and state.state != "absent"]
    seats = _order_by_turn(_assign_nodes(seats, unidentified), history.blocks[-1].proposer)
    seated = {seat.state.node for seat in seats if seat.state is not None}
    unlisted = tuple(state for state in validators if state in by_address.values() and state.node not in seated)
    needed = rules.count_needed_votes(shape.network, len(seats))
    failing = min(_count_doubtful_turns(seats), len(seats) - needed)
    return ValidatorSet(tuple(seats), needed, unlisted, rules.find_pause(shape.network, failing))


def list_voted_out(shape: LedgerShape, states: Sequence[NodeState]) -> list[NodeState]:
    """Return the preset's validators that have lost their seats, assuming that no deployment is still adding them.

    A validator that needs other operators' votes may never have had a seat, and a seat without a node may belong to a
    validator's old key. In these cases, only a removal in the recent blocks counts.
    """
    validators = find_validator_set(shape, states)
    if validators is None:
        return []
    if all(seat.state is not None and seat.state.node.managed for seat in validators.seats):
        return list(validators.unlisted)
    changes = (change for activity in filter(None, map(find_activity, states)) for change in activity.changes)
    former = {address for change in changes for address in change.before}
    return [state for state in validators.unlisted if (own := find_activity(state)) and own.address in former]


def _build_seat(address: str, state: NodeState | None, blocks: Sequence[BlockSummary]) -> Seat:
    # The time for which our own deployment may have disturbed a node does not apply to another operator's.
    settled = 0.0 if state is None or state.is_external else state.settled
    missed = 0
    for previous, block in pairwise(blocks):
        if block.proposer == address or address not in block.validators:
            missed = 0
        elif address in _list_skipped(previous, block) and previous.time >= settled:
            missed += 1
    has_proposed = any(block.proposer == address for block in blocks)
    return Seat(address, state, state is not None, missed, has_proposed)


def _list_skipped(previous: BlockSummary, block: BlockSummary) -> Iterator[str]:
    """Yield the validators that had a turn before a block's proposer.

    Round 0 is the first turn. If every validator had one, the quorum was missing, and the block says nothing about them.
    """
    is_telling = block.round is not None and 0 < block.round < len(block.validators)
    if not (is_telling and previous.proposer and block.proposer in block.validators):
        return
    later = [address for address in block.validators if address > previous.proposer]
    for address in (*later, *block.validators):
        if address == block.proposer:
            return
        yield address


def _assign_nodes(seats: Sequence[Seat], unidentified: Sequence[NodeState]) -> list[Seat]:
    """Give the nodes without a known address the remaining seats: to those that are down, the least active ones."""
    free = sorted((seat for seat in seats if seat.state is None), key=lambda seat: (seat.is_proposing, -seat.missed))
    is_certain = len(free) == len(unidentified) == 1
    assigned = {}
    for state in sorted(unidentified, key=lambda state: state.state != "down")[: len(free)]:
        seat = free.pop(0 if state.state == "down" else -1)
        assigned[seat.address] = Seat(seat.address, state, is_certain, seat.missed, seat.has_proposed)
    return [assigned.get(seat.address, seat) for seat in seats]


def _order_by_turn(seats: Sequence[Seat], last_proposer: str) -> list[Seat]:
    done = sum(seat.address <= last_proposer for seat in seats)
    return list(islice(cycle(seats), done, done + len(seats)))


def _count_doubtful_turns(seats: Sequence[Seat]) -> int:
    """Return how many of the next proposers in a row may fail to make a block."""
    for count, seat in enumerate(seats):
        if seat.state is not None and seat.state.is_working and not seat.missed:
            return count
    return len(seats)
