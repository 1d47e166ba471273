"""Refuse an empty list that reads as "none" in a field whose default is more than that.

The model cannot tell such a list from an omitted one, and saving a preset drops it. So this is checked when the user's
document is read, and not by a rule: rules also judge stored presets, in which the list must keep meaning the default.
"""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import BaseModel

from bevel_tui.records.fields import EmptyMeans
from bevel_tui.records.preset_problem import PresetProblem, error
from bevel_tui.text.yaml_paths import YamlPath


def check_empty_lists(value: object, path: YamlPath = ()) -> Iterator[PresetProblem]:
    """Yield an error for each `EmptyMeans` field that the document behind a newly validated model sets to `[]`."""
    if isinstance(value, tuple):
        for index, entry in enumerate(value):
            yield from check_empty_lists(entry, (*path, index))
    elif isinstance(value, BaseModel):
        for name, field in type(value).model_fields.items():
            if name not in value.model_fields_set:
                continue
            content = getattr(value, name)
            yield from check_empty_lists(content, (*path, name))
            for meaning in field.metadata:
                if isinstance(meaning, EmptyMeans) and not content:
                    text = f"an empty list would mean {meaning.default}; list the {name}, or remove `{name}` to accept that"
                    yield error("empty-list", (*path, name), text)
