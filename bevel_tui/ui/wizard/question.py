"""The wizard's pages that consist of one question and the fields that its answer needs."""

from __future__ import annotations

import copy
from collections.abc import Sequence
from contextlib import suppress
from typing import ClassVar

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Static

from bevel_tui import api
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.questions import FieldSelection
from bevel_tui.network.wizard.version_status import describe_version_status
from bevel_tui.records.fields import SecretRef
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.activity import activity
from bevel_tui.ui.widgets.choice import ListedChoice
from bevel_tui.ui.widgets.form import FieldRow, Form
from bevel_tui.ui.wizard.preview import NetworkPreview
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step_screen import DONE, StepFactory, StepScreen

#: The lines of a short terminal that are left between the progress line, the details and the hint
_BODY_LINES = 15
DRAWING_LINES = 6
_NOTHING_SELECTED = "There is no default. Press Down to choose an answer, and then Enter."


class QuestionScreen(StepScreen):
    """Shows a section's form, and describes the answer under the cursor."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+t", "try", "Test", id="services.try", tooltip="Test whether secrets and chart sources exist"),
    ]

    def __init__(
        self,
        setup: Setup,
        create_step: StepFactory,
        section_id: str,
        *,
        focus: YamlPath | None = None,
        editing: bool = False,
    ) -> None:
        self.section_id = section_id
        super().__init__(setup, create_step, editing=editing, focus=focus)

    def _list_fields(self) -> list[Field]:
        return [field for group in self.list_groups() for field in group.fields]

    def content(self) -> ComposeResult:
        is_expanded = any(field.advanced and field.path == self._focus for field in self._list_fields())
        yield Form(self.draft, self.list_groups(), running=self.setup.running, is_expanded=is_expanded)
        yield Static(id="details")

    def on_mount(self) -> None:
        self.query_one(Form).focus_first(self._focus)

    def count_spare_lines(self) -> int:
        used = len(self.query("FieldRow, Card, More")) + sum(len(each.choices) - 1 for each in self.query(ListedChoice))
        return DRAWING_LINES if used + DRAWING_LINES <= _BODY_LINES else 0

    def show_answers(self) -> None:
        super().show_answers()
        if self.section_id == "platform":
            form = self.query_one(Form)
            form.note(("platform", "version"), *describe_version_status(self.draft))
            form.evaluate()
        self._describe_highlighted()

    def on_listed_choice_cursor_changed(self) -> None:
        if self.query(NetworkPreview):  # the screen may be closing
            self._describe_highlighted()
            self._draw_network()

    @on(events.DescendantFocus)
    def _describe_highlighted(self) -> None:
        choice = self.focused
        text = ""
        if isinstance(choice, ListedChoice):
            text = _NOTHING_SELECTED if choice.cursor is None else choice.describe(choice.cursor).details
        for details in self.query("#details").results(Static):
            details.update(Content(text))
            details.display = bool(text)

    def accept_choice(self, path: YamlPath) -> None:
        """Accept the whole page with its only question, unless the answer needs further input."""
        asked = [field.path for field in self._list_fields() if field.question and not field.advanced]
        if asked == [path] and not questions.errors_of(self.section, self.draft):
            self.action_next()
        else:
            super().accept_choice(path)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "try":
            return any(row.field.kind == "secret" or row.field.path[0] == "charts" for row in self.query(FieldRow))
        return super().check_action(action, parameters)

    @activity("Testing secrets and charts", restarts=True)
    async def action_try(self) -> None:
        """Check that each referenced secret and chart exists."""
        form = self.query_one(Form)
        network = self.draft.evaluate().network
        fields = self.section.list_fields(self.draft)
        charts = [field.path for field in fields if field.path[0] == "charts"]
        if not self._test_secrets(form, fields) and not charts:
            self.notify("Nothing to test, because no setting on this page refers to a secret or chart source.")
        if charts and network is not None:
            missing = await api.missing_charts(network)
            for path in charts:
                form.note(path, *(("failed", missing[0]) if missing else ("ok", "all charts found")))
            form.evaluate()

    def _test_secrets(self, form: Form, fields: list[Field]) -> bool:
        """Show below each secret reference whether it resolves, and return whether there were any references."""
        has_references = False
        for field in fields:
            if field.kind != "secret":
                continue
            value = self.draft.get(field.path)
            if isinstance(value, dict):
                with suppress(ValueError):  # the field already shows this error
                    problem = api.secret_problem(SecretRef.model_validate(value))
                    form.note(field.path, "ok" if problem is None else "failed", problem or "found")
                    has_references = True
        form.evaluate()
        return has_references


class EditScreen(QuestionScreen):
    """A page that the review has opened. With `is_single`, it starts with the field at `focus` alone."""

    BINDINGS: ClassVar[list[BindingType]] = [
        DONE,
        Binding("escape", "back", "Cancel", id="back", tooltip="Undo the changes on this page and go back"),
    ]

    def __init__(
        self,
        setup: Setup,
        create_step: StepFactory,
        section_id: str,
        *,
        focus: YamlPath | None,
        is_single: bool = False,
    ) -> None:
        super().__init__(setup, create_step, section_id, focus=focus, editing=True)
        self._earlier_answers = copy.deepcopy(self.draft.export())
        self._selection = FieldSelection(self.section, self.draft, focus) if is_single and focus else None

    def list_groups(self) -> Sequence[questions.FieldGroup]:
        return super().list_groups() if self._selection is None else self._selection.list_groups()

    def action_back(self) -> None:
        self.draft.restore(self._earlier_answers)
        super().action_back()
