"""The base class for the wizard's steps, which provides navigation and saving. The answers are stored in `Setup`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import ClassVar, Literal, Protocol, cast

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.widget import Widget
from textual.widgets import Static

from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.labels import FOLDED
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.form import Form, More
from bevel_tui.ui.wizard.preview import MIN_WIDTH_FOR_SIDE_PREVIEW, NetworkPreview
from bevel_tui.ui.wizard.saving import PresetSaver
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.views.review.draft_drawing import describe_draft
from bevel_tui.views.review.drawing import Drawing

#: Replaces Next on the pages that the review opens
DONE = Binding("ctrl+n", "next", "Done", id="wizard.next", tooltip="Keep the changes and return to the review")


class Steps(Widget):
    """The progress line that lists all steps. When space is short, only the current step is shown by name."""

    def __init__(self, section_id: str) -> None:
        super().__init__(id="steps")
        self._steps: list[questions.Section] = []
        self._current_id = section_id
        #: The columns that each step occupies
        self._spans: list[tuple[range, str]] = []
        self._ids_with_errors: set[str] = set()

    def show(self, steps: list[questions.Section], ids_with_errors: set[str]) -> None:
        """Set the steps. Errors are only marked before the current one."""
        if (steps, ids_with_errors) != (self._steps, self._ids_with_errors):
            self._steps = steps
            self._ids_with_errors = ids_with_errors
            self.refresh()

    def render(self) -> Content:
        """Render the steps by name if they fit, and otherwise by number."""
        for joint in (" ─── ", "›") if self.size.width >= 100 else ("›",):
            line = self._draw_step_line(joint, names=True)
            if line.cell_length <= self.size.width:
                return line
        return self._draw_step_line("›", names=False)

    def on_click(self, event: events.Click) -> None:
        for columns, section in self._spans:
            if event.x - 1 in columns:
                cast("StepScreen", self.screen).visit(section)

    def _draw_step_line(self, joint: str, *, names: bool) -> Content:
        line = Content("")
        self._spans = []
        position = next((index for index, step in enumerate(self._steps) if step.id == self._current_id), -1)
        for index, section in enumerate(self._steps):
            if index:
                line += Content.styled(joint, "$primary" if index <= position else "$text-muted")
            start = line.cell_length
            title = f" {section.title if names else index + 1} "
            if index == position:
                line += Content.styled(f" {section.title} ", "bold $background on $primary")
            elif index < position:
                sign = (" ✗", "bold $error") if section.id in self._ids_with_errors else (" ✓", "$success")
                line += Content.assemble(sign, title)
            else:
                line += Content.styled(title, "$text-muted")
            self._spans.append((range(start, line.cell_length), section.id))
        return line


class StepButton(Static):
    """A clickable button that runs a screen action. It is not focusable, because each action also has a key."""

    ALLOW_SELECT = False

    def __init__(self, label: str, action: str) -> None:
        super().__init__(Content(label), id=f"button-{action}")
        self._action = action

    async def on_click(self) -> None:
        await self.screen.run_action(self._action)


class StepFactory(Protocol):
    """Creates the screen of any step. A step is given one, because the steps open each other."""

    def __call__(
        self, section_id: str, setup: Setup, *, editing: bool = False, focus: YamlPath | None = None
    ) -> StepScreen:
        """Return the screen for a section."""


class StepScreen(BaseScreen):
    """The base class for a wizard step.

    `editing` means that the step was opened from the review, to which Next then returns. `focus` is the path of the
    field to focus first.
    """

    section_id = ""
    min_width_for_side_preview = MIN_WIDTH_FOR_SIDE_PREVIEW
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Next", id="wizard.next", tooltip="Go to the next step"),
        Binding("ctrl+r", "review", "Review", show=False, id="wizard.review", tooltip="Skip to the review"),
        # Priority overrides Ctrl+E (end of line) in text fields, where the End key still works.
        Binding(
            "ctrl+e", "more", "Advanced", id="wizard.more", tooltip="Show or hide advanced settings", priority=True
        ),
        Binding("ctrl+s", "save", "Save", id="wizard.save", tooltip="Save the answers as a preset"),
    ]

    def __init__(
        self, setup: Setup, create_step: StepFactory, *, editing: bool = False, focus: YamlPath | None = None
    ) -> None:
        super().__init__()
        self.setup = setup
        self.create_step = create_step
        self.heading = self.heading or self.section.title
        self.editing = editing
        self._focus = focus
        self._shown_before = False
        self._pending_paths: set[YamlPath] = set()
        #: The questions that this step had when it was last drawn, except for the advanced ones
        self._drawn_paths: list[YamlPath] = []
        self._beginning = setup.restart_count

    @property
    def is_outdated(self) -> bool:
        is_finished_step = self.setup.running is not None and not self.editing and self.section_id != "review"
        return is_finished_step or self._beginning != self.setup.restart_count

    # ------------------------------------------------------------ content

    @property
    def draft(self) -> Draft:
        """The user's answers."""
        return self.setup.draft

    @property
    def section(self) -> questions.Section:
        """The section that defines this step's questions."""
        return questions.SECTIONS[self.section_id]

    def list_groups(self) -> Sequence[questions.FieldGroup]:
        """Return the questions to show."""
        return self.section.groups(self.draft)

    def body(self) -> ComposeResult:
        self.set_class(self.app.size.width >= self.min_width_for_side_preview, "-beside", update=False)
        self.set_class(self.editing, "-editing", update=False)
        with Vertical(id="page"):
            yield Steps(self.section_id)
            with Vertical(id="columns"):
                title = "Your network" if self.section_id == "review" else "Proposed network"
                preview = NetworkPreview(title, self.min_width_for_side_preview)
                preview.can_focus = self.section_id == "review"  # in other steps, Tab only visits the questions
                yield preview
                with Vertical(id="questions"):
                    yield from self.content()
            with Horizontal(id="buttons"):
                yield StepButton("‹ Back", "back")
                yield Static(id="between-buttons")
                if not self.draft.is_joining:
                    yield StepButton("Save as a preset", "save")
                yield StepButton(self._name_next_step(), "next")

    def _name_next_step(self) -> str:
        if self.section_id == "review":
            return "Deploy… ›"
        return "Done ›" if self.editing else "Next ›"

    def content(self) -> ComposeResult:
        """Yield the widgets for this step's questions."""
        yield from ()

    def on_mount(self) -> None:
        self.show_answers()

    def on_unmount(self) -> None:
        """Save the draft once more, so that the last keystrokes are not lost."""
        if not self.is_outdated:
            self.setup.store_draft()

    def show_answers(self) -> None:
        """Update everything outside the forms after an answer has changed."""
        self.header.network = str(self.draft.get(("name",))) if self.draft.clusters else ""
        self.header.simulated = self.setup.is_simulated
        self._drawn_paths = self._list_basic_paths()
        self.header.crumbs = () if self.editing else tuple(filter(None, [self.setup.describe_step(self.section_id)]))
        ids_with_errors = {questions.section_of(error, self.draft).id for error in self.draft.evaluate().errors}
        self.query_one(Steps).show(questions.list_steps(self.draft), ids_with_errors)
        self._draw_network()
        if self.is_current:
            self.setup.store_draft("review" if self.editing else self.section_id)

    def _list_basic_paths(self) -> list[YamlPath]:
        return [field.path for field in self.section.list_fields(self.draft) if not field.advanced]

    @on(events.Resize)
    @on(Form.AdvancedToggled)
    def _draw_network(self) -> None:
        self.set_class(self.app.size.width >= self.min_width_for_side_preview, "-beside")
        is_expanded = any(form.is_expanded for form in self.query(Form))
        spare_lines = min(1, self.count_spare_lines()) if is_expanded else self.count_spare_lines()
        self.query_one(NetworkPreview).show_network(self.describe_network(), spare_lines, self.draw_notices)

    def count_spare_lines(self) -> int:
        """Return how many lines the questions leave for the preview on a terminal of 24 lines."""
        return 0

    def describe_network(self) -> Drawing:
        """Return the drawing for the preview."""
        return describe_draft(self.draft)

    def draw_notices(self, canvas: Canvas) -> list[Line]:
        """Return the lines that replace the drawing's verdict, if it is beside the questions."""
        return []

    def on_network_preview_opened(self, event: NetworkPreview.Opened) -> None:
        """Go to the settings of the cluster or organization that was opened in the preview."""
        section_id: Literal["organizations", "clusters"] = "organizations" if event.part.organization else "clusters"
        names = self.draft.list_names(section_id)
        name = event.part.organization or event.part.cluster
        index = names.index(name) if name in names else 0
        if self.section_id == section_id:
            self.select_entry((section_id, index))
        else:
            self.app.push_screen(
                self.create_step(section_id, self.setup, editing=True, focus=(section_id, index, "name"))
            )

    def select_entry(self, root: YamlPath) -> None:
        """Move the cursor of the step's table to the cluster or organization at the preset path `root`."""

    def on_form_changed(self, event: Form.Changed) -> None:
        """Schedule an update of the answers that depend on the changed one."""
        event.stop()
        if event.path not in self._pending_paths:  # handle a burst of key presses only once
            self._pending_paths.add(event.path)
            self.call_later(self._handle_answer, event.path)

    async def _handle_answer(self, path: YamlPath) -> None:
        self._pending_paths.discard(path)
        await self.answered(path)

    async def on_form_accepted(self, event: Form.Accepted) -> None:
        event.stop()
        await self.answered(event.path)
        self.accept_choice(event.path)

    def accept_choice(self, path: YamlPath) -> None:
        """Go on after the user has pressed Enter in the choice at `path`."""
        self.query_one(Form).focus_next_field(path)

    def on_form_completed(self, event: Form.Completed) -> None:
        event.stop()
        self.call_next(self.complete_form)

    async def complete_form(self) -> None:
        """Go on after the user has pressed Enter in the last field."""
        self.action_next()

    async def answered(self, path: YamlPath) -> None:
        """Update the forms after the answer at `path` has changed."""
        for form in self.query(Form):
            await form.show(self.list_groups())
        self.show_answers()

    def unsaved(self) -> str | None:
        return self.setup.unsaved()

    def commands(self) -> Iterable[PaletteCommand]:
        """Yield a palette command for each of the other steps."""
        for place in self.places():
            yield PaletteCommand(f"Go to {place.title}", place.help, place.run)

    def places(self) -> Iterable[PaletteCommand]:
        """Yield a "Go to" entry for each of the other steps."""
        for section in () if self.editing or self.setup.running else questions.list_steps(self.draft):
            if section.id != self.section_id:
                yield PaletteCommand(section.title, section.sentence, partial(self.go, section.id))

    # ------------------------------------------------------------ navigation

    def find_error(self) -> str | None:
        """Return an error message if the step is incomplete, or None if it is complete.

        The message is empty if a field already shows the error.
        """
        form = self.query_one(Form)
        form.strict = True
        form.evaluate()
        own_errors = questions.errors_of(self.section, self.draft)
        if not own_errors:
            return None
        row = form.find_invalid_row()
        if row is not None:
            self.set_focus(row.control)
            row.scroll_visible(animate=False)
            return ""
        return own_errors[0].message

    def _take_highlighted(self) -> bool:
        """Store the option under the cursor as the answer. Return False if it only unfolds more options."""
        return all(form.take_highlighted() != FOLDED for form in self.query(Form))

    def action_next(self) -> None:
        """Go to the next step if this one has no errors, or return to the review if it was opened from there."""
        if not self._take_highlighted():
            return
        added = [path for path in self._list_basic_paths() if path not in self._drawn_paths]
        if added:
            self.call_later(self._show_question, added[0])
        else:
            self._leave_if_valid(questions.find_next_step(self.draft, self.section_id).id)

    async def _show_question(self, path: YamlPath) -> None:
        await self.answered(())
        self.query_one(Form).focus_first(path)

    def _leave_if_valid(self, section_id: str) -> None:
        message = self.find_error()
        if message:
            self.notify(message, title="Incomplete", severity="error", timeout=6)
        if message is not None:
            return
        self.app.clear_notifications()
        self.visit(section_id)

    def visit(self, section_id: str) -> None:
        """Go to the given step. If the current step was opened from the review, return to the review instead."""
        if self.editing:
            self.dismiss()
        elif section_id != self.section_id:
            self.go(section_id)

    def go(self, section_id: str) -> None:
        """Open a step, returning to its screen if it is already open."""
        self.app.clear_notifications()
        for depth, screen in enumerate(reversed(self.app.screen_stack)):
            if isinstance(screen, StepScreen) and screen.section_id == section_id and not screen.editing:
                for _ in range(depth):
                    self.app.pop_screen()
                return
        self.app.push_screen(self.create_step(section_id, self.setup))

    def on_screen_resume(self) -> None:
        """Refresh the answers, which may have been changed in another step."""
        if self._shown_before:
            self.setup.use_sandbox(
                self.setup.source == "simulated"
            )  # another network's dashboard may have changed this
            self.call_later(self.answered, ())
        self._shown_before = True

    def action_back(self) -> None:
        """Clear the filter if one is active, and otherwise go to the previous step."""
        if self.clear_filter():
            return
        self.app.clear_notifications()
        if self.editing:
            self.dismiss()
        else:
            super().action_back()

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Show the Advanced key only if the step has advanced settings."""
        if action == "more":
            return self.is_mounted and bool(self.query(More))
        if action == "save":  # a member's row is no preset
            return not self.draft.is_joining
        return super().check_action(action, parameters)

    async def action_more(self) -> None:
        await self.query_one(Form).toggle()

    def action_review(self) -> None:
        """Go to the review step, which lists any errors and links back to them."""
        if self._take_highlighted():
            self.visit(questions.list_steps(self.draft)[-1].id)

    def action_save(self, after: Callable[[], None] | None = None) -> None:
        """Save the preset, then call `after`."""
        PresetSaver(self.app, self.setup, after, on_change=partial(self.call_later, self.answered, ())).save()
