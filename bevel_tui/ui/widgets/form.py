"""Forms generated from field declarations, with a label, a control and live validation for each field.

The declarations come from the Network models (`network.wizard.fields`), and answers are written directly to the draft.
A suggested value that depends on another answer keeps updating until the user enters a value of their own.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import ClassVar

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Input, Static

from bevel_tui.network.wizard.answers import Draft, ValidationResult, place
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import FOLDED, explain_term
from bevel_tui.network.wizard.questions import FieldGroup
from bevel_tui.network.wizard.settings import RunningSettings
from bevel_tui.records.preset_problem import PresetProblem
from bevel_tui.text.display.state_labels import glyph, style
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.themes import theme_style
from bevel_tui.ui.widgets.card import Card, group_into_cards
from bevel_tui.ui.widgets.choice import Choice, ListedChoice, move_focus

#: The label width in cells, which must match wizard.tcss
_LABEL_WIDTH = 28
#: The first paragraph is empty so that nothing appears in the hint line.
CHOICE_HELP = "\n\nMove to an answer and press Enter to accept it. Space or a click selects it without going on."
#: Input instructions for each kind of field
_INSTRUCTIONS = {
    "secret": "Secrets are not stored in presets. Type env:NAME for an environment variable, or file:/path for a file. "
    "bevel-tui reads the secret from that source during deployment.",
    "list": "Separate multiple values with commas.",
    "map": "Type key=value. Separate multiple pairs with commas.",
}
#: A (state, text) pair, where the state is from `state_labels`
Note = tuple[str, str]
#: More advanced settings than this are counted instead of named.
_MAX_NAMED_SETTINGS = 2
_PLACEHOLDERS = {
    "secret": "env:NAME or file:/path",
    "list": "comma-separated values",
    "map": "key=value, key=value",
}


class More(Widget, can_focus=True):
    """A toggle that shows or hides the advanced settings."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter,space,left,right", "more", show=False, id="form.toggle")]

    class Toggled(Message):
        """Posted when the user toggles the advanced settings."""

    def __init__(self, labels: Sequence[str], opened: bool) -> None:
        super().__init__()
        can_name = 0 < len(set(labels)) == len(labels) <= _MAX_NAMED_SETTINGS
        self._summary = f": {', '.join(labels)}" if can_name else f" ({len(labels)})"
        self.opened = opened
        with_help(self, "The defaults for these settings are fine for most test networks.")

    def render(self) -> Content:
        label = "Hide advanced settings" if self.opened else f"Advanced settings{self._summary}"
        kind = "bold $block-cursor-foreground on $block-cursor-background" if self.has_focus else "$primary"
        return Content.styled(f"{'▾' if self.opened else '▸'} {label}", kind)

    @on(events.Click)
    def action_more(self) -> None:
        self.post_message(self.Toggled())


class TypedField(Input):
    """A single-line text field. A suggested value appears as the placeholder, and Right or End accepts it for editing."""

    def __init__(self, answered: Callable[[str], None], id: str) -> None:
        super().__init__("", compact=True, id=id)
        self._answered = answered
        self._quiet = False
        self.proposal = ""

    def update_node_styles(self, animate: bool = True) -> None:
        """Skip style updates until the field is mounted, because mounting applies all styles anyway."""
        if self.is_attached:
            super().update_node_styles(animate)

    def watch_value(self, value: str) -> None:
        """Report each edit immediately, so that the draft is always up to date."""
        if not self._quiet:
            self._answered(value)

    def put(self, value: str) -> None:
        """Set the text without reporting it as user input."""
        if value != self.value:
            self._quiet = True
            with self.prevent(Input.Changed):
                self.value = value
            self._quiet = False
            if self.has_focus:
                self.select_all()

    def propose(self, proposal: str, example: str) -> None:
        """Set the placeholder to the suggested value, or to the example if there is no suggestion."""
        self.proposal = proposal
        self.placeholder = proposal or example
        self.set_class(bool(proposal), "-proposed")

    def _accept_suggestion(self) -> bool:
        if self.value or not self.proposal:
            return False
        self.value = self.proposal
        self.cursor_position = len(self.value)
        return True

    def action_cursor_right(self, select: bool = False) -> None:
        """Move the cursor right, or fill in the suggested value if the field is empty."""
        if not self._accept_suggestion():
            super().action_cursor_right(select)

    def action_end(self, select: bool = False) -> None:
        """Move the cursor to the end, or fill in the suggested value if the field is empty."""
        if not self._accept_suggestion():
            super().action_end(select)


