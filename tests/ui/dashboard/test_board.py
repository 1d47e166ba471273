"""The board as the dashboard's navigation: it equals that of `status`, and everything can be reached from it."""

import re
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.dashboard.cause_lines import draw_causes
from bevel_tui.views.situation.evaluate import evaluate_situations
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    take_snapshot,
)
from tests.diagnosis.stored_snapshots import SNAPSHOTS
from tests.marks import repeated
from tests.sample_events import T0
from tests.sampling import repeat_unless
from tests.ui.dashboard.dashboard_driver import (
    click_cell,
    click_text,
    get_topic,
    go_to,
    open_dashboard,
    wait_until_drawn,
)
from tests.ui.dashboard.sample_snapshots import (
    FakeWatch,
    healthy,
    scaled_to_zero,
    two_lost_endorsers,
    with_unreachable_cluster,
)
from tests.ui.snapshot import is_too_wide, read_screen, run_app, settle, wait_for_text

#: causes at an organization, at another operator and at a node, and then further places
STORED = [
    "fabric-deleted-secret",
    "fabric-their-servers-hung",
    "besu-unwritable-volume",
    repeated("besu-absent-validators"),
    repeated("besu-hung-cluster-dns"),
    repeated("besu-proxy-protocol"),
    repeated("fabric-blocked-port"),
    repeated("fabric-large-packets"),
    repeated("fabric-lost-database"),
]


def read_cells(lines, drawn):
    """Cut the text of each cell out of the lines of a board."""
    places = drawn.places.items()
    return {address: lines[line][span.start : span.stop].strip(" []") for address, (line, span) in places}


@pytest.mark.parametrize("name", STORED)
async def test_the_screen_has_the_cells_that_status_prints_and_describes_each(name):
    path = SNAPSHOTS[name]
    snapshot = load(path)
    situation = next(iter(evaluate_situations(snapshot, api.diagnose(snapshot)).values()))
    board = build_board(snapshot, situation)
    printed = draw_board(board, Canvas(200))
    expected = read_cells(list(map(strip_styles, printed.lines)), printed)
    source = SnapshotSource(FakeWatch(load(path)), is_probing=False, clock=lambda: T0)
    async with run_app(BevelApp(DashboardScreen(source), clock=lambda: T0), (200, 40)) as pilot:
        await wait_until_drawn(pilot, source, 1)
        screen = pilot.app.screen
        view = screen.query_one(BoardView)
        text = read_screen(pilot.app)
        shown = read_cells([line[1:] for line in text.splitlines()[view.region.y :]], view._drawn)
        assert expected and {address: shown[address] for address in expected} == expected
        assert board.verdict.sentence in text
        assert all(column.footer in text for column in board.columns)
        assert {topic.chain.key for topic in screen.cursor.causes} == {chain.key for chain in situation.chains}
        for topic in screen.cursor.causes:
            assert len(draw_causes(screen.cursor.causes, topic.chain, Canvas(78, 5))) <= 5
            assert topic.address is None or re.search(rf"\b{topic.number}\b", shown[topic.address])
        for topic in screen.cursor.topics:
            screen._select(topic)
            assert screen.query_one("#topic").line_count > 2, topic.title


#: What the cards, the map and the tabs had: the cell or the palette entry, the keys after it, and the texts that appear
REACHABLE = {
    "a node's figures": (("maker", "PEER"), "", "healthy", "peer0.maker-net", "Certificate", "0 restarts", "Version"),
    "a node's log": (("maker", "PEER"), "l", "Logs", "ready"),
    "a node's events": (("maker", "PEER"), "enter", "StatefulSet", "Events"),
    "a node's YAML": (("maker", "PEER"), "Y", "kind: StatefulSet"),
    "a node's restart": (("maker", "PEER"), "a", "Restart the pod"),
    "a node's addresses": (("maker", "PEER"), "y", "Copy", "fabric-peernode-peer0-0"),
    "a node by its name": ("maker/orderer1", "", "── maker/orderer1"),
    "all nodes, to sort": ("nodes", "", "Restarts", "maker/peer0", "bank/peer0"),
    "a cluster": (("maker", "CLUSTER"), "", "Context", "Kubernetes", "Gateway", "Checks"),
    "an organization": (("maker", "ORG"), "", "maker-net", "Pods", "Releases", "Ledger"),
    "its releases": (("maker", "ORG"), "enter", "Releases and objects"),
    "a gateway's routes": (("maker", "GATEWAY"), "", "Address", "peer0.maker-net.east.example.test:443"),
    "the shared releases": (("maker", "GATEWAY"), "enter", "east › gateway"),
    "the DNS records": (
        ("maker", "DNS"),
        "",
        "east.example.test",
        "● peer0.maker-net.east.example.test",
        "checked just now",
    ),
    "the link matrix": (("maker", "LINKS"), "", "to east", "this machine"),
    "all hostnames": (("maker", "LINKS"), "enter", "Reachability"),
    "the quorums": (("maker", "CLIENTS"), "", "cannot send", "Ordering", "Endorsing", "Missing: "),
    "a cause": (("carrier", "PEER"), "", "✗ 2  ", "app=typo", "Undo manual changes"),
    "its repair": (("carrier", "PEER"), "a", "Not now"),
    "its evidence and effects": (("carrier", "PEER"), "enter", "| changed: selector.app", "Effect on the ledger"),
    "its command": (("carrier", "PEER"), "y", "Copy", "Finding"),
    "the changes": ("history", "", "Time", "bank/peer0 was scaled to 0."),
}


