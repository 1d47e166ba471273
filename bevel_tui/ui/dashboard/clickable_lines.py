"""Lines of text in which a click on a line does something, so that the mouse reaches whatever the keys do."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from textual import events

from bevel_tui.text.display.state_labels import Line
from bevel_tui.ui.widgets.lines import Lines


class ClickableLine(NamedTuple):
    """A line, and what a click on it does."""

    line: Line
    on_click: Callable[[], object] | None = None


class ClickableLines(Lines):
    """Shows `ClickableLine` values."""

    _entries: Sequence[ClickableLine] = ()

    def show_entries(self, entries: Sequence[ClickableLine], about: object = None) -> None:
        """Show the lines. For `about`, see `Lines.show`."""
        self._entries = entries
        self.show([entry.line for entry in entries], about)

    def on_click(self, event: events.Click) -> None:
        offset = event.get_content_offset(self)
        number = offset.y + self.scroll_offset.y if offset is not None else len(self._entries)
        if number < len(self._entries) and (on_click := self._entries[number].on_click):
            on_click()