class FieldRow(Widget):
    """One row of a form. `answered` is called with the row and the text whenever the user types.

    Forms can have many fields, so to save widgets the row draws its own label and only creates the error widget when
    needed.
    """

    def __init__(self, field: Field, draft: Draft, answered: Callable[[FieldRow, str], None]) -> None:
        super().__init__(classes="field -listed" if field.question else f"field -{field.kind}")
        self.field = field
        self._draft = draft
        self._shown_feedback: tuple[PresetProblem | None, Note | None, str] = (None, None, "")
        self._problem: Static | None = None
        self.control: TypedField | Choice
        name = f"field-{field.id}"
        answer = draft.show(field)
        if field.question:
            offered = field.list_offered(answer)
            self.control = ListedChoice(offered, answer, describe=field.describe, id=name, all_choices=field.choices)
        elif field.kind in ("choice", "flag"):
            choices = field.choices if field.kind == "choice" else ("yes", "no")
            self.control = Choice(choices, answer, describe=field.describe, optional=field.default is None, id=name)
        else:
            self.control = TypedField(lambda text: answered(self, text), name)
            self._fill(self.control)
        with_help(self, help_text(field))

    def compose(self) -> ComposeResult:
        yield self.control
        if self._problem is not None:
            yield self._problem

    def render(self) -> Content:
        """Render the label to the left of the control.

        A field that is phrased as a question has no label, because the question is the title of its card.
        """
        if self.field.question:
            return Content("")
        is_wrong = self.has_class("-wrong")
        label = Content(f"  {self.field.label}").truncate(_LABEL_WIDTH - 1, ellipsis=True)
        if is_wrong:
            label_style, edge_colour = "bold $error", "$error"
        elif self.has_focus_within:
            label_style, edge_colour = "bold", "$primary"
        else:
            label_style, edge_colour = "$foreground", "$text-muted"
        label = label.stylize(label_style)
        if not isinstance(self.control, TypedField):
            return label
        # The edge keeps the field visible in themes that give it no background.
        return label + Content.styled("▕".rjust(_LABEL_WIDTH + 1 - label.cell_length), edge_colour)

    def on_click(self) -> None:
        """Focus the control when its label is clicked."""
        self.screen.set_focus(self.control)

    @on(events.DescendantFocus)
    @on(events.DescendantBlur)
    def _follow_focus(self) -> None:
        """Redraw the label, which is bold while the field has focus."""
        self.refresh()

    def shown(self) -> str:
        """Return the user's answer as text."""
        return self.field.show(self._draft.find_answer(self.field.path))

    def _fill(self, control: TypedField) -> None:
        answer = self.shown()
        example = f"e.g. {self.field.example}" if self.field.example else _PLACEHOLDERS.get(self.field.kind, "")
        control.propose("" if answer else self._draft.show(self.field), example)
        if not control.has_focus:
            control.put(answer)

    @property
    def _choice_help(self) -> str:
        """The help text for the selected value, or an empty string if the control already shows it."""
        is_inline = isinstance(self.control, Choice) and not self.field.question
        return self.field.describe(self.control.value).help if is_inline else ""

    def follow(self) -> None:
        """Update the control from the draft, without overwriting text that the user is typing."""
        if isinstance(self.control, Choice):
            self.control.show(self._draft.show(self.field))
        else:
            self._fill(self.control)

    def rebind(self, field: Field) -> None:
        """Reuse the row for another field of the same kind, such as the same setting in another organization."""
        moved = field.path != self.field.path
        self.field = field
        with_help(self, help_text(field))
        if isinstance(self.control, ListedChoice):
            self.control.describe = field.describe
            self.control.refresh()
        elif isinstance(self.control, Choice):
            self.control.choices = field.choices or self.control.choices
        elif moved:
            self.control.put(self.shown())
        self.follow()

    def show_feedback(self, problems: Sequence[PresetProblem], note: Note | None = None) -> None:
        """Show the first problem below the field.

        If there is none, show the note or the help for the selected value.
        """
        first_problem: PresetProblem | None = next(iter(problems), None)
        if (first_problem, note, self._choice_help) == self._shown_feedback:
            return
        self._shown_feedback = (first_problem, note, self._choice_help)
        if first_problem is not None:
            self.show_message(draw_field_problem(first_problem))
        elif note is not None:
            state, note_text = note
            self.show_message(Content.styled(f"{glyph(state)} {note_text}", theme_style(style(state))))
        elif self._choice_help:
            self.show_message(Content.styled(self._choice_help, "$text-muted"))
        elif self._problem is not None:
            self._problem.display = False
        is_wrong = first_problem is not None and first_problem.severity == "error"
        self.set_class(is_wrong, "-wrong", update=self.is_attached)
        self.refresh()

    def show_message(self, content: Content) -> None:
        """Show a problem or note below the control."""
        if self._problem is None:
            self._problem = Static(content, classes="problem")
            if self.is_mounted:
                self.mount(self._problem)
            return
        self._problem.update(content)
        self._problem.display = True


