"""The rows of the wizard's review, which is also its editor. The screen and the plain prompts show the same ones.

A row shows a value and names the page that changes it. Permanent values come first. Nothing here does any I/O.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.network import schema
from bevel_tui.network.access.ways import describe_ways, is_open_to_pods, list_ways_in
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import questions, tables
from bevel_tui.network.wizard.access_answers import read_access_answer
from bevel_tui.network.wizard.answers import ACCESS, EXCHANGE_CHOICE, GATEWAY_CHOICE, SWITCH, Draft, place
from bevel_tui.network.wizard.labels import explain_organizations, explain_term, name_field, read_review_texts
from bevel_tui.network.wizard.questions import SECTIONS
from bevel_tui.network.wizard.settings import RunningSettings, Setting, list_settings
from bevel_tui.plan.forecast import Forecast
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.yaml_paths import YamlPath, format_path
from bevel_tui.views.review import review_facts
from bevel_tui.views.review.names_table import NamesTable, describe_names, draw_names
from bevel_tui.views.review.plan_needs import describe_total

RowGroup = Literal["errors", "permanent", "changeable", "file", "warnings"]
HEADINGS: dict[RowGroup, str] = {
    "errors": "Fix these first",
    "permanent": "Permanent once deployed",
    "changeable": "You can change these later",
    "file": "Only in the preset file",
    "warnings": "Warnings",
}
#: the key of the row that stands for the rare ones
MORE = "more"
_RARE_SECTIONS = ("images", "monitoring", "placement", "charts", "probe")
_MAX_LABEL_WIDTH = 34


@dataclass(frozen=True, slots=True)
class ReviewRow:
    """A value and the page that changes it. If `section` is ``review``, only the preset's text can."""

    key: str
    label: str
    text: str
    section: str
    help: str = ""
    group: RowGroup = "changeable"
    #: the field or table to start at
    path: YamlPath | None = None
    #: whether to ask for the field at `path` alone
    is_single: bool = False
    is_rare: bool = False
    state: Literal["", "warning", "failed"] = ""
    #: why a running network can't change the value
    lock: str = ""
    #: whether the page of a locked row has other fields, such as the address of a new cluster
    has_open_fields: bool = False
    #: the keys of a running network's edited settings
    edits: tuple[str, ...] = ()
    #: the table to draw instead of `label` and `text`
    table: NamesTable | None = None


