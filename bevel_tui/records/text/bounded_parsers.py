"""YAML and JSON from files that anybody may have written.

A limit on bytes does not limit work: 600 bytes of aliases expand to billions of values, and three bytes of JSON become a
list of 64. These functions therefore count the values before they build any.
"""

from __future__ import annotations

import json
from typing import Any

#: libyaml builds nested values by recursion in C, where an overflow ends the process
MAX_DEPTH = 100
#: the most characters that aliases may add to a document
MAX_ADDED_TEXT = 16 << 20
#: PyYAML needs quadratic time for a number in base 60, such as ``1:30:00``
_MAX_COLONS = 100


class TooComplexError(ValueError):
    """A text needs more work than its reader allows. The message continues "it ..."."""


def load_json(text: str | bytes, max_values: int = 5_000_000) -> Any:
    """The value of a JSON text. Raises ValueError. Commas and brackets in strings count as values, too."""
    signs = sum(map(text.count, ",[{")) if isinstance(text, str) else sum(map(text.count, b",[{"))
    if signs > max_values:
        raise TooComplexError(f"has more than {max_values:,} values")
    try:
        return json.loads(text)
    except RecursionError:
        raise TooComplexError("is nested too deeply") from None


def load_yaml(text: str | bytes, loader: Any = None, max_values: int = 200_000) -> Any:
    """The value of a YAML document, by a safe `loader`. Raises yaml.YAMLError, and ValueError such as TooComplexError."""
    import yaml  # 17 ms

    check_yaml(text, max_values)
    return yaml.load(text, loader or getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # noqa: S506 - a safe loader


def check_yaml(text: str | bytes, max_values: int = 200_000) -> None:
    """Raise TooComplexError if the documents of a text are too large once their aliases are expanded.

    Syntax errors are left to the reader that follows: it stops at the same place.
    """
    import yaml

    size = _ExpandedSize()
    try:
        for event in yaml.parse(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader)):
            if isinstance(event, yaml.AliasEvent):
                size.repeat(event.anchor)
            elif isinstance(event, yaml.ScalarEvent):
                size.add_scalar(event.anchor, event.value)
            elif isinstance(event, yaml.CollectionStartEvent):
                size.open(event.anchor)
            elif isinstance(event, yaml.CollectionEndEvent):
                size.close()
            if size.values > max_values:
                raise TooComplexError(f"has more than {max_values:,} values")
            if size.characters > len(text) + MAX_ADDED_TEXT:
                raise TooComplexError(f"has aliases that add more than {MAX_ADDED_TEXT >> 20} MiB of text")
    except yaml.YAMLError:
        return


class _ExpandedSize:
    """The `values` and `characters` of a document so far, with each alias counted as what it stands for."""

    def __init__(self) -> None:
        self.values = self.characters = 0
        #: each open collection: its anchor, and both counts at its start
        self._open: list[tuple[str | None, int, int]] = []
        self._sizes: dict[str | None, tuple[int, int]] = {}

    def open(self, anchor: str | None) -> None:
        self._open.append((anchor, self.values, self.characters))
        self.values += 1
        if len(self._open) > MAX_DEPTH:
            raise TooComplexError(f"is nested more than {MAX_DEPTH} levels deep")

    def close(self) -> None:
        anchor, values, characters = self._open.pop()
        self._sizes[anchor] = self.values - values, self.characters - characters

    def add_scalar(self, anchor: str | None, text: str) -> None:
        if text.count(":") > _MAX_COLONS and not text.strip("+-0123456789_:."):
            raise TooComplexError("has a number that is too long")
        self._sizes[anchor] = 1, len(text)
        self.values += 1
        self.characters += len(text)

    def repeat(self, anchor: str | None) -> None:
        if any(anchor == open_anchor for open_anchor, _, _ in self._open):
            raise TooComplexError("has an alias that refers to itself")
        values, characters = self._sizes.get(anchor, (1, 0))
        self.values += values
        self.characters += characters
