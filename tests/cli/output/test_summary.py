"""The headline of the summary that is printed after a run."""

from __future__ import annotations

import io

import pytest

from bevel_tui.cli.output.summary import write
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.events import PlannedStep, RunFinished, RunStarted, StepFinished
from bevel_tui.views.state import RunView


@pytest.mark.parametrize(
    ("kept_by", "headline"),
    [
        pytest.param(None, "Network trade (besu) was removed (took 1.0 s).", id="all-removed"),
        pytest.param(
            "Flux",
            "Network trade (besu) is still partly running: other tools manage 1 release.",
            id="release-kept-by-flux",
        ),
    ],
)
def test_destroy_reports_removal_only_if_no_release_is_left(kept_by: str | None, headline: str) -> None:
    view = RunView()
    step = PlannedStep(id="east/a/b", kind="release", cluster="east", release="b")
    common = {"run": "r", "seq": 1, "time": 1.0}
    view.apply(
        RunStarted(
            **common, command="destroy", network="trade", plan="p", platform="besu", clusters=("east",), steps=(step,)
        )
    )
    view.apply(
        StepFinished(
            **common, step=step.id, kind="release", cluster="east", outcome="unchanged", duration=0.0, kept_by=kept_by
        )
    )
    view.apply(RunFinished(**common, outcome="ok", exit_code=0, duration=1.0))
    stream = io.StringIO()
    write(TextStream(stream), view)
    assert headline in stream.getvalue()


@pytest.mark.parametrize(
    ("was_deployed", "headline"),
    [
        pytest.param(
            True,
            "Network trade (besu) was not fully updated, but it is still deployed: the time limit was reached after 1.0 s.",
            id="update",
        ),
        pytest.param(
            False,
            "Network trade (besu) is not deployed: the time limit was reached after 1.0 s.",
            id="first-deployment",
        ),
    ],
)
def test_timed_out_run_reports_whether_the_network_is_still_deployed(was_deployed: bool, headline: str) -> None:
    view = RunView()
    common = {"run": "r", "seq": 1, "time": 1.0}
    view.apply(
        RunStarted(**common, command="deploy", network="trade", platform="besu", plan="p", clusters=("east",), steps=())
    )
    view.apply(
        RunFinished(**common, outcome="timed-out", exit_code=4, duration=1.0, error="x", was_deployed=was_deployed)
    )
    stream = io.StringIO()
    write(TextStream(stream), view)
    assert headline in stream.getvalue()


def test_run_interrupted_before_its_first_step_reports_no_change() -> None:
    view = RunView()
    common = {"run": "r", "seq": 1, "time": 1.0}
    view.apply(
        RunStarted(**common, command="deploy", network="trade", platform="besu", plan="p", clusters=(), steps=())
    )
    stopped = {"outcome": "interrupted", "exit_code": 130, "duration": 1.0, "error": "Stopped.", "code": "interrupted"}
    view.apply(RunFinished(**common, **stopped))
    stream = io.StringIO()
    write(TextStream(stream), view)
    assert "Interrupted. Network trade (besu) was not changed.\n" in stream.getvalue()
    assert "Stopped." not in stream.getvalue()
