"""Tabs drawn in a panel's border, such as ` 1 State   2 Events `, which are selected with a number key or a click."""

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

#: The offset of the first title from the border's corner, in cells
_START = 3


@dataclass
class TabChosen(Message):
    """Posted when a tab is clicked. `index` is zero-based."""

    index: int


class _Tabs(Widget):
    """A mixin that adds tabs to a widget.

    List it as the last base class, because Textual inherits styles from the first base class.
    """

    _titles: tuple[str, ...] = ()

    def show_tabs(self, names: Sequence[str], active: int | None, reminder: str = "") -> None:
        """Draw the tab titles in the border, highlighting the tab at index `active`. A `reminder` follows them."""
        self._titles = tuple(f" {number} {name} " for number, name in enumerate(names, start=1))
        parts = [
            Content.styled(title, "bold reverse" if index == active else "$error" if "✗" in title else "$text-muted")
            for index, title in enumerate(self._titles)
        ]
        if reminder:
            parts.append(Content.styled(f"{reminder} ", "bold $warning"))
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
    """A `Lines` widget with tabs in its border."""


class TabbedScroll(VerticalScroll, _Tabs):
    """A scrolling container with tabs in its border."""


class TabbedBox(Vertical, _Tabs):
    """A container with tabs in its border."""
