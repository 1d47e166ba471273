"""A newcomer's first command: the program, Helm and the sandbox deploy a network, and prove that it works."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.cli.conftest import Run

pytestmark = pytest.mark.sandbox


def test_a_shipped_preset_is_deployed_and_checked_and_leaves_nothing(bevel: Run, tmp_path: Path) -> None:
    arguments = ("deploy", "--preset", "besu-one-cluster", "--sandbox", "--speed", "50", "-o", "jsonl")
    done = bevel(*arguments, XDG_STATE_HOME=str(tmp_path))
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
    events = [json.loads(line) for line in done.stdout.splitlines()]
    assert {event["action"] for event in events if event["type"] == "release-applied"} == {"install"}
    assert [event["outcome"] for event in events if event["type"] == "run-finished"] == ["ok"]
    assert events[0]["simulated"] == ["east"]
    assert list((tmp_path / "bevel-tui" / "sandbox").iterdir()) == []
