"""The incident page: when it opens, what fits on a small terminal, and what its keys may do."""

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
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.incident_tab import IncidentTab
from bevel_tui.ui.dashboard.object_and_logs_screen import ObjectScreen
from bevel_tui.ui.dashboard.overview_tabs import OverviewTabs
from bevel_tui.views.state import RunView
from tests.stories import T0
from tests.ui.dashboard.dashboard_driver import dashboard, drawn, text
from tests.ui.dashboard.recorded import Played, cluster_dead, healthy, image_gone, scaled_to_zero, two_faults
from tests.ui.snapshot import picture, settle, wait_for_text

REAL = Path(__file__).parents[2] / "diagnosis" / "real"


async def test_a_new_incident_opens_the_page_once_the_user_is_idle():
    played = Played(healthy())
    async with dashboard(played, (80, 24)) as (pilot, source):
        tabs = pilot.app.screen.query_one(OverviewTabs)
        await pilot.press("4")
        played.queue.put_nowait(image_gone())
        await drawn(pilot, source, 2)
        assert tabs.current == "timeline"
        source.clock = lambda: T0 + 11
        await drawn(pilot, source, 2)
        assert tabs.current == "findings" and "DEGRADED for 11 s" in picture(pilot.app)
        await pilot.press("3")
        source.clock = lambda: T0 + 60
        await drawn(pilot, source, 2)
        assert tabs.current == "nodes"
        played.queue.put_nowait(cluster_dead(image_gone()))
        await drawn(pilot, source, 3)
        assert tabs.current == "findings"


@pytest.mark.parametrize("size", [(80, 24), (140, 40)], ids=["80x24", "140x40"])
async def test_two_faults_are_both_named_with_their_places(size):
    async with dashboard(Played(two_faults()), size) as (pilot, _):
        shown = picture(pilot.app)
        assert ": faults in west and north" in " ".join(shown.split())
        assert "The gateway's Service in west selects no ready pod." in shown
        assert "manufacturer/orderer-manufacturer-1 in north: no Kubernetes" in shown
        assert re.search(r"1 Incident.* 2 Reachability.* 3 Nodes +4 Changes", shown)


async def test_every_cause_is_visible_on_a_small_terminal_even_after_a_long_fix():
    async with dashboard(Played(image_gone()), (80, 24)) as (pilot, source):
        ((situation, chain),) = source.list_chains()
        chains = []
        for number in range(8):
            cause = replace(chain.links[0], key=str(number), sentence=f"Fault number {number}.")
            chains.append(replace(chain, links=(cause, *chain.links[1:])))
        source.situations[situation.network] = replace(situation, chains=tuple(chains))
        pilot.app.screen.query_one(IncidentTab).draw()
        await settle(pilot)
        assert re.findall(r"Fault number (\d)", picture(pilot.app)) == list("01234567")


async def test_an_outage_takes_the_cursor_and_a_recovery_leaves_a_busy_user_on_the_page():
    played = Played(image_gone())
    async with dashboard(played, (80, 24)) as (pilot, source):
        await pilot.press("down")
        played.queue.put_nowait(image_gone(scaled_to_zero("validator-1", "validator-2")))
        await drawn(pilot, source, 2)
        assert pilot.app.screen.query_one(IncidentTab).selected.chain.fix.code == "WL-ZERO"
        played.queue.put_nowait(healthy())
        await drawn(pilot, source, 3)
        assert "Last incident" in picture(pilot.app)


async def test_a_command_for_kubernetes_nodes_is_copied_and_not_run():
    snapshot = healthy()
    east, west = snapshot.clusters
    nodes = tuple({**node, "spec": {"unschedulable": True}} for node in east.objects["Node"])
    snapshot = replace(snapshot, clusters=(replace(east, objects={**east.objects, "Node": nodes}), west))
    async with dashboard(Played(snapshot), (80, 24)) as (pilot, source):
        assert "Incident (1 warning)" in picture(pilot.app)
        assert pilot.app.screen.query_one(OverviewTabs).current == "nodes"
        await pilot.press("1", "y", "enter")
        await settle(pilot)
        names = " ".join(node["metadata"]["name"] for node in nodes)
        assert pilot.app.clipboard == f"kubectl --context bevel-east uncordon {names}"
        assert source.actions(source.diagnosis.roots[0]) == ()


