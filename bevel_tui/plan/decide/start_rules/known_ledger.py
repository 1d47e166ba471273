"""The question that both rules ask: could these voters form a quorum that lacks some node's blocks?

Such a quorum would commit other blocks with the same numbers, which starts a second ledger. The answer rests on two
facts. A quorum has voted for every committed block, and a voter with an intact volume still has what it voted for.
Everything else is assumed to be at its worst: any connection may be down, and a node that does not respond may be
ahead of all others, or running on an empty volume.

`tests/plan/decide/start_rules` checks both rules against an independent model, in every small world.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from bevel_tui.plan.decide.start_rules.former_voters import PassingVoters
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy, StartVerdict, find_highest
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service


class Electorate(NamedTuple):
    """The voters that a ledger had at some time. `members` omits those that have left since."""

    members: frozenset[LedgerCopy]
    needed: int
    #: how many voters a block can be committed without
    spare: int

    def count_possibly_behind(self, candidates: Iterable[LedgerCopy]) -> int:
        """Return how many of the `candidates` can lack the same committed block."""
        members = self.members.intersection(candidates)
        intact = sum(member.is_intact for member in members)
        # An intact voter only lacks a block that it did not vote for, and a block has at most `spare` such voters.
        return len(members) - intact + min(intact, self.spare)


class KnownLedger:
    """What is known about one channel. `copies` is in installation order, and `former` has its earlier voters.

    `passing` stands for the voters that it had during its changes, which nobody has recorded.

    In the methods, `started` are the voters that take part, and `synced` are the nodes that a stage has waited for.
    Each of those has block `target`, and every block that any other of them had.
    """

    def __init__(
        self,
        service: Service,
        copies: Sequence[LedgerCopy],
        former: Sequence[NodeQuorum] = (),
        *,
        has_heights: bool = True,
        passing: Sequence[PassingVoters[LedgerNode]] = (),
    ) -> None:
        self.service = service
        self.copies = tuple(copies)
        self.has_heights = has_heights
        self.current = self._build_electorate(service.quorum)
        self.former = [self._build_electorate(quorum) for quorum in former]
        self.has_unrecorded_voters = bool(passing)
        for change in passing:
            members = frozenset(copy for copy in self.copies if copy.node in change.voters)
            self.former.append(Electorate(members, change.needed, change.spare))
        self.voters = [copy for copy in copies if copy in self.current.members]
        #: the voters that the rules may delay or refuse
        self.returning = [voter for voter in self.voters if voter.is_returning]
        #: the voters that take part in any case, as far as we know
        self.present = [voter for voter in self.voters if not voter.is_returning and voter.state != "stopped"]

    def _build_electorate(self, quorum: NodeQuorum) -> Electorate:
        nodes = set(quorum.parts)
        members = frozenset(copy for copy in self.copies if copy.node in nodes)
        return Electorate(members, quorum.needed, len(nodes) - quorum.needed)

    def has_witness(self, copies: Iterable[LedgerCopy]) -> bool:
        """Return whether every committed block is on one of the `copies`, because no quorum avoids the intact ones."""
        intact = [copy for copy in copies if copy.is_intact and copy in self.current.members]
        return len(intact) > self.current.spare

    def choose_target(self, sources: Iterable[LedgerCopy]) -> int:
        """Return the highest known block that the voters can get, if they download from the `sources`."""
        if self.has_witness(select_observable(self.present)):
            return find_highest(self.copies)  # a survivor has it, even if it has yet to report that
        return find_highest(copy for copy in sources if copy.state != "stopped")

    def select_outdated(self, copies: Iterable[LedgerCopy], synced: Collection[LedgerCopy]) -> set[LedgerCopy]:
        """Return the `copies` that may not have reached the last change of the voters."""
        outdated = {copy for copy in copies if copy.is_outdated is not False}
        if self.has_witness(synced) or any(copy.is_outdated is False for copy in synced):
            outdated.difference_update(synced)
        return outdated

    def list_missed_holders(
        self,
        started: Sequence[LedgerCopy],
        outdated: set[LedgerCopy],
        synced: Collection[LedgerCopy] = (),
        target: int = 0,
    ) -> list[LedgerCopy]:
        """Return the nodes that may have a block that some quorum of the `started` voters lacks."""
        is_newest_known = self._is_newest_known(synced)
        missed = []
        for holder in self.copies:
            if holder in synced:
                behind = [voter for voter in started if voter not in synced]
            elif holder.block is None and is_newest_known:
                continue  # another holder has the same blocks, and is checked instead
            else:
                behind = [voter for voter in started if self._may_be_ahead(holder, voter)]
                if holder.block is not None and holder.block <= target:
                    behind = [voter for voter in behind if voter not in synced]
            if self._has_stale_quorum(behind, outdated):
                missed.append(holder)
        return missed

    def _has_stale_quorum(self, behind: Sequence[LedgerCopy], outdated: set[LedgerCopy]) -> bool:
        if self.current.count_possibly_behind(behind) >= self.current.needed:
            return True
        # A node follows the voters that its own last block names. A ledger that has grown once needed fewer of them.
        replaying = outdated.intersection(behind)
        return any(former.count_possibly_behind(replaying) >= former.needed for former in self.former)

    def _may_be_ahead(self, holder: LedgerCopy, voter: LedgerCopy) -> bool:
        if holder is voter:
            return False
        if holder.block is not None:
            return holder.block > (voter.block or 0)
        # Where heights cannot be read, the times of two backups are all that orders them.
        are_unused_copies = holder.state != "running" and voter.state != "running" and holder.backup > ""
        return self.has_heights or not (are_unused_copies and holder.backup <= voter.backup)

    def _is_newest_known(self, synced: Collection[LedgerCopy]) -> bool:
        """Return whether the nodes of unknown height can be ignored as holders of newer blocks."""
        known = [voter for voter in self.voters if voter.block is not None or voter in synced]
        if self.has_witness(known):
            return True
        # If the voters that are there anyway have a quorum, the ledger continues from their blocks whatever we start.
        # They need it under each electorate that they may be following.
        working = set(known).intersection(self.present)
        electorates = [self.current]
        if all(voter.is_outdated is not False for voter in working):
            if self.has_unrecorded_voters:
                return False
            electorates += self.former
        return all(len(working & electorate.members) >= electorate.needed for electorate in electorates)

    def check_branches(self) -> StartVerdict | None:
        """Return a refusal if a restored volume's last block differs from the running voters', or a quorum lacks it."""
        running = [voter for voter in self.voters if voter.state == "running" and voter.block is not None]
        has_quorum = len(running) >= self.current.needed
        newest = find_highest(running)
        diverging = []
        for copy in self.copies:
            if not copy.is_returning or copy.volume != "restored" or copy.block is None:
                continue
            hashes = {entry for voter in running for entry in voter.hashes if entry[0] == copy.block}
            if (has_quorum and copy.block > newest) or (hashes and copy.hashes and hashes.isdisjoint(copy.hashes)):
                diverging.append(copy)
        if not diverging:
            return None
        return StartVerdict(self.service, self.copies, "other-branch", tuple(diverging), block=newest)


def select_observable(copies: Iterable[LedgerCopy]) -> tuple[LedgerCopy, ...]:
    """Omit the silent nodes, because waiting for them would never end."""
    return tuple(copy for copy in copies if not copy.is_silent)
