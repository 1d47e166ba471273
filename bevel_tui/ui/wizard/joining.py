"""The dialogs with which a member opens the founder's file, and with which the founder writes it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path

from textual.app import App

from bevel_tui.network.model import Network
from bevel_tui.text.enumerations import join_names
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.widgets.choice import ChoiceList
from bevel_tui.ui.widgets.dialog import (
    CLOSE,
    DialogButton,
    make_no_button,
    show_choice_dialog,
    show_dialog,
    show_errors,
)
from bevel_tui.ui.wizard import consortium
from bevel_tui.ui.wizard.consortium import JoiningMember
from bevel_tui.ui.wizard.file_dialog import FileDialog
from bevel_tui.ui.wizard.session import Setup

_BACK = make_no_button("Back to review")


def choose_membership(app: App[int], setup: Setup, network: Network, then: Callable[[], object]) -> None:
    """Find out or ask who the user is in a consortium, load its own copy of the preset, and call `then`.

    Raise BevelError if there are no contexts to choose from, or if the file lacks the key from the user's row.
    """

    def join(membership: JoiningMember) -> None:
        with show_errors(app):
            consortium.join_network(setup, network, membership)
            then()

    def ask_for_context(organization: str) -> None:
        dialog = ChoiceList(contexts, "", title=consortium.CONTEXT_QUESTION.format(organization=organization))
        show_dialog(app, dialog, lambda context: join(JoiningMember(organization, context)))

    if membership := consortium.find_membership(setup, network):
        join(membership)
        return
    names, contexts = consortium.list_membership_choices(setup, network)
    organizations = ChoiceList(names, names[-1], title=consortium.ORGANIZATION_QUESTION)
    go_on = DialogButton("o", "I created my row elsewhere", partial(show_dialog, app, organizations, ask_for_context))
    show_choice_dialog(app, "Have you sent your row?", consortium.describe_unknown_member(network), go_on, CLOSE)


def offer_shared_file(app: App[int], setup: Setup, network: Network, deploy: Callable[[], object]) -> None:
    """Offer to write the file for the other companies, and then to call `deploy`."""

    async def write(path: Path) -> None:
        with show_errors(app):
            await consortium.write_shared_file(setup, path)
            text = consortium.describe_sent_file(network, path)
            label = f"Deploy now to {join_names(setup.draft.contexts, most=2)}"
            if setup.needs_confirmation:
                label += " (a confirmation follows)"
            show_choice_dialog(app, "The file is ready to send", text, DialogButton("d", label, deploy), _BACK)

    def start_writing(path: Path) -> None:
        start_activity(app, "Writing the file to send", partial(write, path))

    def ask_for_path() -> None:
        dialog = FileDialog("Write the file to send", str(consortium.name_shared_file(network.name)), saving=True)
        show_dialog(app, dialog, start_writing)

    label = "Create the key, and write the file" if consortium.may_create_keys(setup, network) else "Write the file"
    answers = [DialogButton("w", label, ask_for_path), _BACK]
    if not consortium.list_keyless(network):
        answers.insert(1, DialogButton("d", "They have these terms; deploy", deploy))
    show_choice_dialog(app, "A file for the other companies", consortium.describe_sending(setup, network), *answers)
