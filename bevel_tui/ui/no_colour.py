"""Lets failures stand out with NO_COLOR.

Textual turns each colour into the grey of its brightness. Red becomes a darker grey than green, so a failure would be fainter
than a success. This filter runs before that, for all widgets at once.
"""

from __future__ import annotations

import math

from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.filter import LineFilter
from textual.theme import Theme


def _is_near(one: tuple[int, int, int], other: tuple[int, int, int]) -> bool:
    return math.dist(one, other) < 3  # Textual rounds a theme's colours on their way into styles


class FailureMarker(LineFilter):
    """Draws failures and warnings in bold with the most contrast, and successes muted."""

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        strongest = Style(color="#ffffff" if theme.dark else "#000000", bold=True, dim=False)
        replacements = (
            (theme.success, Style(color="#a0a0a0" if theme.dark else "#5c5c5c")),
            (theme.warning, strongest),
            (theme.error, strongest),
        )
        self._styles = {Color.parse(colour).rgb: style for colour, style in replacements if colour}
        self._error = Color.parse(theme.error or theme.primary).rgb
        self._badge = Style(bgcolor="#ffffff" if theme.dark else "#000000")

    def _find_style(self, rgb: tuple[int, int, int]) -> Style | None:
        for known, style in self._styles.items():
            if _is_near(known, rgb):
                return style
        return None

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """The line with these marks."""
        marked = []
        for text, style, control in segments:
            own = style or Style.null()
            if own.bgcolor is not None and own.bgcolor.triplet and _is_near(own.bgcolor.triplet, self._error):
                marked.append(Segment(text, own + self._badge, control))
                continue
            triplet = own.color.triplet if own.color is not None else None
            own += self._find_style(triplet) if triplet is not None else None
            marked.append(Segment(text, own, control))
        return marked
