"""A backup needs a node's volumes unless a current copy of its ledger was seen in another cluster."""

import pytest

from bevel_tui.backup.decide.needed_volumes import choose_needed_volumes
from bevel_tui.network.ledger.services import list_ledger_nodes
from tests.plan.decide.move_model import deploy_layout


def list_needed(layout, **states):
    """Return the nodes that mint has to save. `states` has the state of each organization's nodes, if they were seen."""
    model = deploy_layout(layout)
    nodes = list_ledger_nodes(model.network)
    seen = {node: states[node.organization] for node in nodes if node.organization in states}
    needed = choose_needed_volumes(model.propose(model.network, "back-up"), ["mint"], seen)
    return [node.release for node in needed.list_chosen()]


@pytest.mark.parametrize(
    ("member", "needed"), [({"bank": "working"}, []), ({"bank": "down"}, ["validator-1"]), ({}, ["validator-1"])]
)
def test_a_copy_in_another_cluster_only_counts_while_it_is_seen_running(member, needed):
    assert list_needed("all-validators", mint="working", **member) == needed


def test_a_copy_in_the_same_cluster_does_not_count():
    assert list_needed("whole-besu", mint="working", bank="working") == ["validator-1"]


def test_all_validators_are_needed_if_none_is_known_to_have_the_newest_block():
    assert list_needed("all-validators", mint="down") == [f"validator-{number}" for number in (1, 2, 3, 4)]
