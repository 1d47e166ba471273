"""The dashboard over recorded snapshots: what it shows in every state and size, where keys lead, and what it may change."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any, cast

import pytest
from rich.text import Text
from textual.pilot import Pilot
from textual.widgets import ContentSwitcher, Log, Tree

from bevel_tui import api
from bevel_tui.diagnosis.explanation.groups import group_by_cause
from bevel_tui.records.actions import Action, ActionDone
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.finding_tree import finding_label
from bevel_tui.ui.dashboard.log_box import mark_level
from bevel_tui.ui.dashboard.log_pane import LogPane
from bevel_tui.ui.dashboard.object_and_logs_screen import ObjectScreen, ScreenSubject
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.views.findings.problems import draw_problem, from_finding
from tests.marks import repeated
from tests.sample_events import T0
from tests.ui.dashboard.dashboard_driver import (
    click_cell,
    get_topic,
    open_dashboard,
    read_tab_text,
    wait_until_drawn,
)
from tests.ui.dashboard.sample_snapshots import (
    POD,
    FakeWatch,
    argocd,
    before_first_query,
    emptied,
    healthy,
    partitioned,
    scaled_to_zero,
    unfinished,
    with_failed_checks,
    with_missing_image,
    with_unreachable_cluster,
)
from tests.ui.snapshot import SIZES, SIZES_WITH_WIDE_REPEATED, press_yes, read_log, read_screen, run_app, settle

Compare = Callable[[Pilot[Any], str], None]


STATES: dict[str, Callable[[], Snapshot]] = {
    "healthy": healthy,
    "image-gone": with_missing_image,
    "cluster-dead": with_unreachable_cluster,
    "checks-failed": with_failed_checks,
}


async def wait_for_log(pilot: Pilot[Any]) -> None:
    for pane in pilot.app.screen.query(LogPane):
        while pane.region and "ready" not in read_tab_text(pilot.app.screen, pane.id):
            await pilot.pause(0.05)
    await settle(pilot)


@pytest.mark.parametrize(
    ("name", "size"),
    [
        (pytest.param if size == SIZES[0] or name == "image-gone" else repeated)(
            name, size, id=f"{name}-{size[0]}x{size[1]}"
        )
        for name in STATES
        for size in SIZES
    ],
)
async def test_the_first_screen(name: str, size: tuple[int, int], snapshot: Compare) -> None:
    async with open_dashboard(FakeWatch(STATES[name]()), size) as (pilot, _):
        await wait_for_log(pilot)
        snapshot(pilot, f"dashboard-{name}")


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda size: f"{size[0]}x{size[1]}")
async def test_from_a_finding_to_its_object_and_its_logs(size: tuple[int, int], snapshot: Compare) -> None:
    async with open_dashboard(FakeWatch(with_missing_image()), size) as (pilot, _):
        await pilot.press("enter")
        await settle(pilot)
        assert isinstance(pilot.app.screen, FindingScreen)
        snapshot(pilot, "dashboard-finding")
        await pilot.press("enter")
        await settle(pilot)
        screen = pilot.app.screen
        assert isinstance(screen, ObjectScreen)
        assert "managedFields" not in read_tab_text(screen, "yaml")
        await pilot.press("e")
        await settle(pilot)
        assert "Failed to pull image" in read_tab_text(screen, "events")
        await pilot.press("l")
        await settle(pilot)
        assert [line[9:] for line in read_log(screen.query_one("#log", Log))] == ["starting", "red?", "ready"]
        snapshot(pilot, "dashboard-logs")
        await pilot.press("P")
        await settle(pilot)
        assert screen.query_one("#log", Log).lines[0] == "the run before"
        await pilot.press("escape", "escape")
        await settle(pilot)
        assert isinstance(pilot.app.screen, DashboardScreen)


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda size: f"{size[0]}x{size[1]}")
async def test_inside_of_an_organization(size: tuple[int, int], snapshot: Compare) -> None:
    async with open_dashboard(FakeWatch(with_missing_image()), size) as (pilot, _):
        await pilot.press("5", "right", "enter")
        await settle(pilot)
        assert isinstance(pilot.app.screen, OrganizationScreen)
        snapshot(pilot, "dashboard-organization")


async def test_a_partition_shows_its_cause_and_both_clusters(snapshot: Compare) -> None:
    async with open_dashboard(FakeWatch(partitioned())) as (pilot, _):
        assert get_topic(pilot).finding.code == "NET-PARTITION"
        await wait_for_log(pilot)
        snapshot(pilot, "dashboard-partition")


async def test_enter_opens_a_check(snapshot: Compare) -> None:
    async with open_dashboard(FakeWatch(with_failed_checks())) as (pilot, _):
        await pilot.press("2", "enter", "enter")
        await settle(pilot)
        assert isinstance(pilot.app.screen, CheckScreen)
        snapshot(pilot, "dashboard-check")


async def test_the_page_of_checks_selects_the_first_failure() -> None:
    async with open_dashboard(FakeWatch(with_failed_checks())) as (pilot, _):
        await pilot.press("2")
        await settle(pilot)
        panel = pilot.app.focused
        assert panel.selected.host == "member-carrier-1.west.example.test"
        await pilot.press("u")
        await settle(pilot)
        assert {host.row.state for host in panel.hosts} == {"failed"}


async def test_changes_update_the_history_and_keep_a_busy_users_cursor() -> None:
    fake_watch = FakeWatch(healthy())
    async with open_dashboard(fake_watch) as (pilot, source):
        await click_cell(pilot, "carrier", "ORG")
        fake_watch.queue.put_nowait(with_missing_image())
        await wait_until_drawn(pilot, source, 2)
        assert get_topic(pilot).address == ("carrier", "ORG")
        assert [topic.finding.code for topic in pilot.app.screen.cursor.causes] == ["POD-IMG-NOTFOUND"]
        fake_watch.queue.put_nowait(healthy())
        await wait_until_drawn(pilot, source, 3)
        assert pilot.app.screen.cursor.causes == []
        assert source.list_history()[0].text == "The incident is resolved: the network is healthy."


async def test_a_finding_that_is_over_says_so() -> None:
    fake_watch = FakeWatch(with_missing_image())
    async with open_dashboard(fake_watch) as (pilot, source):
        await pilot.press("enter")
        await settle(pilot)
        fake_watch.queue.put_nowait(healthy())
        await wait_until_drawn(pilot, source, 2)
        assert "✓ resolved" in read_screen(pilot.app)


async def test_an_action_is_asked_with_its_command_before_it_happens(monkeypatch: pytest.MonkeyPatch) -> None:
    done: list[Action] = []

    async def act(action: Action, *, kubeconfig: str | None = None, readonly: bool = False) -> ActionDone:
        assert not readonly
        done.append(action)
        return ActionDone(ok=True, message="It was deleted.")

    monkeypatch.setattr(api, "act", act)
    async with open_dashboard(FakeWatch(with_missing_image())) as (pilot, source):
        await pilot.press("enter")
        await settle(pilot)
        await pilot.press("a", "1")
        await settle(pilot)
        assert isinstance(pilot.app.screen, Dialog)
        shown = read_screen(pilot.app)
        assert f"Restart pod supplychain/{POD}?" in shown
        assert "kubectl --context bevel-east -n supplychain-bes delete pod" in shown
        await pilot.press("n")
        await settle(pilot)
        assert done == []
        await pilot.press("a", "1", "y")
        await settle(pilot)
        while not done:
            await pilot.pause(0.02)
        await settle(pilot)
        assert [(a.kind, a.name) for a in done] == [("restart-pod", POD)]
        assert "It was deleted." in source.list_history()[0].text
        assert source.repair_outcome.state == "waiting"


@pytest.mark.parametrize("size", SIZES_WITH_WIDE_REPEATED, ids=lambda size: f"{size[0]}x{size[1]}")
async def test_one_confirmation_repairs_all_nodes_of_a_row(size, snapshot) -> None:
    started: list[Action] = []
    watch = FakeWatch(scaled_to_zero("validator-1", "validator-2"))
    async with open_dashboard(watch, size, retried=started) as (pilot, source):
        snapshot(pilot, "dashboard-scaled")
        await pilot.press("a")
        await press_yes(pilot)
        assert [action.command for action in started] == ["bevel-tui deploy besu-two-clusters --repair"]
        assert all(map(source.is_being_repaired, source.diagnosis.roots))


async def test_a_release_is_retried_on_a_screen_of_its_own() -> None:
    retried: list[Action] = []
    async with open_dashboard(FakeWatch(with_missing_image()), retried=retried) as (pilot, source):
        await pilot.press("enter")
        await settle(pilot)
        assert source.snapshot is not None
        kinds = [a.kind for a in api.actions(source.snapshot, ScreenSubject("east", "Pod", "supplychain-bes", POD))]
        await pilot.press("a", str(1 + kinds.index("retry-release")))
        await press_yes(pilot)
        assert [action.command for action in retried] == ["bevel-tui deploy besu-two-clusters"]


@pytest.mark.parametrize("readonly", [False, True], ids=["may-act", "readonly"])
async def test_more_time_works_only_for_runs_of_this_process(readonly: bool) -> None:
    given: list[tuple[str | None, float]] = []

    class Run:
        running = True
        title = "deployment of besu-two-clusters"
        ended = asyncio.Event().wait
        view = SimpleNamespace(command="deploy", finished=None)
        control = SimpleNamespace(extend=lambda step, seconds: given.append((step, seconds)))

        async def close(self) -> None:
            pass

    async with open_dashboard(FakeWatch(with_missing_image()), readonly=readonly) as (pilot, _):
        screen = pilot.app.screen
        assert isinstance(screen, DashboardScreen)
        command = next(c for c in screen.commands() if c.title == "Extend a run's time limit")
        command.run()
        await settle(pilot)
        assert isinstance(pilot.app.screen, Dialog) is not readonly
        if not readonly:
            shown = read_screen(pilot.app)
            assert "press x there" in shown
            assert "--timeout" in shown
            await pilot.press("escape")
            await settle(pilot)
        cast(BevelApp, pilot.app).sessions.append(cast(Any, Run()))
        command.run()
        await settle(pilot)
        if not readonly:
            assert "deployment of besu-two-clusters" in read_screen(pilot.app)
            await pilot.press("escape")
            await settle(pilot)
            assert given == []
            command.run()
            await settle(pilot)
            await pilot.press("1")
            await settle(pilot)
        assert given == ([] if readonly else [(None, 900.0)])


async def test_a_restart_is_not_advertised_for_a_missing_image() -> None:
    async with open_dashboard(FakeWatch(with_missing_image()), (80, 24)) as (pilot, _):
        assert "Restart" not in read_tab_text(pilot.app.screen, "topic")
        assert "Fix" in read_tab_text(pilot.app.screen, "topic")


async def test_read_only_offers_nothing() -> None:
    async with open_dashboard(FakeWatch(with_missing_image()), readonly=True) as (pilot, source):
        await pilot.press("enter")
        await settle(pilot)
        await pilot.press("a")
        await settle(pilot)
        assert not isinstance(pilot.app.screen, Dialog)
        assert source.snapshot is not None
        action = api.actions(source.snapshot, ScreenSubject("east", "Pod", "supplychain-bes", POD))[0]
        assert not (await source.act(action)).ok


async def test_releases_of_argo_cd_are_named_and_not_changed() -> None:
    async with open_dashboard(FakeWatch(argocd())) as (pilot, source):
        place = source.overview.clusters[0].organizations[0].place
        pilot.app.push_screen(OrganizationScreen(source, place))
        await settle(pilot)
        tree = pilot.app.screen.query_one("#releases", Tree)
        row = next(node for node in tree.root.children if node.data.name == "validator-1")
        assert "✓" in str(row.label) and "applied by Argo CD: founder" in str(row.label)
        tree.move_cursor(row)
        await pilot.press("a")
        await settle(pilot)
        assert isinstance(pilot.app.screen, Dialog)
        shown = read_screen(pilot.app)
        assert "argocd app sync founder" in shown
        assert "Repair" not in shown and "Do it" not in shown


async def test_checks_are_asked_again() -> None:
    fake_watch = FakeWatch(healthy())
    async with open_dashboard(fake_watch) as (pilot, _):
        await pilot.press("r")
        await pilot.pause()
        assert fake_watch.probed == [None]


async def test_what_keeps_it_from_beginning_is_said(snapshot: Compare) -> None:
    error = BevelError(Code.CONTEXT_UNKNOWN, "There is no context 'nowhere' in the kubeconfig.")
    async with open_dashboard(FakeWatch(refuse=error), (80, 24)) as (pilot, _):
        snapshot(pilot, "dashboard-refused")
        assert error.remedy in " ".join(read_tab_text(pilot.app.screen, "topic").split())


async def test_an_object_that_cannot_be_read() -> None:
    async with open_dashboard(FakeWatch(healthy())) as (pilot, source):
        pilot.app.push_screen(ObjectScreen(source, ScreenSubject("east", "ConfigMap", "supplychain-bes", "gone")))
        await settle(pilot)
        screen = pilot.app.screen
        assert read_tab_text(screen, "yaml") == "ConfigMap gone cannot be read: forbidden"
        await pilot.press("l")
        assert screen.query_one(ContentSwitcher).current == "yaml"


async def test_a_wide_terminal_follows_the_selected_nodes_log() -> None:
    fake_watch = FakeWatch(healthy())
    async with open_dashboard(fake_watch, (140, 40)) as (pilot, _):
        fake_watch.lines = ("2026-11-27 05:00:01.442+00:00 | main | INFO  | Besu | Imported a block",)
        await pilot.press("space")
        while "Imported a block" not in read_screen(pilot.app) or "validator-2" not in fake_watch.followed[-1][0]:
            await pilot.pause(0.05)
        assert fake_watch.followed[-1] == ("besu-node-validator-2-0", "validator-2-besu")


async def test_the_log_pane_hides_stack_frames_so_that_their_error_stays_visible() -> None:
    fake_watch = FakeWatch(healthy())
    frames = [f"\tat org.hyperledger.besu.Runner.start(Runner.java:{number})" for number in range(40)]
    fake_watch.lines = ("ERROR Disk is full", *frames, "Stopping")
    async with open_dashboard(fake_watch) as (pilot, _):
        while "Stopping" not in read_tab_text(pilot.app.screen, "topic-log"):
            await pilot.pause(0.05)
        _title, *lines = read_tab_text(pilot.app.screen, "topic-log").splitlines()
        assert [line.partition(" ")[2] for line in lines] == ["✗ ERROR Disk is full", "Stopping"]


async def test_a_healthy_node_can_be_restarted_and_copied() -> None:
    async with open_dashboard(FakeWatch(healthy()), (80, 24)) as (pilot, _):
        await pilot.press("y", "enter")
        await settle(pilot)
        assert pilot.app.clipboard.startswith("validator-1")
        await pilot.press("a")
        await settle(pilot)
        assert "Restart the pod: supplychain/besu-node-validator-1-0" in read_screen(pilot.app)


async def test_the_badge_and_the_menu_follow_the_state() -> None:
    fake_watch, unused = FakeWatch(before_first_query()), None
    source = SnapshotSource(fake_watch, clock=lambda: T0)
    tools = CliCallbacks(find=unused, watch=unused, test_paths=unused, connect=unused, setup=Setup())
    async with run_app(BevelApp(DashboardScreen(source, tools=tools), clock=lambda: T0), (80, 24)) as pilot:
        await wait_until_drawn(pilot, source, 1)
        assert "Asking" in read_screen(pilot.app)
        fake_watch.queue.put_nowait(unfinished())
        await wait_until_drawn(pilot, source, 2)
        await pilot.press("m")
        await settle(pilot)
        assert "Resume" in str(pilot.app.focused.label)
        await pilot.press("escape")
        fake_watch.queue.put_nowait(emptied("east", "west"))
        await wait_until_drawn(pilot, source, 3)
        shown = read_screen(pilot.app)
        assert "Not deployed" in shown and "validator" not in shown and "Manage" not in shown


@pytest.mark.parametrize(
    ("code", "command", "verb"),
    [
        ("TLS-EXPIRING", None, "renew"),
        ("HELM-MISSING", "bevel-tui restore FILE --key KEY-FILE --context east", "restore"),
        ("EXPOSED", "bevel-tui close net", "close"),
        ("CHANGE-FAILED", "bevel-tui rollback net", "rollback"),
    ],
)
async def test_repair_begins_what_the_remedy_names(code, command, verb) -> None:
    begun = []
    async with open_dashboard(FakeWatch(healthy())) as (pilot, source):
        source.manage = lambda *action: begun.append(action)
        place = {"cluster": "east", "namespace": "a-net", "kind": "Secret", "name": "tls"}
        offer_actions(pilot.app.screen, source, Finding(code=code, cause="", remedy="", command=command, **place))
    assert begun == [(verb, "east", "a-net")]


async def test_missing_release_is_repaired_by_a_deployment() -> None:
    retried: list[Action] = []
    async with open_dashboard(FakeWatch(healthy())) as (pilot, source):
        place = {"cluster": "east", "namespace": "supplychain-bes", "kind": "Release", "name": "not-installed"}
        finding = Finding(code="HELM-MISSING", cause="", remedy="", command="bevel-tui deploy net", **place)
        source.retry = retried.append
        offer_actions(pilot.app.screen, source, finding)
        await settle(pilot)
        await press_yes(pilot)
    assert [action.command for action in retried] == ["bevel-tui deploy besu-two-clusters"]


@pytest.mark.parametrize(
    ("state", "keys"), [repeated(healthy, ("space", "l")), (with_missing_image, ("left", "space", "enter"))]
)
async def test_cursor_on_a_node_opens_its_workload(state, keys) -> None:
    async with open_dashboard(FakeWatch(state())) as (pilot, _):
        await pilot.press(*keys)
        await settle(pilot)
        assert isinstance(pilot.app.screen, ObjectScreen)
        assert pilot.app.screen.subject == ScreenSubject(
            "east", "StatefulSet", "supplychain-bes", "besu-node-validator-2"
        )


async def test_cursor_stays_on_its_node_when_columns_appear() -> None:
    fake_watch = FakeWatch(before_first_query())
    async with open_dashboard(fake_watch, (80, 24)) as (pilot, source):
        await pilot.press("space", "space")
        fake_watch.queue.put_nowait(healthy())
        await wait_until_drawn(pilot, source, 2)
        assert get_topic(pilot).node.name == "validator-3"


def test_lost_organization_is_not_headed_by_a_release() -> None:
    place = {"cluster": "east", "namespace": "a-net", "kind": "Release", "name": "ledger-policies"}
    for verb, names_release in (("restore", False), ("deploy", True)):
        finding = Finding(code="HELM-MISSING", cause="", remedy="", command=f"bevel-tui {verb}", **place)
        for heading in (finding_label([finding]), draw_problem(from_finding(finding), Canvas(80))):
            assert ("ledger-policies" in str(heading)) == names_release


async def test_a_failed_node_comes_first_with_its_cause() -> None:
    async with open_dashboard(FakeWatch(with_missing_image()), (80, 24)) as (pilot, _):
        node = get_topic(pilot).node
        assert (node.pod, node.condition.words, node.cause.code) == (POD, "ImagePullBackOff", "POD-IMG-NOTFOUND")


def test_equal_causes_are_one_row_that_begins_with_the_cause() -> None:
    fields = {"code": "POD-IMG-NOTFOUND", "cluster": "east", "kind": "Pod", "name": "peer0-0", "remedy": "Push it."}
    findings = [Finding(namespace=name, cause=cause, **fields) for name, cause in zip("abc", "xyx", strict=True)]
    groups = group_by_cause(findings)
    assert [[finding.namespace for finding in group] for group in groups] == [["a", "c"], ["b"]]
    label = finding_label(groups[0]).plain
    assert label.index("An image is missing") < label.index("2 places") < label.index("POD-IMG-NOTFOUND")


@pytest.mark.parametrize(
    ("line", "colour"),
    [
        ("2026-11-27 05:00:01.442+00:00 | main | WARN  | Besu | no peers", "yellow"),
        ("2026-11-27 05:00:01.442 UTC 0007 ERRO [core.comm] handshake failed", "red"),
        ('{"level":"error","msg":"lost"}', "red"),
        ("panic: runtime error", "red"),
        ("INFO  0 errors and no warning so far", None),
    ],
)
def test_log_lines_are_marked_by_their_level(line, colour) -> None:
    marked = Text(line)
    mark_level(marked)
    assert next((span.style for span in marked.spans), None) == colour


def test_only_new_results_reset_the_age_of_the_checks() -> None:
    now = T0
    source = SnapshotSource(FakeWatch(), clock=lambda: now)
    ages = []
    for state in (healthy, with_missing_image, with_failed_checks):
        now += 30
        source._store_snapshot(state(), Diagnosis())
        ages.append(source.age_of_checks)
    assert ages == [0, 30, 0]


def test_slow_api_servers_of_several_clusters_are_one_row() -> None:
    fields = {"code": "API-SLOW", "severity": "warning", "kind": "Cluster", "remedy": ""}
    findings = [Finding(cluster=name, name=name, cause=f"{name} is slow", **fields) for name in ("east", "west")]
    assert group_by_cause(findings) == [findings]
