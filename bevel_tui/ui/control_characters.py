"""The last filter before the terminal: no cell of a screen contains a control character.

Widgets clean text from clusters. This filter catches text that a widget forgot: Textual writes control characters to
the terminal, where they could clear the screen or reverse text.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from rich.segment import Segment
from textual.color import Color
from textual.filter import LineFilter

#: C0 and C1 controls, and characters that change the text direction. They have no width, so removing them moves
#: nothing
_CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


class ControlCharacterFilter(LineFilter):
    """A line filter that applies the other filters, then removes control characters.

    Textual copies each line once per filter, so one filter is faster than several.
    """

    def __init__(self, others: Sequence[LineFilter]) -> None:
        super().__init__()
        self._others = tuple(others)

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """The filtered line."""
        for line_filter in self._others:
            segments = line_filter.apply(segments, background)
        if _CONTROLS.search("".join([segment.text for segment in segments])) is None:
            return segments
        return [
            segment if segment.control else Segment(_CONTROLS.sub("", segment.text), segment.style)
            for segment in segments
        ]
