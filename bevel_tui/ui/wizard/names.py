"""The wizard's Names step: one table says who runs where, and one question who creates the DNS records.

The table's cells are a form's rows without labels, so they validate and propose like all other fields. Another company's
line is pasted instead of typed, because it contains that company's signing key.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import HorizontalGroup
from textual.content import Content
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Input, Static

from bevel_tui.network.wizard import member_rows
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.name_rows import NameRow, has_domains, list_name_rows
from bevel_tui.network.wizard.questions import FieldGroup
from bevel_tui.network.wizard.settings import RunningSettings
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card, group_into_cards
from bevel_tui.ui.widgets.choice import move_focus
from bevel_tui.ui.widgets.form import FieldRow, Form, draw_field_problem
from bevel_tui.ui.wizard.consortium import ROW_SOURCE
from bevel_tui.ui.wizard.context_rows import shortened
from bevel_tui.ui.wizard.question import DRAWING_LINES, EditScreen, QuestionScreen
from bevel_tui.ui.wizard.step_screen import StepScreen

_COLUMNS = ("context", "organization", "cluster", "domain")
_TITLES = ("Context", "Organization", "Cluster name", "Domain")
_PASTE_HELP = f"Tell the company the network's name and ledger. {ROW_SOURCE} Paste it here."
#: The lines of the page without the table's rows and the preview
_OTHER_LINES = 20
_OTHER_LINES_IF_TALL = 26
_CLUSTER_NAMES = "The cluster name is what the preset and all screens call that cluster."
_PARTNER_HELP = "This company deploys its own nodes. Only it can change its row. Delete removes the row."


class NameCell(FieldRow):
    """A field in the table. The column's title is its label, and its error appears below the table."""

    def render(self) -> Content:
        return Content("")

    def show_message(self, content: Content) -> None:
        """Leave the message to the table, because a cell is too narrow for it."""


class TextCell(Widget):
    """A value that can't be edited here. A long one loses its middle, because contexts differ at their ends."""

    def __init__(self, text: str, column: str) -> None:
        super().__init__(classes=f"cell -{column}")
        self._text = clean(text)

    def render(self) -> Content:
        return Content(shortened(self._text, max(8, self.size.width)))


class PartnerLine(HorizontalGroup, can_focus=True):
    """Another company's line in the table."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("backspace,delete", "remove_row", "Remove", id="choice.clear", tooltip="Remove this company"),
    ]

    @dataclass
    class Removed(Message):
        """Posted when the user removes the organization at `index`."""

        index: int

    def __init__(self, index: int, *cells: Widget) -> None:
        super().__init__(*cells, classes="line")
        self._index = index
        with_help(self, _PARTNER_HELP)

    def action_remove_row(self) -> None:
        self.post_message(self.Removed(self._index))


class PasteField(Input):
    """The table's last line, which takes other companies' rows."""

    @dataclass
    class Entered(Message):
        """Posted when the user has pasted text, or has typed it and pressed Enter."""

        text: str

    def __init__(self) -> None:
        super().__init__(
            placeholder="+ Add a company that runs its own cluster: paste its row in this field",
            compact=True,
            id="paste",
        )
        with_help(self, _PASTE_HELP)

    def on_paste(self, event: events.Paste) -> None:
        """Take all lines, because a mail program may have wrapped the row."""
        event.prevent_default()
        event.stop()
        self.value = clean(" ".join(event.text.split()))
        self.post_message(self.Entered(self.value))

    async def action_submit(self) -> None:
        if self.value.strip():
            self.post_message(self.Entered(self.value))
        else:
            move_focus(self, 1)


class NamesForm(Form):
    """A form whose first card is the table."""

    def __init__(
        self, draft: Draft, groups: Sequence[FieldGroup], *, running: RunningSettings | None, takes_rows: bool
    ) -> None:
        super().__init__(draft, groups, running=running)
        self._takes_rows = takes_rows
        #: What became of the pasted text. It stays until an answer changes.
        self._remark: Content | None = None

    def _list_open_paths(self) -> set[YamlPath]:
        return {field.path for group in self._groups for field in group.fields}

    def _group_into_cards(self) -> list[tuple[Content, list[Field]]]:
        groups = (group for group in self._groups[1:] if group.index is None)
        return group_into_cards(replace(group, fields=tuple(self._list_visible_fields(group))) for group in groups)

    def _compute_shape(self) -> object:
        open_paths = self._list_open_paths()
        lines = []
        for row in list_name_rows(self._draft):
            cells = [field.path if field.path in open_paths else self._draft.show(field) for field in row.fields]
            lines.append((row.context, cells))
        return super()._compute_shape(), lines

    def _rebind_rows(self) -> None:
        """Update the examples, which contain the clusters' names. The shape guarantees that the paths are the same."""
        fields = {field.path: field for group in self._groups for field in group.fields}
        for row in self.query(FieldRow):
            row.rebind(fields.get(row.field.path, row.field))

    def _make_widgets(self) -> list[Widget]:
        count = len(_COLUMNS) - (not has_domains(self._draft))
        lines: list[Widget] = [FieldRow(field, self._draft, self._answer) for field in self._groups[0].fields]
        lines.append(HorizontalGroup(*map(TextCell, _TITLES[:count], _COLUMNS), id="titles"))
        lines += [self._make_line(row, count) for row in list_name_rows(self._draft)]
        if self._takes_rows:
            lines.append(PasteField())
        question = "Who are you in the network?" if self._draft.is_joining else "Who runs where?"
        title = Content.assemble(question, ("  Names and domains are permanent once deployed", "not bold $warning"))
        return [Card(title, *lines, Static(id="table-note"), id="who"), *super()._make_widgets()]

    def _make_line(self, row: NameRow, count: int) -> Widget:
        cells: list[Widget] = [TextCell(row.context or "another company", "context")]
        for field, column in zip((row.organization, row.cluster, row.domain), _COLUMNS[1:count], strict=False):
            cells.append(self._make_cell(field, column))
        if row.context or row.organization is None:
            return HorizontalGroup(*cells, classes="line")
        return PartnerLine(int(row.organization.path[1]), *cells)

    def _make_cell(self, field: Field | None, column: str) -> Widget:
        if field is None:
            return TextCell("none" if column == "organization" else "as above", column)
        if field.path not in self._list_open_paths():
            return TextCell(self._draft.show(field), column)
        return NameCell(field, self._draft, self._answer).add_class(f"-{column}", update=False)

    def action_move(self, by: int) -> None:
        """Stay in the column while moving through the table."""
        lines: list[list[Widget]] = [[line] if line.can_focus else [*line.query(Input)] for line in self.query(".line")]
        focusable = [line for line in lines if line]
        focused = self.screen.focused
        for number, line in enumerate(focusable):
            if focused is None or focused not in line:
                continue
            if 0 <= number + by < len(focusable):
                target = focusable[number + by]
                self.screen.set_focus(target[min(line.index(focused), len(target) - 1)])
                return
            self.screen.set_focus(line[-1 if by > 0 else 0])
            break
        move_focus(self, by)

    def on_form_changed(self) -> None:
        self._remark = None

    def show_remark(self, remark: Content) -> None:
        self._remark = remark
        self.evaluate()

    def evaluate(self) -> None:
        """Also show the table's first problem below it, or else what the table means."""
        super().evaluate()
        validation = self._draft.evaluate()
        messages = [] if self._remark is None else [self._remark]
        for row in list_name_rows(self._draft):
            for field in row.fields:
                problems = self._list_problems_at(validation, field.path)
                messages += [draw_field_problem(problem, f"{field.label}: ") for problem in problems]
        for note in self.query("#table-note").results(Static):
            note.update(messages[0] if messages else Content.styled(self._explain_table(), "$text-muted"))

    def _explain_table(self) -> str:
        if self._draft.is_joining:
            return f"Enter the network name that the founder has told you.\n{_CLUSTER_NAMES}"
        founder = clean(str(self._draft.get(("organizations", 0, "name"))))
        return f"{founder} is the founder: it creates the ledger, and can never leave.\n{_CLUSTER_NAMES}"

    def find_invalid_row(self) -> FieldRow | None:
        self._remark = None
        self.evaluate()
        return super().find_invalid_row()


