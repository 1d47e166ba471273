"""A genesis Job that completes without creating anything has founded no ledger."""

from __future__ import annotations

import pytest

from bevel_tui.sandbox.ledgers.besu import programs
from tests.sequences.operator import Operator
from tests.sequences.player import play_story
from tests.sequences.story_steps import succeed

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def test_an_empty_genesis_job_is_repeated_without_consent(monkeypatch) -> None:
    failures = ["The connection to the server was refused"]

    async def fail_once(context) -> None:
        if failures:
            context.log(failures.pop())
        else:
            await programs.genesis(context)

    async def story(operator: Operator) -> None:
        assert (await operator.deploy("--timeout 2m")).code != 0
        assert "without creating a genesis" in " ".join((await succeed(operator)).split())
        await succeed(operator, "kubectl --context east -n alpha-bes delete secret besu-node-validator-1-keys")
        await succeed(operator, "kubectl --context east -n alpha-bes delete configmap besu-genesis")
        await succeed(
            operator, "kubectl --context east -n alpha-bes scale statefulset besu-node-validator-1 --replicas=0"
        )
        await operator.wait(60)
        assert "--allow-destructive genesis" in " ".join((await operator.deploy()).output.split())

    monkeypatch.setitem(programs.CONTAINERS, "besu-genesis", fail_once)
    play_story("besu", 1, story)
