"""The wizard's Ledger step, which lists the platforms grouped by how well they have been tested."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Static

from bevel_tui.network.wizard import choices
from bevel_tui.network.wizard.labels import Label
from bevel_tui.network.wizard.summary import describe_version_status
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.choice import Choice, ListedChoice
from bevel_tui.ui.widgets.form import CHOICE_HELP, Form
from bevel_tui.ui.widgets.options import FactList
from bevel_tui.ui.wizard.step import StepScreen

_TYPE: YamlPath = ("platform", "type")


class PlatformScreen(StepScreen):
    """Shows a list of ledgers, with the description and settings of the selected one."""

    section_id = "platform"

    def content(self) -> ComposeResult:
        groups = choices.group_platforms()
        ledgers = ListedChoice(
            [name for names in groups.values() for name in names],
            self.draft.platform,
            describe=lambda name: Label(PLATFORMS[name].title, PLATFORMS[name].purpose or PLATFORMS[name].sentence),
            headings={names[0]: heading for heading, names in groups.items() if names},
            id="platforms",
        )
        yield Card(self.section.sentence, ledgers, Static(id="about"), id="main-question")
        yield Form(self.draft, self.section.groups(self.draft), skip=(_TYPE,))

    def on_mount(self) -> None:
        self.focus_question("#platforms", _TYPE)

    async def on_choice_changed(self, event: Choice.Changed) -> None:
        self.draft.set(_TYPE, event.value)
        await self.answered(_TYPE)

    def show_answers(self) -> None:
        """Describe the selected ledger and show whether its version has been tested."""
        super().show_answers()
        record = PLATFORMS[self.draft.platform]
        form = self.query_one(Form)
        form.note(("platform", "version"), *describe_version_status(self.draft))
        form.evaluate()
        sentence = record.sentence if self.app.size.height >= 30 else ""  # the list already has a short description
        is_maintained = record.maintenance == "maintained"
        upstream = [] if is_maintained else [("Upstream".ljust(26), record.maintenance)]
        facts = FactList(upstream, Content.styled(sentence, "$text-muted"))
        about = self.query_one("#about", Static)
        about.update(facts)
        about.display = bool(facts.text)
        with_help(self.query_one("#platforms"), f"{CHOICE_HELP}\n\n{record.title} needs {record.needs}.")
