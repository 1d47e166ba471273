"""The live deployment: every state at every size, and the keys that steer a run."""

from __future__ import annotations

import re
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.records import events as ev
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.link_faults import make_fault_finding
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.deployment.reachability_screen import ReachScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.run_tree import RunTree
from bevel_tui.ui.deployment.session import Deployment
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.state import RunView
from tests.marks import repeated
from tests.sample_events import T0
from tests.ui.contrast import assert_legible
from tests.ui.deploy_states import (
    BLOCKED,
    ORG,
    REACHED,
    STATES,
    DeployScreenDriver,
    Home,
    blocked,
    fail_last_of,
    held,
    load_sample_run,
    retrying,
    unreachable,
)
from tests.ui.replayed_sessions import ReplayedSession, load_recording, take_events_until
from tests.ui.snapshot import SIZES, SIZES_WITH_WIDE_REPEATED, is_too_wide
from tests.views.hosts.sample_links import FIREWALL_RULES, early_links

#: together they have every style
STYLED_STATES = ("several", "held", "done")


def list_cases(states, always_wide):
    """Return each state at each size. In the wide layout, all but some of them are `repeated`."""
    return [
        (pytest.param if size == (80, 24) or state in always_wide else repeated)(
            state, size, id=f"{state}-{size[0]}x{size[1]}"
        )
        for state in states
        for size in SIZES
    ]


@pytest.mark.parametrize(("state", "size"), list_cases(STATES, STYLED_STATES))
async def test_every_state_at_every_size(state, size, snapshot):
    async with DeployScreenDriver(STATES[state](), size) as shown:
        snapshot(shown.pilot, f"deploy-{state}")
        if size == (120, 40) and state in STYLED_STATES:
            await assert_legible(shown.pilot)
        assert not any(is_too_wide(lines) for lines in shown.app.screen.query(Lines) if lines.region.area)


# ---------------------------------------------------------------- the keys


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda s: f"{s[0]}x{s[1]}")
async def test_a_cell_of_the_board_opens_its_steps(size, snapshot):
    async with DeployScreenDriver(STATES["running"](), size) as shown:
        tree = shown.screen.query_one(RunTree)
        await shown.press("down", "enter")
        assert tree.chosen.key == "o/west/carrier"
        await shown.press("s", "right", "enter")
        assert (tree.chosen.step.cluster, tree.chosen.step.chart, tree.chosen.step.state) == (
            "west",
            "haproxy-ingress",
            "running",
        )
        await shown.press("s", "left", "left", "enter")
        assert tree.chosen.key == "c/west"
        snapshot(shown.pilot, "deploy-steps")
        await shown.press("s")
        assert not shown.screen.query_one(RunTree).region.area


async def test_held_run_goes_on_only_after_a_confirmation():
    async with DeployScreenDriver(STATES["link-held"](), (80, 24)) as shown:
        await shown.press("A", "escape")
        assert not shown.session.control.ignoring_links.is_set()
        await shown.press("A", "i")
        assert shown.session.control.ignoring_links.is_set()


async def test_pause_retry_and_time_reach_the_run():
    async with DeployScreenDriver(held(), (120, 40)) as shown:
        assert "fix the cause below, then retry" in shown.text
        await shown.press("t")
        orders = [(order.what, order.step) for order in await ordered(shown)]
        assert orders == [("retry", f"east/{ORG}/validator-1")]
        await shown.tell(ev.StepRequeued(time=T0 + 50, step=f"east/{ORG}/validator-1", cluster="east"), ev.RunHeld(time=T0 + 50))  # fmt: skip
        assert "fix the cause below, then retry" not in shown.text
        assert not shown.screen.check_action("retry", ())
        await shown.press("p")
        await shown.press("p")
        assert [order.what for order in await ordered(shown)] == ["retry", "pause", "resume"]
        await shown.press("x", "5")
        order = (await ordered(shown))[-1]
        assert (order.what, order.step, order.seconds) == (
            "extend",
            "west/gateway",
            300,
        )  # the cursor went on to what runs


