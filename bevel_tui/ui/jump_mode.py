"""Jump mode: every widget that can take the focus shows a letter. Typing the letter focuses it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widget import Widget
from textual.widgets import Static

#: the easiest keys first. Letters that look alike are left out
LETTERS = "asdfghjklqwertyuiopzxcvbnm"


def make_labels(count: int) -> list[str]:
    """This many labels: single letters, or pairs of letters if there are too few."""
    if count <= len(LETTERS):
        return list(LETTERS[:count])
    return [first + second for first in LETTERS for second in LETTERS][:count]


class JumpScreen(ModalScreen[Widget | None]):
    """Shows the letters. Returns the chosen widget, or None for any other key."""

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
        """Compare the typed letters with the labels."""
        if event.key == "escape":
            return
        event.stop()
        self._typed += event.character or ""
        if self._typed in self._targets:
            self.dismiss(self._targets[self._typed])
        elif not any(name.startswith(self._typed) for name in self._targets):
            self.dismiss(None)
