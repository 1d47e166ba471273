"""A question that is answered with one key or click. Esc never changes anything."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar

from textual import events
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import HorizontalGroup, Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import Button, Static

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.widgets.key_links import link_keys
from bevel_tui.views.problems import format_problem, from_error


@dataclass(frozen=True, slots=True)
class DialogButton:
    """One answer. Pressing `key`, a letter of the label, chooses it. `danger` marks answers that lose something."""

    value: str
    label: str
    key: str
    danger: bool = False


class Dialog(ModalScreen[str | None]):
    """Asks `text` and returns the value of the answer, or None for Esc. The first answer has the focus.

    `until` ends when the question has no subject any more, such as a run that has ended. The dialog then closes as with Esc.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "refuse", "Back", id="dialog.back"),
        Binding("left,up", "app.focus_previous", show=False, id="dialog.previous"),
        Binding("right,down", "app.focus_next", show=False, id="dialog.next"),
        Binding("pageup", "page(-1)", show=False, id="dialog.page-up"),
        Binding("pagedown", "page(1)", show=False, id="dialog.page-down"),
    ]

    def __init__(
        self,
        title: str,
        text: str,
        answers: Sequence[DialogButton],
        *,
        until: Callable[[], Awaitable[object]] | None = None,
    ) -> None:
        super().__init__()
        self._until, self._is_obsolete = until, False
        self._heading, self._text, self._answers = title, text, tuple(answers)

    def compose(self) -> ComposeResult:
        with Vertical(classes="dialog"):
            with VerticalScroll(classes="told", can_focus=False):
                yield Static(Content(self._text))
            for answer in self._answers:
                with HorizontalGroup(classes="answer"):
                    yield Button(
                        Content.assemble((f" {answer.key} ", "reverse"), f" {answer.label}"),
                        id=f"answer-{answer.value}",
                        compact=True,
                        classes="danger" if answer.danger else "",
                    )

    def on_mount(self) -> None:
        box = self.query_one(".dialog")
        box.border_title = self._heading
        box.border_subtitle = link_keys(("escape", "Back"))
        self.call_after_refresh(self._mention_more)
        if self._until is not None:
            self.run_worker(self._close_after(self._until), name="obsolete")

    async def _close_after(self, until: Callable[[], Awaitable[object]]) -> None:
        await until()
        self._is_obsolete = True
        self.on_screen_resume()

    def on_screen_resume(self) -> None:
        """Close an obsolete question. Textual can only close the screen on top."""
        if self._is_obsolete and self.is_active:
            self.dismiss(None)

    def _mention_more(self) -> None:
        """Say how to scroll, if the text is longer than the dialog. The answers stay visible."""
        if self.query_one(".told").max_scroll_y:
            self.query_one(".dialog").border_subtitle = link_keys(("pagedown", "More"), ("escape", "Back"))

    def action_page(self, by: int) -> None:
        """Scroll the text."""
        text_box = self.query_one(".told")
        text_box.scroll_relative(y=by * max(1, text_box.size.height - 1), animate=False)

    def on_key(self, event: events.Key) -> None:
        """Choose the answer of this letter. The screen below must not get the key as well."""
        for answer in self._answers:
            if event.character and event.character.lower() == answer.key.lower():
                event.stop()
                self.dismiss(answer.value)

    def on_button_pressed(self, event: Button.Pressed) -> None:
        """Choose the clicked answer."""
        self.dismiss((event.button.id or "").removeprefix("answer-"))

    def action_refuse(self) -> None:
        """Close without an answer."""
        self.dismiss(None)


def ask_minutes(text: str, until: Callable[[], Awaitable[object]]) -> Dialog:
    """Ask for a number of minutes by which a run or step may take longer. `until` waits for the end of the run."""
    answers = [
        DialogButton(str(minutes), f"{minutes} minutes", key) for minutes, key in ((5, "5"), (15, "1"), (60, "6"))
    ]
    return Dialog("More time", text, answers, until=until)


def show_error(app: App[Any], error: BevelError) -> None:
    """Show an error with its remedy."""
    app.push_screen(Dialog("Error", format_problem(from_error(error)), (DialogButton("ok", "OK", "o"),)))
