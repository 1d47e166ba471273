"""Words, signs and colours for states, and `clean`, which makes text from clusters safe.

Each state has a word. The sign and the colour repeat its meaning.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

#: a text and the name of its style ("" for none)
Span = tuple[str, str]
Line = tuple[Span, ...]

#: C0, DEL, C1 (0x9b alone starts a sequence on some terminals), bidirectional overrides, line separators and lone
#: surrogates (which no encoding can write)
_UNSAFE = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")


def clean(text: str) -> str:
    """The text on one line. Line breaks and tabs become spaces; other control characters become text such as ``\\x1b``."""
    return _UNSAFE.sub(_visible, text)


def _visible(match: re.Match[str]) -> str:
    character = match.group()
    if character in "\n\t\r":
        return " "
    code = ord(character)
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}"


#: the word, sign, ASCII sign and style of each state
_STATES: dict[str, tuple[str, str, str, str]] = {
    "planned": ("pending", "·", ".", "dim"),
    "running": ("running", "◐", "*", "cyan"),
    "ok": ("ok", "✓", "+", "green"),
    "unchanged": ("unchanged", "=", "=", "green"),
    "failed": ("failed", "✗", "x", "bold red"),
    "timed-out": ("timed out", "✗", "x", "bold red"),
    "skipped": ("skipped", "-", "-", "dim"),
    "cancelled": ("cancelled", "■", "#", "yellow"),
    "warning": ("warning", "!", "!", "yellow"),
    "info": ("note", "i", "i", "dim"),
    "error": ("error", "✗", "x", "bold red"),
    "waiting": ("pending", "…", "~", "yellow"),
    "unknown": ("unknown", "?", "?", "yellow"),
    "absent": ("not installed", "·", ".", "dim"),
    "stopped": ("stopped", "■", "#", "dim"),
    "affected": ("affected", "◌", "o", "dim"),
}


#: states of Kubernetes objects, and the states that provide their word
OF_OBJECTS = {"pending": "planned", "progressing": "running", "ready": "ok", "failed": "failed", "gone": "skipped"}


def word(state: str) -> str:
    """The word for a state."""
    return _STATES[state][0] if state in _STATES else state


def glyph(state: str, *, unicode: bool = True) -> str:
    """The sign of a state."""
    known = _STATES.get(state)
    return "?" if known is None else known[1] if unicode else known[2]


def style(state: str) -> str:
    """The style of a state."""
    return _STATES[state][3] if state in _STATES else ""


def draw_sign(state: str, *, unicode: bool = True) -> Span:
    """The sign of a state in its style, with a space after it."""
    return f"{glyph(state, unicode=unicode)} ", style(state)


def strip_styles(line: Line) -> str:
    """The text of a line."""
    return "".join(text for text, _ in line)


def few(items: Sequence[str], most: int = 3) -> str:
    """The first items, and the number of the others."""
    more = f", and {len(items) - most} more" if len(items) > most else ""
    return ", ".join(items[:most]) + more


def plural(count: int, one: str, many: str | None = None) -> str:
    """``1 step``, ``2 steps``."""
    return f"{count} {one if count == 1 else many or one + 's'}"