def draw_field_problem(problem: PresetProblem, place: str = "") -> Content:
    """Render an error or warning about an answer, prefixed with its symbol and `place`."""
    text = f"{glyph(problem.severity)} {place}{problem.message}"
    return Content.styled(text, "$error" if problem.severity == "error" else "$warning")


def _resume_typing(widget: Widget) -> None:
    """Restore the focus to a field that was recreated while the user was typing, without selecting its text."""
    if isinstance(widget, TypedField):
        widget.select_on_focus = False
        widget.cursor_position = len(widget.value)
    widget.screen.set_focus(widget)
    widget.call_later(setattr, widget, "select_on_focus", True)


def help_text(field: Field) -> str:
    """Return a field's help text, including its description and input instructions."""
    paragraphs = [field.help or field.label]
    if field.question:
        values = "\n".join(f"{field.describe(choice).title}: {choice}" for choice in field.choices)
        paragraphs = [CHOICE_HELP, field.help] if field.path[0] == "~" else [CHOICE_HELP, field.help, values]
    if term := explain_term(field.path):
        paragraphs = [term, *map(str.lstrip, paragraphs)]
    if field.kind in _INSTRUCTIONS:
        paragraphs.append(_INSTRUCTIONS[field.kind])
    if field.default not in (None, "", False):
        paragraphs.append(f"Default: {field.describe(field.show(field.default)).title}.")
    if field.kind not in ("choice", "flag"):
        paragraphs.append("Type to replace a suggestion, or press Right to edit it.")
    if field.path[0] != "~":
        paragraphs.append(f"In the preset: {'.'.join(map(str, field.path))}")
    return "\n\n".join(dict.fromkeys(paragraphs))


