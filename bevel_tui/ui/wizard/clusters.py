"""The wizard's Clusters step, for choosing where the network runs, selecting contexts and naming the clusters."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from contextlib import aclosing
from dataclasses import replace
from typing import ClassVar, cast

from rich.text import Text
from textual import events, on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.message import Message
from textual.widgets import DataTable, Static

from bevel_tui import api
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.choices import START_ENTRIES
from bevel_tui.network.wizard.labels import Label
from bevel_tui.records.errors import BevelError
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.activity import activity, show_activity
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.choice import Choice, move_focus
from bevel_tui.ui.widgets.dialog import show_errors
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.widgets.table import Table
from bevel_tui.ui.wizard.context_rows import column_widths, context_cells, context_details
from bevel_tui.ui.wizard.drafts import Source
from bevel_tui.ui.wizard.preview import MIN_WIDTH_FOR_SIDE_PREVIEW
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step_screen import StepFactory, StepScreen
from bevel_tui.views.findings.problems import format_error

#: Seconds to batch survey results before drawing them
_BATCH_SECONDS = 0.05
#: The widths of a step and of the preview including margins, which must match wizard.tcss
_PAGE = 150
_PREVIEW = 41
#: With up to this many contexts, a small terminal has room for the drawing.
_FEW_CONTEXTS = 4
_SOURCES = {"own": START_ENTRIES["new"], "local": START_ENTRIES["local"], "simulated": START_ENTRIES["sandbox"]}


class SourceChoice(Choice):
    """The selector for using the user's own clusters, local clusters or simulated ones."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("down", "screen.focus_contexts", show=False, id="form.down")]


class ContextTable(Table):
    """The table of kubeconfig contexts.

    Clicking a checkbox or the row under the cursor toggles that context. Clicks never advance to the next step.
    """

    class Ticked(Message):
        """Posted when the user clicks to select or deselect the context under the cursor."""

    def action_cursor_up(self) -> None:
        """Move the cursor up, or focus the selector above the table when on the first row."""
        if self.cursor_row > 0:
            super().action_cursor_up()
        else:
            move_focus(self, -1)

    def on_click(self, event: events.Click) -> None:
        """Move the cursor to the clicked row.

        Toggle the row if its checkbox was clicked or the cursor was already on it.
        """
        event.prevent_default()
        event.stop()
        row = event.style.meta.get("row", -1)
        column = event.style.meta.get("column", -1)
        if 0 <= row < self.row_count:
            is_tick = row == self.cursor_row or column in (0, 1)  # the name acts as the checkbox's label
            self.move_cursor(row=row)
            if is_tick:
                self.post_message(self.Ticked())


