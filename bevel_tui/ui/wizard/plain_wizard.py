"""The line-based wizard (`setup --plain`), which asks the same questions as the full-screen one.

It goes through the same steps, and its review has the same rows. All input goes through `TerminalPrompts`, which works
on any terminal, or through its subclass in `menu_prompts`, which adds interactive menus.
"""

from __future__ import annotations

import asyncio
import shutil
import sys
from collections.abc import Callable, Sequence
from contextlib import aclosing
from dataclasses import dataclass
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import Literal

from bevel_tui import api
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import member_rows, questions, tables
from bevel_tui.network.wizard.answers import ACCESS, place
from bevel_tui.network.wizard.choices import START_ENTRIES
from bevel_tui.network.wizard.exposure import describe_exposure
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import (
    FOLDED,
    explain_term,
)
from bevel_tui.network.wizard.loss_outlook import assess_network
from bevel_tui.network.wizard.name_rows import has_domains
from bevel_tui.network.wizard.shared_preset import needs_operator
from bevel_tui.plan.forecast import Forecast
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.survey import SurveyRow
from bevel_tui.text.display.state_labels import Line, clean, plural, strip_styles
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_text
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.typed_path import read_typed_path
from bevel_tui.ui.wizard import consortium
from bevel_tui.ui.wizard.session import LOCAL_CONTEXTS, OFFERED_SANDBOX_CONTEXTS, SANDBOX_CONTEXTS, Setup
from bevel_tui.views.findings.problems import format_error
from bevel_tui.views.review import review_facts
from bevel_tui.views.review.review_rows import ReviewRow, ReviewTable, draw_row, measure_labels

#: A (value, label) pair
Choice = tuple[str, str]
Validate = Callable[[str], bool | str]
ListGroups = Callable[[], Sequence[questions.FieldGroup]]
WizardExit = Literal["deploy", "saved", "left"]
_BACK: Choice = ("back", "Back to the review")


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

    def write_unwrapped(self, text: str) -> None:
        """Print one line that the user will copy."""
        self._write_text(f"{text}\n")

    def choice(self, question: str, choices: Sequence[Choice], default: str) -> str:
        """Ask the user to select one option by number or name."""
        self._write_menu(question, [title for _, title in choices])
        values = [value for value, _ in choices]
        suggested = str(values.index(default) + 1) if default in values else ""
        while True:
            answer = self._read_line("Number", suggested)
            if answer in values and not answer.isdecimal():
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


