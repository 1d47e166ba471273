"""The base of the screens that show one text about a network. The text is wrapped again whenever the width changes."""

from __future__ import annotations

from typing import ClassVar

from textual import on
from textual.app import ComposeResult

from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas


class TextScreen(BaseScreen):
    """Subclasses define `draw`, and call `redraw` when their text has changed."""

    #: whether the view follows new lines at the end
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

    def draw(self, canvas: Canvas) -> list[Line]:
        raise NotImplementedError

    @on(Lines.Resized)
    def redraw(self) -> None:
        if self._box.is_attached:  # work may report while the application closes
            self._box.show(self.draw(Canvas(self._box.room)), tail=self.IS_LOG)
