"""The questions of `setup --plain` as questionary's menus, for terminals that can move the cursor."""

from __future__ import annotations

from collections.abc import Sequence

import questionary

from bevel_tui.ui.wizard.plain_wizard import Choice, TerminalPrompts, Validate, wrap_line

#: a menu does not wrap its entries, so the explanation of a longer one appears below the menu
_LONGEST = 70


class MenuPrompts(TerminalPrompts):
    """Asks with lists for the arrow keys, and with fields that hold the proposed answer. Ctrl+C raises KeyboardInterrupt."""

    def choice(self, question: str, choices: Sequence[Choice], default: str) -> str:
        """Ask for one choice."""
        options = []
        for value, text in choices:
            title, _, description = text.partition(": ") if len(text) > _LONGEST else (text, "", "")
            options.append(questionary.Choice(title, value, description="\n".join(wrap_line(description, 2)) or None))
        first = next((option for option in options if option.value == default), None)
        return str(questionary.select(question.strip(), options, default=first).unsafe_ask())

    def several(self, question: str, choices: Sequence[tuple[str, str, bool]]) -> list[str]:
        """Ask for one or more choices."""
        options = [questionary.Choice(title, value, checked=checked) for value, title, checked in choices]
        menu = questionary.checkbox(
            question.strip(), options, validate=lambda chosen: bool(chosen) or "Select at least one with Space."
        )
        return list(menu.unsafe_ask())

    def text(self, question: str, default: str, validate: Validate) -> str:
        """Ask for a line of text. `validate` stores answers, so it gets only the finished one."""
        return str(_ask(questionary.text(question.strip(), default, validate=validate, validate_while_typing=False)))

    def confirm(self, question: str, default: bool) -> bool:
        """Ask yes or no."""
        return bool(_ask(questionary.confirm(question.strip(), default, auto_enter=False)))


def _ask(question: questionary.Question) -> object:
    try:
        return question.unsafe_ask()
    except EOFError:
        raise KeyboardInterrupt from None
