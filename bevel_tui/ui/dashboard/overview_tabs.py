"""The tabs on the dashboard's main screen, with badges in their titles and the age of the checks below them.

Until the user chooses a tab, the screen shows Findings if there are any, and Nodes otherwise.
"""

from __future__ import annotations

from textual.app import ComposeResult
from textual.widget import Widget
from textual.widgets import ContentSwitcher

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.changes_tab import ChangesTab
from bevel_tui.ui.dashboard.clusters_tab import ClustersTab
from bevel_tui.ui.dashboard.findings_tab import FindingsTab
from bevel_tui.ui.dashboard.nodes_tab import NodesTab
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.widgets.tabs import TabbedBox, TabChosen
from bevel_tui.views.finding_groups import group_by_cause
from bevel_tui.views.state_labels import glyph
from bevel_tui.views.time_formats import duration

#: Tab titles by widget ID
TABS = {
    "findings": "Findings",
    "checks": "Checks",
    "nodes": "Nodes",
    "timeline": "Changes",
    "places": "Clusters",
}


def _format_age(seconds: float) -> str:
    """Round down to a multiple of 10 seconds, because each change to the text repaints the whole panel."""
    return "just now" if seconds < 10 else f"{duration(seconds // 10 * 10)} ago"


class OverviewTabs(TabbedBox):
    """The tabbed panel below the network map."""

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="below", classes="panel")
        self._source = source
        #: The ID of the visible tab
        self.current = "findings"
        self._is_chosen = False
        self._titles_by_tab = dict(TABS)
        self._usage_seen = 0

    def compose(self) -> ComposeResult:
        with ContentSwitcher(id="tabs", initial=self.current):
            yield FindingsTab(self._source)
            yield ReachabilityPanel(id="checks")
            yield ChangesTab(self._source)
            yield ClustersTab(self._source)
            yield NodesTab(self._source)

    def on_mount(self) -> None:
        self._draw_titles()

    def draw(self, snapshot: Snapshot) -> None:
        self.query_one(FindingsTab).draw()
        self.query_one(ClustersTab).draw()
        self.query_one(NodesTab).draw()
        self.query_one(ReachabilityPanel).show_checks(snapshot.checks)
        self.query_one(ChangesTab).draw()
        causes = len(group_by_cause(self._source.diagnosis.roots))
        has_failed = any(check.status == "failed" and check.id != "ledger-works" for check in snapshot.checks)
        titles = self._titles_by_tab = dict(TABS)
        titles["findings"] += f" ({causes})" if causes else ""
        titles["checks"] += f" {glyph('failed')}" if has_failed and self._source.has_nodes else ""
        self._draw_titles()

    def _draw_titles(self) -> None:
        self.show_tabs(list(self._titles_by_tab.values()), list(TABS).index(self.current))

    def draw_new_usage(self) -> None:
        """Redraw the Nodes tab if new CPU and memory metrics have arrived since the last call."""
        if self._usage_seen != self._source.usage_revision:
            self._usage_seen = self._source.usage_revision
            self.query_one(NodesTab).draw()

    def draw_footnote(self) -> None:
        """Show how long ago the checks ran, and the probe pods if their results are still shown."""
        source = self._source
        ages = {"checked": source.age_of_checks, "links tested": source.link_tests.age} if source.has_nodes else {}
        text = ", ".join(f"{label} {_format_age(age)}" for label, age in ages.items() if age is not None)
        if (self.border_subtitle or "") != text:
            self.border_subtitle = text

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
        self.query_one(NodesTab).follow_log()
        self.screen.refresh_bindings()
        if takes_focus:
            widgets = self.query_one(f"#{name}").walk_children(Widget, with_self=True)
            self.screen.set_focus(next((widget for widget in widgets if widget.can_focus and widget.display), None))

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.choose_tab(list(TABS)[event.index])
