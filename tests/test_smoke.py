"""Deploy Fabric and Besu across two simulated clusters from the command line, including the reachability checks."""

from __future__ import annotations

import json
import os

import pytest

from tests import preloaded

pytestmark = pytest.mark.sandbox

CHECKS_FROM_THIS_MACHINE = ("dns-address", "tcp-connect", "protocol", "ledger-transaction")


@pytest.mark.parametrize("preset", ["besu-two-clusters", "fabric-two-clusters"])
def test_deployed_network_is_reachable_and_accepts_a_transaction(preset: str) -> None:
    arguments = ["deploy", "--preset", preset, "--sandbox", "--speed", "50", "-o", "jsonl"]
    process = preloaded.run(arguments, os.environ, timeout=500)
    assert process.returncode == 0, process.stdout[-3000:] + process.stderr

    events = [json.loads(line) for line in process.stdout.splitlines()]
    assert {event["action"] for event in events if event["type"] == "release-applied"} == {"install"}
    assert [event["outcome"] for event in events if event["type"] == "run-finished"] == ["ok"]
    results = [event["result"] for event in events if event["type"] == "check-done"]
    # The vantage is where a check ran: in a cluster, or "here" on this machine.
    passed = {(result["id"], result["vantage"]) for result in results if result["status"] == "ok"}
    assert passed >= {(check, "here") for check in CHECKS_FROM_THIS_MACHINE}
    assert passed >= {("cluster-path", "east"), ("cluster-path", "west")}
