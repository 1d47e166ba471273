"""Whether the Raft voters of a channel order transactions. The Ledger line and the check of channels both ask here. Pure.

A follower only repeats its leader's count of active voters, so one voter that claims a leader proves nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from bevel_tui.records.snapshot import LedgerFigures

#: the codes of the check ``ledger-channels``
VoterProblem = Literal["ledger-no-quorum", "ledger-no-leader", "ledger-stopped-consenter"]


def count_voters(voters: Sequence[LedgerFigures]) -> tuple[int, int]:
    """The active voters, and all that the channel lists."""
    return max(voter.active_voters or 0 for voter in voters), max(voter.voters or 0 for voter in voters)


def find_voter_problem(voters: Sequence[LedgerFigures]) -> VoterProblem | None:
    """None if nothing is wrong, and for the readings of earlier snapshots, which have no counts."""
    if not any(voter.voters for voter in voters):
        return None
    active, size = count_voters(voters)
    active = active or len(voters)  # without a leader, voters count nobody as active
    if 2 * active <= size:
        return "ledger-no-quorum"
    if len(voters) == size and not any(voter.is_leader for voter in voters):
        return "ledger-no-leader"
    return "ledger-stopped-consenter" if active < size else None


def has_working_leader(readings: Sequence[LedgerFigures]) -> bool:
    """Whether a voter among the nodes of a channel knows a leader, and the counts do not contradict it."""
    voters = [reading for reading in readings if reading.has_leader is not None]
    is_ordering = find_voter_problem(voters) in {None, "ledger-stopped-consenter"}
    return is_ordering and any(voter.has_leader for voter in voters)
