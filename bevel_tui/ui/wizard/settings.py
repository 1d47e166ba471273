"""The settings screen for a running network, which shows the effect of each edit.

Only common settings that can be changed are listed, but the search covers all of them. Each edit is previewed against
the clusters on its own, so that its row shows the effect of that edit alone. The review step shows the combined effect.
"""

from __future__ import annotations

import asyncio
import copy
from dataclasses import replace
from typing import TYPE_CHECKING, ClassVar, NamedTuple

from rich.text import Text
from textual import events, on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import DataTable, Static

from bevel_tui import api
from bevel_tui.network.wizard.answers import SWITCH, Draft
from bevel_tui.network.wizard.questions import FieldGroup
from bevel_tui.network.wizard.settings import Setting, describe_default, find_lock, list_settings
from bevel_tui.records.errors import BevelError
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.text.display.state_labels import clean, plural
from bevel_tui.ui.activity import activity
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.help import with_help
from bevel_tui.ui.themes import theme_style
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.widgets.table import Table, plain_cell
from bevel_tui.ui.wizard.saving import PresetSaver
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import create_step_screen
from bevel_tui.views.review.change_list import is_blocked
from bevel_tui.views.review.effects import list_effect_rows, rank_effects

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.plan_diff import Preview

_STYLES = {"✗": "bold red", "-": "bold red", "!": "yellow", "•": "", "…": "dim"}
#: Seconds to wait after the last key press before previewing an edit
_DEBOUNCE_SECONDS = 0.6
#: Each column's share of the table's width
_COLUMNS = {"Scope": 0.17, "Setting": 0.28, "Value": 0.22, "Effect": 0.33}


def _list_effects(preview: Preview) -> list[tuple[str, str]]:
    """Return a (symbol, text) pair for each effect of an edit, most severe first.

    Field paths are omitted because the edit's row already shows the field. A refused edit only gets its refusals.
    """
    refusals = [change for change in preview.changes if change.group == "refuse" and not change.is_effect]
    effects = tuple(replace(effect, path="") for effect in preview.effects)
    rows = [("-" if change.needs else "✗", change.cause) for change in refusals]
    if is_blocked(preview):
        return [*dict.fromkeys(rows), *rank_effects(effect for effect in effects if effect.is_guarded)]
    return [*dict.fromkeys(rows), *list_effect_rows(replace(preview, effects=effects))]


class _Edit(NamedTuple):
    """The field that is being edited, and its answer before the edit."""

    key: str
    previous_answer: object


