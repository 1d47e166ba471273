"""The line-based wizard (`setup --plain`), which asks the same questions as the full-screen one.

The first pass only asks the essential questions. From the review, the user can then revisit each step in
full. All input goes through `TerminalPrompts`, which works on any terminal, or through its subclass in `menu_prompts`,
which adds interactive menus.
"""

from __future__ import annotations

import asyncio
import shutil
import sys
from collections.abc import Callable, Sequence
from contextlib import aclosing
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Literal

from bevel_tui import api
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import choices as platforms
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import place
from bevel_tui.network.wizard.choices import START_ENTRIES
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import (
    explain_organizations,
    explain_term,
    find_label,
    name_field,
    read_permanent_phrases,
)
from bevel_tui.network.wizard.loss_outlook import predict_losses
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.network.wizard.summary import summarize_section
from bevel_tui.plan.forecast import Forecast
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.preset_problem import YamlPath, format_path
from bevel_tui.records.survey import SurveyRow
from bevel_tui.text.display.state_labels import Line, clean, plural, strip_styles
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact, wrap_text
from bevel_tui.ui.typed_path import read_typed_path
from bevel_tui.ui.wizard.session import LOCAL_CONTEXTS, OFFERED_SANDBOX_CONTEXTS, SANDBOX_CONTEXTS, Setup
from bevel_tui.views.findings.problems import format_error
from bevel_tui.views.review import review_facts
from bevel_tui.views.review.plan_needs import draw_needs

#: A (value, label) pair
Choice = tuple[str, str]
Validate = Callable[[str], bool | str]
WizardExit = Literal["deploy", "saved", "left"]

#: The fields to ask for in the first pass, by dotted path. Fields without a valid answer are asked for as well.
_ESSENTIAL = frozenset(
    {
        "name",
        "platform.type",
        "gateway.type",
        "~.names",
        "~.reach",
        "dns.mode",
        "platform.state_database",
        "clusters.domain",
        "~.scheme",
        "organizations.name",
        "pods.size",
    }
)


@dataclass(frozen=True, slots=True)
class WizardOutcome:
    """The wizard's result: how it ended, the path of the saved preset, and whether to use simulated clusters."""

    way: WizardExit
    path: Path | None = None
    sandbox: bool = False


class TerminalPrompts:
    """Prompts that work on any terminal, using numbered choices and typed answers without cursor movement.

    Pressing Enter accepts the default shown in brackets. Every prompt raises KeyboardInterrupt if the user quits.
    """

    def write_line(self, text: str = "") -> None:
        """Print text wrapped to the terminal's width, preserving its line breaks."""
        for line in text.split("\n"):
            for piece in wrap_line(line):
                self._write_text(f"{piece}\n")

    def choice(self, question: str, choices: Sequence[Choice], default: str) -> str:
        """Ask the user to select one option by number or name."""
        self._write_menu(question, [title for _, title in choices])
        values = [value for value, _ in choices]
        suggested = str(values.index(default) + 1) if default in values else ""
        while True:
            answer = self._read_line("Number", suggested)
            if answer in values:
                return answer
            if answer.isdecimal() and 1 <= int(answer) <= len(values):
                return values[int(answer) - 1]
            self.write_line(f"Type a number from 1 to {len(values)}.")

    def several(self, question: str, choices: Sequence[tuple[str, str, bool]]) -> list[str]:
        """Ask the user to select one or more options."""
        self._write_menu(question, [title for _, title, _ in choices])
        suggested = " ".join(str(number) for number, (_, _, checked) in enumerate(choices, start=1) if checked)
        while True:
            answers = self._read_line("Numbers, separated by spaces", suggested).replace(",", " ").split()
            if answers and all(answer.isdecimal() and 1 <= int(answer) <= len(choices) for answer in answers):
                return [choices[int(answer) - 1][0] for answer in dict.fromkeys(answers)]
            self.write_line(f"Type one or more numbers from 1 to {len(choices)}.")

    def text(self, question: str, default: str, validate: Validate) -> str:
        """Ask for a line of text. Entering `-` clears the default."""
        while True:
            answer = self._read_line(question, default)
            result = validate("" if answer == "-" else answer)
            if result is True:
                return "" if answer == "-" else answer
            self.write_line(f"Error: {result}")

    def confirm(self, question: str, default: bool) -> bool:
        """Ask a yes/no question."""
        while True:
            answer = self._read_line(f"{question} (yes/no)", "yes" if default else "no").lower()
            if answer in ("y", "yes", "n", "no"):
                return answer.startswith("y")
            self.write_line("Type yes or no.")

    def _write_menu(self, question: str, titles: Sequence[str]) -> None:
        self.write_line(question)
        for number, title in enumerate(titles, start=1):
            lead = f"  {number}. "
            self._write_text("\n".join(wrap_line(f"{lead}{title}", len(lead))) + "\n")

    def _read_line(self, question: str, default: str) -> str:
        """Read a line, returning the default if it is empty. Raise KeyboardInterrupt at the end of input."""
        *above, last = wrap_line(f"{question}{f' [{default}]' if default else ''}: ")
        self._write_text("".join(f"{line}\n" for line in above) + last + " ")
        line = sys.stdin.readline()
        if not line:
            raise KeyboardInterrupt
        return clean(line).strip() or default

    @staticmethod
    def _write_text(text: str) -> None:
        sys.stdout.write(text)
        sys.stdout.flush()


