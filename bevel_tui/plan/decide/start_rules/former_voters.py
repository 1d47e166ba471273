"""Work out which voters a chain may have had between its recorded sets.

Validators are voted in and out one at a time, and nobody records in which order. So between two recorded sets, the chain
may have had any set that includes the validators which both have.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from itertools import pairwise
from typing import Generic, NamedTuple, TypeVar

Voter = TypeVar("Voter", bound=Hashable)


class PassingVoters(NamedTuple, Generic[Voter]):
    """Stands for all the sets of one change: the voters that took part in it, and the worst case for each number."""

    voters: frozenset[Voter]
    needed: int
    #: how many voters a block can have been committed without
    spare: int


def list_exact_sets(history: Sequence[frozenset[Voter]]) -> list[frozenset[Voter]]:
    """Return the distinct sets in a history, and the smallest one that each change may have passed through."""
    staying = (earlier & later for earlier, later in pairwise(history))
    return [voters for voters in dict.fromkeys((*history, *staying)) if voters]


def list_passing_voters(
    history: Sequence[frozenset[Voter]], count_needed: Callable[[int], int]
) -> list[PassingVoters[Voter]]:
    """Return what stands for the other sets, for each change of more than one voter. `history` is oldest first."""
    passing = []
    for earlier, later in pairwise(history):
        if len(earlier ^ later) > 1:
            voters = earlier | later
            fewest = len(earlier & later) + 1
            passing.append(PassingVoters(voters, count_needed(fewest), len(voters) - count_needed(len(voters))))
    return list(dict.fromkeys(passing))