async def ordered(shown: DeployScreenDriver) -> list[Any]:
    for _ in range(3):
        await shown.pilot.pause(0.01)
    return shown.session.orders


async def test_running_step_with_a_timeout_gets_more_time():
    async with DeployScreenDriver(STATES["running"](), (120, 40)) as shown:
        step = shown.screen.query_one(RunTree).chosen.step
        assert step.state == "running" and step.budget
        await shown.press("x")
        assert f"Extend the time limit for step {step.label}" in shown.text
        await shown.press("1")
        order = (await ordered(shown))[-1]
        assert (order.step, order.seconds) == (step.id, 900)


@pytest.mark.parametrize(
    ("key", "stage", "rollback", "size"),
    [("k", 1, False, (80, 24)), ("r", 1, True, (120, 40)), ("i", 2, False, (80, 24)), ("escape", 0, False, (80, 24))],
)
async def test_cancelling_asks_what_shall_become_of_it(key, stage, rollback, size, snapshot):
    async with DeployScreenDriver(STATES["running"](), size) as shown:
        await shown.press("c")
        assert isinstance(shown.app.screen, Dialog)
        snapshot(shown.pilot, "deploy-cancel")
        if key == "k":
            await assert_legible(shown.pilot)
        await shown.press(key)
        assert (shown.session.control.cancel.stage, shown.session.control.rollback) == (stage, rollback)


@pytest.mark.parametrize(("key", "answer", "stage"), [("q", "n", 0), ("c", "n", 0), ("q", "y", 2)])
async def test_n_declines_a_question_and_y_confirms_quitting(key, answer, stage):
    async with DeployScreenDriver(load_sample_run("healthy_start"), (80, 24)) as shown:
        await shown.press(key)
        dialog = shown.app.screen
        assert isinstance(dialog, Dialog)
        await shown.press(answer)
        assert dialog not in shown.app.screen_stack
        assert shown.session.control.cancel.stage == stage


@pytest.mark.parametrize("key", ["q", "c", "x"])
async def test_a_question_closes_when_its_run_ends(key):
    async with DeployScreenDriver(load_sample_run("healthy_start"), (80, 24)) as shown:
        await shown.press(key)
        assert isinstance(shown.app.screen, Dialog)
        await shown.tell(ev.RunFinished(time=T0 + 50, outcome="ok", exit_code=0, duration=50.0))
        await shown.session.ended()
        await shown.redraw()
        assert shown.app.screen is shown.screen
        assert shown.app.return_value is None


async def test_leaving_and_coming_back_loses_nothing():
    events = list(load_recording("besu-haproxy"))
    async with DeployScreenDriver(events[:120], (120, 40)) as shown:
        await shown.press("escape")
        assert isinstance(shown.app.screen, Home)
        await shown.tell(*events[120:])
        await shown.session.ended()
        shown.app.show_run(shown.session)
        await shown.redraw()
        assert "is deployed and accepts transactions" in shown.text
        assert shown.app.screen.session.view == RunView.of(events)


