"""One failure skips many steps, and the default output says so once."""

import io

import pytest

from bevel_tui.cli.output.brief_lines import BriefRenderer
from bevel_tui.cli.output.lines import LineRenderer
from bevel_tui.records import events


@pytest.mark.parametrize(("form", "count"), [(BriefRenderer, 1), (LineRenderer, 3)])
def test_steps_that_are_skipped_for_the_same_reason(form, count):
    place = {"kind": "release", "cluster": "east"}
    steps = tuple(events.PlannedStep(id=f"peer{number}", **place) for number in range(3))
    output = io.StringIO()
    renderer = form(output)
    start = {"command": "deploy", "network": "trade", "plan": "", "platform": "fabric", "clusters": ("east",)}
    renderer.handle(events.RunStarted(steps=steps, **start))
    for step in steps:
        renderer.handle(events.StepFinished(step=step.id, outcome="skipped", reason="needs genesis", **place))
    assert output.getvalue().count("needs genesis") == count
