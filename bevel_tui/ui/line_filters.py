"""Line filters that Textual applies to the output of every widget before writing it to the terminal."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence

from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.filter import LineFilter
from textual.theme import Theme

#: C0 and C1 control characters and bidirectional controls. They have no width, so removing them keeps the layout.
_CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


class ControlCharacterFilter(LineFilter):
    """A line filter that applies other filters and then removes control characters.

    This is a safety net for text from clusters that a widget has not sanitized. Textual would write control characters
    to the terminal, where they could clear the screen or reverse text. The other filters are wrapped for speed, because
    Textual copies each line once per filter.
    """

    def __init__(self, others: Sequence[LineFilter]) -> None:
        super().__init__()
        self._others = tuple(others)

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """Return the line with all filters applied and control characters removed."""
        for line_filter in self._others:
            segments = line_filter.apply(segments, background)
        if _CONTROLS.search("".join([segment.text for segment in segments])) is None:
            return segments
        return [
            segment if segment.control else Segment(_CONTROLS.sub("", segment.text), segment.style)
            for segment in segments
        ]


def _is_near(one: tuple[int, int, int], other: tuple[int, int, int]) -> bool:
    return math.dist(one, other) < 3  # Textual rounds theme colours when converting them to styles


class FailureMarker(LineFilter):
    """A filter for NO_COLOR mode that makes failures and warnings bold and high-contrast, and mutes successes.

    It must run before Textual converts colours to greyscale, which would make red fainter than green.
    """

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
        return next((style for known, style in self._styles.items() if _is_near(known, rgb)), None)

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """Return the line with failures and warnings emphasized and successes muted."""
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
