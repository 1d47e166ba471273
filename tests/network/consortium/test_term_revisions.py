"""The revision that an operator publishes for its terms, and how the others' revisions are classified against it."""

import pytest

from bevel_tui.network.consortium.agreement import Agreement, TermsRevision, compare_terms
from bevel_tui.network.consortium.terms import digest_terms


def describe(version, members=("alpha", "beta", "gamma")):
    return {"version": version, **{f"organizations.{name}.name": name for name in members}}


def revise(history, number=None):
    """Return the revision of the last letter in `history`. The other letters are its ancestors."""
    ancestors = tuple(digest_terms(describe(version)) for version in history[:-1])
    return TermsRevision(number=number or len(history), terms=describe(history[-1]), ancestors=ancestors)


def deploy(version, recorded=None, overruled=(), own=("alpha",), **published):
    return compare_terms(describe(version), recorded and describe(recorded), own, published, overruled)


def test_each_other_organization_is_in_exactly_one_class():
    published = {"same": revise("ab"), "behind": revise("a"), "ahead": revise("abc"), "apart": revise("ax")}
    assert deploy("b", alpha=revise("ab"), **published) == Agreement(
        revise("ab"),
        agreeing={"same": published["same"]},
        earlier={"behind": published["behind"]},
        later={"ahead": published["ahead"]},
        differing={"apart": published["apart"]},
    )


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        pytest.param(revise("a"), revise("ab"), True, id="an ancestor"),
        pytest.param(revise("x"), revise("ab"), False, id="unknown terms with a lower number"),
        pytest.param(revise("a", 2), revise("ab"), False, id="an ancestor with the same number"),
        pytest.param(revise("aba"), revise("ab"), False, id="a return to an ancestor"),
    ],
)
def test_a_revision_is_replaced_by_one_that_knows_it_and_has_a_higher_number(one, other, expected):
    assert one.is_before(other) is expected


@pytest.mark.parametrize(
    ("doubt", "may_sign"),
    [
        ({"earlier": {"beta": revise("a")}}, True),
        ({"later": {"beta": revise("abc")}}, False),
        ({"differing": {"beta": revise("x")}}, False),
        ({"is_unconfirmed": True}, False),
    ],
)
def test_only_terms_that_are_known_to_be_the_newest_may_be_signed(doubt, may_sign):
    assert Agreement(revise("ab"), **doubt).may_sign is may_sign


@pytest.mark.parametrize(
    ("agreement", "expected"),
    [
        pytest.param(lambda: deploy("a"), revise("a"), id="the first"),
        pytest.param(lambda: deploy("b", "a"), revise("ab"), id="an edit of the recorded terms"),
        pytest.param(lambda: deploy("b", "x", alpha=revise("ab")), revise("ab"), id="published terms come first"),
        pytest.param(
            lambda: deploy("c", own=("alpha", "gamma"), alpha=revise("a"), gamma=revise("ab")), revise("abc"),
            id="the newest of two own organizations",
        ),
        pytest.param(lambda: deploy("c", "a", beta=revise("abc")), revise("abc", 3).model_copy(
            update={"ancestors": revise("bac").ancestors}), id="catching up learns the skipped terms",
        ),
        pytest.param(lambda: deploy("c", "b", beta=revise("ab")), revise("abc"), id="an edit learns before it leaves"),
        pytest.param(lambda: deploy("a", "a", beta=revise("xy")), revise("a"), id="other terms teach nothing"),
        pytest.param(lambda: deploy("c", alpha=revise("abc"), beta=revise("bc")), revise("abc"), id="the order is kept"),
        pytest.param(lambda: deploy("a", beta=revise("x")), revise("a"), id="a founding member follows nobody"),
    ],
)  # fmt: skip
def test_the_own_revision_follows_what_the_operator_has_deployed_or_learned(agreement, expected):
    assert agreement().own == expected


def test_a_newcomer_follows_the_terms_that_list_none_of_its_organizations():
    def publish(number, *members):
        return TermsRevision(number=number, terms=describe("a", members))

    published = {"beta": publish(2, "beta"), "gamma": publish(4, "gamma"), "delta": publish(9, "alpha", "delta")}
    agreement = deploy("b", own=("alpha", "epsilon"), **published)
    assert (agreement.own.number, list(agreement.earlier), list(agreement.differing)) == (
        5,
        ["beta", "gamma"],
        ["delta"],
    )


@pytest.mark.parametrize(
    ("overruled", "expected"),
    [
        pytest.param(["behind", "same"], revise("ab"), id="nobody who contradicts"),
        pytest.param(["behind", "apart"], revise("abxb", 5), id="one who contradicts"),
    ],
)
def test_overruling_makes_a_new_revision_only_if_a_named_rival_is_not_yet_replaced(overruled, expected):
    published = {"same": revise("ab"), "behind": revise("a"), "apart": revise("ax", 4), "unnamed": revise("y")}
    agreement = deploy("b", overruled=overruled, alpha=revise("ab"), **published)
    assert agreement.own == expected
    assert "unnamed" in agreement.differing
