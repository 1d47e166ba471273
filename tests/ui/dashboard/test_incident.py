"""An incident on the dashboard: when the cursor moves, what fits on a small terminal, and what its keys may do."""

import asyncio
import re
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import RunControl
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.records.actions import ActionDone
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.views.snapshots.objects import ScreenSubject
from bevel_tui.views.state import RunView
from tests.diagnosis.ledger_snapshots import besu_pages, describe_network, per_cluster, take_snapshot
from tests.marks import repeated
from tests.sample_events import T0
from tests.ui.dashboard.dashboard_driver import (
    click_text,
    get_topic,
    open_dashboard,
    read_tab_text,
    wait_until_drawn,
)
from tests.ui.dashboard.sample_snapshots import (
    POD,
    FakeWatch,
    add_difference,
    healthy,
    scaled_to_zero,
    two_faults,
    two_lost_endorsers,
    with_missing_image,
    with_unreachable_cluster,
)
from tests.ui.snapshot import read_screen, settle, wait_for_text

REAL = Path(__file__).parents[2] / "diagnosis" / "real"


async def test_a_fault_moves_the_cursor_once_when_the_user_is_idle_and_nothing_else():
    fake_watch = FakeWatch(healthy())
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        screen = pilot.app.screen
        places = [screen.query_one(part).region.y for part in ("#board", "#pulse", "#topic")]
        await pilot.press("5")
        fake_watch.queue.put_nowait(with_missing_image())
        await wait_until_drawn(pilot, source, 2)
        assert get_topic(pilot).title == "Cluster east"
        source.clock = lambda: T0 + 11
        await wait_for_text(pilot, "Degraded for 11 s", "[✗ 1]")
        assert [screen.query_one(part).region.y for part in ("#board", "#pulse", "#topic")] == places
        await pilot.press("5")
        source.clock = lambda: T0 + 60
        fake_watch.queue.put_nowait(with_missing_image())
        await wait_until_drawn(pilot, source, 3)
        assert get_topic(pilot).title == "Cluster east"
        fake_watch.queue.put_nowait(with_unreachable_cluster(with_missing_image()))
        await wait_until_drawn(pilot, source, 4)
        assert get_topic(pilot).finding.code == "API-DOWN"


@pytest.mark.parametrize("size", [(80, 24), repeated((140, 40))], ids=["80x24", "140x40"])
async def test_two_faults_are_both_named_with_their_places(size):
    async with open_dashboard(FakeWatch(two_faults()), size) as (pilot, _):
        assert get_topic(pilot).title == "Gateway in west"
        await wait_for_text(pilot, "✗ 1  The gateway's Service in west selects no ready pod.")
        await pilot.press("1")
        await wait_for_text(pilot, "[✗ 2]", "✗ 2  ", "CPU")
        assert get_topic(pilot).title == "manufacturer/orderer-manufacturer-1"


async def test_a_small_terminal_has_a_row_for_each_organization_and_each_cause():
    async with open_dashboard(FakeWatch(two_lost_endorsers()), (80, 24)) as (pilot, _):
        shown = " ".join(read_screen(pilot.app).split())
        assert re.search(
            r"west carrier .* ✗ 2 cannot write north bank .*\[✗ 1\] cannot write 3, needs 2 1 of 3, needs 2", shown
        )
        assert "✗ 1 bank/peer0 was scaled to 0." in shown
        await pilot.press("up")
        await wait_for_text(pilot, "> ✗ 2  carrier/peer0: Service peer0 does not select any pods (app=typo).")
        assert "bevel-tui dashboard" not in read_screen(pilot.app)
        await pilot.press("2")
        await wait_for_text(pilot, "bank/peer0 in north was scaled to 0.")
        await pilot.press("right")
        await wait_for_text(pilot, "(app=typo)")


async def test_the_cause_and_the_reachability_page_show_how_a_node_differs(monkeypatch):
    snapshot = two_lost_endorsers()
    diagnosis = add_difference(api.diagnose(snapshot))
    monkeypatch.setattr(api, "diagnose", lambda *_, **__: diagnosis)
    async with open_dashboard(FakeWatch(snapshot), (80, 24)) as (pilot, _):
        for key in ("tab", "2"):
            await pilot.press(key)
            await settle(pilot)
            assert re.search(r"bank/peer0 +d98c.*\n.*maker/peer0 +6dce", read_screen(pilot.app)), key


