"""The wizard's choices in the user's words: a question, and a label with one line of help for each value.

The preset's values appear in the review and in the help. A value without an entry is its own label, so a new value of a
model can be chosen at once. The texts are in labels.toml.
"""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import NamedTuple

from bevel_tui.records.objects import JsonView
from bevel_tui.records.preset_problem import YamlPath


class Label(NamedTuple):
    """The name of a value, and what it means."""

    title: str
    help: str = ""


@cache
def _read_texts() -> JsonView:
    import tomllib

    return JsonView(tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8")))


def name_field(path: YamlPath) -> str:
    """A path without its positions, such as ``clusters.domain``."""
    return ".".join(part for part in path if isinstance(part, str))


def find_question(path: YamlPath) -> str:
    """The question that a choice answers. Empty for a choice that only has a label."""
    return _read_texts().text("questions", name_field(path))


def find_label(path: YamlPath, value: str) -> Label:
    """The label of a value of the field at `path`."""
    texts = _read_texts()
    name = name_field(path)
    for field_name in (name, texts.text("inherits", name)):
        entry = texts.mapping("labels", field_name, value)
        if entry:
            return Label(**entry)
    return Label(value)
