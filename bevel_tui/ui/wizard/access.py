"""The wizard's Access step, which shows what the answer under the cursor exposes, instead of the network's drawing."""

from __future__ import annotations

import sys
from typing import ClassVar

from textual import events, on
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.content import Content
from textual.widgets import Static

from bevel_tui.network.wizard.answers import ACCESS
from bevel_tui.network.wizard.exposure import describe_exposure
from bevel_tui.text.display.text_width import Canvas, wrap_fact
from bevel_tui.ui.themes import join_lines
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.choice import ListedChoice
from bevel_tui.ui.widgets.form import FieldRow
from bevel_tui.ui.wizard.question import EditScreen, QuestionScreen

_LABEL_WIDTH = 9
#: The card's borders and padding, and the page's maximum width
_MARGINS = 7
_PAGE_WIDTH = 150


class AccessPage(QuestionScreen):
    """What the Access step has in common with the same page when the review opens it."""

    min_width_for_side_preview = sys.maxsize

    def content(self) -> ComposeResult:
        yield from super().content()
        yield Card("", Static(id="exposure"), id="exposure-card")

    def count_spare_lines(self) -> int:
        return 0

    def show_answers(self) -> None:
        super().show_answers()
        self._show_exposure()

    @on(events.Resize)
    @on(ListedChoice.CursorChanged)
    def _show_exposure(self) -> None:
        for card in self.query("#exposure-card"):  # the screen may be closing
            choices = [row.control for row in self.query(FieldRow) if row.field.path == ACCESS]
            choice = next((each for each in choices if isinstance(each, ListedChoice)), None)
            answer = choice.cursor if choice and choice.cursor else self.draft.reach
            facts = describe_exposure(self.draft, answer) if choice else {}
            card.display = bool(facts)
            if choice is not None:
                card.border_title = Content(f'What "{choice.describe(answer).title}" exposes')
            canvas = Canvas(min(_PAGE_WIDTH, self.app.size.width) - _MARGINS)
            lines = [line for part, text in facts.items() for line in wrap_fact(canvas, part.ljust(_LABEL_WIDTH), text)]
            card.query_one(Static).update(join_lines(lines))


class AccessEditScreen(AccessPage, EditScreen):
    """The Access page when the review opens it."""

    BINDINGS: ClassVar[list[BindingType]] = EditScreen.BINDINGS
