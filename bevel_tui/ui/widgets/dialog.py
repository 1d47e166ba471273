"""Questions that are answered with one key or click, or with a few typed answers. Esc never changes anything.

All dialogs name their keys in their border with `link_keys`.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from typing import ClassVar, NamedTuple, TypeVar

from textual import events
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import HorizontalGroup, Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.style import Style
from textual.widgets import Button, Input, Static

from bevel_tui.records.errors import BevelError
from bevel_tui.views.problems import format_error

Result = TypeVar("Result")
_KEY_NAMES = {"escape": "esc", "pagedown": "page down"}
_Until = Callable[[], Awaitable[object]]


class DialogButton(NamedTuple):
    """One answer. `key` chooses it, and `then` is called after the dialog has closed. `danger` marks answers that lose something."""

    key: str
    label: str
    then: Callable[[], object] = lambda: None
    danger: bool = False


NOT_NOW = DialogButton("n", "Not now")
CLOSE = DialogButton("c", "Close")


class _TextDialog(ModalScreen[Result | None]):
    """A text that scrolls while the answers below it stay visible. The border names `keys`, and Page Down as `more_key`."""

    def __init__(self, title: str, text: str | Content, keys: Sequence[tuple[str, str]], more_key: str) -> None:
        super().__init__()
        self._heading = title
        self._text = text
        self._keys = keys
        self._more_key = more_key

    def compose(self) -> ComposeResult:
        with Vertical(classes="dialog") as box:
            box.border_title = self._heading
            box.border_subtitle = link_keys(*self._keys)
            with VerticalScroll(classes="told", can_focus=False):
                yield Static(Content(self._text) if isinstance(self._text, str) else self._text)
            yield from self._compose_answers()

    def _compose_answers(self) -> ComposeResult:
        raise NotImplementedError

    def on_mount(self) -> None:
        self.call_after_refresh(self._mention_more)

    def _mention_more(self) -> None:
        if self.query_one(".told").max_scroll_y:
            self.query_one(".dialog").border_subtitle = link_keys(("pagedown", self._more_key), *self._keys)

    def action_page(self, by: int) -> None:
        text_box = self.query_one(".told")
        text_box.scroll_relative(y=by * max(1, text_box.size.height - 1), animate=False)


class Dialog(_TextDialog[DialogButton]):
    """Asks `text` and returns the answer, or None for Esc. The first answer has the focus.

    `until` ends when the question has no subject any more, such as a run that has ended. The dialog then closes as with Esc.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss(None)", "Back", id="dialog.back"),
        Binding("left,up", "app.focus_previous", show=False, id="dialog.previous"),
        Binding("right,down", "app.focus_next", show=False, id="dialog.next"),
        Binding("pageup", "page(-1)", show=False, id="dialog.page-up"),
        Binding("pagedown", "page(1)", show=False, id="dialog.page-down"),
    ]

    def __init__(self, title: str, text: str, answers: Sequence[DialogButton], *, until: _Until | None = None) -> None:
        super().__init__(title, text, [("escape", "Back")], "More")
        self._answers = answers
        self._until = until
        self._is_obsolete = False

    def _compose_answers(self) -> ComposeResult:
        for number, answer in enumerate(self._answers):
            label = Content.assemble((f" {answer.key} ", "reverse"), f" {answer.label}")
            button = Button(label, name=str(number), compact=True, classes="danger" if answer.danger else "")
            yield HorizontalGroup(button, classes="answer")

    def on_mount(self) -> None:
        if self._until is not None:
            self.run_worker(self._close_after(self._until), name="obsolete")

    async def _close_after(self, until: _Until) -> None:
        await until()
        self._is_obsolete = True
        self.on_screen_resume()

    def on_screen_resume(self) -> None:
        """Close an obsolete question. Textual can only close the screen on top."""
        if self._is_obsolete and self.is_active:
            self.dismiss(None)

    def on_key(self, event: events.Key) -> None:
        """Choose the answer of this letter. The screen below must not get the key as well."""
        for answer in self._answers:
            if event.character and event.character.lower() == answer.key.lower():
                event.stop()
                self.dismiss(answer)

    def on_button_pressed(self, event: Button.Pressed) -> None:
        self.dismiss(self._answers[int(str(event.button.name))])


