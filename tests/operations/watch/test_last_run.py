"""The diagnosis knows why the last deployment failed."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.operations.deploy.run.event_log import Journal
from bevel_tui.operations.watch.last_run import read_last_run
from bevel_tui.records.events import Event, PlannedStep, RunFinished, RunStarted, StepFinished

STEP = PlannedStep(id="release/east/org/node", kind="release", cluster="east", namespace="org", release="node")
STARTED = RunStarted(network="net", plan="p", platform="besu", clusters=("east",), steps=(STEP,))
FAILED = StepFinished(
    step=STEP.id,
    kind="release",
    cluster="east",
    outcome="failed",
    reason="The chart is missing.\nmore",
    remedy="Add it.",
    code="CHART",
)


def _write(run: str, *events: Event) -> None:
    journal = Journal(run)
    for event in events:
        journal.write(event.model_dump_json())
    journal.close()


def test_the_first_failed_step_is_returned(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    assert read_last_run("net", {}) == []
    _write("1", STARTED, FAILED, RunFinished(outcome="failed", exit_code=4, duration=1))
    _write("2", STARTED.model_copy(update={"network": "other"}), RunFinished(outcome="ok", exit_code=0, duration=1))
    _write("3", STARTED.model_copy(update={"command": "check"}), RunFinished(outcome="ok", exit_code=0, duration=1))
    (failure,) = read_last_run("net", {"east": "east of net"})
    assert failure is not None
    assert (failure.cluster, failure.target, failure.summary) == ("east of net", STEP.id, "The chart is missing")
    assert (failure.remedy, failure.facts["release"], failure.evidence) == ("Add it.", "org/node", ("more",))


def test_a_later_success_ends_the_failure(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    _write("1", STARTED, FAILED, RunFinished(outcome="failed", exit_code=4, duration=1))
    _write("2", STARTED, RunFinished(outcome="ok", exit_code=0, duration=1))
    assert read_last_run("net", {}) == []
