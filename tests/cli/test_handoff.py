"""Two operators bring one network about: each has a kubeconfig of their own clusters only, and bundles go by hand.

The sandbox is one world with several clusters, as the internet is: nodes of one cluster reach gateways of the other.
What operators share is the preset, nothing else: the sandbox's kubeconfig is cut into one per cluster.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.cli.handoff_operators import ROOT, Operator, exchange_bundles, serve_operators
from tests.cli.virtual_commands import run_command
from tests.marks import repeat_except
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox


#: every shipped preset over two clusters, so that a new platform joins by itself
PRESETS = sorted(path.stem for path in (ROOT / "presets").glob("*-two-clusters.yaml"))


@pytest.mark.parametrize("preset", repeat_except(PRESETS, "fabric-two-clusters"))
@in_virtual_time
async def test_two_operators_without_a_common_kubeconfig(preset: str, tmp_path: Path) -> None:
    """Each deploys their part of the same preset; bundles go to and fro until both are done and reachable."""
    async with serve_operators(preset, tmp_path) as operators:
        for operator in operators:
            operator.start(preset)
        await exchange_bundles(preset, *operators, tmp_path / "bundle.yaml")
        assert any(operator.received for operator in operators), (
            "nothing had to cross: the preset does not test what it should"
        )
        for operator in operators:
            assert_deployed_own_cluster(operator)
            await assert_complete_and_reachable(preset, operator)


def assert_deployed_own_cluster(operator: Operator) -> None:
    checks = [event["result"] for event in operator.events if event["type"] == "check-done"]
    # the operator who is done first cannot send a transaction to the other one yet, and neither sees the other's nodes
    unknown = {("ledger-transaction", "skipped"), ("ledger-works", "skipped")}
    asked = [check for check in checks if (check["id"], check["status"]) not in unknown]
    links = [check for check in asked if check["id"] == "cluster-path" and check["cluster"] != operator.cluster]
    assert {check["status"] for check in links} <= {"ok", "skipped"}  # the other's nodes may not be up yet
    assert {(check["cluster"], check["status"]) for check in asked if check not in links} == {(operator.cluster, "ok")}
    acted = {event["cluster"] for event in operator.events if event["type"] == "release-applied"}
    assert acted == {operator.cluster}


async def assert_complete_and_reachable(preset: str, operator: Operator) -> None:
    # what was imported is found in the clusters, so nothing is left to do
    await run_command(f"bevel-tui plan {operator.write_options(preset)} --exit-code")
    # from here the other's names and gateways can be asked too; what only its owner can look up is left out
    results = json.loads(await run_command(f"bevel-tui check {operator.write_options(preset)} -o json"))["results"]
    others = [result for result in results if result["cluster"] != operator.cluster]
    # one operator may not see enough nodes for the ledger's verdict
    assert {(result["id"], result["status"]) for result in results if result["status"] != "ok"} <= {
        ("ledger-works", "skipped")
    }
    assert {"dns-resolves", "protocol"} <= {result["id"] for result in others} or preset.startswith("indy")
