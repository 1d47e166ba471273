"""Channels of Fabric, as the metrics of peers and orderers tell them."""

from __future__ import annotations

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from bevel_tui.platforms.fabric.health.node_figures import read_page
from bevel_tui.platforms.fabric.health.probes import fabric_operations
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.reachability.ledger_comparison import TRANSACTION, compare_nodes, describe_channels, is_synchronized
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.checks import CheckResult

#: lines of Fabric 2.5's operations service
PEER = """# HELP ledger_blockchain_height Height of the chain in blocks.
# TYPE ledger_blockchain_height gauge
ledger_blockchain_height{channel="allchannel"} 1234
ledger_blockchain_height{channel="other"} 1.25e+07
"""
ORDERER = """consensus_etcdraft_active_nodes{channel="allchannel"} 2
consensus_etcdraft_cluster_size{channel="allchannel"} 3
consensus_etcdraft_is_leader{channel="allchannel"} 1
consensus_etcdraft_leader_changes{channel="allchannel"} 4
ledger_blockchain_height{channel="allchannel"} 1234
"""


def result(target: str, **facts: str) -> CheckResult:
    named = {name.replace("_", "-"): value for name, value in facts.items()}
    return CheckResult(id="protocol", cluster="east", target=target, status="ok", summary="", facts=named)


def peer(name: str, first: int, last: int, *, at: float = 0.0) -> CheckResult:
    return result(
        name, first_heights=f"c:{first}", last_heights=f"c:{last}", first_read_at=f"{at}", last_read_at=f"{at + 1}"
    )


def orderers(*told: str) -> list[CheckResult]:
    return [result(f"orderer{i}", consenters=f"c:{text}") for i, text in enumerate(told, 1)]


def found(*results: CheckResult) -> list[object]:
    """The problems by their node. A result for all nodes has only its status."""
    return [(r.target, r.status, r.code) if r.code else r.status for r in compare_nodes(results, "east")]


def test_metrics_are_read_as_fabric_writes_them() -> None:
    heights = [(one.channel, one.height, one.voters) for one in read_page(PEER)]
    assert heights == [("allchannel", 1233, None), ("other", 12499999, None)]
    (orderer,) = read_page(ORDERER)
    assert (orderer.height, orderer.is_leader, orderer.active_voters, orderer.voters) == (1233, True, 2, 3)


def test_a_follower_is_not_judged_by_stale_raft_metrics() -> None:
    (follower,) = read_page(ORDERER + 'participation_consensus_relation{channel="allchannel"} 2\n')
    assert (follower.height, follower.has_leader) == (1233, None)


def test_peers_of_a_busy_channel_are_in_step() -> None:
    assert found(peer("a", 10, 14), peer("b", 12, 16), *orderers("1/3/3", "0/3/3", "0/3/3")) == ["ok"]


def test_the_ledger_line_counts_only_peers_that_report() -> None:
    silent = [result(f"peer{i}") for i in range(3)]  # without metrics
    answers = [peer("a", 10, 14), peer("b", 12, 16), *silent, *orderers("1/1/1")]
    assert list(describe_channels(answers)) == ["channel c: 2 peers at blocks 13 to 15, 1 of 1 orderers active"]
    sent = result("transaction").model_copy(update={"id": TRANSACTION})
    assert list(describe_channels([*answers, sent])) == ["channel c: 2 peers, 1 of 1 orderers active"]


def test_a_peer_that_gets_no_blocks_is_behind() -> None:
    assert found(peer("a", 10, 10), peer("b", 7, 7)) == [("b", "warning", "ledger-behind")]


@pytest.mark.parametrize(
    ("told", "status", "code"),
    [
        (("1/2/3", "0/2/3"), "warning", "ledger-stopped-consenter"),
        (("0/1/3",), "failed", "ledger-no-quorum"),
        (("0/0/3",), "failed", "ledger-no-quorum"),
        (("0/2/4", "0/2/4"), "failed", "ledger-no-quorum"),
        (("0/3/3", "0/3/3", "0/3/3"), "failed", "ledger-no-leader"),
    ],
)
def test_a_channel_without_its_orderers_is_named(told: tuple[str, ...], status: str, code: str) -> None:
    assert found(*orderers(*told)) == [("orderer1", status, code)]


@pytest.mark.parametrize(
    ("told", "contradicted"),
    [
        (("1/3/3", "0/3/3", "0/0/3"), 2),
        (("1/2/3", "0/2/3", "0/0/3"), 0),
        (("1/3/3", "0/3/3", "0/3/3", "0/0/4"), 0),
    ],
    ids=["counted as active", "cut off", "dropped"],
)
def test_a_leaderless_voter_contradicts_those_who_count_it(told: tuple[str, ...], contradicted: int) -> None:
    (channel,) = evaluate_channels(reading for one in orderers(*told) for reading in read_facts(one.facts)).values()
    assert sum(bool(channel.list_leaderless_voters(voter)) for voter in channel.voters) == contradicted


class Operations(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(ORDERER.encode() if self.path == "/metrics" else b'{"status":"OK"}')

    def log_message(self, *_: object) -> None:
        """Keep the test's output."""


async def test_an_orderer_that_tells_heights_is_no_peer() -> None:
    with HTTPServer(("127.0.0.1", 0), Operations) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        answer = await fabric_operations(Target("orderer", server.server_port, "127.0.0.1", Dialer(), 5.0))
        server.shutdown()
    assert answer.facts == {"consenters": "allchannel:1/2/3"}


@pytest.mark.parametrize(
    ("height", "raft", "expected"),
    [(7, ("1/2/2", "0/2/2"), True), (8, ("1/2/2", "0/2/2"), False), (7, ("0/0/2", "0/0/2"), False)],
)
def test_synchronized_channels_have_equal_heights_and_a_leader(height, raft, expected):
    assert is_synchronized([peer("a", 7, 7), peer("b", height, height), *orderers(*raft)]) is expected
