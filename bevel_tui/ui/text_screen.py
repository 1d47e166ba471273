"""The base class for screens that show a single text about a network, rewrapped whenever the width changes."""

from __future__ import annotations

from typing import ClassVar

from textual import on
from textual.app import ComposeResult

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.widgets.lines import Lines


class TextScreen(BaseScreen):
    """A screen with one scrollable text. Subclasses implement `draw` and call `redraw` when the text changes."""

    #: Whether to scroll automatically as lines are appended
    IS_LOG: ClassVar[bool] = False

    def __init__(self, box: Lines, network: str, *, simulated: bool) -> None:
        super().__init__()
        self._box = box
        self._network_name = network
        self._simulated = simulated

    def body(self) -> ComposeResult:
        yield self._box

    def on_mount(self) -> None:
        self.header.network, self.header.simulated = self._network_name, self._simulated
        self.set_focus(self._box)
        self.redraw()  # an empty first frame would have nothing to scroll, and ignore the keys that arrive then

    def draw(self, canvas: Canvas) -> list[Line]:
        raise NotImplementedError

    @on(Lines.Resized)
    def redraw(self) -> None:
        if self._box.is_attached:  # a worker may still call this while the application is closing
            self._box.show(self.draw(Canvas(self._box.room)), tail=self.IS_LOG)
