"""The sets of voters that a chain may have passed through. Each letter is a voter."""

import pytest

from bevel_tui.plan.decide.start_rules.former_voters import PassingVoters, list_exact_sets, list_passing_voters
from bevel_tui.platforms.common.quorums import count_majority


def make_sets(text):
    return [frozenset(voters) for voters in text.split()]


@pytest.mark.parametrize(("history", "expected"), [("ab ac ab", "ab ac a"), ("a b", "a b"), ("a abc", "a abc")])
def test_a_change_may_have_passed_through_the_voters_that_stay(history, expected):
    assert list_exact_sets(make_sets(history)) == make_sets(expected)


@pytest.mark.parametrize(
    ("history", "expected"),
    [
        pytest.param("abc abcd", [], id="one-voter"),
        pytest.param("abc abd", [("abcd", 2, 1)], id="exchange"),
        pytest.param("abcde a abcde", [("abcde", 2, 2)], id="there-and-back"),
    ],
)
def test_a_change_of_several_voters_stands_for_its_worst_sets(history, expected):
    passing = [PassingVoters(frozenset(voters), needed, spare) for voters, needed, spare in expected]
    assert list_passing_voters(make_sets(history), count_majority) == passing
