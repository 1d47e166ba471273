"""A newcomer's first command: the program, Helm and the sandbox deploy a network, and prove that it works."""

from __future__ import annotations

import json

import pytest

from tests.cli.conftest import Run
from tests.marks import repeated

pytestmark = pytest.mark.sandbox


@pytest.mark.parametrize("preset", ["besu-one-cluster", repeated("fabric-one-cluster")])
def test_a_shipped_preset_is_deployed_and_checked(bevel: Run, preset: str) -> None:
    done = bevel("deploy", "--preset", preset, "--sandbox", "--speed", "50", "-o", "jsonl")
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
    events = [json.loads(line) for line in done.stdout.splitlines()]
    assert {event["action"] for event in events if event["type"] == "release-applied"} == {"install"}
    assert [event["outcome"] for event in events if event["type"] == "run-finished"] == ["ok"]