def _make_canvas() -> Canvas:
    return Canvas(_measure_width(), unicode=False)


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
        self._explained: set[str] = set()
        self._refused: set[YamlPath] = set()

    def run(self) -> WizardOutcome:
        """Ask all questions and return the outcome."""
        earlier_restart_count = self.setup.restart_count
        self._choose_start()
        if self.setup.draft.is_joining:
            return self._make_member_row()
        if self.setup.restart_count == earlier_restart_count:  # no network was opened, adopted or imported
            self._ask_steps()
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
        ways = ["new", "sandbox", "local", "open", "adopt", "import", "join"]
        impossible = set() if self._can_simulate else {"sandbox", "local"}
        if not contexts:
            impossible |= {"new", "adopt", "join"}
            self.ask.write_line("No kubeconfig contexts were found.")
        choices = [
            (way, f"{_label_start_option(way)}: {START_ENTRIES[way].help}") for way in ways if way not in impossible
        ]
        way = self.ask.choice("What do you want to do?", choices, choices[0][0])
        openers = {"open": self._open_preset, "adopt": self._adopt_network, "import": self._import_network}
        if way in openers:
            openers[way]()
        elif way == "join":
            self._choose_joining()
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
                return " ".join(filter(None, (error.message, *(error.details[:2] or [str(error.remedy)]))))
            return True

        return read_typed_path(self.ask.text(question, default, validate))

    def _open_preset(self) -> None:
        path = self._ask_file("Preset file or example name", "", lambda path: api.load(str(path)))
        network = api.load(str(path))
        if needs_operator(network):
            self._join_network(network)
        else:
            self.setup.begin(network, path if path.is_file() else None)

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

    # ------------------------------------------------------------ a consortium

    def _choose_joining(self) -> None:
        for number, (step, explanation) in enumerate(consortium.JOINING_STEPS, start=1):
            self.ask.write_line(f"Step {number}: {step} {explanation}")
        choices = [("row", "Create your row"), ("file", "Open the founder's file")]
        if self.ask.choice("Where do you start?", choices, "row") == "row":
            self.setup.begin_joining()
        else:
            path = self._ask_file("The founder's file", "", consortium.load_shared_file)
            self._join_network(consortium.load_shared_file(path))

    def _join_network(self, network: Network) -> None:
        membership = consortium.find_membership(self.setup, network) or self._ask_membership(network)
        consortium.join_network(self.setup, network, membership)

    def _make_member_row(self) -> WizardOutcome:
        self._ask_steps()
        draft = self.setup.draft
        while (network := draft.evaluate().network) is None:
            self.ask.write_line(f"Error: {draft.evaluate().errors[0].message}")
            self._ask_steps()
        location = consortium.locate_key(network, network.organizations[0])
        self.ask.write_line(f"\nYour row needs a signing key: {location.describe()}. An existing key is kept.")
        if self.ask.confirm("Create the key?", True):
            asyncio.run(consortium.create_member_key(self.setup))
        if row := member_rows.make_row(draft):
            self.ask.write_line("\nSend this line to the founder:\n")
            self.ask.write_unwrapped(row.format())
            self.ask.write_line(f"\n{consortium.ROW_ADVICE}")
            name = consortium.name_shared_file(row.network)
            self.ask.write_line(f"When {name} arrives, run this again and choose Join a network.")
        else:
            self.ask.write_line("Nothing was created.")
        return WizardOutcome("left")

    def _ask_membership(self, network: Network) -> consortium.JoiningMember:
        names, contexts = consortium.list_membership_choices(self.setup, network)
        self.ask.write_line(consortium.describe_unknown_member(network))
        organization = self.ask.choice(consortium.ORGANIZATION_QUESTION, [(name, name) for name in names], "")
        question = consortium.CONTEXT_QUESTION.format(organization=organization)
        context = self.ask.choice(question, [(name, name) for name in contexts], "")
        return consortium.JoiningMember(organization, context)

    def _ask_for_partners(self) -> None:
        """Take other companies' rows until the user enters none. The keys of a trial's clusters would not last."""
        draft = self.setup.draft
        if draft.is_joining or self._sandbox or self.setup.is_local:
            return
        had_domains = has_domains(draft)
        self.ask.write_line(f"  To add a company that runs its own cluster, paste its row. {consortium.ROW_SOURCE}")
        while text := self.ask.text("  Another company's row (Enter for none)", "", lambda _: True).strip():
            try:
                self.ask.write_line(f"  {member_rows.add_rows(draft, text)}")
            except BevelError as error:
                self.ask.write_line(f"Error: {error.message} {error.remedy}")
        if has_domains(draft) and not had_domains:
            self._ask_fields(questions.SECTIONS["names"], lambda: questions.names(draft)[1:])

    def _write_shared_file(self, network: Network) -> bool:
        """Write the file for the other companies, and return whether that has succeeded."""
        self.ask.write_line(consortium.describe_sending(self.setup, network))
        if consortium.may_create_keys(self.setup, network) and not self.ask.confirm("Create the key?", False):
            return False
        path = self._ask_path("File to send", consortium.name_shared_file(network.name))
        try:
            asyncio.run(consortium.write_shared_file(self.setup, path))
        except BevelError as error:
            self.ask.write_line(format_error(error))
            return False
        self.ask.write_line(consortium.describe_sent_file(network, path))
        return True

    # ------------------------------------------------------------ a section

    def _ask_steps(self) -> None:
        draft = self.setup.draft
        section = questions.SECTIONS["clusters"]
        while section is not questions.list_steps(draft)[-1]:
            self.ask.write_line(f"\n{self.setup.describe_step(section.id).capitalize()}. {section.title}")
            if section.id == "clusters":
                self._pick_clusters()
            self._ask_fields(section, partial(section.groups, draft))
            if section.id == "names":
                self._ask_for_partners()
            section = questions.find_next_step(draft, section.id)

    def _ask_fields(self, section: questions.Section, list_groups: ListGroups, *, advanced: bool = False) -> None:
        """Ask for the basic or the advanced fields, and for those with errors. An answer can add further fields."""
        title = section.title
        asked: set[YamlPath] = set()
        while True:
            invalid = set(map(place, self.setup.draft.evaluate().errors))
            fields = [(group, field) for group in list_groups() for field in group.fields if field.path not in asked]
            wanted = [(group, field) for group, field in fields if field.advanced == advanced or field.path in invalid]
            if not wanted:
                return
            group, field = wanted[0]
            if group.title not in ("", title) and not (asked and section.id == "organizations"):
                title = group.title
                self.ask.write_line(f"{title} ({group.note})" if group.note else title)
            asked.add(field.path)
            self._ask_field(section, field)

    def _ask_all_fields(self, section: questions.Section, list_groups: ListGroups) -> None:
        self._ask_fields(section, list_groups)
        count = sum(field.advanced for group in list_groups() for field in group.fields)
        if count and self.ask.confirm(f"Change advanced settings ({count})?", False):
            self._ask_fields(section, list_groups, advanced=True)

    def _ask_field(self, section: questions.Section, field: Field) -> None:
        draft = self.setup.draft
        current_answer = draft.show(field)
        label = f"  {field.question or field.label}"
        self._explain_field(field)
        if field.kind == "flag":
            draft.set(field.path, self.ask.confirm(f"{label}: {field.help}", current_answer == "yes"))
        elif field.kind == "choice":
            answer = self._choose(label, field, field.list_offered(current_answer))
            if answer == FOLDED:
                answer = self._choose(label, field, field.choices)
            draft.set(field.path, answer or None)
            if details := field.describe(answer).details:
                self.ask.write_line(f"  {details}")
            for part, sentence in describe_exposure(draft, answer).items() if field.path == ACCESS else ():
                self.ask.write_line(f"  {part}: {sentence}")
        else:
            hint = {"secret": " (env:NAME or file:/path)", "list": " (separated by commas)"}.get(field.kind, "")
            self.ask.text(f"{label}{hint}", current_answer, partial(self._store_answer, section, field, current_answer))

    def _explain_field(self, field: Field) -> None:
        term = explain_term(field.path)
        if term and term not in self._explained:
            self._explained.add(term)
            self.ask.write_line(f"  {term}")
        elif field.help and field.kind == "choice" and not field.question:
            self.ask.write_line(f"  {field.help}")

    def _choose(self, question: str, field: Field, values: Sequence[str]) -> str:
        choices = [(value, ": ".join(filter(None, field.describe(value)[:2]))) for value in values]
        if field.default is None and self.setup.draft.get(field.path) is None and "" not in values:
            choices.insert(0, ("", "none"))
        return self.ask.choice(question, choices, self.setup.draft.show(field))

    def _store_answer(self, section: questions.Section, field: Field, current_answer: str, text: str) -> bool | str:
        """Store an answer and return True if it is valid, or an error message otherwise."""
        draft = self.setup.draft
        if text.strip() != current_answer or draft.find_answer(field.path) is not None:
            draft.set(field.path, field.read(text))
        if not text.strip() and field.path in self._refused:  # an earlier answer may rule out every value
            return True
        for problem in draft.evaluate().at(field.path):
            if problem in questions.errors_of(section, draft):
                self._refused.add(field.path)
                return f"{problem.message}. To decide in the review, leave it empty."
        return True

    # ------------------------------------------------------------ clusters and organizations

    def _pick_clusters(self) -> None:
        if self.setup.is_local:
            self.ask.write_line(
                f"  To be created on this machine: {', '.join(self.setup.draft.list_names('clusters'))}"
            )
            return
        rows = list(self.setup.rows.values()) if self._sandbox else asyncio.run(self._survey_clusters())
        if not rows:
            raise BevelError(Code.KUBECONFIG, "No kubeconfig contexts were found.")
        picked = self.setup.draft.contexts
        choices = [(row.context, _describe_context(row), row.context in picked) for row in rows]
        if self.setup.draft.is_joining:
            contexts = [(context, title) for context, title, _ in choices]
            self.setup.draft.pick([self.ask.choice("Which cluster?", contexts, contexts[0][0])])
        else:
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

    def _edit_table(self, table: tables.ListTable) -> None:
        """Let the user change, add or remove one entry."""
        draft = self.setup.draft
        roots = tables.list_entries(draft, table)
        entries = [(str(number), tables.describe_entry(draft, root)) for number, root in enumerate(roots)]
        choices = [*((number, f"Change {name}") for number, name in entries), ("add", "Add one")]
        minimum = 1 if table == tables.ORGANIZATIONS else 0
        if len(roots) > minimum:
            choices.append(("remove", "Remove one"))
        way = self.ask.choice(table.title, [*choices, _BACK], "back")
        if way == "remove":
            number = self.ask.choice(f"Remove which {table.noun}?", [*entries, _BACK], "back")
            if number != "back":
                tables.remove_entry(draft, roots[int(number)])
        elif way != "back":
            root = tables.add_entry(draft, table, self._ask_owner(table)) if way == "add" else roots[int(way)]
            self._ask_all_fields(questions.SECTIONS["organizations"], lambda: [questions.entry(draft, root)])

    def _ask_owner(self, table: tables.ListTable) -> int:
        if not table.is_by_organization:
            return 0
        names = self.setup.draft.list_names("organizations")
        return names.index(self.ask.choice("For which organization?", [(name, name) for name in names], names[0]))

    # ------------------------------------------------------------ review

    def _change_row(self, row: ReviewRow) -> None:
        draft = self.setup.draft
        section = questions.SECTIONS[row.section]
        if row.section == "review":
            self.ask.write_line("To change this, save the preset and edit the file.")
        elif row.is_single and row.path is not None:
            self._ask_fields(section, questions.FieldSelection(section, draft, row.path).list_groups)
        elif row.section == "organizations":
            self._edit_table(tables.find_table(draft, row.path or ()))
        else:
            if row.section == "clusters":
                self._pick_clusters()
            self._ask_all_fields(section, partial(section.groups, draft))
            if row.section == "names":
                self._ask_for_partners()

    def _choose_row(self, rows: Sequence[ReviewRow]) -> None:
        choices = [(row.key, f"{row.label}: {row.text}") for row in rows]
        key = self.ask.choice(
            "What do you want to change?" if rows else "No setting matches.", [*choices, _BACK], "back"
        )
        for row in rows:
            if row.key == key:
                self._change_row(row)

    def _review_answers(self) -> WizardOutcome | None:
        setup = self.setup
        self.ask.write_line("\nReview")
        network = setup.draft.evaluate().network
        forecast = None if network is None else self._read_forecast(network)
        table = ReviewTable(setup.draft, forecast)
        self._write_review(table, forecast)
        choices = [("change", "Change a value"), ("search", "Search all settings")]
        if forecast is not None:
            saving = [("deploy", "Save the preset and deploy"), ("save", "Save the preset")]
            choices = [*saving, *choices, ("details", "Show the preset and what it needs")]
        choices.append(("leave", "Quit without saving"))
        while True:
            way = self.ask.choice("What do you want to do next?", choices, choices[0][0])
            if way != "details" or forecast is None:
                break
            summary = review_facts.draw_summary(forecast, _make_canvas(), simulated=setup.is_simulated)
            self.ask.write_line("\n".join((setup.plain_text(), *map(strip_styles, summary), "")))
        if way == "leave":
            return WizardOutcome("left")
        if way in ("change", "search"):
            self._choose_row(
                table.rows if way == "change" else table.search(self.ask.text("Search for", "", lambda _: True))
            )
            return None
        if network is not None and consortium.must_send_file(setup) and not self._write_shared_file(network):
            return None
        path = self._save_preset()
        setup.remove_row_draft()  # the preset has its answers, and the home screen would go on waiting for the file
        command = setup.command() + (" --sandbox" if self._sandbox else "")
        self.ask.write_line(f"Saved {path}. {'Equivalent command' if way == 'deploy' else 'To deploy it later'}:")
        self.ask.write_line(f"  {command}")
        return WizardOutcome("deploy" if way == "deploy" else "saved", path, self._sandbox)

    def _read_forecast(self, network: Network) -> Forecast:
        if self._sandbox or not self.setup.can_read_clusters:
            return self.setup.estimate(network)
        self.ask.write_line("Checking the clusters...\n")
        return asyncio.run(self.setup.read_forecast(network))

    def _write_review(self, table: ReviewTable, forecast: Forecast | None) -> None:
        canvas = _make_canvas()
        rows = table.list_common()
        label_width = measure_labels(rows)
        lines: list[Line] = []
        if forecast is not None:
            simulated = self.setup.is_simulated
            warnings = review_facts.list_warnings(self.setup.draft, forecast, simulated=simulated, is_surveying=False)
            lines += wrap(canvas, assess_network(forecast.network).sentence)
            lines += review_facts.draw_notices(forecast, warnings, canvas, simulated=simulated)
        for group, members in groupby(rows, key=lambda row: row.group):
            lines += wrap(canvas, table.headings[group])
            for row in members:
                lines += draw_row(row, label_width, canvas)
        self.ask.write_line("\n".join(map(strip_styles, lines)))

    def _save_preset(self) -> Path:
        while True:
            path = self._ask_path("Preset file", self.setup.default_path())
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

    def _ask_path(self, question: str, default: Path) -> Path:
        def validate(text: str) -> bool | str:
            return True if text.strip() and not read_typed_path(text).is_dir() else "type the path to a file"

        while True:
            path = read_typed_path(self.ask.text(question, str(default), validate))
            if self.setup.is_edited_elsewhere(path):
                self.ask.write_line(f"{path} has changed on disk. Those changes will be kept.")
            if not path.exists() or path == self.setup.saved or self.ask.confirm(f"{path} exists. Replace it?", False):
                return path


def _label_start_option(way: str) -> str:
    entry = START_ENTRIES[way]
    titles = {"adopt": "Adopt a running network", "join": entry.heading}
    return titles.get(way, f"{entry.heading} {entry.title[0].lower()}{entry.title[1:]}")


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
