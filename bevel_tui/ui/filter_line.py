"""The line that `/` opens: it filters the focused list, or searches the focused text, while the user types.

Enter leads back to the list, whose filter stays; Esc removes the filter. A widget takes part if it has a method
`filter_by`, as `Filterable` describes it.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import ClassVar, Protocol, runtime_checkable

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.content import Content
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Input, Static


@runtime_checkable
class Filterable(Protocol):
    """A list or a text that can be filtered or searched."""

    def filter_by(self, pattern: str) -> str:
        """Apply the pattern; the empty one shows everything. Returns the result in a few words, such as `3 of 42`."""
        ...


class FilterLine(Horizontal):
    """The pattern and its result. It belongs to one widget, and stays visible while its filter is active."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("down", "leave", "To the list", show=False, id="filter.leave"),
    ]
    DEFAULT_CSS = """
    FilterLine { dock: bottom; height: 1; margin-bottom: 1; padding: 0 1; background: $surface; }
    FilterLine Static { width: auto; }
    FilterLine #filter-result { color: $text-muted; padding-left: 2; }
    FilterLine Input { width: 1fr; height: 1; border: none; padding: 0; background: $surface; }
    FilterLine Input:focus { border: none; }
    """

    @dataclass
    class Unmatched(Message):
        """The user has pressed Enter on a pattern that no row of a table matches."""

        pattern: str

    def __init__(self, subject: Widget) -> None:
        super().__init__(id="filter-line")
        self.subject = subject

    def compose(self) -> ComposeResult:
        yield Static("/")
        yield Input(id="filter-pattern", placeholder="words to match; !word to exclude rows")
        yield Static("", id="filter-result")

    def on_mount(self) -> None:
        self.query_one(Input).focus()

    def on_input_changed(self, event: Input.Changed) -> None:
        event.stop()
        self.apply()

    def on_input_submitted(self, event: Input.Submitted) -> None:
        event.stop()
        if getattr(self.subject, "row_count", None) == 0:
            self.post_message(self.Unmatched(event.value.strip()))
        self.action_leave()

    def apply(self) -> None:
        """Filter by the present pattern, and show the result."""
        if isinstance(self.subject, Filterable):
            pattern = self.query_one(Input).value.strip()
            result = self.subject.filter_by(pattern)
            self.query_one("#filter-result", Static).update(Content(f"{result}  Esc clears" if pattern else ""))

    def action_leave(self) -> None:
        """Go back to the list. An empty filter disappears."""
        self.screen.set_focus(self.subject)
        if not self.query_one(Input).value.strip():
            self.remove()

    def clear(self) -> None:
        """Show everything again, and disappear."""
        if isinstance(self.subject, Filterable):
            self.subject.filter_by("")
        if self.has_focus_within:
            self.screen.set_focus(self.subject)
        self.remove()
