"""Interactive questionary menus for `setup --plain`, used on terminals that support cursor movement."""

from __future__ import annotations

from collections.abc import Sequence

import questionary

from bevel_tui.ui.wizard.plain_wizard import Choice, TerminalPrompts, Validate, wrap_line

#: Menu entries do not wrap, so the description of a longer entry is shown below the menu instead.
_MAX_ENTRY_LENGTH = 70


class MenuPrompts(TerminalPrompts):
    """Prompts with arrow-key menus and prefilled text fields. Ctrl+C raises KeyboardInterrupt."""

    def choice(self, question: str, choices: Sequence[Choice], default: str) -> str:
        """Ask the user to select one option."""
        options = []
        for value, text in choices:
            title, _, description = text.partition(": ") if len(text) > _MAX_ENTRY_LENGTH else (text, "", "")
            options.append(questionary.Choice(title, value, description="\n".join(wrap_line(description, 2)) or None))
        first = next((option for option in options if option.value == default), None)
        return str(questionary.select(question.strip(), options, default=first).unsafe_ask())

    def several(self, question: str, choices: Sequence[tuple[str, str, bool]]) -> list[str]:
        """Ask the user to select one or more options."""
        options = [questionary.Choice(title, value, checked=checked) for value, title, checked in choices]
        menu = questionary.checkbox(
            question.strip(), options, validate=lambda chosen: bool(chosen) or "Select at least one with Space."
        )
        return list(menu.unsafe_ask())

    def text(self, question: str, default: str, validate: Validate) -> str:
        """Ask for a line of text. `validate` also stores the answer, so it is not called while the user is typing."""
        return str(_ask(questionary.text(question.strip(), default, validate=validate, validate_while_typing=False)))

    def confirm(self, question: str, default: bool) -> bool:
        """Ask a yes/no question."""
        return bool(_ask(questionary.confirm(question.strip(), default, auto_enter=False)))


def _ask(question: questionary.Question) -> object:
    try:
        return question.unsafe_ask()
    except EOFError:
        raise KeyboardInterrupt from None
