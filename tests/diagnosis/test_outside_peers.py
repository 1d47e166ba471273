"""A peer count includes peers outside the preset, so a full count does not confirm a connection."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.health.evaluate import evaluate_cluster_links, evaluate_health
from bevel_tui.records.snapshot import ProcessQueryResult
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    per_cluster,
    take_snapshot,
)


def add_relayed_read(snapshot, organization, partner, state):
    names = (snapshot.networks[0].name, organization, "peer0", "peer")
    answer = ProcessQueryResult(*names, state, "no peers available", "None/0", partner)
    return replace(snapshot, answers=(*snapshot.answers, answer))


@pytest.mark.parametrize(("state", "answer"), [("answers", "yes"), ("unasked", "unknown")])
def test_a_full_peer_count_does_not_replace_a_partners_response(state, answer):
    snapshot = add_relayed_read(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "maker", "carrier", state
    )
    assert evaluate_snapshot(add_relayed_read(snapshot, "carrier", "maker", state)) == (answer, [])


@pytest.mark.parametrize(("has_responded", "answer"), [(True, "yes"), (False, "unknown")])
def test_another_operators_endorser_is_not_confirmed_by_a_peer_count(has_responded, answer):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC, chaincodes=False), HEALTHY, hidden=["west"])
    if has_responded:
        snapshot = add_relayed_read(snapshot, "maker", "carrier", "answers")
    assert evaluate_health(snapshot, snapshot.networks[0]).organizations["maker"].answer == answer


@pytest.mark.parametrize(("block_age", "states"), [(3, ["ok", "ok"]), (300, [])])
def test_a_full_peer_count_confirms_no_link_to_a_cluster_without_new_blocks(block_age, states):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(3, block_age)))
    assert list(evaluate_cluster_links(snapshot).values()) == states
