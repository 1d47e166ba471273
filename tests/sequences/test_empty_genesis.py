"""A genesis Job that completes without creating anything has founded no ledger."""

from __future__ import annotations

from random import Random

import pytest

from bevel_tui.sandbox.ledgers.besu import programs as besu_programs
from bevel_tui.sandbox.ledgers.fabric import programs as fabric_programs
from bevel_tui.sandbox.ledgers.indy import programs as indy_programs
from bevel_tui.sandbox.ledgers.substrate import programs as substrate_programs
from tests.marks import repeated
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import assert_succeeds
from tests.sequences.sequence_runner import run_scenario
from tests.sequences.table import found_until_genesis

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@pytest.mark.parametrize(
    ("platform", "containers"),
    [
        pytest.param("indy", indy_programs.CONTAINERS, id="indy"),
        repeated("besu", besu_programs.CONTAINERS, id="besu"),
        repeated("fabric", fabric_programs.CONTAINERS, id="fabric"),
        repeated("substrate", substrate_programs.CONTAINERS, id="substrate"),
    ],
)
def test_an_empty_genesis_job_is_repeated_without_consent(monkeypatch, platform, containers) -> None:
    create_genesis = containers[f"{platform}-genesis"]
    failures = ["The connection to the server was refused"]

    async def fail_once(context) -> None:
        if failures:
            context.log(failures.pop())
        else:
            await create_genesis(context)

    async def scenario(operator: Operator) -> None:
        assert (await operator.deploy("--timeout 5m")).code != 0
        assert not failures
        assert "without creating a genesis" in " ".join((await assert_succeeds(operator)).split())

    monkeypatch.setitem(containers, f"{platform}-genesis", fail_once)
    run_scenario(platform, 1, scenario)


def test_the_system_block_proves_the_genesis_of_fabric_2_2() -> None:
    async def scenario(operator: Operator) -> None:
        operator.preset["platform"]["version"] = "2.2.2"
        operator.write_preset(operator.preset, "Fabric 2.2")
        assert await found_until_genesis(operator, Random(0))
        await operator.wait(1200)
        assert "without creating a genesis" not in " ".join((await assert_succeeds(operator)).split())

    run_scenario("fabric", 1, scenario)
