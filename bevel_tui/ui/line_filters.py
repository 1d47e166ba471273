"""Line filters that Textual applies to the output of every widget before writing it to the terminal."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache

from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.filter import LineFilter

#: C0 and C1 control characters and bidirectional controls. They have no width, so removing them keeps the layout.
_CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
#: The brightness in `themes.COLOURLESS`, from 0 to 1, at which a background or a text gets an attribute
_UNDERLINE_FROM = 0.13
_REVERSE_FROM = 0.4
_DIM_BELOW = 0.65
_BOLD_FROM = 0.95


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


class AttributeFilter(LineFilter):
    """A filter for NO_COLOR that replaces the greys of `themes.COLOURLESS` with text attributes.

    Cursors, selections and badges become reverse video, and the cursor of an unfocused list is underlined. Failures and
    warnings are bold, and muted text is dim.
    """

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """Return the line without any colours."""
        return [
            Segment(text, _replace_colours(style) if style else style, control) for text, style, control in segments
        ]


@lru_cache(1024)
def _replace_colours(style: Style) -> Style:
    if style.color is None and style.bgcolor is None:  # the screen behind a dialog is filtered twice
        return style
    text = Color.from_rich_color(style.color).brightness if style.color else _DIM_BELOW
    ground = Color.from_rich_color(style.bgcolor).brightness if style.bgcolor else 0.0
    if style.reverse:
        text, ground = ground, text
    is_reversed = ground >= _REVERSE_FROM
    return Style(
        bold=style.bold or max(text, ground) >= _BOLD_FROM,
        dim=text < _DIM_BELOW and not is_reversed,
        italic=style.italic,
        underline=style.underline or _UNDERLINE_FROM <= ground < _REVERSE_FROM,
        reverse=is_reversed,
        strike=style.strike,
        link=style.link,
        meta=style.meta or None,  # mouse clicks depend on it
    )