async def test_every_cause_without_a_cell_can_be_selected(monkeypatch):
    findings = [
        Finding(
            code="TLS-EXPIRING",
            severity="warning",
            kind="Clock",
            cluster="",
            name=str(n),
            cause=f"Fault {n}.",
            remedy="",
        )
        for n in range(8)
    ]
    monkeypatch.setattr(api, "diagnose", lambda *_, **__: Diagnosis(findings=tuple(findings)))
    async with open_dashboard(FakeWatch(healthy()), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "8 warnings", "and 6 more")
        await click_text(pilot, "Fault 0.")
        for finding in findings:
            assert (get_topic(pilot).address, get_topic(pilot).finding.cause) == (None, finding.cause)
            await pilot.press("1")
        await pilot.press("right")
        assert get_topic(pilot).address == ("supplychain", "MEMBER")


async def test_an_outage_takes_the_cursor_and_a_late_repair_key_spares_the_healthy_node():
    fake_watch = FakeWatch(with_missing_image())
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        fake_watch.queue.put_nowait(with_missing_image(scaled_to_zero("validator-1", "validator-2")))
        await wait_until_drawn(pilot, source, 2)
        assert get_topic(pilot).finding.code == "WL-ZERO"
        fake_watch.queue.put_nowait(healthy())
        await wait_until_drawn(pilot, source, 3)
        await pilot.press("a")
        await wait_for_text(pilot, "That problem has just gone.")
        assert len(pilot.app.screen_stack) == 1
        pilot.app.clear_notifications()
        await pilot.press("H")
        await wait_for_text(pilot, "Last incident of besu-two-clusters", "Outage    ledger down for", "Cause 2 ")


async def test_a_command_for_kubernetes_nodes_is_copied_and_not_run():
    snapshot = healthy()
    east, west = snapshot.clusters
    nodes = tuple({**node, "spec": {"unschedulable": True}} for node in east.objects["Node"])
    snapshot = replace(snapshot, clusters=(replace(east, objects={**east.objects, "Node": nodes}), west))
    async with open_dashboard(FakeWatch(snapshot), (80, 24)) as (pilot, source):
        assert "! 1 east" in read_screen(pilot.app)
        assert get_topic(pilot).finding is None
        await pilot.press("1", "y", "enter")
        await settle(pilot)
        names = " ".join(node["metadata"]["name"] for node in nodes)
        assert pilot.app.clipboard == f"kubectl --context bevel-east uncordon {names}"
        assert source.actions(source.diagnosis.roots[0]) == ()


async def test_the_cursor_walks_through_independent_causes_and_opens_their_effects():
    async with open_dashboard(FakeWatch(with_unreachable_cluster(with_missing_image())), (80, 40)) as (pilot, _):
        first = get_topic(pilot).finding
        await pilot.press("1")
        assert {first.code, get_topic(pilot).finding.code} == {"POD-IMG-NOTFOUND", "API-DOWN"}
        await pilot.press("enter")
        await wait_for_text(pilot, "Effect on the ledger", "Clients of")


@pytest.mark.parametrize("readonly", [False, True])
async def test_read_only_shows_the_command_instead_of_the_repair(readonly):
    async with open_dashboard(FakeWatch(scaled_to_zero("validator-1")), (80, 24), readonly=readonly) as (pilot, _):
        story = read_tab_text(pilot.app.screen, "topic")
        assert ("deploy besu-two-clusters --repair" in story, "Undo manual changes" in story) == (
            readonly,
            not readonly,
        )


async def test_a_wide_page_follows_the_log_of_the_failing_container():
    fake_watch = FakeWatch(load(REAL / "fabric-damaged-index.json.gz"))
    fake_watch.lines = ("opening the index",)
    async with open_dashboard(fake_watch, (140, 40)) as (pilot, _):
        await wait_for_text(pilot, "opening the index")
        assert fake_watch.followed[-1] == ("fabric-peernode-peer0-0", "peer0")


