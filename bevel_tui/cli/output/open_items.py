"""Print what is still open after a first deployment, with a command for each item."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.open_items import OpenAction
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.open_items import TITLE
from bevel_tui.views.state import RunView


def print_open_items(printer: TextStream, view: RunView, steps: Mapping[OpenAction, NextStep]) -> None:
    """Print the open items of a finished run. `steps` is empty if the clusters were only simulated for this run."""
    if view.finished is None or not view.finished.open_items:
        return
    printer.line((f"{TITLE}:", "bold"))
    for item in view.finished.open_items:
        printer.line("  ", printer.sign(item.state), item.text, hang=4)
        if item.action is not None and item.action in steps:
            purpose, command = steps[item.action]
            printer.line((f"    {purpose}: ", "dim"), command, hang=4)
