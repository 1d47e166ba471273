"""The last page for a joining member, which creates its signing key and shows the row to send to the founder."""

from __future__ import annotations

import textwrap
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.widgets import Static

from bevel_tui.network.wizard.member_rows import MemberRow, make_row
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.activity import activity
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import show_errors
from bevel_tui.ui.wizard import consortium
from bevel_tui.ui.wizard.step_screen import StepScreen

#: The key is the row's longest word, and must never be broken.
_ROW_WIDTH = 72
_KEY_PURPOSE = "The key signs what your deployments send to the other companies."


class MemberRowScreen(StepScreen):
    """Nothing changes in the cluster until the user asks for the key."""

    section_id = "row"
    heading = "Join a network"
    min_width_for_side_preview = 150  # the key must fit on one line
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", show=False, id="wizard.next", tooltip="Create the key, or copy the row"),
        Binding("enter", "create_key", "Create the key", id="choice.open"),
        Binding("enter", "copy_row", "Copy the row", id="choice.open"),
    ]

    def content(self) -> ComposeResult:
        with with_help(VerticalScroll(id="row-page"), "The private key stays in your cluster."):
            yield Card("Create your signing key", Static(id="key-offer"), id="key-card")
            yield Static(id="key-result", classes="with-row")
            box = Static(id="member-row", classes="with-row")
            box.border_title = "Send this line to the founder"
            yield box
            yield Static(id="row-advice", classes="with-row")

    def on_mount(self) -> None:
        self.set_focus(self.query_one("#row-page"))

    async def answered(self, path: YamlPath) -> None:
        self.show_answers()

    def _find_row(self) -> MemberRow | None:
        return None if self.draft.evaluate().errors else make_row(self.draft)

    def show_answers(self) -> None:
        super().show_answers()
        row = self._find_row()
        self.set_class(row is not None, "-has-row")
        self.query_one("#button-next", Static).update("Create the key ›" if row is None else "Copy the row ›")
        self.refresh_bindings()
        if row is None:
            self.query_one("#key-offer", Static).update(self._draw_offer())
            return
        result = f"✓ The signing key of {row.organization} is in context {self.draft.contexts[0]}."
        lines = textwrap.wrap(row.format(), _ROW_WIDTH, break_long_words=False, break_on_hyphens=False)
        self.query_one("#key-result", Static).update(Content.styled(result, "$success"))
        self.query_one("#member-row", Static).update(Content("\n".join(lines)))
        self.query_one("#row-advice", Static).update(_draw_advice(row))

    def _draw_offer(self) -> Content:
        validation = self.draft.evaluate()
        if validation.network is None:
            message = f"✗ {validation.errors[0].message}\n\n"
            return Content.assemble((message, "$error"), "Press Esc to go back and correct it.")
        location = consortium.locate_key(validation.network, validation.network.organizations[0])
        outdated = "! Your answers have changed, so the founder needs a new row.\n\n" if self.draft.key_place else ""
        return Content.assemble(
            (outdated, "$warning"),
            ("Press Enter to create the key.", "bold $primary"),
            "\nThis creates only two objects, in context ",
            (location.context, "bold"),
            ":\n\n  Namespace  ",
            (location.namespace, "bold"),
            "\n  Secret     ",
            (location.secret, "bold"),
            f"\n\n{_KEY_PURPOSE}\nAn existing key is kept.\n\n",
            ("Next, ", "bold"),
            "you get your row: the line of text to send to the founder.",
        )

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action in ("create_key", "copy_row"):
            return (self._find_row() is None) == (action == "create_key")
        return super().check_action(action, parameters)

    def action_next(self) -> None:
        if self._find_row() is None:
            self.action_create_key()
        else:
            self.action_copy_row()

    @activity("Creating the signing key")
    async def action_create_key(self) -> None:
        with show_errors(self.app):
            await consortium.create_member_key(self.setup)
            self.show_answers()

    def action_copy_row(self) -> None:
        if row := self._find_row():
            self.app.push_screen(CopyDialog((f"Row of {row.organization}", row.format())))


def _draw_advice(row: MemberRow) -> Content:
    return Content.assemble(
        ("Press Enter to copy the row.\n", "bold $primary"),
        f"{consortium.ROW_ADVICE}\n\nThe founder sends back ",
        (str(consortium.name_shared_file(row.network)), "bold"),
        f'. You can quit now.\nWhen the file arrives, run bevel-tui and open the draft "{row.network}".',
    )
