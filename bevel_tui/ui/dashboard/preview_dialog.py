"""The dialog that confirms a repair or a rollback, with the list of changes that the command would print."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from textual.widgets import Static

from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, command, wrap
from bevel_tui.ui.themes import join_lines
from bevel_tui.ui.widgets.dialog import CLOSE, NOT_NOW, Dialog, DialogButton, link_keys, show_dialog

if TYPE_CHECKING:
    from textual.app import App

DrawLines = Callable[[Canvas], Sequence[Line]]

_MAX_WIDTH = 118
#: The cells that the border, the padding and the scrollbar take
_FRAME_WIDTH = 5
#: The lines that the border takes, and the two buttons with the gap above them
_FRAME_HEIGHT = 5


class PreviewDialog(Dialog):
    """Uses as much of the terminal as its text needs, because a yes is for all effects, and scrolling would hide some."""

    def __init__(self, title: str, draw: DrawLines, yes: DialogButton | None) -> None:
        super().__init__(clean(title), "", (NOT_NOW, yes) if yes else (CLOSE,))
        self._draw = draw

    def on_resize(self) -> None:
        width = min(self.app.size.width - 2, _MAX_WIDTH)
        lines = self._draw(Canvas(width - _FRAME_WIDTH))
        room = self.app.size.height - _FRAME_HEIGHT
        box = self.query_one(".dialog")
        box.styles.width = box.styles.max_width = width
        box.styles.max_height = "100%"
        box.styles.padding = (1 if len(lines) + 4 <= room else 0, 1)
        self.query_one(".told").styles.max_height = room
        self.query_one(".told Static", Static).update(join_lines(lines))
        box.border_subtitle = link_keys(*self._keys)
        self.call_after_refresh(self._show_scroll_hint)


def confirm_preview(app: App[int], title: str, draw: DrawLines, yes: DialogButton | None) -> None:
    """Show a `PreviewDialog`, and run the callback of `yes` if the user chooses it. A refused run has no `yes`."""
    show_dialog(app, PreviewDialog(title, draw, yes), lambda answer: answer.then())


def draw_command(heading: str, text: str, canvas: Canvas) -> list[Line]:
    """Draw a dimmed heading with a command beside it, or else below it."""
    if len(heading) + len(text) < canvas.width:
        return wrap(canvas, (f"{heading} ", "dim"), (text, "cyan"))
    return [*wrap(canvas, (heading, "dim")), *command(canvas, text)]
