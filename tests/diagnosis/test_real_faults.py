"""Snapshots of real nodes with a fault, which `benchmarks/real_faults.py --snapshots` has saved."""

from pathlib import Path

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.records.snapshot_file import load


@pytest.mark.parametrize(
    ("name", "failing_clients", "code"),
    [
        ("fabric-hung-chaincode", {"supplychain", "carrier"}, "POD-HUNG"),
        ("fabric-cut-outward", {"carrier"}, "NET-PARTITION"),
        ("fabric-wrong-tls-secret", {"supplychain", "carrier"}, "TLS-SERVED"),
        ("besu-deleted-routes", {"carrier"}, "HELM-GONE"),
        ("besu-wrong-tls-secret", {"carrier"}, "SHARED"),
        ("besu-blocked-port", {"carrier"}, "NET-ANSWER"),
    ],
)
def test_the_diagnosis_agrees_with_real_clients(name, failing_clients, code):
    snapshot = load(Path(__file__).parent / "real" / f"{name}.json.gz")
    assert set(judge_health(snapshot, snapshot.networks[0]).blocked) == failing_clients
    assert [root.code for root in diagnose(snapshot).roots] == [code]


@pytest.mark.parametrize(
    ("name", "place"),
    [("besu-wrong-tls-secret", "Secret bevel-rpc-tls"), ("besu-blocked-port", "Pod besu-node-member-carrier-1-0")],
)
def test_the_cause_is_at_the_broken_object(name, place):
    (root,) = diagnose(load(Path(__file__).parent / "real" / f"{name}.json.gz")).roots
    assert f"{root.kind} {root.name}" == place
    assert "bevel-tui renew" not in root.remedy


def test_lost_large_packets_are_not_green():
    snapshot = load(Path(__file__).parent / "real" / "besu-large-packets-both.json.gz")
    assert judge_health(snapshot, snapshot.networks[0]).answer == "unknown"
    assert diagnose(snapshot).roots[0].code == "NET-PARTITION"
