"""Parse YAML and JSON from untrusted files, with limits on their complexity.

Limiting the file size is not enough, because 600 bytes of YAML aliases can expand to billions of values, and three
bytes of JSON become a 64-byte list. These functions therefore count the values before building any of them.
"""

from __future__ import annotations

import json
from typing import Any

#: libyaml builds nested values recursively in C, where a stack overflow would crash the process
MAX_DEPTH = 100
#: maximum number of characters that aliases may add to a document
MAX_ADDED_TEXT = 16 << 20
#: PyYAML takes quadratic time to parse a base-60 number such as ``1:30:00``
_MAX_COLONS = 100


class TooComplexError(ValueError):
    """Raised when a document exceeds the parser's limits.

    The message has no subject, as in "is nested too deeply", so that callers can put one in front of it.
    """


def load_json(text: str | bytes, max_values: int = 5_000_000) -> Any:
    """Parse JSON, and raise ValueError if it is invalid or too complex.

    Commas and brackets inside strings also count towards `max_values`.
    """
    separators = sum(map(text.count, ",[{")) if isinstance(text, str) else sum(map(text.count, b",[{"))
    if separators > max_values:
        raise TooComplexError(f"has more than {max_values:,} values")
    try:
        return json.loads(text)
    except RecursionError:
        raise TooComplexError("is nested too deeply") from None


def load_yaml(text: str | bytes, loader: Any = None, max_values: int = 200_000) -> Any:
    """Parse a YAML document with `loader`, which must be a safe loader.

    Raise yaml.YAMLError if the document is invalid, or a ValueError such as TooComplexError.
    """
    import yaml  # importing it takes 17 ms

    check_yaml(text, max_values)
    return yaml.load(text, loader or getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # noqa: S506 - a safe loader


def check_yaml(text: str | bytes, max_values: int = 200_000) -> None:
    """Raise TooComplexError if the YAML documents in `text` would be too large with their aliases expanded.

    Syntax errors are ignored here, because the parser that runs next stops at the same position and reports them.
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
    """Counts the `values` and `characters` in a document as it is parsed, with aliases expanded."""

    def __init__(self) -> None:
        self.values = self.characters = 0
        #: for each open collection, its anchor and both counts at its start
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
