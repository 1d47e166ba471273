"""The tabs on the dashboard's main screen, with badges in their titles and the age of the checks below them.

Until the user chooses a tab, the screen shows Incident while there is one, and Nodes otherwise.
"""

from __future__ import annotations

from textual.app import ComposeResult
from textual.binding import Binding
from textual.content import Content
from textual.style import Style
from textual.widget import Widget
from textual.widgets import ContentSwitcher

from bevel_tui.key_bindings import NO_KEY
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import glyph, plural
from bevel_tui.text.display.time_formats import duration
from bevel_tui.ui.dashboard.changes_tab import ChangesTab
from bevel_tui.ui.dashboard.incident_tab import IncidentTab
from bevel_tui.ui.dashboard.nodes_tab import NodesTab
from bevel_tui.ui.dashboard.place_panel import PlacePanel
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.textual_internals import get_mapped_key
from bevel_tui.ui.widgets.tabs import TabbedBox
from bevel_tui.views.situation.model import CausalChain

#: Tab titles by widget ID. Reachability needs the room of the map, so it is a screen that repeats these titles.
TABS = {
    "findings": "Incident",
    "checks": "Reachability",
    "nodes": "Nodes",
    "timeline": "Changes",
}
#: The keys that go to a tab, the reachability screen or the map
PLACE_KEYS = (
    Binding("1", "tab('findings')", "Incident", id="dashboard.findings", show=False, tooltip="Incident: cause, evidence and fix"),
    Binding("2", "tab('checks')", "Reachability", id="dashboard.tab-checks", show=False, tooltip="Reachability: which hostnames respond"),
    Binding("3", "tab('nodes')", "Nodes", id="dashboard.nodes", show=False, tooltip="Nodes: state, block and log"),
    Binding("4", "tab('timeline')", "Changes", id="dashboard.timeline", show=False, tooltip="Changes: incidents and manual changes"),
    Binding("5", "tab('places')", "Map", id="dashboard.places", show=False, tooltip="Map: clusters and organizations"),
    Binding(NO_KEY, "tab('checks')", id="dashboard.matrix", show=False),
)  # fmt: skip


def _format_age(seconds: float) -> str:
    """Round down to a multiple of 10 seconds, because each change to the text repaints the whole panel."""
    return "just now" if seconds < 10 else f"{duration(seconds // 10 * 10)} ago"


def _count_chains(chains: list[CausalChain]) -> str:
    causes = [chain for chain in chains if not chain.is_warning]
    if not causes:
        return f" ({plural(len(chains), 'warning')})" if chains else ""
    count = f" ({len(causes)} causes)" if len(causes) > 1 else ""
    return f"{count} {glyph(causes[0].links[0].state)}"


def describe_check_ages(source: SnapshotSource) -> str:
    """Say how long ago the checks ran, and the probe pods if their results are still shown."""
    ages = {"checked": source.age_of_checks, "links tested": source.link_tests.age} if source.has_nodes else {}
    return ", ".join(f"{label} {_format_age(age)}" for label, age in ages.items() if age is not None)


def list_tab_titles(source: SnapshotSource, snapshot: Snapshot) -> dict[str, str]:
    """Return `TABS` with the badges for causes and for failed or missing checks."""
    titles = dict(TABS)
    titles["findings"] += _count_chains([chain for _, chain in source.list_chains()])
    if not source.has_nodes:
        return titles
    if any(check.status == "failed" and check.id != "ledger-works" for check in snapshot.checks):
        titles["checks"] += f" {glyph('failed')}"
    elif any(row.note for row in source.overview.clusters):
        titles["checks"] += f" {glyph('unknown')}"
    return titles


def get_place_key(widget: Widget, place: str) -> str:
    """Return the key that goes to a tab or to the map."""
    binding = next(binding for binding in PLACE_KEYS if binding.action == f"tab('{place}')")
    return get_mapped_key(widget.app, binding)


class OverviewTabs(TabbedBox):
    """The tabbed panel below the network map."""

    DEFAULT_CSS = "OverviewTabs { layers: default place; }"

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="below", classes="panel")
        self._source = source
        #: The ID of the visible tab
        self.current = "findings"
        self._is_chosen = False
        self._titles_by_tab = dict(TABS)
        self._ages: str | None = None
        #: Whether the details of the map's selection cover the current tab
        self.is_showing_place = False

    def compose(self) -> ComposeResult:
        with ContentSwitcher(id="tabs", initial=self.current):
            yield IncidentTab(self._source)
            yield ChangesTab(self._source)
            yield NodesTab(self._source)
        yield PlacePanel(self._source)

    def on_mount(self) -> None:
        self._draw_titles()

    def draw(self, snapshot: Snapshot) -> None:
        self.query_one(IncidentTab).draw()
        self.query_one(PlacePanel).draw()
        self.query_one(NodesTab).draw()
        self.query_one(ChangesTab).draw()
        self._titles_by_tab = list_tab_titles(self._source, snapshot)
        self._draw_titles()

    def _draw_titles(self) -> None:
        active = None if self.is_showing_place else list(TABS).index(self.current)
        self.show_tabs(list(self._titles_by_tab.values()), active, [get_place_key(self, tab) for tab in TABS])

    def show_place(self, *, is_shown: bool) -> None:
        """Cover the current tab with the details of the map's selection, or uncover it."""
        panel = self.query_one(PlacePanel)
        self.is_showing_place = panel.display = is_shown
        self.call_after_refresh(panel.draw)
        self._draw_titles()
        self.screen.refresh_bindings()

    def follow_logs(self) -> None:
        """Follow the log of the visible tab, and no other."""
        self.query_one(NodesTab).follow_log()
        self.query_one(IncidentTab).follow_log()

    def draw_footnote(self) -> None:
        """Show a link to the map, followed by the age of the checks."""
        ages = describe_check_ages(self._source)
        if self._ages != ages:
            self._ages = ages
            label = Content(f"{get_place_key(self, 'places')} Map".lstrip())
            link = label.stylize(Style.from_meta({"@click": "screen.tab('places')"}))
            self.border_subtitle = Content.assemble(link, f" · {ages}" if ages else "")

    def choose_tab(self, name: str) -> None:
        """Show and focus the tab that the user chose."""
        self._is_chosen = True
        self._open_tab(name, takes_focus=True)

    def forget_choice(self) -> None:
        """Go back to selecting the tab automatically."""
        self._is_chosen = False

    def auto_select_tab(self, name: str, *, takes_focus: bool) -> None:
        """Switch to a tab automatically, unless the user has already chosen one."""
        wanted = self.current if self._is_chosen else name
        if wanted != self.current or self.screen.focused is None:
            self._open_tab(wanted, takes_focus=takes_focus)

    def _open_tab(self, name: str, *, takes_focus: bool) -> None:
        self.current = self.query_one("#tabs", ContentSwitcher).current = name
        self._draw_titles()
        self.follow_logs()
        self.screen.refresh_bindings()
        if takes_focus:
            self.focus_tab()

    def focus_tab(self) -> None:
        """Move the focus to the current tab."""
        if self.is_showing_place:
            self.show_place(is_shown=False)
        widgets = self.query_one(f"#{self.current}").walk_children(Widget, with_self=True)
        self.screen.set_focus(next((widget for widget in widgets if widget.can_focus and widget.display), None))
