"""A silent API server only means a lost cluster if the other nodes miss that cluster too."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.lost_clusters import list_failing_clusters
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.snapshot import Access, ProcessQueryResult
from bevel_tui.views.network_state import evaluate_networks
from tests.diagnosis.ledger_snapshots import (
    BESU,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)


def read_without_west(snapshot):
    clusters = (
        replace(one, access=Access("unreachable", "")) if one.cluster == "west" else one for one in snapshot.clusters
    )
    snapshot = replace(snapshot, clusters=tuple(clusters))
    diagnosis = diagnose(snapshot)
    (state,) = evaluate_networks(snapshot, diagnosis).values()
    return state, next(finding for finding in diagnosis.findings if finding.code == "API-DOWN")


@pytest.mark.parametrize(("peers", "is_cut_off"), [(5, False), (2, True)])
def test_a_halted_chain_alone_does_not_show_that_a_cluster_is_cut_off(peers, is_cut_off):
    state, finding = read_without_west(
        take_snapshot(describe_network(*BESU), besu_pages(per_cluster(peers, peers), per_cluster(300, 300)))
    )
    assert state.name == "down"
    assert (
        state.reason == "cluster west is not responding, and the other nodes have lost contact with it"
    ) == is_cut_off
    assert ("bevel-tui restore" in finding.remedy) == is_cut_off


@pytest.mark.parametrize(("read", "expected"), [("silent", "degraded"), ("unasked", "unknown")])
def test_a_lost_read_shows_the_fault_before_the_peer_counts_do(read, expected):
    snapshot = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC, ("shop", "east", 0, 1)), fabric_pages(per_cluster(3, 3), per_cluster(3))
    )
    answer = ProcessQueryResult(snapshot.networks[0].name, "maker", "peer0", "peer", read, "", "None/0", "carrier")
    unconfirmed = [
        replace(answer, state="unasked", organization=sender, partner=partner)
        for sender, partner in (("maker", "shop"), ("shop", "maker"), ("shop", "carrier"))
    ]
    state, _ = read_without_west(replace(snapshot, answers=(*snapshot.answers, answer, *unconfirmed)))
    assert (state.name, state.sentence) == (expected, "Ledger might not accept transactions")


@pytest.mark.parametrize(("read", "expected"), [("silent", ["west"]), ("answers", [])])
def test_unreachable_machines_only_count_if_a_read_is_lost_too(read, expected):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), fabric_pages(per_cluster(2, 2), per_cluster(3)))
    (network,) = snapshot.networks
    answers = [one for one in snapshot.answers if one.organization != "carrier"]
    answers.append(ProcessQueryResult(network.name, "maker", "peer0", "peer", read, "", "None/0", "carrier"))
    for node, program in (("peer0", "peer"), ("cc-assets", "chaincode")):
        answers.append(
            ProcessQueryResult(network.name, "carrier", node, program, "unasked", "", "None/0", is_unreachable=True)
        )
    ledgers = tuple(one for one in snapshot.ledgers if one.organization != "carrier")
    snapshot = replace(snapshot, answers=tuple(answers), ledgers=ledgers)
    assert list_failing_clusters(snapshot, read_shape(network.document), evaluate_health(snapshot, network)) == expected
