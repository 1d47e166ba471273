from itertools import product
from typing import get_args

import pytest

from bevel_tui import api
from bevel_tui.cli.demo import PRESET
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters
from bevel_tui.network.load import parse
from bevel_tui.sandbox.practice import choose_outage
from bevel_tui.views.demo_guide import DemoProgress, choose_guide
from bevel_tui.views.network_state import StateName

FAULTS = (("pending", "cut", "removed"), (False, True), ("pending", "started", "failed"))
PROGRESS = [DemoProgress(*each) for each in product(*FAULTS)]
GUIDES = [
    (
        progress,
        state,
        choose_guide(progress, state, is_node_stopped=cause == "node", is_change_failed=cause == "change"),
    )
    for progress, state, cause in product(PROGRESS, (None, *get_args(StateName)), ("", "node", "change"))
]


def test_the_demo_only_ends_with_a_healthy_network_after_the_repair_and_the_rollback():
    ends = {
        (done.firewall, done.has_stopped_node, done.upgrade, state)
        for done, state, guide in GUIDES
        if guide.move == "open-wizard"
    }
    assert ends == {("pending", True, "failed", "running"), ("removed", True, "failed", "running")}


def test_no_fault_is_added_to_an_unhealthy_network():
    assert {state for _, state, guide in GUIDES if guide.move in ("cut", "stop-node", "upgrade")} == {"running"}


def test_the_firewall_is_removed_before_anything_is_redeployed():
    moves = {guide.move for progress, _, guide in GUIDES if progress.firewall == "cut"}
    assert moves == {"reconnect", "show-dashboard"}


def test_the_demo_does_not_end_before_the_repair_is_verified():
    assert choose_guide(DemoProgress("removed", True), "running", is_checking_repair=True).step == 3


@pytest.mark.parametrize("state", ["running", "degraded", "unfinished"])
def test_a_failed_upgrade_asks_for_the_rollback(state):
    guide = choose_guide(DemoProgress("removed", True, "failed"), state, is_change_failed=True)
    assert guide.banner == "Demo 4/5: The upgrade stopped at its first node. Press a to roll it back."


def test_a_recovering_network_is_only_redeployed_if_it_takes_too_long():
    moves = [choose_guide(DemoProgress("removed"), "down", is_overdue=each).move for each in (False, True)]
    assert moves == ["show-dashboard", "redeploy"]


def test_a_second_run_is_not_started():
    assert choose_guide(DemoProgress("removed", True), "degraded", has_active_run=True).move == "show-run"


def test_every_banner_fits_on_one_line_of_the_smallest_terminal():
    assert [guide.banner for *_, guide in GUIDES if len(guide.banner) > 78] == []


def test_the_demo_network_survives_the_loss_of_a_cluster():
    assert find_critical_clusters(parse(PRESET)) == {}


@pytest.mark.parametrize(
    ("preset", "roles"), [("besu-three-clusters", ["validator"] * 3), ("fabric-three-clusters", ["orderer"] * 2)]
)
def test_the_outage_stops_one_voter_more_than_the_ledger_can_spare(preset, roles):
    assert [node.role for node in choose_outage(api.load(preset))] == roles


def test_no_repair_is_suggested_while_nodes_are_still_being_stopped():
    progress = DemoProgress("removed", True, is_stopping_nodes=True)
    assert choose_guide(progress, "degraded", is_node_stopped=True).move == "show-dashboard"
