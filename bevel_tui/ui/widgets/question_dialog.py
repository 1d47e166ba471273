"""A dialog with a text and a few typed answers. Enter in the last field submits them. Esc never changes anything."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar, NamedTuple

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import Input, Static

from bevel_tui.ui.widgets.key_links import link_keys


class DialogQuestion(NamedTuple):
    """`default` is the text with which the field begins. The answer to a `secret` question is not shown."""

    label: str
    default: str = ""
    placeholder: str = ""
    secret: bool = False


class QuestionDialog(ModalScreen[list[str] | None]):
    """Returns the answers, or None for Esc. `find_fault` gets them first, and returns why they are not accepted, or None.
    `verb` names what Enter does.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss(None)", "Back", id="question.back"),
        Binding("up", "app.focus_previous", show=False, id="question.previous"),
        Binding("down", "app.focus_next", show=False, id="question.next"),
        Binding("pageup", "page(-1)", show=False, id="question.page-up"),
        Binding("pagedown", "page(1)", show=False, id="question.page-down"),
    ]

    def __init__(
        self,
        title: str,
        text: str | Content,
        questions: Sequence[DialogQuestion],
        *,
        verb: str,
        find_fault: Callable[[list[str]], str | None],
    ) -> None:
        super().__init__()
        self._heading, self._text, self._questions, self._verb, self._find_fault = (
            title,
            text,
            questions,
            verb,
            find_fault,
        )

    def compose(self) -> ComposeResult:
        with Vertical(classes="dialog"):
            with VerticalScroll(classes="told", can_focus=False):
                yield Static(Content(self._text) if isinstance(self._text, str) else self._text)
            for question in self._questions:
                yield Static(Content.styled(question.label, "bold"))
                yield Input(
                    question.default, question.placeholder, password=question.secret, compact=True, classes="typed"
                )
            yield Static("", id="fault")

    def on_mount(self) -> None:
        box = self.query_one(".dialog")
        box.border_title = self._heading
        box.border_subtitle = link_keys(("enter", self._verb), ("escape", "goes back"))
        self.call_after_refresh(self._mention_more)

    def _mention_more(self) -> None:
        if self.query_one(".told").max_scroll_y:
            self.query_one(".dialog").border_subtitle = link_keys(
                ("pagedown", "scrolls"), ("enter", self._verb), ("escape", "goes back")
            )

    def action_page(self, by: int) -> None:
        """Scroll the text."""
        text_box = self.query_one(".told")
        text_box.scroll_relative(y=by * max(1, text_box.size.height - 1), animate=False)

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Go to the next field. After the last one, return the answers if they are accepted."""
        fields = list(self.query(Input))
        if event.input is not fields[-1]:
            self.focus_next()
            return
        answers = [field.value if field.password else field.value.strip() for field in fields]
        fault = self._find_fault(answers)
        if fault is None:
            self.dismiss(answers)
        else:
            self.query_one("#fault", Static).update(Content.styled(f"✗ {fault}", "$error"))


def ask_consent(title: str, text: str | Content, names: Sequence[str], *, verb: str) -> QuestionDialog:
    """Ask the user to type the names of what will be lost."""
    wanted = " ".join(names)

    def find_fault(answers: list[str]) -> str | None:
        return None if set(answers[0].replace(",", " ").split()) == set(names) else f"Type exactly: {wanted}"

    return QuestionDialog(
        title, text, [DialogQuestion(f'Type "{wanted}" to confirm')], verb=verb, find_fault=find_fault
    )