class ReviewTable:
    """The rows for one state of the answers. `forecast` is None if they have errors."""

    def __init__(self, draft: Draft, forecast: Forecast | None, running: RunningSettings | None = None) -> None:
        self._draft = draft
        self._forecast = forecast
        self._running = running
        self._ledger = PLATFORMS[draft.platform]
        self._texts = read_review_texts()
        self._settings = list_settings(draft)
        self._keys = {setting.field.path: key for key, setting in self._settings.items()}
        rows = [*self._list_problems(), *self._list_permanent(), *self._list_changeable(), *self._list_rare()]
        self.rows = _sort_rows(rows)
        self.headings = dict(HEADINGS)
        if running is not None:
            self.headings |= {"permanent": "Permanent and locked", "changeable": "You can change these"}
        if draft.platform not in self._texts["closed_ledgers"]:
            additions = "organizations" if draft.gateway == "none" else "organizations and clusters"
            self.headings["permanent"] += f" (but more {additions} can join)"

    def list_common(self) -> list[ReviewRow]:
        """Return the rows, with one that stands for the rare ones."""
        rare = [row for row in self.rows if row.is_rare and not row.edits]
        labels = ", ".join(row.label.lower() for row in rare[:5]).capitalize()
        more = ReviewRow(MORE, "More", f"{labels}...", "review", self._texts.text("help", MORE))
        return _sort_rows([*(row for row in self.rows if row not in rare), more])

    def search(self, pattern: str) -> list[ReviewRow]:
        """Return the rows and the single settings that match. Descriptions only count if no name or value does."""
        rows = {row.key: replace(row, is_rare=False) for row in self.rows}  # or single settings would come first
        names = {key: f"{row.label} {row.text}" for key, row in rows.items()}
        descriptions = {key: row.help for key, row in rows.items()}
        row_keys = {(row.label, row.section): row.key for row in self.rows}
        for key, setting in self._settings.items():
            row_key = row_keys.get((setting.label, setting.section.id), key)
            names[row_key] = f"{names.get(row_key, '')} {key} {setting.text}"
            descriptions[row_key] = " ".join((descriptions.get(row_key, setting.field.help), *setting.field.choices))
        keys = [key for key, name in names.items() if is_match(name, pattern)]
        keys = keys or [key for key, name in names.items() if is_match(f"{name} {descriptions[key]}", pattern)]
        # Some settings only exist after a choice, so lead to the row that has that choice.
        keys = keys or [key for key in rows if key in SECTIONS and _has_preset_field(SECTIONS[key], pattern)]
        return _sort_rows(rows.get(key) or self._describe_setting(key) for key in keys)

    def undo_edits(self, row: ReviewRow) -> None:
        """Give the row's settings the answers that they had before the user edited them."""
        for key in row.edits:
            if self._running is not None:
                self._running.undo_edit(self._draft, key, self._settings[key])

    # ------------------------------------------------------------ kinds of rows

    def _describe_setting(self, key: str) -> ReviewRow:
        setting = self._settings[key]
        path = setting.field.path
        help_text = explain_term(path) or setting.field.help
        row = ReviewRow(
            key, setting.label, setting.text or "default", setting.section.id, help_text, path=path, is_single=True
        )
        if self._running is None:
            return replace(row, group="permanent") if self._is_permanent(setting) else row
        return replace(
            self._lock_row(row, path),
            text=self._running.describe_value(key, setting) or row.text,
            edits=(key,) if self._running.is_edited(key, setting) else (),
        )

    def _describe_section(self, section_id: str, text: str, path: YamlPath | None = None) -> ReviewRow:
        section = SECTIONS[section_id]
        help_text = self._texts.text("help", section_id) or section.sentence
        edits = []
        for key, setting in self._settings.items():
            if setting.section is section and self._running is not None and self._running.is_edited(key, setting):
                edits.append(key)
        return ReviewRow(section_id, section.title, text, section_id, help_text, path=path, edits=tuple(edits))

    def _describe_table(self, table: tables.ListTable) -> ReviewRow:
        names = [tables.describe_entry(self._draft, root) for root in tables.list_entries(self._draft, table)]
        row = self._describe_section("organizations", ", ".join(names) or "None", table.path)
        edits = tuple(
            key for key in row.edits if tables.find_table(self._draft, self._settings[key].field.path) == table
        )
        help_text = row.help if table == tables.ORGANIZATIONS else explain_term(table.path)
        return replace(row, key=table.title.lower(), label=table.title, help=help_text, is_rare=not names, edits=edits)

    def _lock_row(self, row: ReviewRow, path: YamlPath) -> ReviewRow:
        """Make a row permanent. In a running network, the change rules for the field at `path` decide that."""
        if self._running is None:
            return replace(row, group="permanent")
        lock = self._running.find_lock(self._keys.get(path, ""))
        if not lock:
            return row
        keys = [key for key, setting in self._settings.items() if setting.section.id == row.key]
        has_open_fields = not all(map(self._running.find_lock, keys))
        return replace(row, group="permanent", lock=lock, has_open_fields=has_open_fields)

    def _list_permanent_names(self) -> list[str]:
        by_ledger = self._texts.part("permanent_by_ledger").get(self._draft.platform, ())
        return [*self._texts["permanent"], *by_ledger]

    def _is_permanent(self, setting: Setting) -> bool:
        names = (*self._list_permanent_names(), *self._texts["permanent_if_set"], *self._texts["permanent_in_rows"])
        is_node_count = setting.field.path[2:3] == (self._ledger.roles_field,)
        return name_field(setting.field.path) in names or (
            is_node_count and self._draft.platform in self._texts["fixed_nodes"]
        )

    def _show(self, path: YamlPath) -> str:
        return self._settings[self._keys[path]].text if path in self._keys else ""

    # ------------------------------------------------------------ the groups

    def _list_problems(self) -> Iterator[ReviewRow]:
        for number, problem in enumerate(self._draft.evaluate().problems):
            section = questions.section_of(problem, self._draft)
            path = place(problem)
            subject = self._settings[self._keys[path]].label if path in self._keys else format_path(path)
            text = problem.message if subject in ("", section.title) else f"{subject}: {problem.message}"
            row = ReviewRow(f"problem-{number}", section.title, text, section.id, path=path)
            if problem.severity == "error":
                yield replace(row, group="errors", state="failed")
            else:
                yield replace(row, group="warnings", state="warning")

    def _list_permanent(self) -> Iterator[ReviewRow]:
        yield self._describe_setting(self._keys["name",])
        yield self._describe_setting(self._keys["platform", "type"])
        for key, setting in self._settings.items():
            name = name_field(setting.field.path)
            is_set = self._draft.find_answer(setting.field.path) not in (None, setting.field.default)
            if name in self._list_permanent_names() or (is_set and name in self._texts["permanent_if_set"]):
                yield self._describe_setting(key)
        yield self._lock_row(self._describe_section("keys", self._show((SWITCH, "keys"))), (SWITCH, "keys"))
        if self._draft.gateway == "none" and not self._draft.by_address:
            help_text = self._texts.text("help", "no_domains")
            row = ReviewRow("domains", "Domains", "None, because there is no gateway", "gateway", help_text)
            yield self._lock_row(row, GATEWAY_CHOICE)
        network = self._forecast.network if self._forecast else None
        table = describe_names(self._draft, network, self._describe_kept_nodes())
        yield replace(self._describe_section("names", table.summarize()), group="permanent", table=table)

    def _describe_nodes(self) -> ReviewRow:
        text = review_facts.count_nodes(self._forecast) if self._forecast else "?"
        reason = self._texts.text("fixed_nodes", self._draft.platform)
        help_text = reason or explain_organizations(self._ledger.roles_field)
        row = replace(self._describe_table(tables.ORGANIZATIONS), key="nodes", label="Nodes", text=text, help=help_text)
        return replace(row, group="permanent") if reason else row

    def _describe_kept_nodes(self) -> str:
        names = self._draft.list_names("organizations")
        for kind, node in self._texts.mapping("kept_nodes", self._draft.platform).items():
            owners = []
            for index, name in enumerate(names):
                if self._draft.get(("organizations", index, self._ledger.roles_field, kind)):
                    owners.append(name)
            if owners:
                return f"{'Each organization' if owners == names else join_names(owners)} must keep {node}."
        return ""

    def _list_changeable(self) -> Iterator[ReviewRow]:
        draft = self._draft
        yield self.describe_access()
        if draft.organizations:
            yield self._describe_nodes()
            yield from map(self._describe_table, tables.list_tables(draft)[1:])
        if EXCHANGE_CHOICE in self._keys:
            location = self._show(("consortium", "exchange", draft.get(EXCHANGE_CHOICE)))
            yield self._describe_section("exchange", location or self._show(EXCHANGE_CHOICE))
        for name in self._ledger.main_settings:
            key = self._keys.get(("platform", name))
            if key is not None and not self._is_permanent(self._settings[key]):
                yield self._describe_setting(key)
        if draft.gateway != "none" or draft.by_address:
            gateway = self._describe_section("gateway", self._show(GATEWAY_CHOICE))
            yield self._lock_row(gateway, GATEWAY_CHOICE) if draft.by_address or draft.has_address_names else gateway
        if ("dns", "mode") in self._keys:
            is_automatic = draft.is_on_this_machine and draft.dns_modes() == {"manual"}
            yield self._describe_section(
                "dns", "Automatic in this trial" if is_automatic else self._show(("dns", "mode"))
            )
        size = self._show(("pods", "size"))
        if self._forecast is not None:
            size += f": {describe_total(review_facts.measure_clusters(self._forecast), is_short=True)}"
        yield self._describe_section("size", size)

    def describe_access(self) -> ReviewRow:
        """Return the row that says who can connect. It is a warning if strangers can."""
        draft = self._draft
        network = self._resolve_network()
        if draft.has_entrance:
            row = self._describe_section("access", self._describe_admitted(network))
        elif draft.asks_for_access:
            row = self._describe_section("access", _describe_pods(network))
        else:
            row = ReviewRow("access", "Access", _describe_pods(network), "gateway", SECTIONS["access"].sentence)
            row = row if self._running is None else self._lock_row(row, GATEWAY_CHOICE)
        ways = [] if network is None else list_ways_in(network)
        if draft.is_on_this_machine:  # these clusters have no stranger's pods, but an edit must still choose
            ways = [way for way in ways if way.kind != "pods" or not way.is_chosen]
        if not ways:
            return row
        sentences = describe_ways(ways)
        return replace(row, text=sentences[0].removesuffix("."), help=" ".join(sentences), state="warning")

    def _resolve_network(self) -> Network | None:
        """Return the network with the restrictions that it would run with, or None if the answers have errors."""
        network = self._draft.evaluate().network
        if network is not None and self._running is not None:
            return resolve_defaults(network, self._running.network)
        return self._forecast.network if self._forecast else network and resolve_defaults(network)

    def _describe_admitted(self, network: Network | None) -> str:
        if network is None:
            return self._show(ACCESS)
        answer = read_access_answer(network.model_copy(update={"access": "members"}))
        ranges = ", ".join(network.exposure.source_ranges)
        if answer == "ranges":
            return f"Only from {ranges}"
        text = self._settings[self._keys[ACCESS]].field.name_choice(answer)
        return f"{text}, only from {ranges}" if ranges else text

    def _list_rare(self) -> Iterator[ReviewRow]:
        organizations = replace(self._describe_table(tables.ORGANIZATIONS), text="Add or remove one")
        for row in (organizations, self._describe_section("clusters", "Add one, or change its storage")):
            yield replace(row, is_rare=self._running is None)
        path = ("platform", "version")
        version = getattr(self._forecast.network.platform, "version", "") if self._forecast else ""
        text = f"{version or self._show(path)}, and the ledger's other settings"
        yield replace(self._describe_section("platform", text, path), label="Version", is_rare=self._running is None)
        for section_id in (*_RARE_SECTIONS, "addresses"):
            settings = [setting for setting in self._settings.values() if setting.section.id == section_id]
            if not settings:
                continue
            answers = []
            for setting in settings:
                if self._draft.get(setting.field.path) not in (None, setting.field.default):
                    answers.append(f"{setting.label}: {setting.text}")
            row = self._describe_section(section_id, ", ".join(answers) or "Default", settings[0].field.path)
            yield self._describe_addresses(row, settings) or replace(row, is_rare=not answers)
        file_settings = ", ".join(questions.unasked(self._draft))
        if file_settings:
            row = ReviewRow("file", "Other fields", file_settings, "review", self._texts.text("help", "file"))
            yield replace(row, group="file")

    def _describe_addresses(self, row: ReviewRow, settings: Iterable[Setting]) -> ReviewRow | None:
        """Return the row for the addresses if the survey suggests checking them, as on EKS or behind NAT."""
        asked = [each for each in settings if each.section.id == "addresses" and not each.field.advanced]
        if not asked:
            return None
        text = ", ".join(f"{each.owner}: {each.text}" for each in asked if each.text)
        if len(asked) == len(self._draft.clusters) > 1 and len({each.text for each in asked}) == 1 and text:
            text = f"{asked[0].text} in each cluster"
        row = replace(row, text=text or "As the clusters report them; change this behind NAT", path=None)
        row = replace(row, is_rare=self._draft.is_on_this_machine and not text)
        is_in_ledger = self._draft.by_address or self._draft.has_address_names
        return self._lock_row(row, asked[0].field.path) if is_in_ledger and not row.is_rare else row


