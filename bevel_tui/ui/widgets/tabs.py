"""Tabs in the border of a panel: ` 1 State   2 Events `. A number key or a click selects a tab."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from rich.cells import cell_len
from textual import events
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.message import Message
from textual.widget import Widget

from bevel_tui.ui.widgets.lines import Lines

#: cells between the corner of the border and the first title
_START = 3


@dataclass
class TabChosen(Message):
    """A tab was clicked; `index` counts from 0."""

    index: int


class _Tabs(Widget):
    """Adds tabs to a widget. Must be the last base class, because Textual takes styles from the first one."""

    _titles: tuple[str, ...] = ()

    def show_tabs(self, names: Sequence[str], active: int) -> None:
        """Write the tab titles into the border."""
        self._titles = tuple(f" {number} {name} " for number, name in enumerate(names, start=1))
        parts = [
            Content.styled(title, "bold reverse" if index == active else "$error" if "✗" in title else "$text-muted")
            for index, title in enumerate(self._titles)
        ]
        title = Content(" ").join(parts)
        if self.border_title != title:
            self.border_title = title

    def on_click(self, event: events.Click) -> None:
        column = _START
        for index, title in enumerate(self._titles if event.y == 0 else ()):
            if column <= event.x < column + cell_len(title):
                event.stop()
                self.post_message(TabChosen(index))
                return
            column += cell_len(title) + 1


class TabbedLines(Lines, _Tabs):
    """Lines with tabs."""


class TabbedScroll(VerticalScroll, _Tabs):
    """A scrolling container with tabs."""


class TabbedBox(Vertical, _Tabs):
    """A container with tabs."""
