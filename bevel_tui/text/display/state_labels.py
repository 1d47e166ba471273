"""The label, symbol and colour for each state, plus `clean`, which makes text from clusters safe to print.

Every state has a label, so the symbol and the colour are never the only way to tell states apart.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

#: a piece of text and the name of its style ("" for none)
Span = tuple[str, str]
Line = tuple[Span, ...]

#: C0, DEL, C1 (0x9b alone starts an escape sequence on some terminals), bidirectional overrides, line separators and
#: lone surrogates (which cannot be encoded)
_UNSAFE = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")


def clean(text: str) -> str:
    """Replace line breaks and tabs with spaces, and other control characters with escapes such as ``\\x1b``."""
    return _UNSAFE.sub(_escape_character, text)


def _escape_character(match: re.Match[str]) -> str:
    character = match.group()
    if character in "\n\t\r":
        return " "
    code = ord(character)
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}"


#: The marks of an incident's cause, and of an unconfirmed one. Reverse video also stands out without colour.
CAUSE = "cause"
SUSPECT = "suspect"

#: the label, symbol, ASCII symbol and style for each state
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
    "external": ("external", "-", "-", "dim"),
    CAUSE: ("cause", "✗", "x", "reverse bold red"),
    SUSPECT: ("suspected", "!", "!", "reverse yellow"),
}


#: Kubernetes object state -> the display state that represents it
OBJECT_DISPLAY_STATES = {
    "pending": "planned",
    "progressing": "running",
    "ready": "ok",
    "failed": "failed",
    "gone": "skipped",
}


def word(state: str) -> str:
    """Return the label for a state."""
    return _STATES[state][0] if state in _STATES else state


def glyph(state: str, *, unicode: bool = True) -> str:
    """Return the symbol for a state."""
    known = _STATES.get(state)
    if known is None:
        return "?"
    return known[1] if unicode else known[2]


def style(state: str) -> str:
    """Return the style for a state."""
    return _STATES[state][3] if state in _STATES else ""


def draw_sign(state: str, *, unicode: bool = True) -> Span:
    """Return a span with the state's styled symbol, followed by a space."""
    return f"{glyph(state, unicode=unicode)} ", style(state)


def strip_styles(line: Line) -> str:
    """Return the plain text of a line."""
    return "".join(text for text, _ in line)


def few(items: Sequence[str], most: int = 3) -> str:
    """Join the first `most` items with commas, followed by a count of the rest."""
    more = f", and {len(items) - most} more" if len(items) > most else ""
    return ", ".join(items[:most]) + more


def plural(count: int, one: str, many: str | None = None) -> str:
    """Format a count with its noun, such as ``1 step`` or ``2 steps``."""
    return f"{count} {one if count == 1 else many or one + 's'}"
