"""A genesis Job that completes without creating anything has founded no ledger."""

from __future__ import annotations

import pytest

from bevel_tui.sandbox.ledgers.besu import programs
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import assert_succeeds
from tests.sequences.sequence_runner import run_scenario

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
