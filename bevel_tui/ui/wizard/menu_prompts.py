"""Interactive questionary menus for `setup --plain`, used on terminals that support cursor movement."""

from __future__ import annotations

from collections.abc import Sequence

import questionary

from bevel_tui.ui.wizard.plain_wizard import Choice, TerminalPrompts, Validate, wrap_line

#: Menu entries do not wrap, so the description of a longer entry is shown below the menu instead.
_MAX_ENTRY_LENGTH = 70
_ARROWS = "(Use arrow keys)"
#: What questionary prints before a description
_DESCRIPTION = "  Description: "


class MenuPrompts(TerminalPrompts):
    """Prompts with arrow-key menus and prefilled text fields. Ctrl+C raises KeyboardInterrupt."""

    def choice(self, question: str, choices: Sequence[Choice], default: str) -> str:
        """Ask the user to select one option."""
        options = [_make_option(value, text) for value, text in choices]
        first = next((option for option in options if option.value == default), None)
        if first is None:  # a menu always has a cursor, so Enter alone would choose for the user
            return super().choice(question, choices, default)
        message = _wrap_question(question, _ARROWS)
        menu = questionary.select(message, options, default=first, instruction=_ARROWS, erase_when_done=True)
        answer = str(menu.unsafe_ask())
        # questionary would repeat the whole entry, and let the terminal break it in the middle of a word
        title = dict(choices)[answer].partition(": ")[0]
        self.write_line("\n".join(wrap_line(f"? {question.strip()} {title}", 2)))
        return answer

    def several(self, question: str, choices: Sequence[tuple[str, str, bool]]) -> list[str]:
        """Ask the user to select one or more options."""
        options = [questionary.Choice(title, value, checked=checked) for value, title, checked in choices]
        menu = questionary.checkbox(
            question.strip(),
            options,
            instruction="(Space selects, Enter continues)",
            erase_when_done=True,
            validate=lambda chosen: bool(chosen) or "Select at least one with Space.",
        )
        answers = list(menu.unsafe_ask())
        self.write_line("\n".join(wrap_line(f"? {question.strip()} {', '.join(answers)}", 2)))
        return answers

    def text(self, question: str, default: str, validate: Validate) -> str:
        """Ask for a line of text. `validate` also stores the answer, so it is not called while the user is typing."""
        message = _wrap_question(question if question.endswith("?") else f"{question}:", default)
        return str(_ask(questionary.text(message, default, validate=validate, validate_while_typing=False)))

    def confirm(self, question: str, default: bool) -> bool:
        """Ask a yes/no question."""
        return bool(_ask(questionary.confirm(_wrap_question(question, "(Y/n) Yes"), default, auto_enter=False)))


def _make_option(value: str, text: str) -> questionary.Choice:
    title, _, description = text.partition(": ")
    if len(text) <= _MAX_ENTRY_LENGTH or not description:
        return questionary.Choice(text, value)
    wrapped = "\n".join(wrap_line(_DESCRIPTION + description, len(_DESCRIPTION)))
    return questionary.Choice(title, value, description=wrapped.removeprefix(_DESCRIPTION))


def _wrap_question(question: str, following: str) -> str:
    """Wrap a question between words. If the `following` text does not fit after it, that text starts a new line."""
    lines = wrap_line(f"? {question.strip()}", 2)
    if len(wrap_line(f"{lines[-1]} {following}", 2)) > 1:
        lines.append(" ")
    return "\n".join(lines).removeprefix("? ")


def _ask(question: questionary.Question) -> object:
    try:
        return question.unsafe_ask()
    except EOFError:
        raise KeyboardInterrupt from None