class SettingsTable(Table):
    """The table of settings, in which a single click starts editing a row."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "screen.edit", "Edit", id="choice.open", tooltip="Change the setting"),
        Binding("backspace,delete", "screen.undo", "Undo", id="choice.clear", tooltip="Revert to the running value"),
    ]

    async def on_click(self, event: events.Click) -> None:
        event.prevent_default()
        row = event.style.meta.get("row", -1)
        if 0 <= row < self.row_count:
            self.move_cursor(row=row)
            await self.screen.run_action("edit")


class SettingsScreen(BaseScreen):
    """Edits `setup.draft`, which must describe one of the networks in `setup.deployed`."""

    heading = "Edit"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Review", id="wizard.next", tooltip="Review and deploy the changes"),
        Binding("slash", "open_filter", "Search", id="filter", tooltip="Search the settings"),
        Binding("ctrl+s", "save", "Save", id="wizard.save", tooltip="Save the answers as a preset"),
        Binding("ctrl+o", "jump", show=False, id="jump"),
    ]

    def __init__(self, setup: Setup, *, simulated: bool = False, focus: YamlPath | None = None) -> None:
        super().__init__()
        self._first_path = focus
        self.setup = setup
        self._beginning = setup.restart_count
        self._simulated = simulated or setup.is_simulated
        self._network_name = str(setup.draft.get(("name",)))
        self._edit: _Edit | None = None
        self._start_from_running()

    def _start_from_running(self) -> None:
        self._deployed = self.setup.deployed[self._network_name]
        self._unedited = copy.deepcopy(self.setup.draft)
        self._settings = self._original_settings = list_settings(self._unedited)
        #: The preset file may omit values that the deployed network has, such as its version.
        self._running_draft = Draft.of(self._deployed)
        self._running_settings = list_settings(self._running_draft)
        self._locks: dict[str, str] = {}
        #: The (symbol, text) effects of each edit, by setting key and value
        self._effects: dict[tuple[str, str], list[tuple[str, str]]] = {}
        #: The cached effects that remain valid regardless of other edits
        self._independent_effects: dict[tuple[str, str], list[tuple[str, str]]] = {}

    def body(self) -> ComposeResult:
        table = SettingsTable(*_COLUMNS, id="settings", title="Settings")
        table.refill = self._draw
        yield with_help(table, "\n\nThe settings of the running network. Nothing changes until you review and deploy.")
        yield Card("", Form(self.setup.draft), Static(id="about"), id="setting")

    @property
    def table(self) -> SettingsTable:
        """The table of settings."""
        return self.query_one(SettingsTable)

    def on_mount(self) -> None:
        self.header.network, self.header.simulated = self._network_name, self._simulated
        self.set_focus(self.table)
        self._draw()
        self.call_after_refresh(self._select_first_setting)

    def _select_first_setting(self) -> None:
        for key, setting in self._settings.items():
            if setting.field.path == self._first_path and self._is_listed(key):
                self.table.move_cursor(row=self.table.get_row_index(key))

    def on_screen_resume(self) -> None:
        """Pick up changes made on other screens. After a deployment, the edited values become the new baseline."""
        if self.setup.deployed.get(self._network_name, self._deployed) is not self._deployed:
            self._start_from_running()
        self._show_answers()
        self._find_locks()

    @property
    def is_outdated(self) -> bool:
        return self._beginning != self.setup.restart_count or self._network_name not in self.setup.deployed

    def unsaved(self) -> str | None:
        return self.setup.unsaved()

    # ------------------------------------------------------------ drawing

    def _show_answers(self) -> None:
        self._settings = list_settings(self.setup.draft)
        self._effects = dict(self._independent_effects)
        self._draw()
        self._compare_edits()
        self.setup.store_draft("review")

    def _list_edits(self) -> list[str]:
        return [key for key in self._settings if self._is_edited(key)]

    def _is_edited(self, key: str) -> bool:
        return key in self._original_settings and self._settings[key].text != self._original_settings[key].text

    @on(events.Resize)
    def _draw(self) -> None:
        room = self.app.size.width - 5 - 2 * len(_COLUMNS)
        widths = [max(6, min(int(room * share), int(90 * share))) for share in _COLUMNS.values()]
        widths[-1] = max(6, room - sum(widths[:-1]))
        edits = self._list_edits()
        rows = [(key, self._draw_row(key)) for key in self._settings if self._is_listed(key)]
        for _, cells in rows:
            for cell, width in zip(cells, widths, strict=True):
                cell.truncate(width, overflow="ellipsis", pad=True)
        self.table.fill(rows)
        hidden = len(self._settings) - len(rows)
        facts = (plural(len(edits), "change") if edits else "", f"{hidden} more via search" if hidden else "")
        self.table.border_subtitle = " · ".join(filter(None, facts))
        self._describe_selected()

    def _is_listed(self, key: str) -> bool:
        """Return whether a setting should have a row.

        During a search, every setting has a row, because the table does the filtering.
        """
        if self.table.pattern or self._list_notes(key) or (self._edit is not None and self._edit.key == key):
            return True
        return self._settings[key].is_common and not self._is_locked(key)

    def _describe_default(self, key: str) -> str:
        running = self._running_settings.get(key)
        return "default" if running is None else describe_default(self._running_draft, running)

    def _draw_row(self, key: str) -> tuple[Text, ...]:
        setting = self._settings[key]
        kind = "dim" if self._locks.get(key) else ""
        value = self._running_settings.get(key, setting).text if key in self._original_settings else setting.text
        if self._is_edited(key):
            value = f"{value or self._describe_default(key)} → {setting.text or self._describe_default(key)}"
            kind = "bold"
        notes = self._list_notes(key)
        effect = plain_cell("cannot change" if self._locks.get(key) else "", "dim")
        if notes:
            sign = notes[0][0]
            effect = plain_cell(f"{sign} {'; '.join(text for _, text in notes)}".removeprefix("• "), _STYLES[sign])
        value_cell = plain_cell(value, kind) if value else plain_cell(self._describe_default(key), "dim")
        return plain_cell(setting.owner, "dim"), plain_cell(setting.field.label, kind), value_cell, effect

    def _list_notes(self, key: str) -> list[tuple[str, str]]:
        """Return a setting's errors or, if it has none, the effects of editing it."""
        setting = self._settings[key]
        validation = self.setup.draft.evaluate()
        errors = [("✗", each.message) for each in validation.at(setting.field.path) if each.severity == "error"]
        if errors or not self._is_edited(key):
            return errors
        return self._effects.get((key, setting.text), [("…", "checking")])

    @on(DataTable.RowHighlighted)
    def _describe_selected(self) -> None:
        key = self._edit.key if self._edit is not None else self.table.selected_key
        title = ""
        lines = [Content.styled("No matching settings.", "$text-muted")]
        if key in self._settings:
            field = self._settings[key].field
            title = field.label
            lines = [Content.styled(field.help, "$text-muted")]
            lock = self._locks.get(key)
            if lock:
                lines = [Content(f"Cannot change: {lock}.")]
            elif self._edit is not None and self.setup.draft.evaluate().at(field.path):
                lines = []  # the field already shows its problem
            elif notes := self._list_notes(key):
                lines = [Content.styled(clean(f"{sign} {text}"), theme_style(_STYLES[sign])) for sign, text in notes]
            elif self._edit is not None:
                lines = []  # the hint line already shows the field's help
        self.query_one("#setting").border_title = Content(title)
        self.query_one("#about", Static).update(Content("\n").join(lines))
        self.refresh_bindings()

    # ------------------------------------------------------------ locks and effects

    def _is_locked(self, key: str) -> bool:
        if key not in self._locks:
            setting = self._running_settings.get(key)
            lock = "" if setting is None or setting.is_table else find_lock(self._running_draft, setting.field)
            self._locks[key] = lock
        return bool(self._locks[key])

    @work(exclusive=True, group="locks")
    async def _find_locks(self) -> None:
        for key in list(self._settings):
            self._is_locked(key)
            await asyncio.sleep(0)  # each check validates the whole preset, so let keys through
        self._draw()

    @activity("Previewing the changes", restarts=True)
    async def _compare_edits(self) -> None:
        for key in self._list_edits():
            setting = self._settings[key]
            if (key, setting.text) not in self._effects:
                await asyncio.sleep(_DEBOUNCE_SECONDS)
                self._effects[key, setting.text] = await self._compare_edit(key, setting)
                self._draw()

    async def _compare_edit(self, key: str, setting: Setting) -> list[tuple[str, str]]:
        alone = copy.deepcopy(self._unedited)
        if not setting.is_table:
            alone.set(self._original_settings[key].field.path, self._read_answer(self.setup.draft, setting))
        # Some edits are only valid in combination, such as enabling Vault and setting its address.
        network_alone = None if setting.is_table else alone.evaluate().network
        network = network_alone or self.setup.draft.evaluate().network
        if network is None:
            return [("!", "needs other settings; see the review")]
        try:
            await asyncio.to_thread(api.prepare)
            effects = _list_effects(
                await api.preview(self.setup.adapt_network(network), self.setup.make_options(journal=False))
            )
        except BevelError as error:
            return [("!", f"effect unknown: {error.message}")]
        if network_alone is not None:
            self._independent_effects[key, setting.text] = effects
        return effects

    @staticmethod
    def _read_answer(draft: Draft, setting: Setting) -> object:
        path = setting.field.path
        return draft.get(path) if path[0] == SWITCH else draft.find_answer(path)

    # ------------------------------------------------------------ editing

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable Edit and Undo only for rows to which they apply."""
        if action not in ("edit", "undo"):
            return super().check_action(action, parameters)
        key = self.table.selected_key if self.is_mounted else None
        if key not in self._settings or self._is_locked(key):
            return False
        return action == "edit" or (self._is_edited(key) and not self._settings[key].is_table)

    async def action_edit(self) -> None:
        """Open the selected setting's field below the table. For a list, open the Organizations step instead."""
        key = str(self.table.selected_key)
        setting = self._settings[key]
        if setting.is_table:
            self.app.push_screen(
                create_step_screen("organizations", self.setup, editing=True, focus=setting.field.path)
            )
            return
        self._edit = _Edit(key, self._read_answer(self.setup.draft, setting))
        form = self.query_one(Form)
        self.query_one("#setting").add_class("-editing")
        await form.show([FieldGroup("", (replace(setting.field, advanced=False),))])
        form.focus_first()
        self._describe_selected()
        self.table.call_after_refresh(self.table.show_cursor_row)

    def action_undo(self) -> None:
        """Revert the selected setting to its original value."""
        key = str(self.table.selected_key)
        self.setup.draft.set(
            self._settings[key].field.path, self._read_answer(self._unedited, self._original_settings[key])
        )
        self._show_answers()

    def on_form_changed(self) -> None:
        """Validate the new value and show it in its row."""
        self.query_one(Form).evaluate()
        self._show_answers()

    def on_form_completed(self) -> None:
        """Accept the new value and return to the table."""
        self.set_focus(self.table)

    def on_descendant_focus(self) -> None:
        """Close the field when the focus returns to the table."""
        if self.focused is self.table and self._edit is not None:
            self._edit = None
            self.query_one("#setting").remove_class("-editing")
            self._describe_selected()

    def action_back(self) -> None:
        """Cancel the edit in progress. If there is none, clear the filter or go back."""
        if self._edit is None or self._edit.key not in self._settings:
            super().action_back()
            return
        self.setup.draft.set(self._settings[self._edit.key].field.path, self._edit.previous_answer)
        self.set_focus(self.table)
        self._show_answers()

    def action_next(self) -> None:
        self.query_one(Form).take_highlighted()
        self.set_focus(self.table)
        self.app.push_screen(create_step_screen("review", self.setup))

    def action_save(self) -> None:
        PresetSaver(self.app, self.setup, on_change=self._show_answers).save()
