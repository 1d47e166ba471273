"""Jump mode, which labels every focusable widget with a letter. Typing a letter focuses its widget."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widget import Widget
from textual.widgets import Static

#: The letters used for labels, with the easiest keys first
LETTERS = "asdfghjklqwertyuiopzxcvbnm"


def make_labels(count: int) -> list[str]:
    """Return `count` labels, using single letters if there are enough and pairs of letters otherwise."""
    if count <= len(LETTERS):
        return list(LETTERS[:count])
    return [first + second for first in LETTERS for second in LETTERS][:count]


class JumpScreen(ModalScreen[Widget | None]):
    """An overlay that shows the labels. Its result is the chosen widget, or None if any other key is pressed."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape", "dismiss(None)", "Stay", id="jump.stay")]

    def __init__(self, targets: Iterable[Widget]) -> None:
        super().__init__()
        visible = [widget for widget in targets if widget.region.area]
        self._targets = dict(zip(make_labels(len(visible)), visible, strict=True))
        self._places = {name: widget.region.offset for name, widget in self._targets.items()}
        self._typed = ""

    def compose(self) -> ComposeResult:
        for name, place in self._places.items():
            label = Static(f" {name} ", classes="jump")
            label.styles.offset = (place.x, place.y)
            yield label

    def on_key(self, event: events.Key) -> None:
        """Jump when the typed letters match a label, and close the overlay when they cannot match any."""
        if event.key == "escape":
            return
        event.stop()
        self._typed += event.character or ""
        if self._typed in self._targets:
            self.dismiss(self._targets[self._typed])
        elif not any(name.startswith(self._typed) for name in self._targets):
            self.dismiss(None)
