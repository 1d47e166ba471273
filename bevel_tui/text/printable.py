"""Make text that others wrote safe to print in a message."""

from __future__ import annotations


def printable(text: str, limit: int = 60) -> str:
    """Make text from a preset safe for a terminal, by truncating it to `limit` characters and escaping control
    characters.
    """
    shortened = text if len(text) <= limit else f"{text[: limit - 1]}…"
    if shortened.isprintable():
        return shortened
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in shortened)
