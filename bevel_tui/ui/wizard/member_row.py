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
_WAITING = (
    "The founder sends back a file. You can quit meanwhile. When it arrives, run bevel-tui and continue this draft."
)


class MemberRowScreen(StepScreen):
    """Nothing changes in the cluster until the user asks for the key."""

    section_id = "row"
    min_width_for_side_preview = 150  # the key must fit on one line
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", id="wizard.next", tooltip="Create the key, and then copy the row"),
        Binding("enter", "next", show=False, id="choice.open"),
    ]

    def content(self) -> ComposeResult:
        with with_help(
            VerticalScroll(id="row-page"), "Your cluster keeps the private key. Only the public one is sent."
        ):
            yield Card("Your row", Static(id="member-row"))

    def on_mount(self) -> None:
        self.set_focus(self.query_one("#row-page"))

    async def answered(self, path: YamlPath) -> None:
        self.show_answers()

    def show_answers(self) -> None:
        super().show_answers()
        row = None if self.draft.evaluate().errors else make_row(self.draft)
        self.query_one("#member-row", Static).update(self._draw_offer() if row is None else _draw_row(row))
        self.query_one("#button-next", Static).update("Create the key ›" if row is None else "Copy the row ›")

    def _draw_offer(self) -> Content:
        errors = self.draft.evaluate().errors
        if errors:
            return Content.assemble((f"✗ {errors[0].message}\n\n", "$error"), "Press Esc to go back and correct it.")
        organization = self.draft.get(("organizations", 0, "name"))
        return Content.assemble(
            f"{consortium.ROW_PURPOSE}\n\n",
            ("1 Press Enter to create the key", "bold $primary"),
            f" of {organization}, in context {self.draft.contexts[0]}.\n",
            "  It signs what your deployments send to the other companies.\n",
            "  Only its namespace and Secret are created. An existing key is kept.\n\n",
            (
                "2 Send the row to the founder.\n\n3 Open the file that comes back, and deploy your nodes.",
                "$text-muted",
            ),
        )

    def action_next(self) -> None:
        """Create the key, or offer to copy the row once it has one."""
        row = make_row(self.draft)
        if row is None or self.draft.evaluate().errors:
            self._create_key()
        else:
            self.app.push_screen(CopyDialog((f"Row of {row.organization}", row.format())))

    @activity("Creating the signing key")
    async def _create_key(self) -> None:
        with show_errors(self.app):
            await consortium.create_member_key(self.setup)
            self.show_answers()


def _draw_row(row: MemberRow) -> Content:
    lines = textwrap.wrap(row.format(), _ROW_WIDTH, break_long_words=False, break_on_hyphens=False)
    return Content.assemble(
        (f"✓ The signing key of {row.organization} is in your cluster.\n\n", "$success"),
        ("\n".join(lines), "bold"),
        ("\n\nPress Enter to copy or save it. ", "bold $primary"),
        f"{consortium.ROW_ADVICE}\n\n{_WAITING}",
    )
