"""Dialogs that the user answers with a single key or click, or by filling in a few fields.

Esc closes every dialog without changing anything, and so do `n` and `q` outside text fields. `y` confirms a question.
Enter chooses the focused button, which is never a destructive one at first. Other letters name the entries of a menu.
Every dialog lists its keys in its border, using `link_keys`.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from time import monotonic
from typing import ClassVar, NamedTuple, TypeVar

from textual import events
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import HorizontalGroup, Vertical, VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.style import Style
from textual.widgets import Button, Input, Static
from textual.worker import active_worker

from bevel_tui.records.errors import BevelError
from bevel_tui.views.findings.problems import format_error

Result = TypeVar("Result")
_KEY_NAMES = {"escape": "esc", "pagedown": "page down"}
#: How long `y` is ignored after a worker has opened a dialog. The user may have meant Copy on the screen below.
REACTION_SECONDS = 0.7
_Until = Callable[[], Awaitable[object]]


class DialogButton(NamedTuple):
    """A button in a dialog.

    `key` is its shortcut, and `then` is called after the dialog closes. `danger` marks a destructive choice.
    """

    key: str
    label: str
    then: Callable[[], object] = lambda: None
    danger: bool = False


def make_yes_button(label: str, then: Callable[[], object], *, danger: bool = True) -> DialogButton:
    """Return the button that confirms a question."""
    return DialogButton("y", label, then, danger)


def make_no_button(label: str) -> DialogButton:
    """Return the button that declines a question."""
    return DialogButton("n", label)


def bind_decline(group: str) -> Binding:
    """Return the letters that close a dialog without text fields, with their keymap name in `group`."""
    return Binding("n,q", "dismiss(None)", show=False, id=f"{group}.decline")


NOT_NOW = make_no_button("Not now")
#: The button of a dialog that asks nothing
CLOSE = DialogButton("esc", "Close")


class _TextDialog(ModalScreen[Result | None]):
    """A dialog with scrollable text above a fixed set of answers.

    The border lists `keys`, plus Page Down (labelled `more_key`) if the text does not fit.
    """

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
        self.call_after_refresh(self._show_scroll_hint)

    def _show_scroll_hint(self) -> None:
        if self.query_one(".told").max_scroll_y:
            self.query_one(".dialog").border_subtitle = link_keys(("pagedown", self._more_key), *self._keys)

    def action_page(self, by: int) -> None:
        text_box = self.query_one(".told")
        text_box.scroll_relative(y=by * max(1, text_box.size.height - 1), animate=False)


class Dialog(_TextDialog[DialogButton]):
    """A dialog with buttons. Its result is the chosen button, or None if the user presses Esc.

    The first button has focus. `until` should return once the question is obsolete, for example because the run has
    ended. The dialog then closes as if Esc had been pressed.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss(None)", "Back", id="dialog.back"),
        bind_decline("dialog"),
        Binding("left,up", "app.focus_previous", show=False, id="dialog.previous"),
        Binding("right,down", "app.focus_next", show=False, id="dialog.next"),
        Binding("pageup", "page(-1)", show=False, id="dialog.page-up"),
        Binding("pagedown", "page(1)", show=False, id="dialog.page-down"),
    ]

    def __init__(
        self, title: str, text: str | Content, answers: Sequence[DialogButton], *, until: _Until | None = None
    ) -> None:
        super().__init__(title, text, [("escape", "Back")], "More")
        self._answers = (NOT_NOW, *answers) if answers and answers[0].danger else answers
        self._until = until
        self._is_obsolete = False
        worker = active_worker.get(None)
        self._accepts_yes_from = monotonic() + REACTION_SECONDS if worker is not None and worker.is_running else 0.0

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
        """Close the dialog if it became obsolete while another screen was covering it.

        It could not be closed earlier, because Textual can only close the topmost screen.
        """
        if self._is_obsolete and self.is_active:
            self.dismiss(None)

    def on_key(self, event: events.Key) -> None:
        """Choose the button with this shortcut, and stop the key from reaching the screen below."""
        if event.character in ("y", "Y") and monotonic() < self._accepts_yes_from:
            return
        for answer in self._answers:
            if event.character and event.character.lower() == answer.key.lower():
                event.stop()
                self.dismiss(answer)
                return

    def on_button_pressed(self, event: Button.Pressed) -> None:
        self.dismiss(self._answers[int(str(event.button.name))])


