"""The plan with which separate operators remove an ordering organization that signs nothing."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.platforms.fabric.health.node_figures import read_page
from bevel_tui.platforms.fabric.shared_history import select_shared_facts
from bevel_tui.platforms.fabric.steps.ordering_changes import RESTART_VARIABLE
from tests.platforms.fabric.ordering_records import deploy, make_network, plan_releases, store

THREE = {"maker": 1, "carrier": 1, "bank": 1}
FOUR = {**THREE, "insurer": 1}


def make_copy(orderers, operator="maker"):
    return seen_by(make_network(**orderers), [operator])


def without(orderers, name):
    return {other: count for other, count in orderers.items() if other != name}


def list_tests(releases):
    return {step.organization: step for step in releases.values() if step.tests_peers}


def read_peer_values(releases):
    return [releases[f"{name}/peer0"].values for name in ("maker", "carrier")]


@pytest.mark.parametrize(
    ("history", "leaver"),
    [([THREE], "bank"), ([THREE, FOUR], "bank"), ([THREE, FOUR], "insurer")],
    ids=["founder-member", "after-an-admission", "last-admitted"],
)
def test_the_removal_leaves_the_peers_releases_alone(history, leaver):
    networks = [make_copy(orderers) for orderers in history]
    wanted = make_copy(without(history[-1], leaver))
    before = plan_releases(deploy(*networks), networks[-1])
    during = plan_releases(deploy(*networks), wanted)
    after = plan_releases(deploy(*networks, wanted), wanted)
    assert read_peer_values(before) == read_peer_values(during) == read_peer_values(after)
    assert during.keys() == after.keys()


def test_a_removal_from_another_operators_history_leaves_them_alone_too():
    wanted = make_copy(THREE, "carrier")
    state = deploy(wanted, make_copy(FOUR, "carrier"))
    makers = deploy(make_copy(THREE), make_copy(FOUR)).after(make_copy(THREE)).ledger
    *_, updates = select_shared_facts(state.ledger, {"maker": makers}, wanted)
    merged = replace(state, ledger=replace(state.ledger, updates=updates))
    assert read_peer_values(plan_releases(merged, wanted)) == read_peer_values(plan_releases(state, state.applied))


def test_each_organization_tests_its_own_peers_after_the_removal():
    releases = plan_releases(deploy(make_copy(THREE)), make_copy(without(THREE, "bank")))
    tests = list_tests(releases)
    assert tests.keys() == {"maker", "carrier"}
    for name, step in tests.items():
        assert step.tests_peers == (releases[f"{name}/peer0"].id,)
        assert releases["maker/orders-update-2"].id in step.needs
    assert releases["carrier/peer0"].id not in releases["maker/orders-update-2"].needs


def test_the_operator_that_submits_one_update_begins_the_next():
    updates = deploy(make_copy(THREE), make_copy(without(THREE, "bank"))).ledger.updates
    assert [update.signers for update in updates] == [("maker", "carrier"), ("carrier", "maker")]


def test_all_operators_record_the_same_updates():
    histories = [deploy(*(make_copy(one, name) for one in (THREE, FOUR, THREE))).ledger.updates for name in THREE]
    assert histories[0] == histories[1] == histories[2]


def test_peers_that_restart_for_a_new_orderer_are_not_tested():
    releases = plan_releases(deploy(make_copy(THREE)), make_copy(without(FOUR, "bank")))
    assert not list_tests(releases)
    assert RESTART_VARIABLE in str(releases["maker/peer0"].values)


@pytest.mark.parametrize("restarts_peers", [True, False])
def test_a_removal_of_an_earlier_version_keeps_its_plan(restarts_peers):
    wanted = make_copy(without(THREE, "bank"))
    state = deploy(make_copy(THREE), wanted)
    member, consenter = state.ledger.updates
    updates = (member, replace(consenter, endpoints=None, restarts_peers=restarts_peers))
    releases = plan_releases(store(replace(state, ledger=replace(state.ledger, updates=updates))), wanted)
    assert not list_tests(releases)
    assert (RESTART_VARIABLE in str(releases["maker/peer0"].values)) == restarts_peers


@pytest.mark.parametrize(("stored", "has_joined"), [(9, True), (8, False), (None, False)])
def test_only_a_peer_that_has_stored_every_block_has_joined_since_its_start(stored, has_joined):
    lines = ['ledger_blockchain_height{channel="orders"} 9', 'gossip_membership_total_peers_known{channel="orders"} 2']
    if stored is not None:
        lines.append(f'ledger_blockstorage_commit_time_count{{channel="orders"}} {stored}')
    (figures,) = read_page("\n".join([*lines, ""]))
    assert figures.has_joined_since_start == has_joined
