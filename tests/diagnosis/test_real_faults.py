"""Snapshots of real nodes with a fault, which `benchmarks/real_faults.py --snapshots` has saved."""

from dataclasses import replace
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
        ("fabric-wrong-tls-secret-after-start", {"supplychain", "carrier"}, "TLS-SERVED"),
        ("fabric-blocked-port", {"supplychain", "carrier"}, "NET-ANSWER"),
        ("fabric-broadcast-timeout", {"carrier"}, "CHANGED"),
        ("fabric-wrong-package-id", {"supplychain", "carrier"}, "CHANGED"),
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


def test_an_outage_is_an_error_while_its_cause_may_pass():
    snapshot = load(Path(__file__).parent / "real" / "fabric-wrong-tls-secret-after-start.json.gz")
    checks = tuple(
        check.model_copy(update={"code": "tls-closed"}) if check.code == "tls-wrong-name" else check
        for check in snapshot.checks
    )
    (root,) = diagnose(replace(snapshot, checks=checks)).roots
    assert (root.code, root.severity) == ("LEDGER-OUTAGE", "error")


def test_lost_large_packets_are_not_green():
    snapshot = load(Path(__file__).parent / "real" / "besu-large-packets-both.json.gz")
    assert judge_health(snapshot, snapshot.networks[0]).answer == "unknown"
    assert diagnose(snapshot).roots[0].code == "NET-PARTITION"
