"""Recognizes a light terminal from $COLORFGBG, and provides the colours that commands use on one."""

from __future__ import annotations

#: Most palettes' yellow, green and cyan are too pale on white. These have a contrast of at least 4.5:1 there.
_DARKER_COLOURS = {"yellow": "color(130)", "green": "color(28)", "cyan": "color(26)"}


def parse_colorfgbg(value: str) -> bool | None:
    """Return whether a value such as ``0;15`` names a light background, or None if it names no ANSI colour."""
    background = value.rpartition(";")[2]
    if background not in map(str, range(16)):
        return None
    return background == "7" or int(background) > 8  # as Vim reads it


def darken_style(style: str) -> str:
    """Return the variant of a style, such as ``reverse yellow``, for a light background."""
    return " ".join(_DARKER_COLOURS.get(word, word) for word in style.split())
