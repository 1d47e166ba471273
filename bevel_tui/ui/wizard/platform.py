"""The wizard's Ledger step, which lists Besu and Fabric, and one entry that unfolds into the other ledgers."""

from __future__ import annotations

from textual import on
from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Static

from bevel_tui.network.wizard import choices
from bevel_tui.network.wizard.labels import Label, explain_term, find_label
from bevel_tui.network.wizard.summary import describe_version_status
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.choice import ListedChoice
from bevel_tui.ui.widgets.form import CHOICE_HELP, Form
from bevel_tui.ui.widgets.options import FactList
from bevel_tui.ui.wizard.step import StepScreen

_TYPE: YamlPath = ("platform", "type")


def _describe_ledger(name: str) -> Label:
    if name == choices.OTHER_PLATFORMS:
        label = find_label(_TYPE, name)
        return label._replace(title=f"{label.title}…")
    return Label(PLATFORMS[name].title, PLATFORMS[name].purpose or PLATFORMS[name].sentence)


def _list_other_ledgers() -> list[str]:
    return [name for names in choices.group_other_platforms().values() for name in names]


class PlatformScreen(StepScreen):
    """Shows a list of ledgers, with the description and settings of the selected one."""

    section_id = "platform"

    def content(self) -> ComposeResult:
        is_folded = self.draft.platform in choices.list_main_platforms()
        others = [choices.OTHER_PLATFORMS] if is_folded else _list_other_ledgers()
        ledgers = ListedChoice(
            [*choices.list_main_platforms(), *others],
            self.draft.platform,
            describe=_describe_ledger,
            headings={names[0]: heading for heading, names in choices.group_other_platforms().items() if names},
            id="platforms",
        )
        with_help(ledgers, explain_term(_TYPE))
        yield Card(self.section.sentence, ledgers, Static(id="about"), id="main-question")
        yield Form(self.draft, self.section.groups(self.draft), skip=(_TYPE,))

    def on_mount(self) -> None:
        self.focus_question("#platforms", _TYPE)

    @property
    def _ledgers(self) -> ListedChoice:
        return self.query_one("#platforms", ListedChoice)

    def count_spare_lines(self) -> int:
        return 6 if choices.OTHER_PLATFORMS in self._ledgers.choices else 0

    async def on_choice_changed(self, event: ListedChoice.Changed) -> None:
        self.answer_main_question(str(event.value))
        await self.answered(_TYPE)

    def answer_main_question(self, value: str) -> bool:
        if value != choices.OTHER_PLATFORMS:
            self.draft.set(_TYPE, value)
            return True
        others = _list_other_ledgers()
        self._ledgers.show(self.draft.platform)
        self._ledgers.replace_choices([*choices.list_main_platforms(), *others], others[0])
        return False

    def show_answers(self) -> None:
        """Describe the selected ledger and show whether its version has been tested."""
        super().show_answers()
        form = self.query_one(Form)
        form.note(("platform", "version"), *describe_version_status(self.draft))
        form.evaluate()
        self._describe_highlighted()

    @on(ListedChoice.CursorChanged)
    def _describe_highlighted(self) -> None:
        if not self.query("#about") or not self.query("#platforms"):  # the screen is closing
            return
        name = self._ledgers.cursor
        record = PLATFORMS[name if name in PLATFORMS else self.draft.platform]
        sentence = record.sentence if self.app.size.height >= 30 else ""  # the list already has a short description
        is_maintained = record.maintenance == "maintained"
        upstream = [] if is_maintained else [("Upstream".ljust(26), record.maintenance)]
        facts = FactList(upstream, Content.styled(sentence, "$text-muted"))
        about = self.query_one("#about", Static)
        about.update(facts)
        about.display = bool(facts.text)
        with_help(self._ledgers, f"{explain_term(_TYPE)}{CHOICE_HELP}\n\n{record.title} needs {record.needs}.")