async def test_a_new_block_during_an_outage_withdraws_the_fix_and_queries_the_nodes_once():
    fake_watch = FakeWatch(load(REAL / "besu-grown-rounds.json.gz"))
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        (situation,) = source.situations.values()
        for more in (1, 2):
            source.pulse.add_reading(
                ChainReading(
                    ChainKey(situation.network, ""), T0, "pod", situation.recovery.health.quorums[0].height + more
                )
            )
            await wait_until_drawn(pilot, source, 1)
        assert fake_watch.probed == [situation.network]
        assert "New blocks are arriving" in read_screen(pilot.app) and "Redeploy" not in read_screen(pilot.app)


def add_lease(snapshot):
    east, west = snapshot.clusters
    renewed = datetime.fromtimestamp(east.now, UTC).isoformat()
    lease = {
        "metadata": {"name": "bevel-tui-besu-two-clusters"},
        "spec": {"holderIdentity": "me", "renewTime": renewed},
    }
    return replace(snapshot, clusters=(replace(east, objects={**east.objects, "Lease": (lease,)}), west))


@pytest.mark.parametrize("change", [add_lease, repeated(with_missing_image)])
async def test_a_later_run_or_fault_ends_the_note_about_a_repair_that_worked(change):
    fake_watch = FakeWatch(scaled_to_zero("validator-1"))
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        roots = source.diagnosis.roots
        source.follow_repair(source.describe_repair(source.actions(roots[0])[:1], roots))
        repaired = replace(healthy(), taken=source.snapshot.taken + 20)
        fake_watch.queue.put_nowait(repaired)
        await wait_until_drawn(pilot, source, 3)
        assert source.repair_outcome.state == "ok"
        fake_watch.queue.put_nowait(change(repaired))
        await wait_until_drawn(pilot, source, 4)
        assert source.repair_outcome is None


async def test_the_repair_key_leads_to_an_unfinished_run_of_this_terminal(monkeypatch):
    fake_watch = FakeWatch(with_missing_image())
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        run = SimpleNamespace(running=True, title="deployment", view=RunView(), control=RunControl())
        shown = []
        with monkeypatch.context() as patch:
            patch.setattr(pilot.app, "sessions", [SimpleNamespace(running=False), run])
            patch.setattr(pilot.app, "show_run", shown.append)
            fake_watch.queue.put_nowait(add_lease(with_missing_image()))
            await wait_until_drawn(pilot, source, 2)
            assert "a Show the run" in read_screen(pilot.app)
            await pilot.press("a")
            run.view.held = ("east/check",)
            await pilot.press("a")
            await wait_for_text(pilot, "End the failed run?")
            await pilot.press("y")
            await settle(pilot)
        assert shown == [run]
        assert [command.what for command in run.control.taken()] == ["finish"]


async def test_quitting_asks_only_while_a_repair_runs(monkeypatch):
    result = asyncio.get_running_loop().create_future()
    monkeypatch.setattr(api, "act", lambda *_, **__: result)
    async with open_dashboard(FakeWatch(with_missing_image()), (80, 24)) as (pilot, source):
        offer_actions(pilot.app.screen, source, ScreenSubject("east", "Pod", "supplychain-bes", POD))
        await wait_for_text(pilot, "Restart the pod")
        await pilot.press("1")
        await wait_for_text(pilot, "Do it")
        await pilot.press("y")
        await settle(pilot)
        await pilot.app.push_screen(BaseScreen())
        await pilot.press("ctrl+q")
        await wait_for_text(pilot, "A repair is still running. Quitting may leave it unfinished.")
        await pilot.press("n")
        result.set_result(ActionDone(ok=True, message="Done."))
        await settle(pilot)
        assert not source.is_repair_running
        await pilot.press("ctrl+q")
    assert pilot.app.return_value == 0


async def test_six_organizations_of_one_cluster_keep_their_rows():
    network = describe_network("besu", *((f"org{number}", "east", 1, 0) for number in range(6)))
    snapshot = take_snapshot(network, besu_pages(per_cluster(4), per_cluster(1)), hung=["org0/validator-1"])
    async with open_dashboard(FakeWatch(snapshot), (80, 30)) as (pilot, _):
        await wait_for_text(pilot, "ORG")
        assert re.findall(r"east +(org\d)", read_screen(pilot.app)) == [f"org{number}" for number in range(6)]
