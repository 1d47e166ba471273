"""The clusters and the reachability screen, as the dashboard's keys and the mouse reach them."""

import asyncio
from dataclasses import replace

from bevel_tui import api
from bevel_tui.records.checks import CheckResult
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from tests.sample_events import T0
from tests.ui.dashboard.dashboard_driver import click_cell, click_text, open_dashboard, wait_until_drawn
from tests.ui.dashboard.sample_snapshots import (
    FakeWatch,
    healthy,
    stopped,
    with_failed_checks,
    with_unreachable_cluster,
)
from tests.ui.snapshot import read_screen, run_app, settle, wait_for_text


async def test_the_keys_reach_every_cluster_and_organization_of_ten_clusters():
    snapshot = healthy()
    dead = next(cluster for cluster in with_unreachable_cluster().clusters if cluster.access.state != "ok")
    others = (replace(dead, cluster=f"region-{n}", context=f"admin-{n}") for n in range(8))
    async with open_dashboard(FakeWatch(replace(snapshot, clusters=(*snapshot.clusters, *others))), (80, 24)) as (
        pilot,
        _,
    ):
        await pilot.press("5")
        await wait_for_text(pilot, "bevel-east", "3 of 3 nodes ready", "127.101.1.1", "DNS 30 of 30")
        await pilot.press("right")
        await wait_for_text(pilot, "6 of 6 deployed", "5 peers")
        await pilot.press("down", "enter")
        await settle(pilot)
        assert pilot.app.screen.place.organization == "carrier"
        await pilot.press("escape", *"5" * 10)
        await wait_for_text(pilot, "admin-7", "Problem")


async def test_a_stopped_network_shows_its_clusters_on_request():
    async with open_dashboard(FakeWatch(stopped()), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "The network is stopped.")
        await pilot.press("5")
        await wait_for_text(pilot, "Cluster east", "bevel-east")


async def test_the_mouse_reaches_a_gateway_the_hostnames_and_the_history():
    async with open_dashboard(FakeWatch(with_failed_checks()), (80, 24)) as (pilot, _):
        for _ in range(2):
            await click_cell(pilot, "supplychain", "GATEWAY")
        assert (pilot.app.screen.place.cluster, pilot.app.screen.place.organization) == ("east", None)
        await click_text(pilot, "Back")
        for _ in range(2):
            await click_cell(pilot, "supplychain", "DNS")
        assert pilot.app.focused.selected.host == "member-carrier-1.west.example.test"
        await wait_for_text(pilot, "Degraded", "1 of 18 hostnames")
        await click_text(pilot, "Back")
        await click_text(pilot, "History")
        await wait_for_text(pilot, "Time", "Change")


async def test_labels_and_keys_follow_the_keymap():
    source = SnapshotSource(FakeWatch(healthy()), clock=lambda: T0)
    keymap = {"dashboard.matrix": "3", "dashboard.tab-checks": "f2", "dashboard.places": "v", "dashboard.timeline": "9"}
    async with run_app(BevelApp(DashboardScreen(source), keymap=keymap), (80, 24)) as pilot:
        await wait_for_text(pilot, "9 History", "CLUSTER")
        for key in ("3", "f2", "u"):
            await pilot.press(key)
            await wait_for_text(pilot, "to east   to west")
            await pilot.press("v")
            await wait_for_text(pilot, "Context      bevel-")


async def test_the_link_test_is_shown_on_both_screens_until_it_ends():
    results = asyncio.get_running_loop().create_future()
    fake_watch = FakeWatch(healthy())
    network = api.load("besu-two-clusters")
    fake_watch.networks = lambda: (network,)
    source = SnapshotSource(fake_watch, clock=lambda: T0)
    tools = CliCallbacks(find=None, watch=None, connect=None, test_paths=lambda _: results)
    async with run_app(BevelApp(DashboardScreen(source, tools=tools)), (80, 24)) as pilot:
        await wait_until_drawn(pilot, source, 1)
        await pilot.press("ctrl+t", "y")
        await wait_for_text(pilot, "Testing the links…", "to east   to west")
        await pilot.press("escape")
        await wait_for_text(pilot, "Testing the links…", "Dashboard")
        link = CheckResult(id="cluster-path", cluster="west", vantage="east", target="west", status="ok", summary="")
        results.set_result([link])
        await click_cell(pilot, "carrier", "LINKS")
        await wait_for_text(pilot, "links tested just now")
        assert "Testing" not in read_screen(pilot.app)
