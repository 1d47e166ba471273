"""The home screen's dialogs for a company that joins a network: where to start, and how to go on with the founder's file."""

from __future__ import annotations

import textwrap
from collections.abc import Callable
from functools import partial

from textual.app import App
from textual.content import Content

from bevel_tui.network.wizard.member_rows import make_row
from bevel_tui.ui.widgets.dialog import DialogButton, show_choice_dialog
from bevel_tui.ui.wizard.consortium import JOINING_STEPS, name_shared_file
from bevel_tui.ui.wizard.existing_networks import ask_for_shared_file
from bevel_tui.ui.wizard.session import Setup

#: The width of the text in a dialog
_TEXT_WIDTH = 69


def offer_joining(app: App[int], setup: Setup, start_row: Callable[[], object]) -> None:
    """List the steps of joining, and offer the two that bevel-tui does."""
    steps = []
    for number, (step, explanation) in enumerate(JOINING_STEPS, start=1):
        details = textwrap.fill(explanation, _TEXT_WIDTH, initial_indent="   ", subsequent_indent="   ")
        steps.append(Content.assemble((f"{number}. {step}\n", "bold"), details))
    create = DialogButton("r", "Create your row (step 2)", start_row)
    open_file = DialogButton("f", "Open the founder's file (step 3)", partial(ask_for_shared_file, app, setup))
    show_choice_dialog(app, "Join a network", Content("\n\n").join(steps), create, open_file)


def offer_founders_file(app: App[int], setup: Setup, show_row: Callable[[], object]) -> None:
    """Continue a draft whose key has been created. If its answers have changed since, it needs a new row first."""
    row = make_row(setup.draft)
    if row is None:
        show_row()
        return
    name = str(name_shared_file(row.network))
    text = Content.assemble(
        "Open ",
        (name, "bold"),
        ", which the founder sends you.\nYou review it before anything is deployed.",
    )
    open_file = DialogButton("f", "Open the founder's file", partial(ask_for_shared_file, app, setup, name))
    show_again = DialogButton("r", "No file yet? Show your row again", show_row)
    title = f"Join {row.network} as {row.organization}, in context {setup.draft.contexts[0]}"
    show_choice_dialog(app, title, text, open_file, show_again)
