"""Who runs an organization is stored by its first deployment, and selecting organizations doesn't change it."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.operators import (
    OPERATORS_KEY,
    find_own_names,
    predict_operators,
    read_operators,
    select_own_names,
)
from tests.plan.decide.placement_models import deploy_model, make_network, read_site

BOTH = frozenset({"mint", "bank"})
TOGETHER = {"mint": BOTH, "bank": BOTH}
APART = {"mint": frozenset({"mint"}), "bank": frozenset({"bank"})}


def select(*names):
    return seen_by(make_network("e", "w"), names)


def test_first_deployment_stores_its_selection():
    assert predict_operators(select(), {}) == TOGETHER
    assert predict_operators(select("mint"), {}) == {"mint": {"mint"}}


def test_later_selection_keeps_the_stored_operators():
    assert predict_operators(select("mint"), TOGETHER) == TOGETHER
    assert predict_operators(select(), APART) == APART


def test_first_deployment_of_another_operator_in_the_same_cluster_stays_separate():
    assert predict_operators(select("bank"), {"mint": APART["mint"]}) == APART


def test_new_organization_joins_the_operator_that_deploys_it():
    assert predict_operators(select(), {"mint": APART["mint"]}) == TOGETHER


def test_organization_whose_cluster_has_no_records_keeps_its_operator():
    assert predict_operators(select(), {"mint": BOTH}) == TOGETHER


def test_one_sided_record_of_an_earlier_version_is_not_corrected_by_guessing():
    stored = {"mint": APART["mint"], "bank": BOTH}
    assert predict_operators(select(), stored) == stored
    assert select_own_names(select("mint"), stored) == {"mint"}


def test_setting_the_owner_takes_over_and_hands_over():
    assert predict_operators(select(), APART, sets_owner=True) == TOGETHER
    assert predict_operators(select("mint"), TOGETHER, sets_owner=True) == APART


def test_organization_that_is_left_out_is_still_ours():
    network = select("mint")
    assert deploy_model("e", "w").evaluate(lambda running: find_own_names(network, running), network) == BOTH


def test_inventory_of_an_earlier_version_is_read_from_its_preset():
    history = read_site(deploy_model("e", "w"), "e").history
    earlier = replace(history, inventory={key: text for key, text in history.inventory.items() if key != OPERATORS_KEY})
    assert read_operators("pay", [earlier]) == read_operators("pay", [history]) == {"mint": BOTH}


def test_restored_inventory_gains_an_organization_that_joined_after_its_backup():
    restored = read_site(deploy_model("e"), "e").history
    survivor = read_site(deploy_model("e", "w"), "w").history
    assert read_operators("pay", [restored, survivor]) == TOGETHER


def test_inventory_that_omits_a_known_organization_has_handed_it_over():
    east, west = (read_site(deploy_model("e", "w"), context).history for context in "ew")
    east = replace(east, inventory={**east.inventory, OPERATORS_KEY: '{"mint": ["mint"]}'})
    assert read_operators("pay", [east, west]) == {"mint": {"mint"}, "bank": BOTH}
