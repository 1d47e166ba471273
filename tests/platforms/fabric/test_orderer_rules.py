"""What a plan refuses and announces when the orderers of a running Fabric network change."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.platforms.common.permanent_facts import LedgerLists
from bevel_tui.platforms.fabric.health.rewinds import list_undone_changes
from tests.platforms.fabric.partners import make_entry
from tests.platforms.fabric.records import leaving, record_deployment
from tests.platforms.networks import fabric

ORDERS = {"name": "orders"}
AUDIT = {"name": "audit", "participants": ["maker", "carrier"]}


def network(*counts, channels=(ORDERS, AUDIT), peers=(1, 1, 1), state="new", **platform):
    organizations = []
    for name, orderers, peer_count in zip(("maker", "carrier", "bank"), counts, peers, strict=False):
        roles = {"orderers": orderers, "peers": peer_count}
        organizations.append({"name": name, "cluster": "east", "fabric": roles})
    organizations[0]["state"] = state
    return fabric(platform={"channels": list(channels), **platform}, organizations=organizations)


def list_refusals(recorded_state, wanted):
    return [effect for effect in list_effects(recorded_state, wanted) if effect.is_guarded]


def find_sentences(recorded_state, wanted, code):
    return [effect.reason for effect in list_effects(recorded_state, wanted) if effect.code == code]


def test_spreading_the_orderers_is_not_refused():
    assert list_refusals(record_deployment(network(3, 0, 0)), network(1, 1, 1)) == []


def test_an_organization_that_left_can_return_with_orderers():
    without_bank = record_deployment(network(2, 1), leaving(record_deployment(network(2, 1, 1)), "bank"))
    assert list_refusals(without_bank, network(2, 1, 1)) == []


def test_a_new_channel_is_announced_to_disclose_its_blocks_to_an_ordering_organization():
    assert find_sentences(
        record_deployment(network(1, 1, 1, channels=[ORDERS])), network(1, 1, 1), "blocks-disclosed"
    ) == [
        "as an ordering organization, bank receives all blocks of channel audit, although it is not a participant; "
        "this cannot be undone"
    ]


def test_orderers_that_leave_the_same_channels_share_a_sentence():
    assert find_sentences(record_deployment(network(3, 0, 0)), network(1, 0, 0), "consenter-leaves") == [
        "maker/orderer2 and maker/orderer3 are removed as consenters of channels orders and audit"
    ]


@pytest.mark.parametrize("setting", [{"version": "2.2.2"}, {"state": "existing"}])
def test_fabric_2_2_and_adopted_networks_get_no_ordering_organization(setting):
    (refusal,) = list_refusals(record_deployment(network(3, 0, 0, **setting)), network(3, 2, 0, **setting))
    assert (refusal.path, refusal.name) == ("organizations[1].fabric.orderers", "genesis")


@pytest.mark.parametrize(
    ("capabilities", "paths"), [("V2_0", []), ("V2_0, V3_0", ["organizations[1].fabric.orderers"])]
)
def test_capability_v3_0_forbids_another_ordering_organization(capabilities, paths):
    listed = LedgerLists({"audit/settings": {"Capabilities": capabilities, "sequence": "4"}})
    recorded_state = replace(record_deployment(network(3, 0, 0)), listed=listed)
    assert [effect.path for effect in list_refusals(recorded_state, network(3, 2, 0))] == paths


def test_an_organization_that_joined_with_orderers_keeps_one():
    (refusal,) = list_refusals(record_deployment(network(3, 2, 0)), network(3, 0, 0))
    assert (refusal.path, refusal.after) == ("organizations[1].fabric.orderers", "0")


def test_an_organization_that_gained_its_orderers_can_give_them_up():
    spread = record_deployment(network(1, 1, 1), record_deployment(network(3, 0, 0)))
    assert list_refusals(spread, network(3, 0, 0)) == []


def test_an_organization_that_joined_with_only_peers_keeps_one():
    spread = record_deployment(network(1, 1, 1), record_deployment(network(3, 0, 0)))
    refusal, consent = list_refusals(spread, network(1, 1, 1, peers=(1, 1, 0)))
    assert consent.code == "last-channel"
    assert (refusal.path, refusal.after) == ("organizations[2].fabric.peers", "0")


def test_a_removal_that_stops_a_dropped_channel_is_refused():
    dropped = record_deployment(network(3, 0, 0, channels=[ORDERS]), record_deployment(network(3, 0, 0)))
    (refusal,) = list_refusals(dropped, network(1, 1, 1, channels=[ORDERS]))
    assert (refusal.code, refusal.name) == ("too-few-consenters", "channel/audit")
    assert list_refusals(dropped, network(1, 1, 1)) == []


def test_a_dropped_channel_counts_the_orderers_that_were_removed_earlier():
    dropped = record_deployment(network(3, 0, 0, channels=[ORDERS]), record_deployment(network(3, 0, 0)))
    two = network(2, 0, 0, channels=[ORDERS])
    assert [(one.code, one.kind) for one in list_effects(dropped, two) if one.subject == "audit"] == [
        ("consenters-unchanged", "warning")
    ]
    (refusal,) = list_refusals(record_deployment(two, dropped), network(1, 0, 0, channels=[ORDERS]))
    assert refusal.subject == "audit"


def test_a_rewind_names_the_orderers_that_came_and_went():
    assert list_undone_changes(network(2, 0, 0), network(1, 1, 0), "orders") == [
        "the removal of maker/orderer2",
        "the addition of carrier/orderer-carrier-1",
    ]


def test_a_partner_is_told_about_changed_orderers():
    partner = {"channels": [{"name": "orders", "participants": ["maker", "carrier", "bank"]}]}
    before, after = (network(*counts, **partner, external_organizations=[make_entry()]) for counts in ((3, 0), (3, 2)))
    for wanted, subjects in ((before, []), (after, ["bank"])):
        effects = list_effects(record_deployment(before), wanted)
        assert [effect.subject for effect in effects if effect.code == "partner-needs-orderers"] == subjects
