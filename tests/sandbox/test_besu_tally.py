"""The sandbox counts one vote in each block."""

from bevel_tui.sandbox.ledgers.ethereum.votes import Tally


def test_a_candidate_needs_blocks_of_most_validators():
    tally = Tally(frozenset("abcd"))
    for voter in "abcd":
        tally.propose(voter, "e", True)
    tally.count_blocks(2, "abcd")
    assert "e" not in tally.validators
    tally.count_blocks(3, "abcd")
    assert "e" in tally.validators


def test_half_of_the_validators_decide_nothing():
    tally = Tally(frozenset("abcd"))
    for voter in "ab":
        tally.propose(voter, "d", False)
    tally.count_blocks(100, "abcd")
    assert tally.validators == frozenset("abcd")