def _has_preset_field(section: questions.Section, pattern: str) -> bool:
    """Return whether a field in the section's part of the preset matches, by its name or its description."""
    for root in (section.id, *section.other_roots):
        if root == "platform":  # its schema also has the other ledgers' fields
            continue
        for part in schema.at((root,)):
            fields = part.part("properties")
            if any(is_match(f"{root}.{name} {fields.text(name, 'description')}", pattern) for name in fields):
                return True
    return False


def _describe_pods(network: Network | None) -> str:
    if network is None or any(is_open_to_pods(network, organization) for organization in network.organizations):
        return "Only pods in the cluster"
    return "Only pods in the network's and its clients' namespaces"


def _sort_rows(rows: Iterable[ReviewRow]) -> list[ReviewRow]:
    return sorted(rows, key=lambda row: (list(HEADINGS).index(row.group), row.is_rare))


def measure_labels(rows: Iterable[ReviewRow]) -> int:
    """Return the width of the label column."""
    return min(_MAX_LABEL_WIDTH, max((len(row.label) for row in rows), default=0))


def draw_row(row: ReviewRow, label_width: int, canvas: Canvas) -> list[Line]:
    """Render a row. A long value wraps, because nothing permanent may be cut off."""
    if row.table is not None:
        return draw_names(row.table, canvas)
    marker = "▸ " if row.key == MORE and canvas.unicode else "  "
    spans = [(f"{marker}{row.label:<{label_width}}  ", "dim")]
    if row.state:
        sign = canvas.sign(row.state)
        spans += [sign, (row.text, sign[1])]
    else:
        spans.append((row.text, "dim" if row.lock or row.key == MORE else ""))
    if row.edits and not row.is_single:
        spans.append((" (edited)", "cyan"))
    return wrap(canvas, *spans, hang=label_width + 4)