def show_dialog(app: App[int], dialog: ModalScreen[Result | None], then: Callable[[Result], object]) -> None:
    """Show a dialog and call `then` with its result, unless the user cancels it with Esc."""

    def answered(answer: Result | None) -> None:
        if answer is not None:
            then(answer)

    app.push_screen(dialog, answered)


def show_choice_dialog(
    app: App[int], title: str, text: str | Content, *answers: DialogButton, until: _Until | None = None
) -> Dialog:
    """Show a `Dialog` and run the callback of the chosen button."""
    dialog = Dialog(title, text, answers, until=until)
    show_dialog(app, dialog, lambda answer: answer.then())
    return dialog


def ask_minutes(app: App[int], text: str, then: Callable[[int], object], until: _Until) -> None:
    """Ask how many minutes to add to the time limit of a run or step. `until` should return when the run ends."""
    answers = (DialogButton(str(count)[0], f"{count} minutes", partial(then, count)) for count in (5, 15, 60))
    show_choice_dialog(app, "More time", text, *answers, until=until)


@contextmanager
def show_errors(app: App[int]) -> Iterator[None]:
    """Catch a BevelError from the `with` block and show it in a dialog with its remedy."""
    try:
        yield
    except BevelError as error:
        show_error(app, error)


@contextmanager
def notify_errors(app: App[int], title: str = "") -> Iterator[None]:
    """Catch a BevelError from the `with` block and show it as a notification."""
    try:
        yield
    except BevelError as error:
        app.notify(format_error(error), title=title, severity="error")


def show_error(app: App[int], error: BevelError) -> None:
    """Show an error and its remedy in a dialog."""
    show_choice_dialog(app, "Error", format_error(error), CLOSE)


class DialogQuestion(NamedTuple):
    """A text field in a dialog. `default` is its initial text, and the input is masked if `secret` is set."""

    label: str
    default: str = ""
    placeholder: str = ""
    secret: bool = False


class QuestionDialog(_TextDialog[list[str]]):
    """A dialog with text fields. Its result is the list of answers, or None if the user presses Esc.

    `find_input_error` validates the answers and returns an error message, or None if they are valid. `verb` is the label for
    the Enter key.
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
        find_input_error: Callable[[list[str]], str | None],
    ) -> None:
        super().__init__(title, text, [("enter", verb), ("escape", "Back")], "More")
        self._questions = questions
        self._find_fault = find_input_error

    def _compose_answers(self) -> ComposeResult:
        for label, default, placeholder, is_secret in self._questions:
            yield Static(Content.styled(label, "bold"))
            yield Input(default, placeholder, password=is_secret, compact=True, classes="typed")
        yield Static("", id="fault")

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Move to the next field. After the last field, close the dialog if the answers are valid."""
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


def require(message: str) -> Callable[[list[str]], str | None]:
    """Return a `find_input_error` validator that reports `message` if the first answer is empty."""
    return lambda answers: None if answers[0] else message


def ask_consent(title: str, text: str | Content, names: Sequence[str], *, verb: str) -> QuestionDialog:
    """Return a dialog in which the user confirms a destructive action by typing the names of what will be lost."""
    wanted = " ".join(names)

    def find_input_error(answers: list[str]) -> str | None:
        return None if set(answers[0].replace(",", " ").split()) == set(names) else f"Type exactly: {wanted}"

    question = DialogQuestion(f'Type "{wanted}" to confirm')
    return QuestionDialog(title, text, [question], verb=verb, find_input_error=find_input_error)


def link_keys(*keys: tuple[str, str]) -> Content:
    """Return clickable key hints for a border from (key, label) pairs, so that dialogs also work with the mouse."""
    return Content("   ").join(
        Content.assemble((_KEY_NAMES.get(key, key), "bold $primary"), (f" {action}", "$foreground")).stylize(
            Style.from_meta({"@click": f"app.press_key({key!r})"})
        )
        for key, action in keys
    )


def link_actions(*actions: tuple[str, str]) -> Content:
    """Return a line of links from (screen action, label) pairs. The links also work while a text field has focus."""
    return Content("   ").join(
        Content.styled(label, "$primary").stylize(Style.from_meta({"@click": f"screen.{action}"}))
        for action, label in actions
    )
