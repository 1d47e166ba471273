"""What strangers can do with the nodes of an open Ethereum network, and how `close` ends that."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network.save import dump
from bevel_tui.plan.build import build
from bevel_tui.records.events import CheckDone
from tests.cli.virtual_commands import run_command
from tests.gateways.pairs import make_pair
from tests.gateways.simulated_clusters import start_clusters
from tests.platforms.ethereum.networks import call_gateway, with_open_defaults
from tests.sandbox.conftest import open_plan_runner  # noqa: F401 - a fixture
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

HOST = "validator-1rpc.east.example.test"


@pytest.mark.parametrize("is_open", [True, False], ids=["open", "closed"])
async def test_only_open_goquorum_nodes_obey_strangers(open_plan_runner: Any, is_open: bool) -> None:  # noqa: F811
    async with open_plan_runner("quorum-two-clusters") as run:
        public = run.network.model_copy(update={"access": "public"})
        run.plan = build(with_open_defaults(public) if is_open else public)
        await run.run()
        calls = [("admin_peers",), ("istanbul_propose", f"0x{'ab' * 20}", True), ("eth_sendTransaction", {})]
        assert ["result" in (await call_gateway(run, HOST, *call))[1] for call in calls] == [is_open] * 3
        assert "result" in (await call_gateway(run, HOST, "eth_blockNumber"))[1]


def list_problem_codes(events) -> set[str]:
    results = [event.result for event in events if isinstance(event, CheckDone)]
    return {result.code for result in results if result.status in ("failed", "warning")}


@in_virtual_time
async def test_close_removes_the_exposures_that_the_checks_report(tmp_path: Path) -> None:
    founder = {"name": "north", "cluster": "east", "besu": {"validators": 1, "members": 0}}
    east = {"name": "east", "context": "east", "domain": "east.example.test"}
    alone = (("access", "public"), ("clusters", [east]), ("organizations", [founder]))
    opened = make_pair("besu", "ambassador", *alone, ("organizations", [founder | {"exposure": "open"}]))
    network = make_pair("besu", "ambassador", *alone)
    preset = tmp_path / "network.yaml"
    preset.write_text(dump(network))

    async with start_clusters(tmp_path) as clusters:
        before = list_problem_codes(await clusters.run(api.deploy, opened, exit_code=5))
        await run_command(f"bevel-tui close {preset} --kubeconfig {clusters.kubeconfig} --yes")
        after = list_problem_codes(await clusters.run(api.check, network, exit_code=5))

    assert before - after == {"exposure-admin-route", "exposure-admin-port", "exposure-secrets-token"}
    assert after == {"exposure-chosen"}  # `access: public` stays
