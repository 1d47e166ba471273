"""An operator adopts the channel updates that it has missed, but only those that follow from its own preset."""

import copy
from dataclasses import replace

import pytest
import yaml

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.platforms.fabric.channel_members import Update
from bevel_tui.platforms.fabric.history import limit_to_preset
from tests.consortium.operators import add_member, describe_fabric

FIRST = describe_fabric()
SECOND = copy.deepcopy(FIRST)
add_member(SECOND, "insurer", "south", {"peers": 1})
SECOND["platform"]["channels"].append({"name": "finance", "participants": ["maker", "carrier"]})
SECOND["platform"]["channels"][0]["participants"].append("insurer")
THIRD = copy.deepcopy(SECOND)
THIRD["platform"]["channels"][1]["participants"].append("bank")
THIRD["platform"]["channels"][0]["participants"].remove("carrier")


def view(document, name):
    return seen_by(parse(yaml.safe_dump(document)), [name])


def deploy(name, *documents, shared=None):
    state = RecordedState.of(view(FIRST, name))
    for document in documents:
        state = replace(state, shared=shared or {}).after(view(document, name))
    return state.ledger


def describe(history):
    return history.participants, {(one.release, one.organization, one.joins, one.signers) for one in history.updates}


def test_an_operator_who_has_skipped_a_preset_plans_what_the_others_have():
    founders = deploy("maker", SECOND, THIRD)
    assert describe(deploy("bank", THIRD)) != describe(founders)
    assert describe(deploy("bank", THIRD, shared={"maker": founders})) == describe(founders)


@pytest.mark.parametrize(
    "forged",
    [
        Update("orders", 9, "bank", False, ("maker", "carrier")),
        Update("orders", 9, "stranger", True, ("maker", "carrier")),
        Update("orders", 9, "bank", False, ("maker", "carrier"), orderer="orderer-bank-1"),
        Update("orders", 9, "bank", True, ("bank", "carrier"), orderer="orderer-bank-2"),
        Update("orders", 9, "bank", False, ("maker", "carrier"), group=True),
        Update("orders", 9, "carrier", False, ("carrier",), endpoints=()),
        Update("orders", 9, "stranger", True, ("maker", "carrier"), partner="0123"),
        Update("orders", 9, "bank", False, ("maker", "carrier"), orderer="orderer-bank-1.bank-net"),
        Update("orders", 9, "stranger", False, ("maker", "carrier"), orderer="orderer-bank-1"),
        Update("orders", 9, "bank", False, ("maker", "carrier"), group=True, endpoints=("orderer-bank-1",)),
    ],
)
def test_an_update_that_the_preset_does_not_ask_for_is_never_signed(forged):
    history = replace(deploy("maker"), updates=(forged,))
    assert deploy("carrier", FIRST, shared={"maker": history}).updates == ()
    (kept,) = limit_to_preset(history, view(FIRST, "carrier")).updates
    assert "carrier" not in kept.signers


def test_a_newcomer_signs_nothing_under_another_name_or_in_an_earlier_update():
    removal = Update("orders", 8, "bank", False, ("maker", "carrier"))
    disguised = Update("orders", 9, "ghost", False, ("maker", "carrier"), replaces=removal)
    history = replace(deploy("maker"), updates=(disguised,), msp_ids={"ghost": "bankMSP"})
    (kept,) = limit_to_preset(history, view(FIRST, "carrier")).updates
    assert (kept.signers, kept.replaces.signers) == (("maker",), ("maker",))


def test_an_operator_learns_the_batch_settings_of_a_genesis_block_that_it_has_missed():
    created, edited = copy.deepcopy(SECOND), copy.deepcopy(SECOND)
    created["platform"]["channels"][1]["batch"] = {"timeout": "1s"}
    edited["platform"]["channels"][1]["batch"] = {"timeout": "3s"}
    founders = deploy("maker", created, edited)
    assert deploy("bank", edited, shared={"maker": founders}).genesis_batches == founders.genesis_batches


def test_the_founder_creates_a_channel_from_its_own_preset():
    claimed = deploy("bank", SECOND)
    claimed = replace(claimed, participants={**claimed.participants, "finance": ("maker", "carrier", "bank")})
    assert deploy("maker", SECOND, shared={"bank": claimed}).participants["finance"] == ("maker", "carrier")
