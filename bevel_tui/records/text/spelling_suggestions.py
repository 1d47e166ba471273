"""Parts of messages about invalid values: the values themselves, and similar words."""

from __future__ import annotations

import difflib
from collections.abc import Iterable

from bevel_tui.records.preset_problem import printable


def find_nearest(word: str, known: Iterable[str]) -> str | None:
    """The known word that is most similar, or None."""
    choices = list(known)
    folded = {c.lower().replace("-", "").replace("_", ""): c for c in choices}
    key = word.lower().replace("-", "").replace("_", "")
    if key in folded:
        return folded[key]
    close = difflib.get_close_matches(word.lower()[:100], choices, n=1, cutoff=0.6)
    return close[0] if close else None


def suggest_word(word: str, known: Iterable[str]) -> str:
    """`; did you mean ...?`, or the list of known words."""
    choices = sorted(set(known))
    close = find_nearest(word, choices)
    if close:
        return f"; did you mean `{close}`?"
    return f"; known here: {', '.join(choices)}" if choices else ""


def format_value(value: object) -> str:
    """An invalid value as text, shortened and safe to print."""
    if isinstance(value, str):
        return f'"{printable(value)}"'
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, dict):
        return "a mapping"
    if isinstance(value, tuple | list):
        return "a list"
    return "nothing" if value is None else printable(str(value))