async def test_the_cursor_follows_until_it_is_moved():
    events = list(load_recording("besu-haproxy"))
    async with DeployScreenDriver(take_events_until(events, "release-applied", 6), (120, 40)) as shown:
        tree = shown.screen.query_one(RunTree)
        await shown.press("s")
        first = tree.chosen.key
        assert tree.chosen.step.state == "running"
        await shown.press("home")
        assert tree.chosen.key == "c/east"
        await shown.press("space")
        assert f"{ORG}" not in shown.text
        await shown.press("right", "f")
        assert tree.chosen.key == first


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda s: f"{s[0]}x{s[1]}")
async def test_events_and_logs_remain_after_the_pod_is_deleted(size, snapshot):
    async with DeployScreenDriver(list(load_recording("besu-haproxy")), size) as shown:
        step = next(s for s in shown.session.view.steps.values() if s.release == "genesis" and s.logs)
        shown.screen._go_to(f"s/{step.id}")
        await shown.press("2")
        assert "Helm install besu-genesis" in shown.text
        snapshot(shown.pilot, "deploy-events")
        await shown.press("3")
        snapshot(shown.pilot, "deploy-logs")
        assert step.logs[-1].text[:30] in shown.text
        assert shown.session.control.watched == step.id
        await shown.press("1")
        assert shown.session.control.watched is None


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda s: f"{s[0]}x{s[1]}")
async def test_records_are_copied_in_every_form(size, snapshot, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with DeployScreenDriver(load_sample_run("healthy_start"), size) as shown:
        await shown.press("y")
        assert isinstance(shown.app.screen, CopyDialog)
        snapshot(shown.pilot, "deploy-copy")
        if size == (80, 24):
            await assert_legible(shown.pilot)
        await shown.press("enter")
        assert "203.0.113.10" in shown.app.clipboard
        await shown.press("y", "down", "s")
        await shown.redraw()
        assert "203.0.113.10" in next(tmp_path.iterdir()).read_text()


async def test_a_copy_has_the_records_of_every_cluster():
    asked = next(event for event in load_sample_run("healthy_start") if isinstance(event, ev.DnsWaiting))
    record = ev.DnsRecord(name="*.west.example.org", type="A", value="198.51.100.4")
    there = {"time": T0 + 45, "step": "west/dns", "cluster": "west"}
    other = ev.DnsWaiting(domain="west.example.org", zone="example.org", records=(record,), **there)
    async with DeployScreenDriver(
        [*load_sample_run("healthy_start"), ev.StepStarted(kind="dns", **there), other], (80, 24)
    ) as shown:
        await shown.press("y", "enter")
        assert all(each.value in shown.app.clipboard for each in (record, *asked.records))


async def test_a_retried_link_shows_until_it_passes():
    async with DeployScreenDriver(retrying(), (80, 24)) as shown:
        assert BLOCKED.summary in shown.text and "00:40" in shown.text
        final = CheckResult(id="lb-address", cluster="east", target="edge", status="failed", summary="has no address")
        await shown.tell(ev.CheckDone(result=final))
        assert final.summary in shown.text and BLOCKED.summary in shown.text
        await shown.tell(ev.CheckRetried(result=BLOCKED.model_copy(update={"status": "ok"}), seconds_left=30))
        assert BLOCKED.summary not in shown.text


@pytest.mark.parametrize(("events", "size"), [(retrying, (80, 24)), (blocked, (140, 40)), repeated(blocked, (70, 24))])
async def test_the_board_marks_a_broken_link(events, size):
    async with DeployScreenDriver(events(), size) as shown:
        assert shown.screen.query_one(BoardView).selected == ("carrier", "LINKS")
        assert re.search(r"west .*\[[✗!] 1\]", shown.text)
        assert re.search(f"[✗!] 1  {BLOCKED.summary}", shown.text)


async def test_enter_opens_the_step_that_has_failed():
    async with DeployScreenDriver(held(), (80, 24)) as shown:
        await shown.press("enter")
        assert shown.screen.query_one(RunTree).chosen.key == f"s/east/{ORG}/validator-1"


@pytest.mark.parametrize("size", [(80, 24), (200, 50)])
async def test_the_cause_among_twenty_clusters_is_visible(size):
    async with DeployScreenDriver(fail_last_of(20), size) as shown:
        assert re.search(r"cluster-19 +org-19 .*\[✗ 1\]", shown.text)
        assert "✗ 1  boom" in shown.text
        assert not any(is_too_wide(lines) for lines in shown.app.screen.query(Lines) if lines.region.area)


async def test_with_tokens_the_last_screen_offers_connect():
    *events, end = load_recording("besu-haproxy")
    endpoints = tuple(endpoint.model_copy(update={"needs_token": True}) for endpoint in end.endpoints)
    events[0] = events[0].model_copy(update={"simulated": ()})
    async with DeployScreenDriver([*events, end.model_copy(update={"endpoints": endpoints})], (120, 40)) as shown:
        assert "bevel-tui connect besu-haproxy" in shown.text and ".token" not in shown.text


async def test_the_keys_of_open_items_start_their_actions():
    async with DeployScreenDriver(STATES["done"](), (80, 24)) as shown:
        for key in "BE":
            await shown.press(key)
            await shown.app.workers.wait_for_complete()
        assert shown.managed == ["back_up", "restrict"]


async def test_a_failed_ledger_alone_is_shown_as_the_cause():
    line = CheckResult(
        id="ledger-works", cluster="east", target="n", status="failed", summary="is not producing blocks"
    )
    async with DeployScreenDriver(blocked(line), (80, 24)) as shown:
        assert line.summary in shown.text


async def test_the_mouse_chooses_and_opens():
    async with DeployScreenDriver(STATES["running"](), (120, 40)) as shown:
        tree = shown.screen.query_one(RunTree)
        await shown.press("s", "home")
        assert await shown.pilot.click(RunTree, offset=(3, 1))
        await shown.redraw()
        assert tree.chosen.key == "c/east"
        assert ORG not in shown.text


async def test_a_terminal_that_grows_and_shrinks_shows_all_of_it():
    async with DeployScreenDriver(load_sample_run("failing"), (80, 24)) as shown:
        for size in ((200, 60), (100, 30), (80, 24)):
            await shown.pilot.resize_terminal(*size)
            await shown.redraw()
            lines = shown.text.splitlines()
            assert len(lines) <= size[1]
            assert "Set platform.version to a tag" in shown.text
            assert "Quit" in lines[-1]
            for widget in shown.app.screen.query(".panel"):
                if widget.region.area:
                    assert widget.region in shown.app.screen.region, (size, widget.id)


async def test_text_from_clusters_cannot_draw():
    events = load_sample_run("failing")
    evil = ev.LogLine(
        time=T0 + 45, step=f"east/{ORG}/validator-1", cluster="east", source="a/b/c", text="\x1b[2J[red]boo[/]"
    )
    async with DeployScreenDriver([*events, evil], (120, 40)) as shown:
        await shown.press("3")
        assert "\\x1b[2J[red]boo[/]" in shown.text


# ---------------------------------------------------------------- reachability


@pytest.mark.parametrize(("state", "size"), list_cases(REACHED, ["done"]))
async def test_reachability_at_every_size(state, size, snapshot):
    async with DeployScreenDriver(REACHED[state](), size) as shown:
        await shown.press("r")
        assert isinstance(shown.app.screen, ReachScreen)
        snapshot(shown.pilot, f"reach-{state}")
        if (state, size) == ("unreachable", (80, 24)):
            await assert_legible(shown.pilot)
        assert not any(is_too_wide(lines) for lines in shown.app.screen.query(Lines) if lines.region.area)


async def test_keys_lead_from_the_blocked_link_to_each_hostname():
    async with DeployScreenDriver(unreachable(), (80, 24)) as shown:
        await shown.press("r")
        panel = shown.app.screen.query_one(ReachabilityPanel)
        assert (panel.link.ends, panel.selected.state) == (("east", "west"), "failed")
        assert "TCP 443 from east (127.102.1.1) to west (127.101.2.1)" in shown.text
        await shown.press("left", "up", "enter", "end")
        assert (panel.link.ends, panel.selected.host) == (("here", "east"), "validator-4ws.east.example.test")
        assert "From this machine: DNS ✓  TCP ✓  Route ✓  accepts WebSocket" in shown.text
        await shown.press("escape")
        assert "> this machine    [✓]" in shown.text
        await shown.press("slash", *"1ws", "enter")
        assert {host.row.cluster for host in panel.hosts} == {"east", "west"}
        assert all("1ws" in host.row.host for host in panel.hosts)
        await shown.press("escape", "u")
        assert [(host.origin, host.row.state) for host in panel.hosts] == [("east", "failed")] * 3
        await shown.press("y", "down", "enter")
        assert "eth_blockNumber" in shown.app.clipboard
        await shown.press("o")
        assert "curl -sS" in shown.text
        await shown.press("escape", "v")
        assert len(shown.app.screen.checks) == len(shown.session.view.checks)


async def test_the_mouse_chooses_a_link_and_opens_a_name():
    async with DeployScreenDriver(unreachable(), (140, 40)) as shown:

        async def click(text: str) -> None:
            y, line = next((y, line) for y, line in enumerate(shown.text.splitlines()) if text in line[:40])
            await shown.pilot.click(offset=(line.index(text), y))
            await shown.redraw()

        await shown.press("r")
        await click("to east")
        await click("this machine")
        assert shown.app.screen.query_one(ReachabilityPanel).link.ends == ("here", "east")
        await click("[✓]")
        await click("validator-2rpc")
        await click("validator-2rpc")
        assert isinstance(shown.app.screen, CheckScreen)
        assert "http://validator-2rpc.east.example.test" in {check.target for check in shown.app.screen.checks}


@pytest.mark.parametrize("count", [3, 20])
async def test_a_link_that_is_blocked_early_shows_its_whole_fix_on_a_small_terminal(count):
    clusters = ["east", "west", *(f"region-{number}" for number in range(count - 2))]
    links = early_links(clusters, blocked={(clusters[-1], "east")})
    events = [*REACHED["live"]()[:3], *(ev.CheckDone(time=T0, result=link) for link in links)]
    async with DeployScreenDriver(events, (80, 24)) as shown:
        await shown.press("r")
        assert all(line in shown.text for line in FIREWALL_RULES.splitlines())
        assert "[✗]" in shown.text
        await shown.press("enter")
        assert [check.target for check in shown.app.screen.checks] == [f"{clusters[-1]} -> east"]


async def test_a_blocked_link_that_has_ended_the_run_is_explained_once():
    (link,) = [link for link in early_links(["east", "west"], blocked={("west", "east")}) if link.status == "failed"]
    start, *_, end = REACHED["done"]()
    step = start.steps[-1]
    events = [
        start,
        ev.CheckDone(result=link),
        ev.FindingRaised(finding=make_fault_finding([link]), step=step.id),
        ev.StepFinished(step=step.id, kind=step.kind, cluster=step.cluster, outcome="timed-out"),
        end.model_copy(update={"outcome": "timed-out", "exit_code": 4}),
    ]
    async with DeployScreenDriver(events, (80, 24)) as shown:
        await shown.press("r")
        assert [shown.text.count(line) for line in FIREWALL_RULES.splitlines()] == [1, 1, 1]


async def test_one_key_retries_all_failed_steps():
    failure = ev.StepFinished(time=T0 + 46, step="west/gateway", kind="release", cluster="west", outcome="failed")
    async with DeployScreenDriver([*held(), failure], (80, 24)) as shown:
        await shown.press("t")
        assert {order.step for order in await ordered(shown)} == {f"east/{ORG}/validator-1", "west/gateway"}


class Dashboard(BaseScreen):
    heading = "Dashboard"


@pytest.mark.parametrize(("options", "returns"), [({"repair": True}, True), ({"restores": 1}, True), ({}, False)])
async def test_a_repair_and_a_rollback_return_to_their_dashboard(options, returns):
    *events, end = STATES["done"]()
    async with DeployScreenDriver(events, (80, 24)) as shown:
        shown.session.deployment = Deployment(network=api.load("besu-haproxy"), options=api.RunOptions(**options))
        await shown.app.push_screen(Dashboard())
        await shown.app.push_screen(DeployScreen(shown.session))
        await shown.tell(end)
        await shown.session.ended()
        await shown.redraw()
        assert isinstance(shown.app.screen, Dashboard) is returns


async def test_a_result_is_dated_after_the_dashboard_and_skipped_after_another_run() -> None:
    async with DeployScreenDriver(STATES["done"](), (80, 24)) as shown:
        app = shown.app
        shown.session.deployment = Deployment(
            network=api.load("besu-haproxy"), options=api.RunOptions(), watch=lambda app: app.push_screen(Dashboard())
        )
        await shown.press("w", "escape")
        assert re.search(r"i Result of [\d:]+ besu-haproxy is deployed", shown.text)

        await shown.press("w")
        dashboard, later = app.screen, ReplayedSession(shown.events)
        app.sessions.append(later)
        await later.ended()
        await app.push_screen(DeployScreen(later))
        await shown.press("w")
        assert app.screen is dashboard
        await shown.press("escape")
        assert isinstance(app.screen, Home)
