"""Print what is still open after a first deployment, with a command for each item."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.cli.output.summary_labels import LABEL_WIDTH, draw_label
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.open_items import OpenAction
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.state import RunView

#: the command that settles each kind of open item
OpenSteps = Mapping[OpenAction, NextStep]


def print_open_items(printer: TextStream, view: RunView, steps: OpenSteps | None) -> None:
    """Print the open items of a finished run, unless `steps` is None.

    `steps` is empty if the clusters were only simulated for this run.
    """
    if view.finished is None or steps is None:
        return
    hang = LABEL_WIDTH + 2
    for number, item in enumerate(item for item in view.finished.open_items if item.state != "ok"):
        printer.line(draw_label("" if number else "Open"), printer.sign(item.state), item.text, hang=hang)
        if item.action is not None and item.action in steps:
            purpose, command = steps[item.action]
            printer.line((f"{'':<{hang}}{purpose}: ", "dim"), command, hang=hang)
