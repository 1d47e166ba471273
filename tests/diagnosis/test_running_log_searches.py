"""Patterns only run on the log lines that contain one of their keywords."""

from __future__ import annotations

import re
from re import _constants, _parser
from typing import Any

import pytest

from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.knowledge.files import expand_pattern
from bevel_tui.diagnosis.rules.running_logs import select_known_lines

ENTRIES = load_table("running_logs")
BLOCKS = [
    f"2026-05-04 10:00:00.000+00:00 | BftProcessor | INFO | Imported #{n} / {n % 7} tx / {n % 90} pending / {n}% gas"
    for n in range(400)
]


def list_literal_paths(items: Any) -> list[str]:
    """Return the text that each alternative of a parsed pattern requires, with a newline for every other part."""
    paths = [""]
    for operator, argument in items:
        endings = ["\n"]
        if operator is _constants.LITERAL:
            endings = [chr(argument)]
        elif operator is _constants.BRANCH:
            endings = [path for branch in argument[1] for path in list_literal_paths(branch)]
        elif operator is _constants.SUBPATTERN:
            endings = list_literal_paths(argument[-1])
        elif operator is _constants.ASSERT:
            endings = [f"\n{path}\n" for path in list_literal_paths(argument[-1])]
        paths = [path + ending for path in paths for ending in endings]
    return paths


@pytest.mark.parametrize("entry", ENTRIES, ids=lambda entry: entry.id)
def test_every_alternative_of_a_pattern_requires_a_keyword(entry: Entry) -> None:
    for pattern in filter(None, (*entry.match, entry.over)):
        for path in list_literal_paths(_parser.parse(expand_pattern(pattern))):
            assert any(keyword in path.casefold() for keyword in entry.keywords), path


def test_a_known_line_is_found_in_any_case_among_healthy_lines() -> None:
    line = "write /data/000123.log: NO SPACE LEFT ON DEVICE"
    assert select_known_lines([*BLOCKS[:200], line, *BLOCKS[200:]]) == (line,)


def test_only_lines_with_a_keyword_are_searched(monkeypatch: pytest.MonkeyPatch) -> None:
    searched = []
    search = Entry.search

    def count_search(entry: Entry, text: str) -> re.Match[str] | None:
        searched.append(text)
        return search(entry, text)

    monkeypatch.setattr(Entry, "search", count_search)
    assert select_known_lines([*BLOCKS, "Loaded the genesis file"]) == ()
    assert searched == ["Loaded the genesis file"]