class NamesPage(StepScreen):
    """What the Names step has in common with the same page when the review opens it."""

    min_width_for_side_preview = 150  # the table needs the width

    def content(self) -> ComposeResult:
        # The keys of a trial's clusters would be lost with them.
        takes_rows = self.setup.source == "own" and not self.draft.is_joining
        yield NamesForm(self.draft, self.list_groups(), running=self.setup.running, takes_rows=takes_rows)

    def count_spare_lines(self) -> int:
        is_tall = self.has_class("-tall")
        table_lines = len(list_name_rows(self.draft)) * (2 if is_tall else 1)
        server_lines = 2 * len(self.list_groups()[1].fields[1:])  # the fields that follow the question about DNS
        spare = self.app.size.height - (_OTHER_LINES_IF_TALL if is_tall else _OTHER_LINES) - table_lines - server_lines
        return DRAWING_LINES if spare >= DRAWING_LINES else 0

    async def on_paste_field_entered(self, event: PasteField.Entered) -> None:
        await self._change_rows(lambda: member_rows.add_rows(self.draft, event.text))

    async def on_partner_line_removed(self, event: PartnerLine.Removed) -> None:
        def remove() -> str:
            if event.index == 0:
                raise BevelError(Code.USAGE, "The founder can't be removed.", remedy="It creates the ledger.")
            name = self.draft.list_names("organizations")[event.index]
            self.draft.remove_organization(event.index)
            return f"Removed {name}. To add it again, paste its row."

        await self._change_rows(remove)

    async def _change_rows(self, change: Callable[[], str]) -> None:
        form = self.query_one(NamesForm)
        try:
            remark = Content.styled(f"✓ {change()}", "$success")
        except BevelError as error:
            remark = Content.styled(f"✗ {error.message} {error.remedy}", "$error")
        await self.answered(())
        form.show_remark(remark)
        for field in self.query(PasteField):
            field.clear()
            self.set_focus(field)

    def find_error(self) -> str | None:
        if any(field.value.strip() for field in self.query(PasteField)):
            return "Press Enter to add the row that you have typed, or delete it."
        return super().find_error()


class NamesScreen(NamesPage, QuestionScreen):
    """The Names step."""


class NamesEditScreen(NamesPage, EditScreen):
    """The Names page when the review opens it."""

    BINDINGS: ClassVar[list[BindingType]] = EditScreen.BINDINGS