#: Tests of the keys and of the navigation open the same pages from other networks.
OPENED_ELSEWHERE = (
    "a node's log",
    "a node's events",
    "a node's YAML",
    "a node by its name",
    "a cluster",
    "an organization",
    "its releases",
    "the shared releases",
    "all hostnames",
    "its repair",
)


@pytest.mark.parametrize("name", repeat_unless(REACHABLE, lambda name: name not in OPENED_ELSEWHERE))
async def test_everything_is_reachable_from_a_cell_or_the_palette(name):
    start, keys, *texts = REACHABLE[name]
    async with open_dashboard(FakeWatch(two_lost_endorsers()), (80, 24)) as (pilot, _):
        await (go_to(pilot, start) if isinstance(start, str) else click_cell(pilot, *start))
        await pilot.press(*keys.split())
        await wait_for_text(pilot, *texts)


async def test_the_mouse_selects_each_node_of_a_cell_and_starts_a_repair():
    async with open_dashboard(FakeWatch(scaled_to_zero("validator-3")), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "Losing one more validator would stop the ledger.")
        names = []
        for _ in range(4):
            await click_text(pilot, "Next")
            names.append(get_topic(pilot).node.name)
        assert names == ["validator-4", "validator-1", "validator-2", "validator-3"]
        await click_text(pilot, "Undo manual changes")
        await wait_for_text(pilot, "Not now")


def observe_two_networks():
    fabric = replace(describe_network(*TWO_CLUSTER_FABRIC), name="orders")
    broken = take_snapshot(fabric, HEALTHY, hung=["carrier/peer0"])
    besu = take_snapshot(
        replace(describe_network(*BESU), name="coin"), besu_pages(per_cluster(5, 5), per_cluster(3, 3))
    )
    clusters = tuple(
        replace(one, objects={kind: (*own, *other.objects[kind]) for kind, own in one.objects.items()})
        for one, other in zip(broken.clusters, besu.clusters, strict=True)
    )
    parts = {name: getattr(broken, name) + getattr(besu, name) for name in ("networks", "ledgers", "answers")}
    return replace(broken, clusters=clusters, **parts)


async def test_each_network_has_a_verdict_and_a_board():
    async with open_dashboard(FakeWatch(observe_two_networks()), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "> ✗ orders is not accepting", "  ✓ coin accepts", "ORDERER")
        await pilot.press("down")
        await wait_for_text(pilot, "> ✓ coin accepts", "VALIDATOR")
        assert pilot.app.screen.get_selected_network_name() == "coin"
        await click_text(pilot, "orders is not")
        assert get_topic(pilot).network == "orders"


async def test_a_cluster_without_a_network_has_its_cause_described():
    async with open_dashboard(FakeWatch(replace(healthy(), networks=(), checks=(), ledgers=())), (80, 24)) as (
        pilot,
        _,
    ):
        await wait_for_text(pilot, "bevel-tui has not deployed a network to these clusters.")
    snapshot = replace(with_unreachable_cluster(), networks=(), checks=(), ledgers=())
    async with open_dashboard(FakeWatch(snapshot), (80, 24)) as (pilot, _):
        await wait_for_text(pilot, "The API server for cluster west is not responding.", "Fix")


async def test_twenty_clusters_scroll_below_the_titles():
    network = describe_network("besu", *((f"org{number}", f"site{number}", 1, 0) for number in range(20)))
    async with open_dashboard(FakeWatch(take_snapshot(network, lambda _: "")), (80, 24)) as (pilot, _):
        await pilot.press("5", *["down"] * 19)
        await wait_for_text(pilot, "CLUSTER", "[site19]", "── Cluster site19", "needs 14")
        assert "org0 " not in read_screen(pilot.app)
        await click_cell(pilot, "org15", "ORG")
        assert get_topic(pilot).title == "Organization org15"
        assert not any(map(is_too_wide, pilot.app.screen.query("Lines")))


async def test_the_board_follows_a_resize():
    async with open_dashboard(FakeWatch(healthy()), (200, 50)) as (pilot, _):
        await wait_for_text(pilot, "Logs: supplychain/validator-1")
        await pilot.resize_terminal(80, 24)
        await settle(pilot)
        assert "Logs: " not in read_screen(pilot.app)
        assert not any(is_too_wide(box) for box in pilot.app.screen.query("Lines") if box.display)