async def test_the_cursor_walks_through_independent_causes_and_opens_a_links_object():
    async with dashboard(Played(cluster_dead(image_gone())), (80, 24)) as (pilot, _):
        tab = pilot.app.screen.query_one(IncidentTab)
        first = tab.selected.chain
        await pilot.press(*["down"] * len(first.links))
        await settle(pilot)
        assert {first.fix.code, tab.selected.chain.fix.code} == {"POD-IMG-NOTFOUND", "API-DOWN"}
        await pilot.press("down", "enter")
        await settle(pilot)
        assert isinstance(pilot.app.screen, ObjectScreen)


@pytest.mark.repeated
@pytest.mark.parametrize("readonly", [False, True])
async def test_read_only_shows_the_command_instead_of_the_repair(readonly):
    async with dashboard(Played(scaled_to_zero("validator-1")), (80, 24), readonly=readonly) as (pilot, _):
        story = text(pilot.app.screen, "story")
        assert ("Copy" in story, "Undo manual changes" in story) == (readonly, not readonly)


@pytest.mark.repeated
async def test_a_wide_page_follows_the_log_of_the_failing_container():
    played = Played(load(REAL / "fabric-damaged-index.json.gz"))
    played.lines = ("opening the index",)
    async with dashboard(played, (140, 40)) as (pilot, _):
        await wait_for_text(pilot, "opening the index")
        assert played.followed[-1] == ("fabric-peernode-peer0-0", "peer0")


@pytest.mark.repeated
async def test_the_story_and_fix_of_every_real_fault_fit_a_small_terminal():
    played = Played(healthy())
    hidden = []
    async with dashboard(played, (80, 24)) as (pilot, source):
        for revision, path in enumerate(sorted(REAL.glob("*.json.gz")), start=2):
            played.queue.put_nowait(load(path))
            await drawn(pilot, source, revision)
            story = pilot.app.screen.query_one("#story")
            folded = len(source.list_chains()) - 1
            if story.line_count - folded > story.size.height:
                hidden.append(f"{path.name}\n{picture(pilot.app)}")
    assert not hidden, "\n".join(hidden)


async def test_a_new_block_during_an_outage_withdraws_the_fix_and_queries_the_nodes_once():
    played = Played(load(REAL / "besu-grown-rounds.json.gz"))
    async with dashboard(played, (80, 24)) as (pilot, source):
        (situation,) = source.situations.values()
        for more in (1, 2):
            source.pulse.add_reading(
                ChainReading(
                    ChainKey(situation.network, ""), T0, "pod", situation.recovery.health.quorums[0].height + more
                )
            )
            await drawn(pilot, source, 1)
        assert played.probed == [situation.network]
        assert "New blocks are arriving" in picture(pilot.app) and "Redeploy" not in picture(pilot.app)


def add_lease(snapshot):
    east, west = snapshot.clusters
    renewed = datetime.fromtimestamp(east.now, UTC).isoformat()
    lease = {
        "metadata": {"name": "bevel-tui-besu-two-clusters"},
        "spec": {"holderIdentity": "me", "renewTime": renewed},
    }
    return replace(snapshot, clusters=(replace(east, objects={**east.objects, "Lease": (lease,)}), west))


@pytest.mark.parametrize("change", [add_lease, image_gone])
async def test_a_later_run_or_fault_ends_the_note_about_a_repair_that_worked(change):
    played = Played(scaled_to_zero("validator-1"))
    async with dashboard(played, (80, 24)) as (pilot, source):
        roots = source.diagnosis.roots
        source.follow_repair(source.describe_repair(source.actions(roots[0])[:1], roots))
        repaired = replace(healthy(), taken=source.snapshot.taken + 20)
        played.queue.put_nowait(repaired)
        await drawn(pilot, source, 3)
        assert source.repair_outcome.state == "ok"
        played.queue.put_nowait(change(repaired))
        await drawn(pilot, source, 4)
        assert source.repair_outcome is None


async def test_the_repair_key_leads_to_an_unfinished_run_of_this_terminal(monkeypatch):
    played = Played(image_gone())
    async with dashboard(played, (80, 24)) as (pilot, source):
        run = SimpleNamespace(running=True, title="deployment", view=RunView(), control=RunControl())
        shown = []
        with monkeypatch.context() as patch:
            patch.setattr(pilot.app, "sessions", [SimpleNamespace(running=False), run])
            patch.setattr(pilot.app, "show_run", shown.append)
            played.queue.put_nowait(add_lease(image_gone()))
            await drawn(pilot, source, 2)
            assert "a Show the run" in picture(pilot.app)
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
    async with dashboard(Played(scaled_to_zero("validator-1")), (80, 24)) as (pilot, source):
        await pilot.press("a")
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
