from bevel_tui.records.checks import CheckResult
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.overview_tabs import OverviewTabs
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from tests.stories import T0
from tests.ui.dashboard.dashboard_driver import drawn
from tests.ui.dashboard.recorded import (
    Played,
    checked,
)
from tests.ui.snapshot import running


async def test_a_link_test_shows_the_clusters_results_with_their_age() -> None:
    now = T0
    source = SnapshotSource(Played(checked()), clock=lambda: now)
    path = CheckResult(
        id="cluster-path", cluster="west", vantage="east", target="east -> west", status="ok", summary=""
    )
    async with running(BevelApp(DashboardScreen(source), clock=lambda: T0), (80, 24)) as pilot:
        await drawn(pilot, source, 1)
        panel = pilot.app.screen.query_one(ReachabilityPanel)
        assert panel.origin == "here"
        source.add_checks([path])
        await drawn(pilot, source, 2)
        assert panel.origin == "east"
        now += 40
        tabs = pilot.app.screen.query_one(OverviewTabs)
        tabs.draw_footnote()
        assert tabs.border_subtitle == "checked 40 s ago, links tested 40 s ago"