class ClustersScreen(StepScreen):
    """Shows a table of contexts, with details and settings for the context under the cursor."""

    section_id = "clusters"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("space", "use", "Select", id="clusters.use", tooltip="Select or deselect the cluster under the cursor"),
        Binding("L", "login", "Log in", id="clusters.login", tooltip="Log in with this context's credential plugin"),
        Binding("slash", "open_filter", "Filter", id="filter", tooltip="Filter the contexts"),
        Binding("ctrl+s", "save", "Save", show=False, id="wizard.save", tooltip="Save the answers as a preset"),
        Binding("ctrl+l", "again", "Refresh", id="clusters.again", tooltip="Query all clusters again"),
    ]

    def __init__(
        self, setup: Setup, create_step: StepFactory, *, editing: bool = False, focus: YamlPath | None = None
    ) -> None:
        super().__init__(setup, create_step, editing=editing, focus=focus)
        self._updated_contexts: set[str] = set()
        #: the visible columns and their widths
        self._widths: dict[str, int] = {}
        #: Unreachable contexts, which are moved to the end of the table
        self._unreachable: set[str] = set()
        self._switching = asyncio.Lock()

    def _list_sources(self) -> list[str]:
        """Return the available cluster sources. There are none for a deployed network or a consortium, which cannot be moved."""
        hooks = self.setup.hooks
        if self.draft.find_answer(("name",)) in self.setup.deployed or self.draft.is_joining or self.draft.has_partners:
            return []
        return ["own", *(["local"] if hooks.deploy else []), *(["simulated"] if hooks.sandbox else [])]

    def content(self) -> ComposeResult:
        sources = self._list_sources()
        if len(sources) > 1:
            choice = SourceChoice(sources, self.setup.source, describe=_describe_source, id="source")
            yield with_help(
                choice, "Press Left or Right to choose where the network runs. Your other answers are kept."
            )
        with Vertical(id="split"):
            yield with_help(
                ContextTable(
                    id="contexts",
                    title=Content.styled(_JOINING if self.draft.is_joining else self.section.sentence, "bold"),
                ),
                "\n\nSelect clusters with Space, then press Enter. The first one hosts the founder.\n\n"
                "bevel-tui reads all contexts in your kubeconfig in parallel. It changes nothing in the clusters and never "
                "writes kubeconfig files.",
            )
            yield Card("", Static("", id="about"), Form(self.draft, running=self.setup.running), id="side")

    def on_mount(self) -> None:
        self.table.refill = self._filter_contexts
        self._load_contexts()
        self.set_focus(self.table)

    def count_spare_lines(self) -> int:
        if not self.draft.clusters:
            return 0
        return 6 if len(self.setup.rows) <= _FEW_CONTEXTS else 1

    def _load_contexts(self) -> None:
        empty_message = _NO_CLUSTERS
        try:
            if self.setup.source != "local":
                self._read_contexts()
        except BevelError as error:
            empty_message = Content(format_error(error))
        self.setup.add_unknown()
        if len(self.setup.rows) == 1 and not self.draft.contexts:
            self.setup.preselect(list(self.setup.rows))
        self._unreachable = self._find_dead_contexts()
        self._fill_table(self._choose_columns())
        if self.draft.contexts:
            first = ("clusters", self.draft.own_indexes[0])
            self.select_entry(self._focus if self._focus is not None and len(self._focus) > 1 else first)
        if not self.table.row_count:
            self.query_one("#side").border_title = None
            self.query_one("#about", Static).update(empty_message)
        self.call_after_refresh(self._survey_if_needed)

    def _read_contexts(self) -> None:
        """Load the kubeconfig's contexts, keeping completed survey results for servers that have not changed."""
        for row in api.contexts(self.setup.kubeconfig):
            earlier_row = self.setup.rows.get(row.context)
            if earlier_row is None or earlier_row.server != row.server or not earlier_row.complete:
                self.setup.record_survey_row(row)

    def select_entry(self, root: YamlPath) -> None:
        """Move the cursor to the context of the cluster at the preset path `root`."""
        context = self.draft.clusters[int(root[1])].get("context")
        order = self._list_visible_contexts()
        if context in order:
            self.table.move_cursor(row=order.index(str(context)))

    def _fill_table(self, columns: dict[str, int]) -> None:
        table = self.table
        self._widths = columns
        with self.prevent(DataTable.RowHighlighted):
            order = self._list_visible_contexts()
            current = self.current
            # If the user has not moved the cursor, keep it at the top.
            is_followed = current in order and (table.cursor_row > 0 or current in self.draft.contexts)
            table.clear(columns=True)
            for name, width in columns.items():  # without widths, Textual would briefly show truncated cells
                table.add_column(name, key=name, width=width)
            for context in order:
                table.add_row(*self._make_cells(context), key=context)
            table.move_cursor(row=order.index(str(current)) if is_followed else 0)
        table.styles.max_height = max(5, len(self.setup.rows) + 3)  # 3 lines for the column titles and the border

    def _find_dead_contexts(self) -> set[str]:
        return {name for name, row in self.setup.rows.items() if row.state == "dead"} - set(self.draft.contexts)

    def _filter_contexts(self) -> None:
        self._fill_table(self._widths)
        self.call_later(self._show_fields)

    def _choose_columns(self) -> dict[str, int]:
        width = min(self.app.size.width, _PAGE)
        room = (
            width - 6 - (_PREVIEW if width >= MIN_WIDTH_FOR_SIDE_PREVIEW else 0)
        )  # minus the border and the scrollbar
        return column_widths(room, self.setup.rows.values())

    def on_resize(self) -> None:
        columns = self._choose_columns()
        if columns != self._widths:
            self._fill_table(columns)
        self._show_context()

    def _survey_if_needed(self) -> None:
        if any(not row.complete for row in self.setup.rows.values()):
            self.survey()

    def _list_visible_contexts(self) -> list[str]:
        """Return the contexts that match the filter, in display order."""
        pattern = self.table.pattern
        rows = self.setup.rows.values()
        matching = [row.context for row in rows if is_match(f"{row.context} {row.server} {row.provider}", pattern)]
        return sorted(matching, key=self._unreachable.__contains__)

    @property
    def table(self) -> Table:
        """The table of contexts."""
        return self.query_one("#contexts", Table)

    # ------------------------------------------------------------ the source

    def on_choice_changed(self, event: Choice.Changed) -> None:
        if isinstance(event.choice, SourceChoice):
            self._switch_source(event.choice)

    @work(group="source")
    async def _switch_source(self, choice: SourceChoice) -> None:
        """Switch to the selected cluster source.

        Switches run one at a time, because the user may select another source while simulated clusters are starting.
        """
        async with self._switching:
            source = cast("Source", choice.value)
            if source == self.setup.source:
                return
            self.workers.cancel_group(self, "survey")
            self._updated_contexts.clear()
            with show_errors(self.app), show_activity(self.app, "Preparing the clusters"):
                await self.setup.choose_source(source)
            if choice.value == source:
                choice.show(self.setup.source)  # reverts the selection if switching failed
            self._load_contexts()
            await self.answered(())

    def on_choice_accepted(self) -> None:
        self.action_focus_contexts()

    def action_focus_contexts(self) -> None:
        self.set_focus(self.table)

    def on_screen_resume(self) -> None:
        """Update the source selector, because the review step may have switched to simulated or local clusters."""
        for choice in self.query(SourceChoice):
            if choice.value != self.setup.source and not self._switching.locked():
                choice.show(self.setup.source)
                self._load_contexts()

    # ------------------------------------------------------------ the survey

    @activity("Reading the clusters", group="survey", restarts=True)
    async def survey(self, *names: str) -> None:
        """Query the named clusters (all by default) and show each result as it arrives."""
        try:
            async with aclosing(api.look(self.setup.kubeconfig, names or None)) as rows:
                async for row in rows:
                    self.setup.record_survey_row(row)
                    if not self._updated_contexts:
                        self.set_timer(_BATCH_SECONDS, self._show_survey_results)
                    self._updated_contexts.add(row.context)
        except BevelError as error:
            self.notify(error.message, severity="error")
        self._show_survey_results()

    def _show_survey_results(self) -> None:
        """Draw the survey results that arrived since the last call.

        Batching keeps the UI fast with hundreds of rows.
        """
        if not self.query("#contexts"):  # the wizard is closing
            return
        updated = self._updated_contexts
        self._updated_contexts = set()
        columns = self._choose_columns()
        previously_unreachable = self._unreachable
        self._unreachable = self._find_dead_contexts()
        if columns != self._widths or previously_unreachable != self._unreachable:
            self._fill_table(columns)
            self.call_later(self._show_fields)
        self._update_rows(updated)
        if self.current in updated:
            self._show_context()
        if any(self.setup.rows[context].complete and context in self.draft.contexts for context in updated):
            self.call_later(self.answered, ())
            step = self.app.screen
            if step is not self and isinstance(step, StepScreen):  # its proposals depend on the survey too
                step.call_later(step.answered, ())

    def _update_rows(self, contexts: Iterable[str]) -> None:
        table = self.table
        for context in (context for context in contexts if context in table.rows):
            for name, old_cell, cell in zip(
                self._widths, table.get_row(context), self._make_cells(context), strict=True
            ):
                if cell != old_cell:
                    table.update_cell(context, name, cell)

    def _make_cells(self, context: str) -> tuple[Text, ...]:
        return context_cells(self.setup.rows[context], self._widths, used=context in self.draft.contexts)

    # ------------------------------------------------------------ the row under the cursor

    @property
    def current(self) -> str | None:
        """The context under the cursor."""
        return self.table.selected_key

    async def on_data_table_row_selected(self, _event: DataTable.RowSelected) -> None:
        """Go to the next step, or select the cluster under the cursor if none is selected yet."""
        if self.draft.contexts:
            self.action_next()
        else:
            await self.action_use()

    async def complete_form(self) -> None:
        """Go to the next selected cluster, or to the next step after the last cluster."""
        index = self._find_cluster_index()
        if index is None or index + 1 >= len(self.draft.contexts):
            self.action_next()
            return
        following = self.draft.contexts[index + 1]
        with self.prevent(DataTable.RowHighlighted):
            if following not in self._list_visible_contexts():
                self.table.filter_by("")
            self.table.move_cursor(row=self._list_visible_contexts().index(following))
        await self._show_fields()
        self.query_one(Form).focus_first()

    @on(DataTable.RowHighlighted)
    async def _show_fields(self) -> None:
        self._show_context()
        index = self._find_cluster_index()
        groups = self.section.groups(self.draft)
        form = self.query_one(Form)
        await form.show([replace(groups[index], title="")] if index is not None else ())
        form.display = index is not None
        self.table.call_after_refresh(self.table.show_cursor_row)  # the details may now cover the cursor's row

    def _find_cluster_index(self) -> int | None:
        return self.draft.contexts.index(self.current) if self.current in self.draft.contexts else None

    def _show_context(self) -> None:
        row = self.setup.rows.get(self.current or "")
        if row is not None:
            self.query_one("#side").border_title = Content(row.context)
            self.query_one("#about", Static).update(context_details(row, low=self.app.size.height < 30))
            self.refresh_bindings()

    async def answered(self, path: YamlPath) -> None:
        """Update the checkboxes, details and fields after an answer has changed."""
        table = self.table
        for context in self._list_visible_contexts():
            if context in table.rows:
                table.update_cell(context, "Use", self._make_cells(context)[0])
        await self._show_fields()
        self.show_answers()

    def show_answers(self) -> None:
        """Show the number of selected clusters below the table."""
        super().show_answers()
        count = f"Space selects, Enter continues · {len(self.draft.contexts)} of {len(self.setup.rows)} selected"
        self.table.border_subtitle = count if self.setup.rows else None

    # ------------------------------------------------------------ actions

    @on(ContextTable.Ticked)
    async def action_use(self) -> None:
        current = self.current
        if current is None:
            return
        row = self.setup.rows[current]
        picked = list(self.draft.contexts)
        if current in picked:
            picked.remove(current)
        else:
            duplicate = next((name for name in row.same_as if name in picked), None)
            if duplicate is not None:
                self.notify(f"{current} and {duplicate} are the same cluster.", severity="warning")
                return
            if row.state == "dead":
                self.notify(f"{current} is selected, but it must be reachable when you deploy.", severity="warning")
            picked = [current] if self.draft.is_joining else [*picked, current]
        self.draft.pick(picked)
        await self.answered(())

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Show the "Log in" key only if the context under the cursor needs a login."""
        if action == "login":
            row = self.setup.rows.get(self.current or "") if self.is_mounted and self.query("#contexts") else None
            return row is not None and (row.state == "login" or (row.state == "dead" and row.has_plugin))
        return super().check_action(action, parameters)

    @activity("Logging in", restarts=True)
    async def action_login(self) -> None:
        """Log in to the context under the cursor and then query its cluster, without blocking the screen."""
        current = self.current
        if current is None:
            return
        try:
            await api.log_in(current, self.setup.kubeconfig)
        except BevelError as error:
            self.notify(" ".join((error.message, *error.details)), severity="error", timeout=10)
            return
        self.survey(current)

    def action_again(self) -> None:
        self.survey()

    def find_error(self) -> str | None:
        """Return an error message unless at least one cluster is selected and all selected clusters are valid."""
        if self._switching.locked():
            return "The simulated clusters are still starting."
        if not self.draft.contexts:
            return _NONE_SELECTED if self.table.row_count else _NO_CONTEXTS
        message = super().find_error()
        if message:
            self._select_invalid_cluster()
        return message

    def _select_invalid_cluster(self) -> None:
        """Move the cursor to the first cluster with an error, so that the invalid field is visible."""
        for problem in questions.errors_of(self.section, self.draft):
            if problem.path[1:]:
                context = self.draft.clusters[int(problem.path[1])].get("context")
                if context != self.current and context in self._list_visible_contexts():
                    self.select_entry(problem.path)
                    return


def _describe_source(source: str) -> Label:
    return Label(_SOURCES[source].title, _SOURCES[source].help)


_JOINING = "Which of your clusters runs your organization?"
_NONE_SELECTED = "Select at least one cluster by clicking its box or pressing Space."
_NO_CONTEXTS = "Your kubeconfig has no contexts. Set KUBECONFIG, or choose simulated clusters above the list."
_NO_CLUSTERS = Content.assemble(
    ("No clusters were found.\n\n", "bold"),
    "bevel-tui reads the files listed in KUBECONFIG, or ~/.kube/config. "
    "To try bevel-tui without a cluster, choose simulated clusters above.",
)
