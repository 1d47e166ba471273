"""Which lines in the logs of real nodes explain a fault. The snapshots have the errors of starts and of earlier faults."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from bevel_tui.diagnosis.causes.outdated_log_lines import find_outdated_lines
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

VALIDATOR = "beta-bes/besu-node-validator-beta-1-0/validator-beta-1-besu"
ORDERER = "supplychain-net/fabric-orderernode-orderer1-0/fabric-orderer"


def read(name: str) -> Snapshot:
    (path,) = Path(__file__).parent.glob(f"real*/{name}.json.gz")
    return load(path)


def add_error(snapshot: Snapshot, key: str, seconds_ago: float, text: str = "odd-state") -> Snapshot:
    clusters = []
    for cluster in snapshot.clusters:
        line = f"{datetime.fromtimestamp(cluster.now - seconds_ago, UTC):%Y-%m-%d %H:%M:%S} ERROR {text} (3 times)"
        clusters.append(
            replace(cluster, logs={k: (*log, line) if k == key else log for k, log in cluster.logs.items()})
        )
    return replace(snapshot, clusters=tuple(clusters))


def list_quotations(snapshot: Snapshot) -> str:
    return " ".join(finding.cause for finding in diagnose(snapshot).findings)


def list_evidence(snapshot: Snapshot) -> str:
    return " ".join(line for finding in diagnose(snapshot).findings for line in finding.evidence)


def test_errors_of_a_start_are_no_cause():
    quotations = list_quotations(read("besu-removed-peers"))
    assert "0 peers" in quotations
    assert "appender" not in quotations


def test_peers_of_a_node_disprove_its_search_for_them():
    snapshot = read("besu-removed-peers")
    ledgers = tuple(replace(figures, peers=1) for figures in snapshot.ledgers)
    assert "usefulness" not in list_quotations(replace(snapshot, ledgers=ledgers))


def test_new_error_does_not_revive_those_of_the_start():
    quotations = list_quotations(add_error(read("besu-removed-peers"), VALIDATOR, 5))
    assert "odd-state" in quotations
    assert "appender" not in quotations


@pytest.mark.parametrize(("seconds_ago", "is_quoted"), [(5, True), (120, False)])
def test_answer_of_a_working_node_outdates_its_errors(seconds_ago, is_quoted):
    snapshot = add_error(read("fabric-absent-endorser"), ORDERER, seconds_ago)
    quotations = list_quotations(snapshot)
    assert ("odd-state" in list_evidence(snapshot)) == is_quoted
    assert "odd-state" not in quotations
    assert "SigFilter" not in quotations and "_replicator" not in quotations


def test_damaged_database_is_the_cause_of_an_outage():
    diagnosis = diagnose(read("besu-damaged-database"))
    assert [root.code for root in diagnosis.roots] == ["DATA-BROKEN"]
    assert "LEDGER-OUTAGE" in {finding.code for finding in diagnosis.findings}


def test_early_crash_with_an_unknown_error_explains_an_outage():
    snapshot = read("besu-damaged-database")
    clusters = (replace(one, logs=dict.fromkeys(one.logs, ("ERROR odd-state",))) for one in snapshot.clusters)
    (root,) = diagnose(replace(snapshot, clusters=tuple(clusters))).roots
    assert (root.code, root.evidence[0]) == ("POD-CRASH", "ERROR odd-state")


@pytest.mark.parametrize("access", [{"latency": 3.0}, {"skew": 90.0}, {"version": "v1.27.0"}])
def test_warning_about_the_access_explains_nothing(access):
    snapshot = read("besu-removed-peers")
    clusters = (replace(cluster, access=replace(cluster.access, **access)) for cluster in snapshot.clusters)
    diagnosis = diagnose(replace(snapshot, clusters=tuple(clusters)))
    warnings = [root for root in diagnosis.roots if root.kind in {"Cluster", "Clock"}]
    assert {(root.severity, diagnosis.consequences(root)) for root in warnings} == {("warning", ())}


@pytest.mark.parametrize("is_in_cluster", [True, False])
def test_blocks_only_outdate_system_logs_of_their_clusters(is_in_cluster):
    snapshot = read("besu-damaged-database")
    cluster = snapshot.clusters[0]
    line = f"{datetime.fromtimestamp(cluster.now - 1000, UTC):%H:%M:%S} ERROR odd-state"
    objects = {"Pod": ({"metadata": {"namespace": "kube-system", "name": "dns"}},)}
    name = cluster.cluster if is_in_cluster else "other"
    system = ClusterSnapshot(name, cluster.now, objects, {"kube-system/dns/dns": (line,)})
    assert find_outdated_lines(snapshot, system) == ({("kube-system/dns", line)} if is_in_cluster else set())
