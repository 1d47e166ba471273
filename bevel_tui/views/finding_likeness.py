"""Compares the sentences of findings about different nodes, so that those with one cause can share a row."""

from __future__ import annotations

import re
from collections.abc import Iterable

#: IPv4 addresses and durations, which differ between pods with the same problem
_INCIDENTAL = re.compile(r"\b\d+(?:\.\d+){3}\b|\b\d+ (?:s|min)\b")


def blank_names(sentence: str, names: Iterable[str]) -> str:
    """The sentence without these names, addresses and durations."""
    for name in sorted(filter(None, names), key=len, reverse=True):
        sentence = sentence.replace(name, "#")
    return _INCIDENTAL.sub("#", sentence)
