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
    ],
)
def test_the_diagnosis_agrees_with_real_clients(name, failing_clients, code):
    snapshot = load(Path(__file__).parent / "real" / f"{name}.json.gz")
    assert set(judge_health(snapshot, snapshot.networks[0]).blocked) == failing_clients
    assert [root.code for root in diagnose(snapshot).roots] == [code]
