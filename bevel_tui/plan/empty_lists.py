"""Repeat the warnings about a preset's empty lists in a run, which shows no other validation warnings."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network import rules
from bevel_tui.network.model import Network
from bevel_tui.records.events import Notice
from bevel_tui.records.preset_problem import EMPTY_LIST


def report_empty_lists(preset: Network) -> Iterator[Notice]:
    """Yield a warning for each empty list that stands for a default that cannot be undone."""
    for problem in rules.problems(preset):
        if problem.code == EMPTY_LIST:
            yield Notice(level="warning", text=problem.message, code=EMPTY_LIST)
