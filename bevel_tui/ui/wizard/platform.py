"""The step Ledger: the platforms by how far they were tried, the selected one in words, and its settings."""

from __future__ import annotations

import re

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import OptionList, Static

from bevel_tui.network.wizard import choices
from bevel_tui.network.wizard.summary import judge_version
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.facts import FactList
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.widgets.options import RadioList
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import StepScreen

_TYPE: YamlPath = ("platform", "type")
_HELP = "Click a ledger, or choose it with Up and Down. Enter goes to its settings."


class PlatformScreen(StepScreen):
    """A list of ledgers, a description of the selected one, and its settings."""

    heading = "Ledger"
    section_id = "platform"

    def content(self) -> ComposeResult:
        entries: list[tuple[str | None, str, str]] = []
        for heading, names in choices.group_platforms().items():
            entries.append((None, heading, ""))
            entries += [(name, PLATFORMS[name].title, _name_purpose(PLATFORMS[name].sentence)) for name in names]
        ledgers = with_help(RadioList(entries, self.draft.platform, id="platforms"), _HELP)
        yield Card(self.section.sentence, ledgers, Static(id="about"), id="main-question")
        yield Form(self.draft, self.section.groups(self.draft), skip=frozenset({_TYPE}))

    def on_mount(self) -> None:
        super().on_mount()
        if self._focus is not None and self._focus != _TYPE:
            self.query_one(Form).focus_first(self._focus)
        else:
            self.query_one(OptionList).focus()

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        """Choose the platform under the cursor."""
        name = str(event.option_id)
        if name == self.draft.platform and self.draft.find_answer(_TYPE) is not None:
            return
        self.draft.set(_TYPE, name)
        self.call_later(self.answered, _TYPE)

    def on_option_list_option_selected(self, _event: OptionList.OptionSelected) -> None:
        """Focus the first setting."""
        self.query_one(Form).focus_first()

    def show_answers(self) -> None:
        """Describe the chosen ledger, and say whether its version was tried."""
        super().show_answers()
        record, form = PLATFORMS[self.draft.platform], self.query_one(Form)
        is_tried, trials = judge_version(self.draft)
        form.note(("platform", "version"), "ok" if is_tried else "warning", trials)
        form.judge()
        sentence = record.sentence if self.app.size.height >= 30 else ""  # the list has its first words
        is_maintained = record.maintenance == "maintained"
        facts = FactList(
            Content.styled(sentence, "$text-muted"),
            [] if is_maintained else [("Upstream".ljust(26), record.maintenance)],
        )
        about = self.query_one("#about", Static)
        about.update(facts)
        about.display = bool(facts.text)
        with_help(self.query_one(RadioList), f"{_HELP}\n\n{record.title} needs {record.needs}.")


def _name_purpose(sentence: str) -> str:
    return re.split("[.,] ", sentence.removesuffix("."))[0]


def screen(setup: Setup, *, editing: bool = False, focus: YamlPath | None = None) -> StepScreen:
    """The screen of this section."""
    return PlatformScreen(setup, editing=editing, focus=focus)
