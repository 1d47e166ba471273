"""A genesis Job that completes without creating anything has founded no ledger."""

from __future__ import annotations

from random import Random

import pytest

from bevel_tui.sandbox.ledgers.besu import programs
from bevel_tui.sandbox.ledgers.fabric import programs as fabric_programs
from bevel_tui.sandbox.ledgers.indy import programs as indy_programs
from bevel_tui.sandbox.ledgers.substrate import programs as substrate_programs
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import assert_succeeds
from tests.sequences.sequence_runner import run_scenario
from tests.sequences.table import found_until_genesis

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def test_an_empty_genesis_job_is_repeated_without_consent(monkeypatch) -> None:
    failures = ["The connection to the server was refused"]

    async def fail_once(context) -> None:
        if failures:
            context.log(failures.pop())
        else:
            await programs.genesis(context)

    async def scenario(operator: Operator) -> None:
        assert (await operator.deploy("--timeout 2m")).code != 0
        assert "without creating a genesis" in " ".join((await assert_succeeds(operator)).split())
        await assert_succeeds(operator, "kubectl --context east -n alpha-bes delete secret besu-node-validator-1-keys")
        await assert_succeeds(operator, "kubectl --context east -n alpha-bes delete configmap besu-genesis")
        await assert_succeeds(
            operator, "kubectl --context east -n alpha-bes scale statefulset besu-node-validator-1 --replicas=0"
        )
        await operator.wait(60)
        assert "--allow-destructive genesis" in " ".join((await operator.deploy()).output.split())

    monkeypatch.setitem(programs.CONTAINERS, "besu-genesis", fail_once)
    run_scenario("besu", 1, scenario)


@pytest.mark.parametrize(
    ("platform", "containers"),
    [
        ("fabric", fabric_programs.CONTAINERS),
        ("indy", indy_programs.CONTAINERS),
        ("substrate", substrate_programs.CONTAINERS),
    ],
    ids=["fabric", "indy", "substrate"],
)
def test_releases_that_precede_the_genesis_do_not_prove_it(monkeypatch, platform, containers) -> None:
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
