"""The copy dialog, with a list of texts on the left and a preview of the selected text on the right."""

from __future__ import annotations

import re
from pathlib import Path
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.dialog import bind_decline, link_keys
from bevel_tui.ui.widgets.options import DescribedOptions


class CopyDialog(ModalScreen[None]):
    """Lets the user pick a text to copy. It uses OSC 52, which also works over SSH if the terminal supports it."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss", "Close", id="copy.close"),
        Binding("s", "save", "Save to a file", id="copy.save"),
        bind_decline("copy"),
    ]

    def __init__(self, *texts: tuple[str, str]) -> None:
        """Each argument is a (title, text) pair."""
        super().__init__()
        self._texts = texts

    def compose(self) -> ComposeResult:
        with Vertical(id="copying", classes="dialog") as box:
            box.border_title = "Copy"
            box.border_subtitle = link_keys(("enter", "Copy"), ("s", "Save to a file"), ("escape", "Close"))
            options = (Option(title) for title, _ in self._texts)
            yield with_help(DescribedOptions(*options, id="copy-what"), "Press Enter to copy the text.")
            with VerticalScroll(id="copy-box", can_focus=False):
                yield Static(id="copy-text")

    def on_mount(self) -> None:
        self.query_one(OptionList).focus()
        self.query_one(OptionList).highlighted = 0

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        self.query_one("#copy-text", Static).update(Content(self._texts[event.option_index][1]))

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        title, text = self._texts[event.option_index]
        self.app.copy_to_clipboard(text)
        self.dismiss()
        self.app.notify(
            f"{title} copied. If pasting fails, your terminal does not allow clipboard access. Reopen the dialog and save to a file instead."
        )

    def action_save(self) -> None:
        """Save the selected text to a file in the current folder, for terminals that do not support OSC 52."""
        title, text = self._texts[self.query_one(OptionList).highlighted or 0]
        path = Path(f"{re.sub(r'[^A-Za-z0-9.-]+', '-', title).strip('-')}.txt")
        try:
            path.write_text(text + "\n", encoding="utf-8")
        except OSError as error:
            self.app.notify(f"Cannot write {path}: {error.strerror}", severity="error")
            return
        self.dismiss()
        self.app.notify(f"Saved as {path.resolve()}")
