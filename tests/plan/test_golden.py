"""Compare whole plans with the golden files next to their presets. After an intended change, run `regenerate.py`."""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.render import mermaid, text, to_json

CASES = sorted((Path(__file__).parent / "cases").glob("*.yaml"))


@pytest.fixture(params=CASES, ids=lambda case: case.stem)
def case(request: pytest.FixtureRequest) -> Path:
    path: Path = request.param
    return path


@cache
def plan_once(case: Path) -> Plan:
    return build(load(str(case)))


def test_plan_matches_its_golden_file(case: Path) -> None:
    expected = json.loads(case.with_suffix(".plan.json").read_text())
    actual = json.loads(to_json(plan_once(case)))
    # Compare each step first, because a diff of the whole plan has thousands of lines.
    assert [s["id"] for s in actual["steps"]] == [s["id"] for s in expected["steps"]]
    for new, old in zip(actual["steps"], expected["steps"], strict=True):
        assert new == old, "if the change is intended, run .venv/bin/python tools/regenerate.py plans"
    assert actual == expected


def test_plan_and_its_output_formats_are_deterministic(case: Path) -> None:
    first, second = plan_once(case), build(load(str(case)))
    assert first == second
    for render in (text, to_json, mermaid):
        assert render(first) == render(second)


def test_text_fits_a_terminal_of_80_columns(case: Path) -> None:
    assert [line for line in text(plan_once(case)).splitlines() if len(line) > 80] == []
