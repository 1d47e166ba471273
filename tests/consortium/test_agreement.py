"""Earlier, later or different terms: examples, and all orders in which three operators can deploy a row of presets."""

from itertools import product

import pytest

from bevel_tui.network.consortium.agreement import compare_terms

NAMES = ("maker", "carrier", "bank")


def describe(version, names=NAMES):
    return {"version": version, **{f"organizations.{name}.name": name for name in names}}


class Operators:
    """Like `deploy`, it refuses new terms unless they are known to be the newest."""

    def __init__(self, *deployments):
        self.published = {}
        for name, version in deployments:
            assert self.deploy(name, version).may_sign

    def deploy(self, name, version, overruled=(), names=NAMES):
        terms = describe(version, names)
        recorded = self.published[name].terms if name in self.published else None
        known = {one: revision for one, revision in self.published.items() if one in names}
        agreement = compare_terms(terms, recorded, [name], known, overruled)
        if agreement.may_sign or terms == recorded:
            self.published[name] = agreement.own
        return agreement


def start(*deployments):
    return Operators(*((name, "1") for name in NAMES), *deployments)


def classify(agreement):
    kinds = ("agreeing", "earlier", "later", "differing")
    return {name: kind for kind in kinds for name in getattr(agreement, kind)}


def test_the_first_to_edit_waits_for_the_others():
    assert classify(start().deploy("maker", "2")) == {"carrier": "earlier", "bank": "earlier"}


def test_an_unchanged_preset_is_left_behind_and_catches_up_in_one_step():
    operators = start(("maker", "2"), ("carrier", "2"), ("maker", "3"))
    assert classify(operators.deploy("bank", "1")) == {"maker": "later", "carrier": "later"}
    assert classify(operators.deploy("bank", "2")) == {"maker": "later", "carrier": "agreeing"}
    assert classify(operators.deploy("bank", "3")) == {"maker": "agreeing", "carrier": "earlier"}


def test_two_different_edits_disagree_until_one_overrules_the_other():
    operators = start(("maker", "2"))
    assert classify(operators.deploy("carrier", "other")) == {"maker": "differing", "bank": "earlier"}
    assert operators.deploy("carrier", "other", overruled=["maker"]).may_sign
    assert classify(operators.deploy("maker", "2")) == {"carrier": "later", "bank": "earlier"}


def test_a_return_to_earlier_terms_is_a_newer_edit():
    operators = start(("maker", "2"), ("carrier", "2"), ("maker", "1"))
    assert classify(operators.deploy("carrier", "2")) == {"maker": "later", "bank": "earlier"}
    assert classify(operators.deploy("bank", "1")) == {"maker": "agreeing", "carrier": "earlier"}


def test_an_unwanted_edit_can_be_overruled_with_the_unchanged_preset():
    operators = start(("bank", "2"))
    assert not operators.deploy("maker", "1").may_sign
    assert operators.deploy("maker", "1", overruled=["bank"]).may_sign
    assert operators.deploy("carrier", "1").may_sign


def test_different_first_presets_disagree():
    assert classify(Operators(("maker", "1")).deploy("bank", "other")) == {"maker": "differing"}


def test_a_newcomer_follows_the_terms_that_do_not_list_it():
    operators = start(("maker", "2"))
    grown = (*NAMES, "insurer")
    assert set(classify(operators.deploy("insurer", "3", names=grown)).values()) == {"earlier"}
    assert classify(operators.deploy("bank", "3", names=grown)) == {
        "maker": "earlier",
        "carrier": "earlier",
        "insurer": "agreeing",
    }


def test_a_running_network_starts_from_its_recorded_terms():
    first = compare_terms(describe("2"), describe("1"), ["maker"], {})
    assert classify(compare_terms(describe("1"), describe("1"), ["bank"], {"maker": first.own})) == {"maker": "later"}


@pytest.mark.parametrize("versions", ["1234", "1213", "1212"])
def test_presets_that_follow_each_other_never_disagree_in_any_order(versions):
    """In each turn, an operator repeats its preset, takes the newest one, or takes it and then makes the next edit."""
    for turns in product(product(NAMES, ("repeat", "newest", "edit")), repeat=4):
        operators = start()
        positions = dict.fromkeys(NAMES, 0)
        for name, turn in turns:
            newest = max(positions.values())
            targets = {"repeat": [positions[name]], "newest": [newest], "edit": [newest, min(newest + 1, 3)]}[turn]
            for positions[name] in targets:
                agreement = operators.deploy(name, versions[positions[name]])
                is_newest = versions[positions[name]] == versions[max(positions.values())]
                assert (agreement.may_sign, agreement.differing) == (is_newest, {}), turns
