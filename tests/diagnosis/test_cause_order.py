"""A fault that explains a symptom comes before it, and one that cannot explain it does not."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.snapshot_file import from_tree
from bevel_tui.records.ledger_configuration import LedgerChange, LedgerConfiguration, SettingChange
from bevel_tui.records.snapshot import Access, ChangedObject
from tests.diagnosis.compared_evidence import add_measurements, change_cluster, restart_peer, take_small_snapshot
from tests.diagnosis.fixture_files import FIXTURES, read_fixture
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)
from tests.diagnosis.request_counters import add_request_counts, list_roots, write_calls

PEER = "fabric-peernode-peer0-0"


def fail_requests(method, **codes):
    return add_request_counts(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", "", write_calls(method, **codes)
    )


def change_setting(snapshot, stage):
    setting = SettingChange("Orderer/Example", "example", "1", "2", stages=(stage,))
    configuration = LedgerConfiguration("allchannel", changes=(LedgerChange((setting,), block=8, time=NOW - 60),))
    answers = [
        replace(one, configurations=(configuration,)) if one.program == "peer" else one for one in snapshot.answers
    ]
    return replace(snapshot, answers=tuple(answers))


def test_a_full_volume_explains_the_failing_requests_of_a_ready_peer():
    snapshot = add_measurements(fail_requests("Endorse", DeadlineExceeded=9), "west", PEER, free_bytes=0)
    assert list_roots(snapshot) == [("PVC-FULL", "error")]


def test_a_full_volume_explains_why_a_ready_validator_creates_no_blocks():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    snapshot = add_measurements(snapshot, "east", "besu-node-validator-1-0", free_bytes=0)
    assert list_roots(snapshot) == [("PVC-FULL", "error")]


@pytest.mark.parametrize(("height", "code"), [(9, "LEDGER-REQUESTS"), (2, "POD-LIMIT")])
def test_a_busy_peer_only_explains_late_commits_if_it_is_behind(height, code):
    snapshot = add_measurements(fail_requests("CommitStatus", DeadlineExceeded=9), "west", PEER, cpu=1.0)
    figures = [replace(one, height=height) if one.organization == "carrier" else one for one in snapshot.ledgers]
    assert list_roots(replace(snapshot, ledgers=tuple(figures))) == [(code, "error")]


@pytest.mark.parametrize(("stage", "code"), [("submit", "LEDGER-CHANGED"), ("endorse", "LEDGER-REQUESTS")])
def test_a_changed_setting_only_explains_failures_at_its_stage(stage, code):
    assert list_roots(change_setting(fail_requests("Submit", Unavailable=9), stage)) == [(code, "error")]


def test_a_changed_setting_explains_running_orderers_without_a_leader():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), fabric_pages(per_cluster(2, 2), per_cluster(0)))
    assert list_roots(change_setting(snapshot, "order")) == [("LEDGER-CHANGED", "error")]


def test_a_changed_setting_does_not_explain_hung_orderers():
    snapshot = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC),
        fabric_pages(per_cluster(2, 2), per_cluster(0)),
        hung=("maker/orderer1", "maker/orderer2"),
    )
    assert {code for code, _ in list_roots(change_setting(snapshot, "order"))} == {"POD-HUNG"}


def test_a_changed_validator_explains_transactions_that_keep_waiting():
    snapshot = from_tree(read_fixture(FIXTURES / "ledger-waiting" / "must.yaml")["snapshot"])
    change = ChangedObject("ConfigMap", "bank-bes", "settings", "validator-1", 1, ("data.config.toml",))
    diagnosis = diagnose(change_cluster(snapshot, "east", changed=(change,)))
    assert [finding.code for finding in diagnosis.findings[:2]] == ["CHANGED", "LEDGER-WAITING"]
    assert len(diagnosis.roots) == 1


def test_the_wrong_clock_of_one_cluster_explains_a_halted_chain():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(900, 900)))
    snapshot = change_cluster(change_cluster(snapshot, "east", access=Access(skew=0)), "west", access=Access(skew=-300))
    assert [(root.code, root.cluster) for root in diagnose(snapshot).roots] == [("API-SKEW", "west")]


def test_a_restart_quotes_the_last_error_before_it_and_not_a_later_one():
    log = (
        "2027-01-15 07:59:49.000 UTC 0001 PANI [gossip.state] deliverPayloads -> Cannot commit block to the ledger",
        "2027-01-15 07:59:58.000 UTC 0002 ERRO [gateway] endorsementPlan -> no combination of peers",
    )
    (root,) = diagnose(change_cluster(restart_peer(), "west", logs={f"carrier-net/{PEER}/peer0": log})).roots
    assert (root.code, root.severity) == ("LEDGER-RESTART", "error")
    assert root.facts.quotation.endswith("Cannot commit block to the ledger")


@pytest.mark.parametrize("restarts", [1, 2])
def test_a_node_that_works_again_after_a_long_run_is_not_reported(restarts):
    snapshot = restart_peer(restarts=restarts)
    healthy = take_small_snapshot()
    answers = [
        replace(one, start=f"None/{restarts}") if one.organization == "carrier" else one for one in healthy.answers
    ]
    assert list_roots(replace(snapshot, ledgers=healthy.ledgers, answers=tuple(answers))) == []