def _measure_width() -> int:
    return max(40, shutil.get_terminal_size().columns - 1)


def wrap_line(line: str, hang: int | None = None) -> list[str]:
    """Word-wrap a line to the terminal's width, indenting continuation lines by `hang`."""
    return wrap_text(line.rstrip(), _measure_width(), hang) or [""]


def run(setup: Setup, ask: TerminalPrompts, *, sandbox: bool) -> WizardOutcome:
    """Ask all questions, save the preset and offer to deploy it.

    `sandbox` is whether to offer simulated clusters. Raise BevelError if there are no clusters to choose from, or
    KeyboardInterrupt if the user quits.
    """
    return PlainWizard(setup, ask, sandbox=sandbox).run()


class PlainWizard:
    """A single session of the line-based wizard."""

    def __init__(self, setup: Setup, ask: TerminalPrompts, *, sandbox: bool) -> None:
        self.setup = setup
        self.ask = ask
        self._can_simulate = sandbox
        self._sandbox = False
        #: The fields that have already been asked for, because two sections may share a field
        self._asked: set[YamlPath] = set()
        self._explained: set[str] = set()

    def run(self) -> WizardOutcome:
        """Ask all questions and return the outcome."""
        earlier_restart_count = self.setup.restart_count
        self._choose_start()
        if self.setup.restart_count == earlier_restart_count:  # no network was opened, adopted or imported
            for section in questions.SECTIONS[:-1]:
                self.ask_section(section, is_brief=True)
        while True:
            outcome = self._review_answers()
            if outcome is not None:
                return outcome

    # ------------------------------------------------------------ start

    def _choose_start(self) -> None:
        try:
            contexts = api.contexts(self.setup.kubeconfig)
        except BevelError as error:
            self.ask.write_line(f"Note: {error.message}")
            contexts = ()
        ways = ["new", "sandbox", "local", "open", "adopt", "import"]
        impossible = set() if self._can_simulate else {"sandbox", "local"}
        if not contexts:
            impossible |= {"new", "adopt"}
            self.ask.write_line("No kubeconfig contexts were found.")
        choices = [
            (way, f"{_label_start_option(way)}: {START_ENTRIES[way].help}") for way in ways if way not in impossible
        ]
        way = self.ask.choice("What do you want to do?", choices, choices[0][0])
        openers = {"open": self._open_preset, "adopt": self._adopt_network, "import": self._import_network}
        if way in openers:
            openers[way]()
        elif way == "local":
            self.setup.plan_local_clusters(LOCAL_CONTEXTS)
            self.setup.draft.pick(LOCAL_CONTEXTS)
        elif way == "sandbox":
            self._sandbox = True
            self.setup.kubeconfig = None
            self.setup.record_simulated_contexts(OFFERED_SANDBOX_CONTEXTS)
            self.setup.draft.pick(SANDBOX_CONTEXTS)

    def _ask_file(self, question: str, default: str, read: Callable[[Path], object]) -> Path:
        """Ask for a file until `read` accepts it without raising BevelError."""

        def validate(text: str) -> bool | str:
            try:
                read(read_typed_path(text))
            except BevelError as error:
                return " ".join((error.message, *error.details[:2]))
            return True

        return read_typed_path(self.ask.text(question, default, validate))

    def _open_preset(self) -> None:
        path = self._ask_file("Preset file or example name", "", lambda path: api.load(str(path)))
        self.setup.begin(api.load(str(path)), path if path.is_file() else None)

    def _adopt_network(self) -> None:
        """Load a network that another tool deployed, or return to the first question if none can be adopted."""
        self.ask.write_line("Reading your clusters. This takes a few seconds.")
        try:
            networks = asyncio.run(api.running_networks(kubeconfig=self.setup.kubeconfig))
            choices = [(str(i), network.label) for i, network in enumerate(networks)]
            chosen = int(self.ask.choice("Which network?", choices, "0")) if len(networks) > 1 else 0
            description = networks[chosen].describe()
        except BevelError as error:
            self.ask.write_line(format_error(error))
            self._choose_start()
            return
        self.setup.begin(description.network)
        for path, sentence in description.unknown:
            self.ask.write_line(f"Fill in {path}: {sentence}")

    def _import_network(self) -> None:
        path = self._ask_file("Path to Bevel's network.yaml", "network.yaml", api.import_network_yaml)
        imported = api.import_network_yaml(path)
        self.setup.begin(imported.network)
        for note in imported.notes:
            self.ask.write_line(f"note: {note}")

    # ------------------------------------------------------------ a section

    def ask_section(self, section: questions.Section, *, is_brief: bool = False) -> None:
        """Ask the questions of a section. With `is_brief`, ask only the essential ones and keep the other defaults."""
        number = questions.SECTIONS.index(section) + 1
        self.ask.write_line(f"\nStep {number} of {len(questions.SECTIONS)}. {section.title}")
        if section.id == "clusters" and not (self._sandbox or self.setup.is_local):
            self._pick_clusters()
        elif section.id == "clusters" and self._sandbox and not is_brief:
            self._pick_simulated_clusters()
        if section.id == "organizations":
            self.ask.write_line(explain_organizations(role_field(self.setup.draft.platform)))
            self._ask_organization_count()
        if is_brief:
            self._ask_fields(section, self._is_essential, is_brief=True)
        else:
            self._ask_all_fields(section)
        if section.id == "organizations":
            self._write_layout()
        elif is_brief:
            self.ask.write_line(f"  {summarize_section(self.setup.draft, section.id)}")

    def _write_layout(self) -> None:
        """Print what the full-screen wizard draws: each organization's nodes, and what the loss of a cluster does."""
        draft = self.setup.draft
        for index, name in enumerate(draft.list_names("organizations")):
            _, cluster, *nodes = (field for field in questions.organization(draft, index).fields if not field.advanced)
            counts = ", ".join(f"{field.label.lower()}: {draft.show(field)}" for field in nodes)
            self.ask.write_line(f"  {name} in {draft.show(cluster)} ({counts})")
        self.ask.write_line(f"  {predict_losses(draft).sentence}")

    def _ask_all_fields(self, section: questions.Section) -> None:
        self._ask_fields(section, lambda field: not field.advanced)
        advanced_fields = [field for field in section.list_fields(self.setup.draft) if field.advanced]
        if advanced_fields and self.ask.confirm(f"Change advanced settings ({len(advanced_fields)})?", False):
            self._ask_fields(section, lambda _: True)

    def _is_essential(self, field: Field) -> bool:
        if name_field(field.path) in _ESSENTIAL:
            return True
        if name_field(field.path) in read_permanent_phrases() and not field.advanced:
            return True
        if name_field(field.path) in ("clusters.gateway_service", "clusters.gateway_address") and not field.advanced:
            return True
        return any(problem.severity == "error" for problem in self.setup.draft.evaluate().at(field.path))

    def _ask_fields(
        self, section: questions.Section, is_wanted: Callable[[Field], bool], *, is_brief: bool = False
    ) -> None:
        title = ""
        while True:
            open_fields = [
                (group, field)
                for group in section.groups(self.setup.draft)
                for field in group.fields
                if field.path not in self._asked and is_wanted(field)
            ]
            if not open_fields:
                return
            group, field = open_fields[0]
            if is_brief and name_field(field.path) == "organizations.name":
                note = f" ({group.note})" if group.note else ""
                field = replace(field, label=f"Name of organization {int(field.path[1]) + 1}{note}")
            elif group.title != title:
                title = group.title
                if title:
                    self.ask.write_line(f"{title}{f' ({group.note})' if group.note else ''}")
            self._asked.add(field.path)
            self._ask_field(section, field)

    def _ask_field(self, section: questions.Section, field: Field) -> None:
        draft = self.setup.draft
        value = draft.get(field.path)
        current_answer = draft.show(field)
        is_of_section = field.path == (section.id, "type")
        label = f"  {section.sentence if is_of_section else field.question or field.label}"
        self._explain_field(field, is_of_section=is_of_section)
        if field.path == ("platform", "type"):
            draft.set(field.path, self._choose_ledger(label))
        elif field.kind == "flag":
            draft.set(field.path, self.ask.confirm(f"{label}: {field.help}", current_answer == "yes"))
        elif field.kind == "choice":
            choices = self._list_field_choices(field)
            if field.default is None and value is None and current_answer not in dict(choices):
                choices = [("", "none"), *choices]
            draft.set(field.path, self.ask.choice(label, choices, current_answer) or None)
        else:
            hint = {"secret": " (env:NAME or file:/path)", "list": " (separated by commas)"}.get(field.kind, "")
            self.ask.text(f"{label}{hint}", current_answer, partial(self._store_answer, section, field, current_answer))

    def _explain_field(self, field: Field, *, is_of_section: bool) -> None:
        term = explain_term(field.path)
        if term and term not in self._explained:
            self._explained.add(term)
            self.ask.write_line(f"  {term}")
        elif field.help and field.kind == "choice" and not (field.question or is_of_section):
            self.ask.write_line(f"  {field.help}")
        if field.path == ("gateway", "type"):
            for title, reason in platforms.list_unusable_gateways(self.setup.draft.platform).items():
                self.ask.write_line(f"  Not available: {title}. {reason}.")

    def _choose_ledger(self, question: str) -> str:
        """Ask for the ledger. As in the full-screen wizard, the last entry unfolds into the other ledgers."""
        current = self.setup.draft.platform
        choices = [
            (name, f"{PLATFORMS[name].title}: {PLATFORMS[name].sentence}") for name in platforms.list_main_platforms()
        ]
        if current in platforms.list_main_platforms():
            others = (
                platforms.OTHER_PLATFORMS,
                ": ".join(find_label(("platform", "type"), platforms.OTHER_PLATFORMS)[:2]),
            )
            answer = self.ask.choice(question, [*choices, others], current)
            if answer != platforms.OTHER_PLATFORMS:
                return answer
        for heading, names in platforms.group_other_platforms().items():
            for name in names:
                choices.append((name, f"{PLATFORMS[name].title} ({heading.lower()}): {PLATFORMS[name].sentence}"))
        return self.ask.choice(question, choices, current)

    def _store_answer(self, section: questions.Section, field: Field, current_answer: str, text: str) -> bool | str:
        """Store an answer and return True if it is valid, or an error message otherwise."""
        draft = self.setup.draft
        if text.strip() != current_answer or draft.find_answer(field.path) is not None:
            draft.set(field.path, field.read(text))
        for problem in draft.evaluate().at(field.path):
            if problem.severity == "error" and questions.section_of(problem, draft) == section:
                return problem.message
        return True

    def _list_field_choices(self, field: Field) -> list[Choice]:
        draft = self.setup.draft
        if field.path == ("gateway", "type"):
            refused = platforms.refusals_by_gateway(draft.platform, len(draft.clusters))
            return [
                (name, f"{platforms.GATEWAYS[name].title}: {platforms.GATEWAYS[name].sentence}")
                for name, reason in refused.items()
                if reason is None
            ]
        return [(name, ": ".join(filter(None, field.describe(name)[:2]))) for name in field.choices]

    # ------------------------------------------------------------ clusters and organizations

    def _pick_clusters(self) -> None:
        rows = asyncio.run(self._survey_clusters())
        if not rows:
            raise BevelError(Code.KUBECONFIG, "No kubeconfig contexts were found.")
        picked = self.setup.draft.contexts
        choices = [(row.context, _describe_context(row), row.context in picked) for row in rows]
        self.setup.draft.pick(self.ask.several("Which clusters?", choices))

    def _pick_simulated_clusters(self) -> None:
        choices = [(name, name, name in self.setup.draft.contexts) for name in OFFERED_SANDBOX_CONTEXTS]
        self.setup.draft.pick(self.ask.several("Which clusters?", choices))

    async def _survey_clusters(self) -> list[SurveyRow]:
        rows_by_context: dict[str, SurveyRow] = {row.context: row for row in api.contexts(self.setup.kubeconfig)}
        self.ask.write_line(f"Checking {plural(len(rows_by_context), 'cluster')}...")
        async with aclosing(api.look(self.setup.kubeconfig)) as rows:
            async for row in rows:
                rows_by_context[row.context] = row
                self.setup.record_survey_row(row)
        self.setup.add_unknown()
        rows_by_context |= {name: self.setup.rows[name] for name in self.setup.draft.contexts}
        return list(rows_by_context.values())

    def _ask_organization_count(self) -> None:
        draft = self.setup.draft

        def validate(text: str) -> bool | str:
            return True if text.isdecimal() and 1 <= int(text) <= 100 else "type a number from 1 to 100"

        wanted_count = int(self.ask.text("How many organizations?", str(len(draft.organizations)), validate))
        while len(draft.organizations) < wanted_count:
            draft.add_organization()
        while len(draft.organizations) > wanted_count:
            draft.remove_organization(len(draft.organizations) - 1)

    # ------------------------------------------------------------ review

    def _review_answers(self) -> WizardOutcome | None:
        setup = self.setup
        count = len(questions.SECTIONS)
        self.ask.write_line(f"\nStep {count} of {count}. {questions.SECTIONS[-1].title}")
        self._write_review()
        choices = [(s.id, f"Change {s.title}") for s in questions.SECTIONS[:-1]]
        if setup.draft.evaluate().network is not None:
            choices = [("deploy", "Save the preset and deploy"), ("save", "Save the preset"), *choices]
        choices.append(("leave", "Quit without saving"))
        way = self.ask.choice("What do you want to do next?", choices, choices[0][0])
        if way == "leave":
            return WizardOutcome("left")
        if way not in ("deploy", "save"):
            self._asked.clear()
            self.ask_section(next(s for s in questions.SECTIONS if s.id == way))
            return None
        path = self._save_preset()
        command = setup.command() + (" --sandbox" if self._sandbox else "")
        self.ask.write_line(f"Saved {path}. {'Equivalent command' if way == 'deploy' else 'To deploy it later'}:")
        self.ask.write_line(f"  {command}")
        return WizardOutcome("deploy" if way == "deploy" else "saved", path, self._sandbox)

    def _write_review(self) -> None:
        setup = self.setup
        validation = self.setup.draft.evaluate()
        forecast = None
        if validation.network is not None:
            has_room_for_comments = shutil.get_terminal_size().columns >= 120
            self.ask.write_line((setup.text() or "") if has_room_for_comments else setup.plain_text())
            forecast = self._read_forecast(validation.network)
        self._write_facts(forecast)
        file_settings = questions.unasked(setup.draft)
        if file_settings:
            self.ask.write_line(f"Settings that you can change in the file: {', '.join(file_settings)}")
        for problem in validation.problems:
            if forecast is not None and problem.message in forecast.plan.notes:
                continue
            severity = "Error" if problem.severity == "error" else "Note"
            self.ask.write_line(f"{severity}: {format_path(place(problem))}: {problem.message}")

    def _read_forecast(self, network: Network) -> Forecast:
        if self._sandbox or not self.setup.can_read_clusters:
            return self.setup.estimate(network)
        self.ask.write_line("Checking the clusters...\n")
        return asyncio.run(self.setup.read_forecast(network))

    def _write_facts(self, forecast: Forecast | None) -> None:
        """Print the review. The answers and warnings come last, so that they stay visible above the menu."""
        draft = self.setup.draft
        simulated = self.setup.is_simulated
        canvas = Canvas(_measure_width(), unicode=False)
        lines: list[Line] = []
        for rows in review_facts.list_answers(draft, forecast).values():
            for label, text in rows:
                lines += wrap_fact(canvas, label.ljust(review_facts.LABEL_WIDTH + 2), text)
        if forecast is not None:
            needs = draw_needs(forecast.plan, review_facts.measure_clusters(forecast), canvas, simulated=simulated)
            heading = wrap(canvas, f"{forecast.network.name}: {review_facts.describe_size(forecast)}")
            warnings = review_facts.list_warnings(draft, forecast, simulated=simulated, is_surveying=False)
            lines += review_facts.draw_commitments(draft, forecast, canvas)
            lines = [*needs, (), *heading, *lines, *review_facts.draw_warnings(forecast, warnings, canvas), ()]
        self.ask.write_line("\n".join(map(strip_styles, lines)))

    def _save_preset(self) -> Path:
        while True:
            path = self._ask_preset_path()
            try:
                self.setup.save(path)
            except BevelError as error:
                self.ask.write_line("\n".join((f"Error: {error.message}", *error.details)))
                if self.ask.confirm("Save just your answers, discarding the file's text?", False):
                    self.setup.file = None
            except OSError as error:
                self.ask.write_line(f"Error: {path}: {error.strerror}")
            else:
                return path

    def _ask_preset_path(self) -> Path:
        def validate(text: str) -> bool | str:
            return True if text.strip() and not read_typed_path(text).is_dir() else "type the path to a file"

        while True:
            path = read_typed_path(self.ask.text("Preset file", str(self.setup.default_path()), validate))
            if self.setup.is_edited_elsewhere(path):
                self.ask.write_line(f"{path} has changed on disk. Those changes will be kept.")
            if not path.exists() or path == self.setup.saved or self.ask.confirm(f"{path} exists. Replace it?", False):
                return path


def _label_start_option(way: str) -> str:
    entry = START_ENTRIES[way]
    return "Adopt a running network" if way == "adopt" else f"{entry.heading} {entry.title[0].lower()}{entry.title[1:]}"


def _describe_context(row: SurveyRow) -> str:
    if row.state != "reachable":
        return f"{row.context}: {row.cause or row.state}"
    facts = [(row.version or "").removesuffix("+simulated"), "simulated" if row.simulated else row.provider or ""]
    if row.nodes is not None:
        facts.append(f"{row.ready_nodes} of {row.nodes} Kubernetes nodes ready")
    facts += [problem.cause for problem in row.problems]
    if row.missing_rights:
        facts.append(f"{plural(len(row.missing_rights), 'permission')} missing")
    if row.same_as:
        facts.append(f"same cluster as {', '.join(row.same_as)}")
    return f"{row.context}: {', '.join(fact for fact in facts if fact)}"
