from dataclasses import replace

from bevel_tui.records.checks import CheckResult
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from tests.sample_events import T0
from tests.ui.dashboard.dashboard_driver import wait_until_drawn
from tests.ui.dashboard.sample_snapshots import (
    FakeWatch,
    healthy,
    with_failed_checks,
    with_unreachable_cluster,
)
from tests.ui.snapshot import read_screen, run_app, settle


async def test_a_cluster_that_is_away_keeps_its_row() -> None:
    snapshot = with_unreachable_cluster()
    [away] = [cluster.cluster for cluster in snapshot.clusters if cluster.access.state != "ok"]
    checks = tuple(check for check in healthy().checks if away not in (check.cluster, check.vantage))
    source = SnapshotSource(FakeWatch(replace(snapshot, checks=checks)), clock=lambda: T0)
    async with run_app(BevelApp(DashboardScreen(source), clock=lambda: T0), (80, 24)) as pilot:
        await wait_until_drawn(pilot, source, 1)
        await pilot.press("2")
        await settle(pilot)
        assert {link.state for link in pilot.app.focused.grid.list_row(away)} == {"unknown"}
        assert f"{away} is away" in read_screen(pilot.app)
        assert "All 1" not in read_screen(pilot.app)


async def test_a_link_test_shows_the_clusters_results_with_their_age() -> None:
    now = T0
    source = SnapshotSource(FakeWatch(with_failed_checks()), clock=lambda: now)
    path = CheckResult(
        id="cluster-path", cluster="west", vantage="east", target="east -> west", status="ok", summary=""
    )
    async with run_app(BevelApp(DashboardScreen(source), clock=lambda: T0), (80, 24)) as pilot:
        await wait_until_drawn(pilot, source, 1)
        source.add_checks([path])
        await wait_until_drawn(pilot, source, 2)
        await pilot.press("2")
        await settle(pilot)
        assert pilot.app.focused.grid.links["east", "west"].state == "ok"
        now += 40
        for keys in ("2", "escape 5 right right"):
            await pilot.press(*keys.split())
            await wait_until_drawn(pilot, source, 2)
            assert "checked 40 s ago, links tested 40 s ago" in read_screen(pilot.app)
