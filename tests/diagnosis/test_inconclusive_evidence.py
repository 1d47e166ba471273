"""What must not decide the verdict about a ledger: a clock, a failed transaction, and the start of a node."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.operations.watch.checks import _can_skip_block_wait
from bevel_tui.records.checks import CheckResult
from tests.diagnosis.ledger_snapshots import (
    BESU,
    JUST_NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    per_cluster,
    take_snapshot,
)


def test_a_clock_that_is_ahead_is_no_outage():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    clusters = tuple(replace(one, access=replace(one.access, skew=-297.0)) for one in snapshot.clusters)
    assert evaluate_snapshot(replace(snapshot, clusters=clusters))[0] == "yes"


def test_a_failed_transaction_removes_no_doubt():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), lambda node: "")
    failed = CheckResult(id="ledger-transaction", cluster="east", target="net", status="failed", summary="refused")
    assert evaluate_snapshot(replace(snapshot, checks=(failed,)))[0] != "yes"


def restart(snapshot, pod):
    snapshot.cluster("east").find("Pod", "bank-bes", pod)["status"]["conditions"][0]["lastTransitionTime"] = JUST_NOW
    return snapshot


def test_the_start_of_one_node_excuses_no_halt():
    network, halted = describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300))
    assert evaluate_snapshot(take_snapshot(network, halted, since=JUST_NOW))[0] == "unknown"
    snapshot = restart(restart(take_snapshot(network, halted), "besu-node-validator-1-0"), "besu-node-validator-2-0")
    health = evaluate_health(snapshot, network)
    assert (health.answer, health.has_grown_rounds) == ("no", False)


@pytest.mark.parametrize(("age", "is_skipped"), [(300, True), (-300, False)], ids=["overdue", "future"])
def test_no_block_is_awaited_from_a_chain_that_is_known_to_have_stopped(age, is_skipped):
    network = describe_network(*BESU)
    health = evaluate_health(take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(age, age))), network)
    assert _can_skip_block_wait(health) == is_skipped


def test_a_network_that_a_run_changes_keeps_its_readings(monkeypatch):
    monkeypatch.setattr("bevel_tui.diagnosis.health.evaluate.is_run_active", lambda *_: True)
    network = describe_network(*BESU)
    snapshot = take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    without_blocks = tuple(replace(figures, height=0) for figures in snapshot.ledgers)
    health = evaluate_health(replace(snapshot, ledgers=without_blocks), network)
    assert health.is_changing and health.channels[""].peers
    assert not _can_skip_block_wait(health)


@pytest.mark.parametrize(("age", "roots"), [(300, ["LEDGER-VOTE"]), (3, [])])
def test_an_unlisted_key_only_explains_a_halt(age, roots):
    network = describe_network("besu", ("bank", "east", 2, 0))
    snapshot = take_snapshot(network, besu_pages(per_cluster(1), per_cluster(age)))
    host = next(endpoint.host for endpoint in network.endpoints if endpoint.id.endswith("validator-1/rpc"))
    facts = {"block": "23", "newest-age": str(age), "unlisted": "yes"}
    answer = CheckResult(id="protocol", cluster="east", target=f"http://{host}", status="ok", summary="", facts=facts)
    assert [root.code for root in diagnose(replace(snapshot, checks=(answer,))).roots] == roots
