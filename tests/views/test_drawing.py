"""The drawing of a network: it fits every canvas, names every cluster, and says everything without colours."""

from __future__ import annotations

import pytest
from rich.cells import cell_len

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import CheckDone, DnsWaiting
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.run_action_items import draw_action_items
from bevel_tui.views.deployment.next_steps import after
from bevel_tui.views.deployment.run_problems import write_sandbox_update
from bevel_tui.views.node_roles import name_role
from bevel_tui.views.report import facts, page
from bevel_tui.views.review.drawing import ClusterBox, Drawing, DrawingPart, OrganizationBox, draw
from bevel_tui.views.state import RunView
from tests.sample_events import SampleRuns
from tests.ui.dashboard.sample_snapshots import with_missing_image
from tests.ui.replayed_sessions import load_recording, take_events_until
from tests.views.situation.marks import build_snapshot_board, list_marks


def plain(lines: list[Line]) -> list[str]:
    return ["".join(text for text, _ in line) for line in lines]


def network_of(count: int) -> Drawing:
    nodes = (*["orderer"] * 3, "peer")
    clusters = []
    for number in range(count):
        organizations = (OrganizationBox(f"org{number}", nodes, has_error=True), OrganizationBox("組織" * 9, nodes * 9))
        clusters.append(ClusterBox(f"c{number}", organizations, gateway="HAProxy", domain="a.example.org"))
    return Drawing(tuple(clusters))


@pytest.mark.parametrize("count", [1, 2, 3, 8])
def test_every_cluster_is_named_and_nothing_overflows(count: int) -> None:
    for width in (78, 99, 138, 198):
        for height in (1, 3, 5, 8, 12, 22, 60):
            picture = draw(network_of(count), Canvas(width, height))
            lines = plain(picture.lines)
            assert len(lines) <= height and max(map(cell_len, lines)) <= width, (width, height)
            for number in range(count):
                rows, _ = picture.places[DrawingPart(f"c{number}")]
                assert f"c{number}" in lines[rows.start], (width, height)


def test_eight_clusters_are_boxes_on_a_small_terminal() -> None:
    lines = plain(draw(network_of(8), Canvas(78, 12)).lines)
    assert sum(line.count("╮") for line in lines) == 8


def test_a_cell_leads_to_the_organization_that_it_shows() -> None:
    picture = draw(network_of(3), Canvas(138, 40))
    row, line = next((row, line) for row, line in enumerate(plain(picture.lines)) if "org2" in line)
    assert picture.find_part(line.index("org2"), row) == DrawingPart("c2", "org2")
    assert picture.find_part(line.index("org2"), 0) == DrawingPart("c2")


@pytest.mark.parametrize(
    ("release", "role"),
    [
        ("acme-ca", "CA"),
        ("peer0", "peer"),
        ("member-acme-1", "member"),
        ("acme-validator-2-node", "validator"),
        ("node-acme-1", "node"),
        ("acme", "service"),
        ("node-acme-1-p2p", "p2p"),
    ],
)
def test_a_release_is_named_by_its_role(release: str, role: str) -> None:
    assert name_role(release, "acme") == role


def test_a_run_is_drawn_in_the_users_words() -> None:
    events = load_recording("besu-haproxy")
    assert len(list_marks(build_run_board(RunView.of(take_events_until(events, "address-known"))), ["planned"])) >= 6
    finished = build_run_board(RunView.of(events))
    assert {row.state for row in finished.rows} == {"ok"}


def test_a_repair_draws_only_the_changed_node_as_starting() -> None:
    (started,) = (event for event in load_recording("besu-haproxy") if event.type == "run-started")
    steps = tuple(step.model_copy(update={"existed": True}) for step in started.steps)
    view = RunView.of([started.model_copy(update={"steps": steps})])
    for event in load_recording("besu-haproxy"):
        if event.type == "step-started" or (event.type == "release-applied" and event.cluster == "west"):
            view.apply(event)
    east, west = build_run_board(view).rows
    assert [east.cells[title].state for title in ("VALIDATOR", "MEMBER")] == ["ok", "ok"]
    assert west.cells["MEMBER"].state == "running"


def test_an_exposure_is_shown_and_leaves_the_board_green() -> None:
    events = load_recording("besu-haproxy")
    seen = {
        "cluster": "east",
        "target": "admin",
        "summary": "admin is open",
        "command": "bevel-tui close --preset FILE",
    }
    view = RunView.of(
        [*events, CheckDone(result=CheckResult(id="exposure-route", category="exposure", status="warning", **seen))]
    )
    assert build_run_board(view).rows == build_run_board(RunView.of(events)).rows
    assert "admin is open" in plain(draw_action_items(view, Canvas(100)))[0]
    assert after(view.finished, "a.yaml", checks=view.checks)[0].command == "bevel-tui close a.yaml"


def test_the_report_has_the_board_and_the_table() -> None:
    html = page.render(facts.of(RunView.of(load_recording("besu-haproxy"))))
    assert "VALIDATOR" in html and "All 18 hostnames" in html


def test_only_the_node_with_the_fault_is_marked() -> None:
    assert list_marks(build_snapshot_board(with_missing_image())) == ["supplychain/member#1"]


def test_records_that_the_sandbox_does_not_create_name_the_fault() -> None:
    events = SampleRuns().healthy_start
    view, now = RunView.of(events), events[-1].time
    assert "sandbox is creating" in "".join(plain(draw_action_items(view, Canvas(100), now)))
    late = "".join(plain(draw_action_items(view, Canvas(100), now + 60)))
    assert "record-missing" in late and "is creating" not in late


@pytest.mark.parametrize("simulated", [(), ("east",)])
def test_only_simulated_clusters_get_a_command_with_their_name_server(simulated: tuple[str, ...]) -> None:
    answers = {"servers": {"127.0.0.1:42589": "no such name"}}
    view = RunView.of(
        e.model_copy(update={**answers, "zone": e.domain}) if isinstance(e, DnsWaiting) else e
        for e in SampleRuns().healthy_start
    )
    view.simulated = simulated
    command = write_sandbox_update(view)
    assert ("\nserver 127.0.0.1 42589\n" in command and command.endswith("send\nEND")) == bool(simulated)
    assert all(
        f"\nzone {each.domain}.\n" in command for each in view.list_awaited_domains() if each.cluster in simulated
    )