def show_dialog(app: App[int], dialog: ModalScreen[Result | None], then: Callable[[Result], object]) -> None:
    """Show a dialog, and call `then` with its answer unless the user leaves it with Esc."""

    def answered(answer: Result | None) -> None:
        if answer is not None:
            then(answer)

    app.push_screen(dialog, answered)


def offer_answers(app: App[int], title: str, text: str, *answers: DialogButton, until: _Until | None = None) -> Dialog:
    """Show a `Dialog`, and carry out the chosen answer."""
    dialog = Dialog(title, text, answers, until=until)
    show_dialog(app, dialog, lambda answer: answer.then())
    return dialog


def ask_minutes(app: App[int], text: str, then: Callable[[int], object], until: _Until) -> None:
    """Ask for a number of minutes by which a run or step may take longer. `until` waits for the end of the run."""
    answers = (DialogButton(str(count)[0], f"{count} minutes", partial(then, count)) for count in (5, 15, 60))
    offer_answers(app, "More time", text, *answers, until=until)


@contextmanager
def show_waiting(app: App[int], text: str) -> Iterator[None]:
    """Show a message for as long as the block runs."""
    app.notify(text, timeout=3600)
    try:
        yield
    finally:
        app.clear_notifications()


@contextmanager
def show_errors(app: App[int]) -> Iterator[None]:
    """A BevelError ends the block, and appears in a dialog with its remedy."""
    try:
        yield
    except BevelError as error:
        show_error(app, error)


@contextmanager
def notify_errors(app: App[int], title: str = "") -> Iterator[None]:
    """Like `show_errors`, with a message that needs no answer."""
    try:
        yield
    except BevelError as error:
        app.notify(format_error(error), title=title, severity="error")


def show_error(app: App[int], error: BevelError) -> None:
    """Show an error with its remedy."""
    offer_answers(app, "Error", format_error(error), DialogButton("o", "OK"))


class DialogQuestion(NamedTuple):
    """`default` is the text with which the field begins. The answer to a `secret` question is not shown."""

    label: str
    default: str = ""
    placeholder: str = ""
    secret: bool = False


class QuestionDialog(_TextDialog[list[str]]):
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
        super().__init__(title, text, [("enter", verb), ("escape", "goes back")], "scrolls")
        self._questions = questions
        self._find_fault = find_fault

    def _compose_answers(self) -> ComposeResult:
        for label, default, placeholder, is_secret in self._questions:
            yield Static(Content.styled(label, "bold"))
            yield Input(default, placeholder, password=is_secret, compact=True, classes="typed")
        yield Static("", id="fault")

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


def require(complaint: str) -> Callable[[list[str]], str | None]:
    """A `find_fault` that only refuses an empty first answer."""
    return lambda answers: None if answers[0] else complaint


def ask_consent(title: str, text: str | Content, names: Sequence[str], *, verb: str) -> QuestionDialog:
    """Ask the user to type the names of what will be lost."""
    wanted = " ".join(names)

    def find_fault(answers: list[str]) -> str | None:
        return None if set(answers[0].replace(",", " ").split()) == set(names) else f"Type exactly: {wanted}"

    question = DialogQuestion(f'Type "{wanted}" to confirm')
    return QuestionDialog(title, text, [question], verb=verb, find_fault=find_fault)


def link_keys(*keys: tuple[str, str]) -> Content:
    """A line for a border, from pairs of a key and what it does. A click works like the key, so no dialog needs the keyboard."""
    return Content("   ").join(
        Content.assemble((_KEY_NAMES.get(key, key), "bold $primary"), (f" {action}", "$foreground")).stylize(
            Style.from_meta({"@click": f"app.press_key({key!r})"})
        )
        for key, action in keys
    )


def link_actions(*actions: tuple[str, str]) -> Content:
    """One line for pairs of an action of the screen and its label. These also work while a text field has the focus."""
    return Content("   ").join(
        Content.styled(label, "$primary").stylize(Style.from_meta({"@click": f"screen.{action}"}))
        for action, label in actions
    )
