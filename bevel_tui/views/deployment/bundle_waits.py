"""Say what a run awaits from other operators, once for each of them, however many objects their bundles hold."""

from __future__ import annotations

from bevel_tui.records.commands import next_command
from bevel_tui.views.state import RunView


def list_bundle_waits(view: RunView) -> dict[str, list[str]]:
    """Return the organizations whose bundles are awaited, each with the sentences about what it needs from us first."""
    waits: dict[str, list[str]] = {}
    for step in view.list_steps("running"):
        if step.waiting_for and (operator := view.find_operator(step)):
            waits[operator] = list(dict.fromkeys((*waits.get(operator, ()), *step.waiting_for[1:])))
    return waits


def describe_bundle_wait(operator: str, requests: list[str]) -> str:
    """Return the words that follow "waiting", with the commands."""
    return "; ".join((f"for a bundle from {operator}: {next_command('handoff import FILE').spell()}", *requests))
