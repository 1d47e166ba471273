"""Helpers for messages about invalid values, which format the value and suggest similar words."""

from __future__ import annotations

import difflib
from collections.abc import Iterable

from bevel_tui.text.printable import printable


def find_nearest(word: str, known: Iterable[str]) -> str | None:
    """Return the known word that is most similar to `word`, or None if none is close."""
    choices = list(known)
    folded = {c.lower().replace("-", "").replace("_", ""): c for c in choices}
    key = word.lower().replace("-", "").replace("_", "")
    if key in folded:
        return folded[key]
    close = difflib.get_close_matches(word.lower()[:100], choices, n=1, cutoff=0.6)
    return close[0] if close else None


def suggest_word(word: str, known: Iterable[str]) -> str:
    """Return a message suffix that suggests the closest known word ("; did you mean ...?") or lists all of them."""
    choices = sorted(set(known))
    close = find_nearest(word, choices)
    if close:
        return f"; did you mean `{close}`?"
    return f"; choose from: {', '.join(choices)}" if choices else ""


def format_value(value: object) -> str:
    """Format an invalid value for a message, shortened and safe to print."""
    if isinstance(value, str):
        return f'"{printable(value)}"'
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, dict):
        return "a mapping"
    if isinstance(value, tuple | list):
        return "a list"
    return "nothing" if value is None else printable(str(value))