class Form(VerticalScroll, can_focus=False):
    """A form that edits a draft through groups of fields. It leaves out those that `running` can't change."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", show=False, id="form.up"),
        Binding("down", "move(1)", show=False, id="form.down"),
    ]

    @dataclass
    class Changed(Message):
        """Posted when an answer changes."""

        path: YamlPath

    class AdvancedToggled(Message):
        """Posted when the advanced settings have been shown or hidden."""

    @dataclass
    class Accepted(Message):
        """Posted when the user presses Enter in a choice, whose answer may add or remove fields."""

        path: YamlPath

    class Completed(Message):
        """Posted when the user presses Enter in the last field."""

    def __init__(
        self,
        draft: Draft,
        groups: Sequence[FieldGroup] = (),
        *,
        running: RunningSettings | None = None,
        is_expanded: bool = False,
    ) -> None:
        super().__init__(id="form")
        self._draft = draft
        self._running_settings = running
        self._opened = is_expanded
        #: The ID of the widget that had focus before the advanced settings were expanded
        self._previous_focus: str | None = None
        self._shown: object = None
        self._rebuild_lock = asyncio.Lock()
        #: Fields that the user has edited. Other unanswered fields do not report a missing value until Next is pressed.
        self._touched: set[YamlPath] = set()
        #: Advanced fields that are shown because they had an answer or an error. They stay visible if the user clears them.
        self._revealed: set[YamlPath] = set()
        self._notes: dict[YamlPath, Note] = {}
        self.strict = False
        self._groups = self._drop_locked_fields(groups)

    # ------------------------------------------------------------ building

    def _drop_locked_fields(self, groups: Sequence[FieldGroup]) -> list[FieldGroup]:
        if self._running_settings is None:
            return list(groups)
        fields = [field for group in groups for field in group.fields]
        # While it is being typed, a new entry's name may briefly equal that of a running one.
        locked = self._running_settings.list_locked_paths(self._draft, fields) - self._touched
        return [replace(group, fields=tuple(f for f in group.fields if f.path not in locked)) for group in groups]

    def compose(self) -> ComposeResult:
        """Create the initial fields together with the screen, because mounting them later would cause a second layout."""
        self._shown = self._compute_shape()
        yield from self._make_widgets()

    def on_mount(self) -> None:
        """Show any errors in the existing answers."""
        self.call_after_refresh(self.refresh_bindings)
        self.evaluate()

    async def show(self, groups: Sequence[FieldGroup]) -> None:
        """Show the given field groups, reusing the existing rows if the fields are of the same kinds as before."""
        async with self._rebuild_lock:
            self._groups = self._drop_locked_fields(groups)
            if self._compute_shape() == self._shown:
                self._rebind_rows()
            else:
                await self._rebuild_rows()
        self.evaluate()

    def _rebind_rows(self) -> None:
        contents = self._group_into_cards()
        fields = [field for _, card_fields in contents for field in card_fields]
        cards = list(self.query(Card))
        rows = list(self.query(FieldRow))
        if (len(cards), len(rows)) != (len(contents), len(fields)):
            return  # the screen is closing, and Textual removes the innermost widgets first
        for card, (title, _) in zip(cards, contents, strict=True):
            card.border_title = title
        for row, field in zip(rows, fields, strict=True):
            row.rebind(field)

    async def _rebuild_rows(self) -> None:
        self._shown = self._compute_shape()
        focused = self.screen.focused.id if self.screen.focused is not None and self.has_focus_within else None
        with self.app.batch_update():
            await self.remove_children()
            await self.mount_all(self._make_widgets())
        self.refresh_bindings()
        if focused:
            for widget in self.query(f"#{focused}"):
                _resume_typing(widget)

    def _make_widgets(self) -> list[Widget]:
        widgets: list[Widget] = [
            Card(title, *(FieldRow(field, self._draft, self._answer) for field in fields))
            for title, fields in self._group_into_cards()
        ]
        hidden = [f for group in self._groups for f in group.fields if f.advanced and f.path not in self._revealed]
        if hidden or (self._opened and widgets):
            widgets.append(More([field.label for field in hidden], self._opened))
        return widgets

    def _group_into_cards(self) -> list[tuple[Content, list[Field]]]:
        return group_into_cards(
            replace(group, fields=tuple(self._list_visible_fields(group))) for group in self._groups
        )

    def _list_visible_fields(self, group: FieldGroup) -> list[Field]:
        fields = group.fields
        invalid_paths = set(map(place, self._draft.evaluate().errors))
        self._revealed.update(f.path for f in fields if f.path in invalid_paths)
        self._revealed.update(f.path for f in fields if self._draft.find_answer(f.path) is not None)
        return [f for f in fields if self._opened or not f.advanced or f.is_featured or f.path in self._revealed]

    def _compute_shape(self) -> object:
        """Return the kinds and labels of the visible fields, and the number of all. While these stay, so do the rows."""
        cards = [
            [(f.kind, f.label, f.question and (f.choices, f.folded)) for f in fields]
            for _, fields in self._group_into_cards()
        ]
        return cards, sum(len(group.fields) for group in self._groups)

    @property
    def is_expanded(self) -> bool:
        """Whether the advanced settings are shown."""
        return self._opened

    async def toggle(self) -> None:
        """Expand the advanced settings and focus the first one, or collapse them and restore the previous focus."""
        async with self._rebuild_lock:
            earlier_paths = {row.field.path for row in self.query(FieldRow)}
            focused = self.screen.focused
            self._opened = not self._opened
            await self._rebuild_rows()
        self.post_message(self.AdvancedToggled())
        self.evaluate()
        new_rows = [row for row in self.query(FieldRow) if row.field.path not in earlier_paths]
        if new_rows:
            self._previous_focus = focused.id if focused is not None else None
            self.screen.set_focus(new_rows[0].control, scroll_visible=False)
            self.call_after_refresh(self.scroll_to_widget, new_rows[0], top=True, animate=False)
        elif focused is None or self.screen.focused is None or self.screen.focused.id != focused.id:
            for widget in self.screen.query(f"#{self._previous_focus}") if self._previous_focus else self.query(More):
                _resume_typing(widget)

    async def on_more_toggled(self, event: More.Toggled) -> None:
        event.stop()
        await self.toggle()

    # ------------------------------------------------------------ answering

    def on_input_changed(self, event: Input.Changed) -> None:
        """Stop the event from bubbling, because the answer is already in the draft."""
        event.stop()

    def on_choice_changed(self, event: Choice.Changed) -> None:
        event.stop()
        self._answer(event.choice.query_ancestor(FieldRow), event.value or "")

    def take_highlighted(self) -> str | None:
        """Store the option that the user has moved the cursor to as its field's answer, and return it."""
        for choice in self.query(ListedChoice):
            value = choice.take_highlighted()
            if value is None:
                continue
            if value != FOLDED:
                self._answer(choice.query_ancestor(FieldRow), value)
            return value
        return None

    def _answer(self, row: FieldRow, text: str) -> None:
        if isinstance(row.control, TypedField) and text == row.shown():
            return
        self._draft.set(row.field.path, row.field.read(text))
        self._touched.add(row.field.path)
        self._notes.pop(row.field.path, None)
        self.post_message(self.Changed(row.field.path))

    def on_input_submitted(self, event: Input.Submitted) -> None:
        event.stop()
        self.focus_next_field(event.input.query_ancestor(FieldRow).field.path)

    def on_choice_accepted(self, event: Choice.Accepted) -> None:
        event.stop()
        self.post_message(self.Accepted(event.choice.query_ancestor(FieldRow).field.path))

    def focus_next_field(self, path: YamlPath) -> None:
        """Focus the field after the one at `path`, or post `Completed` if that is the last one."""
        rows = list(self.query(FieldRow))
        next_index = next((index + 1 for index, row in enumerate(rows) if row.field.path == path), len(rows))
        if next_index < len(rows):
            self.screen.set_focus(rows[next_index].control)
        else:
            self.post_message(self.Completed())

    def action_move(self, by: int) -> None:
        """Focus the previous or next field. Moving up from the first field focuses the screen's list or table."""
        move_focus(self, by)

    def on_descendant_blur(self, event: events.DescendantBlur) -> None:
        """Validate a field when the user leaves it, and restore its suggested value if it is empty."""
        row = next((node for node in event.widget.ancestors if isinstance(node, FieldRow)), None)
        if row is not None and self._is_touched(row.field.path):
            row.follow()
            self.evaluate()

    # ------------------------------------------------------------ validation

    def evaluate(self) -> None:
        """Validate the draft, and update every row with its answer and errors."""
        validation = self._draft.evaluate()
        for row in self.query(FieldRow):
            row.follow()
            path = row.field.path
            row.show_feedback(self._list_problems_at(validation, path), self._notes.get(path))

    def _list_problems_at(self, validation: ValidationResult, path: YamlPath) -> list[PresetProblem]:
        problems = sorted(validation.at(path), key=lambda p: p.severity != "error")
        return problems if self.strict or self._is_touched(path) else [p for p in problems if "missing" not in p.code]

    def _is_touched(self, path: YamlPath) -> bool:
        return path in self._touched or self._draft.find_answer(path) is not None

    def note(self, path: YamlPath, state: str, text: str) -> None:
        """Show a note below a field until its answer changes."""
        self._notes[path] = (state, text)

    def find_invalid_row(self) -> FieldRow | None:
        """Return the first row that has an error, or None."""
        return next((row for row in self.query(FieldRow) if row.has_class("-wrong")), None)

    def focus_first(self, path: YamlPath | None = None) -> None:
        """Focus the field at `path`, or the first field if there is no such field."""
        rows = list(self.query(FieldRow))
        for row in ([row for row in rows if row.field.path == path] or rows)[:1]:
            self.screen.set_focus(row.control)
