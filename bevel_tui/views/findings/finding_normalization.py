"""Normalize the text of findings about different nodes, so that findings with the same cause can share a row."""

from __future__ import annotations

import re
from collections.abc import Iterable

#: IPv4 addresses and durations, which differ between pods with the same problem
_INCIDENTAL = re.compile(r"\b\d+(?:\.\d+){3}\b|\b\d+ (?:s|min)\b")


def normalize_sentence(sentence: str, names: Iterable[str]) -> str:
    """Replace the given names, and any IP addresses and durations, in a sentence with ``#``."""
    for name in sorted(filter(None, names), key=len, reverse=True):
        sentence = sentence.replace(name, "#")
    return _INCIDENTAL.sub("#", sentence)
