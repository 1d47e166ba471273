"""The build of an image is a step of its run, and its failure keeps the builder's output."""

from __future__ import annotations

import io

import pytest

from bevel_tui.cli.output import summary
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.operations.deploy.run.unplanned_steps import report_as_step
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import RunFinished
from bevel_tui.views.state import RunView


def test_a_build_shows_what_it_waits_for():
    view = RunView()
    with report_as_step(view.apply, "west", "image", "image of chaincode cars") as report:
        report("[3/4] RUN npm ci")
        (step,) = view.steps.values()
        assert (step.cluster, step.state, step.waiting_for) == ("west", "running", ("[3/4] RUN npm ci",))
    assert step.state == "ok"


@pytest.mark.parametrize("is_wide", [True, False])
def test_a_failed_build_keeps_the_output_of_its_builder(is_wide):
    view, output = RunView(), io.StringIO()
    with pytest.raises(BevelError), report_as_step(view.apply, "west", "image", "image of chaincode cars"):
        raise BevelError(Code.BUILD_FAILED, "No image.")
    error = "No image.\ncars.go:7: undefined: wheel"
    view.apply(RunFinished(outcome="failed", exit_code=1, duration=1, error=error, code=str(Code.BUILD_FAILED)))
    summary.write(TextStream(output), view, is_wide=is_wide)
    assert "undefined: wheel" in output.getvalue()
